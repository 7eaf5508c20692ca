//! Runs Git.

use std::path::Path;
use std::time::Duration;

use inferadb_terminal::error::Result;

use crate::clients::process::Program;

pub(super) fn git(root: &Path, command: &str) -> Program {
    Program::git(root, command)
        // Otherwise, `status` rewrites the user's index.
        .env("GIT_OPTIONAL_LOCKS", "0")
        .timeout(Duration::from_mins(1))
}

/// Prepares a command that creates a commit. CI runners have no identity of their own.
pub(super) async fn committing(root: &Path, command: &str) -> Program {
    let mut program = git(root, command);
    for role in ["AUTHOR", "COMMITTER"] {
        let identity = git(root, "var").arg(format!("GIT_{role}_IDENT"));
        if identity.output().await.is_err() {
            program = program
                .env(format!("GIT_{role}_NAME"), "flux inferadb")
                .env(format!("GIT_{role}_EMAIL"), "flux-inferadb@localhost");
        }
    }
    program
}

/// Returns pathspecs without those that exclude files. With one of these, Git walks all folders.
pub(super) fn including(paths: &[impl AsRef<str>]) -> Vec<String> {
    let paths = paths.iter().map(AsRef::<str>::as_ref);
    let included = paths.filter(|path| !path.starts_with(":!"));
    included.map(str::to_owned).collect()
}

pub(super) async fn output(git: Program) -> Result<String> {
    Ok(git.output().await?.expose().trim().to_owned())
}
