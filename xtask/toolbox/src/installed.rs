//! Finds installed programs.

use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::catalog::{Fit, Installed};

/// Programs that must be installed, and how to install them.
pub(crate) const REQUIRED: &[(&str, &str)] = &[
    (
        "cc",
        "a C compiler. Debian: `apt-get install build-essential`; macOS: `xcode-select --install`",
    ),
    ("git", "https://git-scm.com/downloads"),
    ("go", "Go 1.26 or later: https://go.dev/dl/"),
    ("python3", "Debian: `apt-get install python3 python3-venv`"),
    (
        "terraform",
        "https://developer.hashicorp.com/terraform/install",
    ),
    ("jq", "Debian: `apt-get install jq`"),
    ("openssl", "Debian: `apt-get install openssl`"),
    ("gpg", "Debian: `apt-get install gnupg`"),
    ("aws", "the AWS CLI: https://aws.amazon.com/cli/"),
];

/// Fails with all programs of [`REQUIRED`] that are among `names` but not on `PATH`.
pub(crate) fn require(sh: &Shell, names: &[&str]) -> Result<()> {
    let missing = REQUIRED
        .iter()
        .filter(|(name, _)| names.contains(name) && find(sh, name).is_none());
    let missing: String = missing
        .map(|(name, how)| format!("\n  {name}: {how}"))
        .collect();
    ensure!(
        missing.is_empty(),
        "programs are missing from PATH. Install them:{missing}"
    );
    if names.contains(&"python3") {
        let check = "import ensurepip, sys, venv; sys.exit(sys.version_info < (3, 10))";
        let is_usable = cmd!(sh, "python3 -c {check}")
            .quiet()
            .ignore_stderr()
            .run()
            .is_ok();
        ensure!(
            is_usable,
            "the sandbox needs Python 3.10 or later with `venv`. Debian: `apt-get install \
             python3 python3-venv`"
        );
    }
    Ok(())
}

/// Returns a program on `PATH`, but none in `.build/bin`.
pub(crate) fn find(sh: &Shell, name: &str) -> Option<PathBuf> {
    // Through a symbolic link, the folder has two paths.
    let own = sh.current_dir().join(".build/bin").canonicalize().ok();
    let folders = sh.var_os("PATH")?;
    let folders = std::env::split_paths(&folders).map(|folder| sh.current_dir().join(folder));
    let mut programs = folders
        .filter(|folder| folder.canonicalize().ok() != own)
        .map(|folder| folder.join(name));
    programs.find(|path| {
        path.metadata()
            .is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
    })
}

/// Returns a program on `PATH` if its version fits. `pinned` is the version that would be compiled.
pub(super) fn fitting(
    sh: &Shell,
    name: &str,
    installed: &Installed,
    pinned: &str,
) -> Option<PathBuf> {
    let program = find(sh, name)?;
    let arguments = installed.arguments;
    let printed = cmd!(sh, "{program} {arguments...}")
        .ignore_stderr()
        .read()
        .ok()?;
    fits(installed.fit, &printed, pinned).then_some(program)
}

fn fits(fit: Fit, printed: &str, pinned: &str) -> bool {
    minor_version(printed).is_some_and(|version| match fit {
        Fit::SameMinor => Some(version) == minor_version(pinned),
        Fit::AtLeast(major, minor) => version >= (major, minor),
    })
}

/// Returns the major and minor number of the first version in a text.
fn minor_version(text: &str) -> Option<(u32, u32)> {
    text.split(|character: char| !character.is_ascii_digit() && character != '.')
        .find_map(|word| {
            let [major, minor, _patch] = word.split('.').collect::<Vec<_>>()[..] else {
                return None;
            };
            Some((major.parse().ok()?, minor.parse().ok()?))
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ci_stops_at_once_with_the_name_of_a_missing_program() {
        let sh = Shell::new().unwrap();
        sh.change_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
        let bash = find(&sh, "bash").unwrap();
        let failing = find(&sh, "false").unwrap();
        let names: Vec<&str> = REQUIRED
            .iter()
            .map(|(name, _)| *name)
            .chain(["cargo", "make"])
            .collect();
        for hidden in &names {
            let folder = tempfile::tempdir().unwrap();
            std::os::unix::fs::symlink(
                find(&sh, "dirname").unwrap(),
                folder.path().join("dirname"),
            )
            .unwrap();
            for name in names.iter().filter(|name| *name != hidden) {
                std::os::unix::fs::symlink(&failing, folder.path().join(name)).unwrap();
            }
            let output = cmd!(sh, "{bash} .ci/run")
                .env("PATH", folder.path())
                .ignore_status()
                .output()
                .unwrap();
            assert!(!output.status.success() && output.stdout.is_empty());
            assert_eq!(
                String::from_utf8_lossy(&output.stderr),
                format!("error: {hidden} is missing from PATH.\n")
            );
        }
    }

    #[test]
    fn uses_only_versions_that_fit() {
        let helm = r#"version.BuildInfo{Version:"v4.2.0+local", GoVersion:"go1.26.3"}"#;
        assert!(fits(Fit::SameMinor, helm, "v4.2.4"));
        assert!(!fits(Fit::SameMinor, helm, "v4.1.0"));
        assert!(!fits(
            Fit::SameMinor,
            "OpenTofu v1.11.5\non linux_amd64",
            "v1.12.6"
        ));
        assert!(fits(Fit::AtLeast(0, 62), "TFLint version 0.100.1", ""));
        assert!(!fits(Fit::AtLeast(0, 62), "TFLint version 0.9.1", ""));
        assert!(!fits(Fit::SameMinor, "(devel)", "(devel)"));
    }
}
