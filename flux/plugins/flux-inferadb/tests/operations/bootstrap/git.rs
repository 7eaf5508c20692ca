//! Flux' credentials can read the repository, and cannot push.

use test_server::{Response, serve};

use super::{answer_with, run, run_with, trial};

const CHECK: &str = "bootstrap trial --only secrets --dry-run";

/// Stands for the client and the server. As ssh(1) says, its own failures have the exit code 255,
/// and it ignores a key that others can read.
pub(super) const SSH: &str = r#"#!/bin/sh
for command; do :; done
pwd >>~/folders
grep -q right known_hosts || { echo 'Host key verification failed.' >&2; exit 255; }
read -r key <"$(find identity -perm 600)" || exit 255
case "$key $command" in
  *unknown*) echo 'Permission denied (publickey).' >&2; exit 255 ;;
  *" git-upload-pack '/team/fork.git'") exec git upload-pack ~/fork.git ;;
  *writer*) exec git receive-pack ~/fork.git ;;
  *reader*) exit 1 ;;
  *) exit 255 ;;
esac
"#;

#[test]
fn accepts_only_a_read_only_key_for_a_known_server() {
    let workspace = trial();
    answer_with(&workspace, 404);
    run(
        &workspace,
        "init trial --git-url ssh://git@git.example/team/fork.git",
    )
    .exits(0);
    workspace.install("ssh", SSH);
    let commit = workspace.shell("git rev-parse --short=7 HEAD");
    for (key, hosts, code, message) in [
        ("planted-reader", "right", 0, commit.as_str()),
        ("planted-reader", "wrong", 2, "Host key verification failed"),
        ("planted-reader", "", 2, "incomplete"),
        ("planted-unknown", "right", 2, "the key cannot read"),
        ("planted-writer", "right", 2, "the key can push"),
        ("planted-disconnected", "right", 2, "cannot tell whether"),
    ] {
        let variables = [("GIT_PRIVATE_KEY", key), ("GIT_KNOWN_HOSTS", hosts)];
        run_with(&workspace, CHECK, &variables)
            .exits(code)
            .says(message)
            .hides(&["planted"]);
    }
    assert!(!workspace.transcripts().contains("planted"));
    for folder in workspace.read("home/folders").lines() {
        assert!(
            !std::fs::exists(folder).unwrap(),
            "the key is still in {folder}"
        );
    }
}

/// <https://docs.gitlab.com/user/project/deploy_tokens/#clone-a-repository>
#[test]
fn a_deploy_token_needs_its_user_name() {
    const LOGIN: &str = "Basic Z2l0bGFiK2RlcGxveS10b2tlbi0xOnBsYW50ZWQ="; // gitlab+deploy-token-1:planted
    let workspace = trial();
    answer_with(&workspace, 404);
    let commit = workspace.shell("git rev-parse HEAD");
    let server = serve(move |request| {
        if request.header("authorization") == Some(LOGIN)
            && request.path.ends_with("git-upload-pack")
        {
            let refs = format!("001e# service=git-upload-pack\n0000003d{commit} refs/heads/main\n");
            Response::new(200, refs)
        } else {
            Response::empty(401)
        }
    });
    run(
        &workspace,
        &format!("init trial --git-url http://{server}/fork.git"),
    )
    .exits(0);
    let check = |name| {
        run_with(
            &workspace,
            CHECK,
            &[("GIT_USERNAME", name), ("GIT_PASSWORD", "planted")],
        )
    };
    check("").exits(2).says("also set `GIT_USERNAME`");
    check("gitlab+deploy-token-1").exits(0);
}
