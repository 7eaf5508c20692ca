//! The files of the repository, and the programs that Cargo builds from them.

use std::path::PathBuf;

use anyhow::Result;
use xshell::{Shell, cmd};

/// Returns the regular files that Git tracks or would add, and that match one of these pathspecs.
/// Leaves out the frozen folders, which no linter may ask to change.
pub(crate) fn files(sh: &Shell, patterns: &[&str]) -> Result<Vec<String>> {
    let frozen = ":!acceptance-tests/stored/format-*";
    let listed = cmd!(
        sh,
        "git ls-files -z --cached --others --exclude-standard -- {patterns...} {frozen}"
    )
    .read()?;
    let is_file = |path: &&str| {
        sh.current_dir()
            .join(path)
            .symlink_metadata()
            .is_ok_and(|file| file.is_file())
    };
    Ok(listed
        .split_terminator('\0')
        .filter(is_file)
        .map(str::to_owned)
        .collect())
}

/// Returns the path of a build result in Cargo's development profile.
pub(crate) fn built(sh: &Shell, name: &str) -> PathBuf {
    target_dir(sh).join("debug").join(name)
}

pub(crate) fn target_dir(sh: &Shell) -> PathBuf {
    sh.current_dir().join(
        sh.var_os("CARGO_TARGET_DIR")
            .unwrap_or_else(|| "target".into()),
    )
}

/// Returns the provider's source address: `[HOST/]NAMESPACE/inferadb`.
pub(crate) fn provider_address(sh: &Shell) -> Result<String> {
    Ok(sh.read_file("provider/package/address")?.trim().to_owned())
}
