//! The repositories of releases that the user has named, each by its whole URL. A host or a prefix
//! is not enough: the user's credentials for it can read other repositories.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use inferadb_terminal::process::{self, Scratch, find_on_path, path_from_env};
use serde_json::Value;

use crate::error::{Error, Result};

const DESCRIPTION: &str = "release.json";

static BUILT_FROM: OnceLock<Option<(&str, &str)>> = OnceLock::new();

/// Records the URL and the commit that the program was built from. Only the last crate knows them,
/// so that a new commit compiles no other crate again.
pub fn set_built_from(origin: Option<(&'static str, &'static str)>) {
    BUILT_FROM.get_or_init(|| origin);
}

/// Returns what [`set_built_from`] has recorded.
pub fn built_from() -> Option<(&'static str, &'static str)> {
    *BUILT_FROM.get()?
}

/// Returns the file in which the installer describes the release of the running plugin.
pub fn description_file() -> std::io::Result<PathBuf> {
    let program = std::env::current_exe()?.canonicalize()?;
    Ok(program.with_file_name(DESCRIPTION))
}

/// Returns the folders in which the installer keeps releases
/// (docs/architecture-decisions/releases.md).
pub fn installed_folders() -> Vec<PathBuf> {
    let home = path_from_env("INFERADB_HOME")
        .or_else(|| Some(std::env::home_dir()?.join(".local/share/inferadb")));
    let entries = home.and_then(|home| std::fs::read_dir(home.join("releases")).ok());
    let entries = entries.into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

/// Whether a release on this machine is from this Git or OCI repository.
pub(super) fn is_installed_from(url: &str) -> bool {
    let others = installed_folders().into_iter();
    others
        .map(|folder| folder.join(DESCRIPTION))
        .chain(description_file())
        .filter_map(|file| serde_json::from_slice::<Value>(&std::fs::read(file).ok()?).ok())
        .any(|release| release["git"] == url || release["oci"] == url)
        || built_from().is_some_and(|(own, _)| own == url)
}

/// Git with the user's credentials and network. It runs in an empty repository, so that only the
/// user's own configuration applies.
pub(super) struct UsersGit {
    program: PathBuf,
    scratch: Scratch,
    protocols: &'static str,
}

impl UsersGit {
    pub(super) fn new(is_on_loopback: bool) -> Result<Self> {
        let git = UsersGit {
            program: find_on_path("git")
                .ok_or_else(|| Error::Usage("git is not on PATH".to_owned()))?,
            scratch: Scratch::new()?,
            protocols: if is_on_loopback {
                "http:https"
            } else {
                "https:ssh"
            },
        };
        git.run(&["init", "--quiet", "--bare", "--template="])?;
        Ok(git)
    }

    /// Whether the user has a `url.BASE.insteadOf` for exactly this repository.
    pub(super) fn rewrites(&self, url: &str) -> bool {
        // It fails if there is none.
        let settings = self.run(&["config", "--null", "--get-regexp", r"^url\..*\.insteadof$"]);
        let settings = settings.unwrap_or_default();
        String::from_utf8_lossy(&settings)
            .split('\0')
            .filter_map(|setting| url.strip_prefix(setting.split_once('\n')?.1))
            .any(|rest| matches!(rest, "" | ".git"))
    }

    /// Returns the files of a commit that `attributes` select, as a compressed tar archive.
    pub(super) fn archive(&self, url: &str, commit: &str, attributes: &str) -> Result<Vec<u8>> {
        self.scratch
            .write("info/attributes", attributes.as_bytes())?;
        self.run(&["fetch", "--quiet", "--depth=1", "--no-tags", url, commit])?;
        self.run(&["archive", "--format=tar.gz", commit])
    }

    fn run(&self, arguments: &[&str]) -> Result<Vec<u8>> {
        let mut command = Command::new(&self.program);
        command
            .current_dir(self.scratch.path())
            .env("GIT_DIR", self.scratch.path())
            .env_remove("GIT_WORK_TREE")
            .env_remove("GIT_INDEX_FILE")
            .env("GIT_ALLOW_PROTOCOL", self.protocols)
            .env("GIT_TERMINAL_PROMPT", "0")
            .args(arguments);
        Ok(process::large_output(&mut command, Stdio::null())?)
    }
}
