//! Packages of conda-forge, installed with micromamba.

use std::fs::File;
use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::command::run_quietly;
use crate::manifest::{Conda, platform};

/// Creates an environment with the package in `folder`. Downloads stay in `cache`.
pub(crate) fn install(
    sh: &Shell,
    micromamba: &Path,
    conda: &Conda,
    cache: &Path,
    folder: &Path,
) -> Result<()> {
    let package = match conda.sha256.get(&platform()) {
        Some(checksum) => format!("{}[sha256={checksum}]", conda.package),
        None => conda.package.clone(),
    };
    // Two runs at once could unpack the same dependency over each other.
    let lock = File::create(sh.create_dir(cache)?.with_extension("lock"))?;
    lock.lock()?;
    let create = cmd!(
        sh,
        "{micromamba} create --yes --quiet --prefix {folder} {package}"
    )
    .args(["--override-channels", "--channel=conda-forge"])
    .env("MAMBA_ROOT_PREFIX", cache)
    .env("MAMBA_REMOTE_CONNECT_TIMEOUT_SECS", "5")
    .env("MAMBA_REMOTE_MAX_RETRIES", "1");
    run_quietly(create).map(drop)
}
