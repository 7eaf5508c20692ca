//! The embedded schema is up to date with Talos' own library.

use std::process::Command;

/// Builds a program for each minor version of Talos.
#[test]
#[ignore = "slow, needs go"]
fn schema_is_up_to_date() {
    let mut regenerate = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/schema/regenerate"));
    assert!(
        regenerate.arg("--check").status().unwrap().success(),
        "run `cargo xtask generate Talos`, and check the changes"
    );
}
