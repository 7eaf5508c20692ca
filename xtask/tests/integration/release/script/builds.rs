//! What the installer checks and records when it builds the programs.

use std::fs;
use std::process::Command;

use serde_json::json;
use test_support::repository;

use super::{EARLIER_CLOUDS, Release};
use crate::checkout::git;
use crate::release::fixture::{PROVIDER, VERSION};
use crate::task::{fails, succeeds, xtask};

/// Returns the command that builds a new commit of a clone with this `origin`, and that commit.
fn build_new_commit(release: &Release, origin: &str) -> (Command, String) {
    let clone = release.fixture.path("clone");
    fs::create_dir_all(&clone).unwrap();
    git(&clone, &["init", "--quiet"]);
    git(&clone, &["config", "remote.origin.url", origin]);
    git(&clone, &["commit", "--allow-empty", "--message", "Change"]);
    let mut install = release.install();
    install
        .env("FROM", "source")
        .env("GIT_DIR", clone.join(".git"));
    let commit = git(&clone, &["rev-parse", "HEAD"]);
    (install, commit.trim().to_owned())
}

#[test]
#[ignore = "needs gpg"]
fn each_build_keeps_its_commit_and_never_the_credentials_of_its_remote() {
    let release = Release::serve();
    let remotes = [
        "example.com:a/b.git",
        "git@example.com:a/b.git",
        "git@example.com:/a/b.git",
        "ssh://git@example.com:22/a/b.git",
        "https://me:p@ss@example.com/a/b.git",
    ];
    let commits = remotes.map(|remote| {
        let (mut install, commit) = build_new_commit(&release, remote);
        succeeds(&mut install);
        commit
    });
    for commit in commits {
        assert_eq!(
            release.description(&commit),
            json!({ "version": VERSION, "git": "https://example.com/a/b.git", "commit": commit })
        );
    }
}

#[test]
#[ignore = "needs gpg"]
fn reports_the_remote_before_it_compiles() {
    let release = Release::serve();
    for (origin, message) in [
        ("/srv/b.git", "cannot use /srv/b.git"),
        ("file:///srv/b.git", "cannot use file:///srv/b.git"),
        ("http://example.com/b", "cannot use http://example.com/b"),
        ("git@alias:a/b", "read this commit from https://alias/a/b"),
    ] {
        let (mut install, _) = build_new_commit(&release, origin);
        // Cargo fails, because it cannot create this folder.
        fails(install.env("CARGO_TARGET_DIR", "/dev/null/target"), message);
    }
}

#[test]
#[ignore = "needs gpg"]
fn keeps_the_clouds_of_earlier_builds_until_the_user_drops_them() {
    let release = Release::serve();
    let install = || build_new_commit(&release, "https://example.com/a/b.git").0;
    let features = |clouds: &str| -> Vec<String> {
        succeeds(install().env("CLOUDS", clouds));
        let call = release.cargo_calls().pop().unwrap();
        let words = call.split(' ');
        words
            .filter_map(|word| word.strip_prefix(&format!("{PROVIDER}/")))
            .map(str::to_owned)
            .collect()
    };

    assert_eq!(features("gcp"), ["digitalocean", "docker", "gcp"]);
    assert_eq!(release.cargo_calls().len(), 1, "only AWS needs a preflight");
    fails(install().env("CLOUDS", "aws,azure"), "not a cloud");
    assert_eq!(features("docker"), ["digitalocean", "docker", "gcp"]);
    assert_eq!(
        features("gcp, aws"),
        ["aws", "digitalocean", "docker", "gcp"]
    );

    fs::remove_file(release.fixture.path(EARLIER_CLOUDS)).unwrap();
    assert_eq!(features("docker"), ["digitalocean", "docker"]);
}

#[test]
#[ignore = "needs gpg"]
fn make_passes_the_clouds_on_also_with_the_name_of_the_quickstart() {
    let release = Release::serve();
    let (script, _) = build_new_commit(&release, "https://example.com/a/b.git");
    for (option, cloud) in [
        (None, "docker"),
        (Some("CLOUD=gcp"), "gcp"),
        (Some("CLOUDS=aws"), "aws"),
    ] {
        let variables = script.get_envs().filter_map(|(name, it)| Some((name, it?)));
        let mut make = Command::new("make");
        make.current_dir(repository()).env_clear().envs(variables);
        succeeds(make.arg("install").args(option));
        let build = release.cargo_calls().pop().unwrap();
        assert!(build.contains(&format!("{PROVIDER}/{cloud}")), "{build}");
    }
}

#[test]
fn checks_the_memory_unless_the_same_profile_has_the_sdk() {
    let target = tempfile::tempdir().unwrap();
    let checks_memory = || {
        let mut preflight = xtask(repository(), &["preflight", "release"]);
        let output = preflight.env("CARGO_TARGET_DIR", target.path()).output();
        String::from_utf8_lossy(&output.unwrap().stderr).contains("the AWS SDK")
    };
    for (compiled, expected) in [("debug", true), ("release", false)] {
        let folder = target.path().join(compiled).join("build/aws-sdk-ec2/0/out");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("libaws_sdk_ec2-0.rlib"), "").unwrap();
        assert_eq!(checks_memory(), expected, "{compiled}");
    }
}
