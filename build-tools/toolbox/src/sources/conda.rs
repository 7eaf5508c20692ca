//! Packages of conda-forge, installed with micromamba.

use std::fs::File;
use std::path::Path;

use anyhow::{Result, ensure};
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
    let pin = conda.pins.get(&platform());
    let package = &match pin {
        Some(pin) => format!("{}={}", conda.package, pin.build),
        None => conda.package.clone(),
    };
    // Two runs at once could unpack the same dependency over each other.
    let lock = File::create(sh.create_dir(cache)?.with_extension("lock"))?;
    lock.lock()?;
    let create = || {
        cmd!(
            sh,
            "{micromamba} create --yes --quiet --prefix {folder} {package}"
        )
        .args(["--override-channels", "--channel=conda-forge"])
        .env("MAMBA_ROOT_PREFIX", cache)
        .env("MAMBA_REMOTE_CONNECT_TIMEOUT_SECS", "5")
        .env("MAMBA_REMOTE_MAX_RETRIES", "1")
    };
    // micromamba verifies packages against the index, but ignores a checksum in the request.
    if let Some(pin) = pin {
        let plan = run_quietly(create().args(["--dry-run", "--json"]))?;
        let plan: serde_json::Value = serde_json::from_str(&plan)?;
        let mut packages = plan["actions"]["LINK"].as_array().into_iter().flatten();
        ensure!(
            packages.any(|package| package["sha256"] == pin.sha256),
            "{package} does not have the checksum in tools.yaml. Nothing was installed."
        );
    }
    run_quietly(create()).map(drop)
}
