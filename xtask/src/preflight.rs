//! Checks the machine before a long build. Without enough memory, the compiler is killed after
//! minutes, and does not say why.

use std::path::PathBuf;

use anyhow::{Result, bail};
use sysinfo::System;
use xshell::Shell;

use crate::workspace::target_dir;

const GB: u64 = 1_000_000_000;

/// A Cargo profile, by its folder in `target`. Each compiles the SDK again.
#[derive(Clone, Copy, clap::ValueEnum)]
pub(crate) enum Profile {
    Debug,
    Release,
}

/// Fails if the AWS SDK has to be compiled and cannot fit. Warns if it fits only after other
/// programs are closed.
pub(crate) fn memory(sh: &Shell, profile: Profile) -> Result<()> {
    let (folder, needed, duration) = match profile {
        // The compiler's peak for `aws-sdk-ec2` is 7.3 GB.
        Profile::Debug => ("debug", 8 * GB, "ten minutes"),
        Profile::Release => ("release", 12 * GB, "half an hour"),
    };
    let builds = sh.read_dir(target_dir(sh).join(folder).join("build/aws-sdk-ec2"));
    let is_complete = |build: &PathBuf| {
        let files = sh.read_dir(build.join("out")).unwrap_or_default();
        files
            .iter()
            .any(|file| file.extension() == Some("rlib".as_ref()))
    };
    if builds.is_ok_and(|builds| builds.iter().any(is_complete)) {
        return Ok(());
    }
    let mut system = System::new()?;
    system.refresh_memory();
    let total = system
        .cgroup_limits()
        .map_or(system.total_memory(), |limits| limits.total_memory);
    if let Some(warning) = judge(
        needed,
        total + system.total_swap(),
        system.available_memory().min(total) + system.free_swap(),
    )? {
        eprintln!("warning: {warning}");
    }
    eprintln!("The first build compiles the AWS SDK. On two cores, it takes about {duration}.");
    Ok(())
}

/// All amounts are in bytes. The last two include swap space.
fn judge(needed: u64, total: u64, available: u64) -> Result<Option<String>> {
    let gigabytes = |bytes: u64| format!("{}.{} GB", bytes / GB, bytes % GB * 10 / GB);
    let need = format!("compiling the AWS SDK takes {} GB of memory", needed / GB);
    if total < needed {
        bail!(
            "{need}, and this machine has {}. Add memory or swap space. In a container or VM, \
             raise its limit.",
            gigabytes(total)
        );
    }
    Ok((available < needed).then(|| {
        format!(
            "{need}, and only {} are free. Close other programs.",
            gigabytes(available)
        )
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_a_small_machine_and_warns_on_a_busy_one() {
        assert!(
            judge(8 * GB, 4_100_000_000, 4 * GB)
                .unwrap_err()
                .to_string()
                .contains("8 GB of memory, and this machine has 4.1 GB")
        );
        assert!(
            judge(8 * GB, 16 * GB, 3 * GB)
                .unwrap()
                .unwrap()
                .contains("only 3.0 GB are free")
        );
        assert_eq!(judge(8 * GB, 16 * GB, 8 * GB).unwrap(), None);
    }
}
