//! The frozen folders in `acceptance-tests/stored`, one for each format of what users store.
//!
//! The tests in the modules named `stored` run today's code on every folder. Those in the modules
//! named `freeze` write a new folder, and only `cargo xtask freeze` runs them.

use std::path::PathBuf;

use crate::repository;

/// What the programs of one commit have stored.
#[derive(Clone, Debug)]
pub struct Format {
    /// The folder's name, such as `format-1`.
    pub name: String,
    /// The absolute path of the folder.
    pub folder: PathBuf,
    /// The full hash of the commit whose programs wrote the folder.
    pub commit: String,
}

impl Format {
    fn read(folder: PathBuf) -> Self {
        let commit = std::fs::read_to_string(folder.join("commit")).unwrap();
        Self {
            name: folder.file_name().unwrap().to_str().unwrap().to_owned(),
            commit: commit.trim().to_owned(),
            folder,
        }
    }
}

/// Returns the folder that has the formats, and the lists of reviewed differences beside them.
pub fn folder() -> PathBuf {
    repository().join("acceptance-tests/stored")
}

/// Returns all formats, the oldest first.
pub fn formats() -> Vec<Format> {
    let formats: Vec<Format> = (1..=u8::MAX)
        .map(|number| folder().join(format!("format-{number}")))
        .take_while(|folder| folder.is_dir())
        .map(Format::read)
        .collect();
    assert!(!formats.is_empty(), "no format is frozen");
    formats
}

/// The format that `cargo xtask freeze` is writing.
#[derive(Clone, Debug)]
pub struct Freezing {
    /// Its folder has only the file `commit` at first.
    pub format: Format,
    /// A checkout of the format's commit.
    pub checkout: PathBuf,
    /// The folder with that commit's `terraform-provider-inferadb` and `flux-inferadb`.
    pub programs: PathBuf,
}

impl Freezing {
    /// Reads what `cargo xtask freeze` passes to its tests.
    pub fn from_environment() -> Self {
        let path = |name: &str| match std::env::var_os(name) {
            Some(path) => PathBuf::from(path),
            None => panic!("{name} is not set. Run this test with `cargo xtask freeze`."),
        };
        Self {
            format: Format::read(path("INFERADB_FREEZE_FOLDER")),
            checkout: path("INFERADB_FREEZE_CHECKOUT"),
            programs: path("INFERADB_FREEZE_PROGRAMS"),
        }
    }
}
