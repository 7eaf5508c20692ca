//! `make test-vms`, which needs QEMU and a disk image of Talos, and is in no other tier.

use anyhow::Result;
use xshell::{Shell, cmd};

use super::needs;
use crate::cargo::Build;

pub(super) fn run(sh: &Shell) -> Result<()> {
    needs::obtain(sh, "qemu")?;
    Build::WithoutSdks.compile(sh, &["--bins"])?;
    let test = cmd!(sh, "cargo test --test=acceptance")
        .args(Build::WithoutSdks.options())
        .args(["--", "--ignored", "virtual_machines::"]);
    Ok(test.run()?)
}
