//! The embedded schema is up to date with Talos' own library.

use std::process::Command;

/// Builds a program for each minor version of Talos.
#[test]
#[ignore = "slow, needs go"]
fn schema_is_up_to_date() {
    let mut regenerate = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/schema/regenerate"));
    if std::env::var_os("UPDATE_DOCS").is_none() {
        regenerate.arg("--check");
    }
    assert!(
        regenerate.status().unwrap().success(),
        "run provider/talos/schema/regenerate and check the changes"
    );
}
