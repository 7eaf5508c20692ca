//! Programs that are already installed.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use is_executable::is_executable;
use semver::{Version, VersionReq};
use xshell::{Shell, cmd};

use crate::manifest::Tool;

/// Returns the first program with this name on `PATH`, but none in `.build/bin`.
pub fn find(sh: &Shell, name: &str) -> Option<PathBuf> {
    find_in(&folders(sh), name)
}

fn find_in(folders: &[PathBuf], name: &str) -> Option<PathBuf> {
    let mut programs = folders.iter().map(|folder| folder.join(name));
    programs.find(|path| is_executable(path))
}

/// Returns the folders of `PATH`, except `.build/bin`.
pub(crate) fn folders(sh: &Shell) -> Vec<PathBuf> {
    // Through a symbolic link, the folder has two paths.
    let own = sh.current_dir().join(".build/bin").canonicalize().ok();
    std::env::split_paths(&sh.var_os("PATH").unwrap_or_default())
        .map(|folder| sh.current_dir().join(folder))
        .filter(|folder| folder.canonicalize().ok() != own)
        .collect()
}

/// Returns the paths of `programs`, if all are installed and the version of the first one fits.
pub(crate) fn fitting(sh: &Shell, tool: &Tool, programs: &[&str]) -> Result<Option<Vec<PathBuf>>> {
    let Some(installed) = &tool.installed else {
        return Ok(None);
    };
    let accepted = if let Some(accepts) = &installed.accepts {
        VersionReq::parse(accepts)?
    } else {
        let pinned = tool.version.as_deref();
        let pinned = Version::parse(pinned.context("`installed` needs `accepts` or a version")?)?;
        VersionReq::parse(&format!("~{}.{}", pinned.major, pinned.minor))?
    };
    // Tests run programs outside the user's home, where the shims of some version managers fail.
    let empty = tempfile::tempdir()?;
    let path = std::env::join_paths(folders(sh))?;
    let fits = |program: &PathBuf| {
        let _folder = sh.push_dir(&empty);
        // Terraform would ask its maker for the newest version.
        let command = cmd!(sh, "{program}")
            .env("CHECKPOINT_DISABLE", "1")
            .env("HOME", empty.path())
            .env("PATH", &path);
        let printed = command.args(&installed.arguments).ignore_stderr().read();
        let version = printed.ok().and_then(|text| first_version(&text));
        version.is_some_and(|version| accepted.matches(&version))
    };
    let home = PathBuf::from(sh.var_os("HOME").unwrap_or_default());
    let mut folders = folders(sh);
    folders.extend(installed.folders.iter().map(|folder| home.join(folder)));
    let paths: Option<Vec<PathBuf>> = programs
        .iter()
        .map(|name| find_in(&folders, name))
        .collect();
    Ok(paths.filter(|paths| paths.first().is_some_and(fits)))
}

/// Returns the first version of two or three numbers in a text.
fn first_version(text: &str) -> Option<Version> {
    let mut words = text.split(|character: char| !character.is_ascii_digit() && character != '.');
    words.find_map(|word| {
        let numbers: Result<Vec<u64>, _> = word.split('.').map(str::parse).collect();
        match numbers.ok()?[..] {
            [major, minor] => Some(Version::new(major, minor, 0)),
            [major, minor, patch] => Some(Version::new(major, minor, patch)),
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_versions_that_programs_print() {
        for (printed, expected) in [
            (
                r#"version.BuildInfo{Version:"v4.2.0+local", GoVersion:"go1.26.3"}"#,
                "4.2.0",
            ),
            ("OpenTofu v1.11.5\non linux_amd64", "1.11.5"),
            ("jq-1.6", "1.6.0"),
            ("UnZip 6.00 of 20 April 2009", "6.0.0"),
        ] {
            assert_eq!(first_version(printed).unwrap().to_string(), expected);
        }
        assert_eq!(first_version("(devel)"), None);
    }
}
