//! Transcripts and `--verbose`.

use std::os::unix::fs::PermissionsExt as _;

use test_support::folders::entries;

use crate::workspace::{Run, Workspace};

const FOLDER: &str = "home/.local/state/flux-inferadb";

#[test]
fn only_changing_commands_write_a_private_transcript() {
    let workspace = Workspace::new();
    for command in [
        "status",
        "secrets list",
        "backup list a",
        "support-bundle a",
        "build",
        "init a",
        "plan a",
    ] {
        workspace
            .run(&format!("{command} --verbose"))
            .says(&format!("DEBUG flux inferadb {command}"));
    }
    assert!(!workspace.path(FOLDER).exists());
    for command in [
        "apply a",
        "bootstrap a",
        "destroy a",
        "failover a --to b",
        "replicate a",
        "restore a --to latest",
        "drill a",
        "backup now a",
        "secrets rotate a engine",
    ] {
        let run = workspace.run(command).exits(2).hides(&["DEBUG"]);
        let transcripts = workspace.transcripts();
        assert!(
            transcripts.contains(&format!("flux inferadb {command}")),
            "{command}"
        );
        assert!(
            transcripts.contains(run.stderr.lines().last().unwrap()),
            "{command}"
        );
    }
    for file in entries(&workspace.path(FOLDER)) {
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0);
    }
}

#[test]
fn redacts_what_programs_quote() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    workspace.write("values", r#"{"token": "planted-in-a-file"}"#);
    workspace.write(
        "provider/prod-nyc1.error",
        "refused planted-in-a-file, planted-variable and https://a:planted@example.com\x1b[2J",
    );
    let mut command = workspace.command("secrets rotate prod slack --values values --yes");
    Run::of(command.env("GIT_PASSWORD", "planted-variable"))
        .exits(2)
        .says("the transcript is in");
    let transcript = workspace.transcripts();
    assert!(
        transcript.contains("refused [redacted], [redacted] and https://[redacted]@example.com"),
        "{transcript}"
    );
    assert!(
        !transcript.contains("planted") && !transcript.contains('\x1b'),
        "{transcript}"
    );
}

#[test]
fn a_command_runs_without_a_place_for_its_transcript() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    workspace.write(FOLDER, "");
    workspace
        .run("kubeconfig prod nyc1")
        .says("warning: this run has no transcript")
        .says("does not exist");
}
