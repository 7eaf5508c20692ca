//! Which programs the commands start.

use crate::workspace::{Run, Workspace};

#[test]
fn a_relative_entry_of_path_does_not_start_a_program_of_the_repository() {
    let workspace = Workspace::with_remote();
    workspace.add_local_release();
    workspace.install("git", "#!/bin/sh\ntouch started\nexit 1\n");
    let path = format!("home/bin:{}", std::env::var("PATH").unwrap());
    // It asks Git for the URL of the remote.
    let mut init = workspace.command("init trial --account 111111111111");
    let run = Run::of(init.env("PATH", path));
    assert!(!workspace.path("started").exists());
    // The real Git has answered, so the next value is the first that is missing.
    run.exits(2).says("`image_repository` is not set");
}

#[test]
fn a_file_on_path_that_is_not_executable_does_not_hide_the_program() {
    let workspace = Workspace::with_remote();
    workspace.add_local_release();
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("git"), "").unwrap();
    let others = std::env::var("PATH").unwrap();
    let path = format!("{}:{others}", folder.path().display());
    let mut init = workspace.command("init trial --account 111111111111");
    Run::of(init.env("PATH", path))
        .exits(2)
        .says("`image_repository` is not set");
}
