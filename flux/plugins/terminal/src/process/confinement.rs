//! Confines a program with [Landlock](https://landlock.io): it can read one folder, write nothing,
//! start no other program, and open no TCP connection (docs/architecture-decisions/plugin.md).

use std::path::Path;
use std::process::{Child, Command};

/// The next step when input needs a confined program, and there is none.
pub const ADVICE: &str = "That is only rendered by a confined program. Run the command on \
                          Linux 6.7 or later with Landlock, and without a wrapper script.";

/// Whether the kernel limits what a program can reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Confinement {
    /// The program can read one folder.
    Landlock,
    /// The program can read all files of the user. It may only get input whose references the
    /// plugin has resolved.
    None,
}

/// Returns whether the kernel can confine programs: Linux 6.7 or later, with Landlock enabled.
#[cfg(target_os = "linux")]
pub fn is_supported() -> bool {
    linux::ruleset().is_ok()
}

/// Returns false: only Linux can confine programs.
#[cfg(not(target_os = "linux"))]
pub fn is_supported() -> bool {
    false
}

/// Starts a program that can read only `folder`. Fails if it cannot be confined.
#[cfg(target_os = "linux")]
pub(super) fn spawn(command: &mut Command, folder: &Path) -> std::io::Result<Child> {
    // Landlock restricts the calling thread for good, and its children.
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, || {
            linux::restrict_thread(Path::new(command.get_program()), folder)?;
            command.spawn()
        })?;
        thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

#[cfg(not(target_os = "linux"))]
pub(super) fn spawn(_: &mut Command, _: &Path) -> std::io::Result<Child> {
    Err(std::io::ErrorKind::Unsupported.into())
}

#[cfg(target_os = "linux")]
mod linux {
    use std::io::Error;
    use std::path::{Path, PathBuf};
    use std::sync::LazyLock;

    use landlock::{
        ABI, Access as _, AccessFs, AccessNet, CompatLevel, Compatible as _, PathBeneath, PathFd,
        Ruleset, RulesetAttr as _, RulesetCreated, RulesetCreatedAttr as _, RulesetError,
        RulesetStatus,
    };

    /// The first version of Landlock that restricts TCP.
    const VERSION: ABI = ABI::V4;

    /// The files of the C library that a Go program from `go install` can need.
    static C_LIBRARY: LazyLock<Vec<PathBuf>> = LazyLock::new(|| {
        let architecture = std::env::consts::ARCH;
        let folders = [
            "/lib",
            "/lib64",
            "/usr/lib",
            "/usr/lib64",
            &format!("/usr/lib/{architecture}-linux-gnu"),
        ]
        .map(PathBuf::from);
        let musl = format!("ld-musl-{architecture}.so.1");
        let loaders = ["ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1", &musl];
        let names = loaders.into_iter().chain([
            "libc.so.6",
            "libdl.so.2",
            "libpthread.so.0",
            "libresolv.so.2",
        ]);
        names
            .flat_map(|name| folders.iter().map(move |folder| folder.join(name)))
            .filter(|path| path.is_file())
            .collect()
    });

    /// Returns a ruleset that denies everything.
    pub(super) fn ruleset() -> Result<RulesetCreated, RulesetError> {
        Ruleset::default()
            .set_compatibility(CompatLevel::HardRequirement)
            .handle_access(AccessFs::from_all(VERSION))?
            .handle_access(AccessNet::from_all(VERSION))?
            .create()
    }

    pub(super) fn restrict_thread(program: &Path, folder: &Path) -> std::io::Result<()> {
        let programs = C_LIBRARY.iter().map(PathBuf::as_path).chain([program]);
        let rules = programs
            .map(|path| (path, AccessFs::ReadFile | AccessFs::Execute))
            .chain([
                (folder, AccessFs::ReadFile | AccessFs::ReadDir),
                (
                    Path::new("/dev/null"),
                    AccessFs::ReadFile | AccessFs::WriteFile,
                ),
            ]);
        let mut ruleset = ruleset().map_err(Error::other)?;
        for (path, access) in rules {
            ruleset = ruleset
                .add_rule(PathBeneath::new(
                    PathFd::new(path).map_err(Error::other)?,
                    access,
                ))
                .map_err(Error::other)?;
        }
        match ruleset.restrict_self().map_err(Error::other)?.ruleset {
            RulesetStatus::FullyEnforced => Ok(()),
            RulesetStatus::PartiallyEnforced | RulesetStatus::NotEnforced => {
                Err(Error::other("Landlock is not enforced"))
            }
        }
    }
}
