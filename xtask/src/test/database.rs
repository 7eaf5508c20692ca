//! `make test-database`, which needs FoundationDB and is in no other tier.

use anyhow::Result;
use xshell::{Shell, cmd};

use super::needs;
use crate::cargo::Build;

pub(super) fn run(sh: &Shell, patterns: &[String]) -> Result<()> {
    needs::obtain(sh, "foundationdb")?;
    Build::WithoutSdks.compile(sh, &["--bins"])?;
    let patterns = if patterns.is_empty() {
        &[String::new()]
    } else {
        patterns
    };
    let test = cmd!(sh, "cargo test --test=operations")
        .args(Build::WithoutSdks.options())
        // Each test needs most of a core. With less, its replication falls behind.
        .args(["--", "--ignored", "--test-threads=2"])
        .args(
            patterns
                .iter()
                .map(|pattern| format!("with_foundationdb::{pattern}")),
        );
    Ok(test.run()?)
}
