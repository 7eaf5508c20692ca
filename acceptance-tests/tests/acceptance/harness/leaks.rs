//! Searches for secrets in what Terraform prints and stores.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use regex::bytes::Regex;
use terraform_driver::Workspace;
use test_support::folders::entries;

/// Every key in PEM format has it.
pub(crate) const PRIVATE_KEY: &str = "PRIVATE KEY";

/// The private state is in base64, and so is a key in a machine config that it contains.
const LAYERS_OF_BASE64: usize = 3;

/// Returns the first of these texts that is in the bytes, also in base64.
pub(crate) fn find<'n>(bytes: &[u8], needles: &[&'n str]) -> Option<&'n str> {
    static RUNS: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("[A-Za-z0-9+/]{12,}={0,2}").unwrap());
    let mut layer = bytes.to_vec();
    for _ in 0..=LAYERS_OF_BASE64 {
        let text = String::from_utf8_lossy(&layer);
        if let Some(needle) = needles.iter().find(|needle| text.contains(**needle)) {
            return Some(needle);
        }
        let decoded = RUNS
            .find_iter(&layer)
            .filter_map(|run| STANDARD.decode(run.as_bytes()).ok());
        layer = decoded.collect::<Vec<_>>().join(&b'\n');
    }
    None
}

#[track_caller]
pub(crate) fn assert_free_of(name: &str, bytes: &[u8], needles: &[&str]) {
    assert_eq!(find(bytes, needles), None, "{name} has a secret");
}

/// Checks the states, the saved plan with the states in it, and the configuration.
#[track_caller]
pub(crate) fn assert_files_are_free_of(workspace: &Workspace, needles: &[&str]) {
    for path in entries(&workspace.path()) {
        let bytes = match path.file_name().unwrap().to_str() {
            _ if path.is_dir() => continue,
            Some("plan") => {
                let mut unzip = Command::new(test_support::program("unzip"));
                unzip.arg("-p").arg(&path).output().unwrap().stdout
            }
            _ => fs::read(&path).unwrap(),
        };
        assert!(!bytes.is_empty(), "{} is empty", path.display());
        assert_free_of(&path.display().to_string(), &bytes, needles);
    }
}
