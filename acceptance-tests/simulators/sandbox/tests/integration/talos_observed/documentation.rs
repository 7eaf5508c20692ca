//! The documentation says which versions of Talos are recorded, and claims no other.

use std::path::Path;
use std::process::Command;

use regex_lite::Regex;

use super::recording::Recordings;

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../..");

/// Returns a file of the repository as one line.
fn read(file: &str) -> String {
    let text = std::fs::read_to_string(Path::new(REPOSITORY).join(file)).unwrap();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn versions() -> Vec<String> {
    Recordings::all().into_iter().map(|it| it.version).collect()
}

#[test]
fn descriptions_of_the_simulator_name_the_recorded_versions() {
    let versions = versions();
    let verb = if versions.len() == 1 { "is" } else { "are" };
    let statement = format!("Only Talos {} {verb} recorded", versions.join(" and "));
    for file in [
        "ARCHITECTURE.md",
        "acceptance-tests/simulators/sandbox/recordings/README.md",
        "acceptance-tests/simulators/sandbox/tests/integration/talos_observed/mod.rs",
        "docs/architecture-decisions/0041-sandbox.md",
    ] {
        assert!(
            read(file).contains(&statement),
            "{file} must say: {statement}"
        );
    }
}

#[test]
fn no_page_claims_recordings_of_another_version() {
    let versions = versions();
    let mut git = Command::new("git");
    git.args(["grep", "-ilE", "recorded|recording", "--", "*.md"]);
    let pages = git.current_dir(REPOSITORY).output().unwrap();
    assert!(pages.status.success(), "{pages:?}");

    let sentence_end = Regex::new(r"[.|] ").unwrap();
    let recorded = Regex::new("(?i)recorded|recording").unwrap();
    let talos = Regex::new(r"Talos (v\d+(?:\.\d+)+)").unwrap();
    for page in String::from_utf8(pages.stdout).unwrap().lines() {
        let text = read(page);
        for sentence in sentence_end.split(&text).filter(|it| recorded.is_match(it)) {
            for claim in talos.captures_iter(sentence) {
                let prefix = format!("{}.", &claim[1]);
                let exists = versions
                    .iter()
                    .any(|it| format!("{it}.").starts_with(&prefix));
                assert!(exists, "{page}: {sentence}");
            }
        }
    }
}
