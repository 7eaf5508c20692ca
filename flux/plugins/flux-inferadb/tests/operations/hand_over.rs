//! Which release's plugin runs a command.

use serde_json::{Value, json};

use crate::workspace::Workspace;

/// The commits of three releases. The plugin under test is none of them.
const OLD: char = 'a';
const NEW: char = 'b';
const MISSING: char = 'c';

fn commit(release: char) -> String {
    release.to_string().repeat(40)
}

fn pin(release: char) -> Value {
    json!({ "version": "0.0.1", "git": "https://git.example/a.git", "commit": commit(release) })
}

fn install(workspace: &Workspace, release: char, script: &str) {
    let folder = format!("home/.local/share/inferadb/releases/{}", commit(release));
    workspace.write(&format!("{folder}/release.json"), &pin(release).to_string());
    workspace.install("plugin", &format!("#!/bin/sh\n{script}\n"));
    workspace.shell(&format!("mv home/bin/plugin {folder}/flux-inferadb"));
}

/// The file has a key that this release does not know.
fn set_pin(workspace: &Workspace, environment: &str, release: char) {
    let file = json!({ "release": pin(release), "key_of_that_release": true });
    let path = format!("environments/{environment}.yaml");
    workspace.write(&path, &file.to_string());
}

/// Adds an environment with the cluster `ENVIRONMENT-nyc1`.
fn add_environment(workspace: &Workspace, name: &str, release: char) {
    set_pin(workspace, name, release);
    let deployed = json!({ "release": pin(release), "regions": { "nyc1": {} } });
    let path = format!("environments/{name}.applied/nyc1.yaml");
    workspace.write(&path, &deployed.to_string());
    workspace.add_cluster(&format!("{name}-nyc1"), &[]);
    workspace.write(
        &format!("flux/clusters/{name}-nyc1/cluster-settings.yaml"),
        &format!("# Generated from environments/{name}.yaml by `flux inferadb init {name}`.\n"),
    );
}

/// Returns a repository in which `prod` pins the old release, and `qa` the new one.
fn two_environments() -> Workspace {
    let workspace = Workspace::new();
    for (name, release) in [("prod", OLD), ("qa", NEW)] {
        add_environment(&workspace, name, release);
        install(
            &workspace,
            release,
            &format!("echo \"plugin {release}: $*\""),
        );
    }
    workspace
}

#[track_caller]
fn assert_runs(workspace: &Workspace, release: Option<char>, lines: &[&str]) {
    for line in lines {
        let run = workspace.run(line);
        match release {
            Some(release) => assert_eq!(run.stdout, format!("plugin {release}: {line}\n")),
            None => assert!(!run.stdout.starts_with("plugin "), "{line}"),
        }
    }
}

#[test]
fn every_command_reaches_the_pinned_plugin_with_any_option() {
    let workspace = two_environments();
    let commands = "init,bootstrap,plan,apply,status,smoke,kubeconfig,talosconfig,secrets set,\
        secrets list,secrets rotate,secrets export,secrets import,support-bundle,failover,\
        replicate,backup list,backup now,restore,drill,chaos partition,destroy,\
        command-of-that-release,secrets subcommand-of-that-release";
    for command in commands.split(',') {
        let line = format!("{command} prod --option-of-that-release");
        assert_runs(&workspace, Some(OLD), &[&line]);
    }
}

#[test]
fn no_other_word_is_taken_for_the_environment() {
    let workspace = two_environments();
    let for_prod = [
        "restore prod-nyc1 --to latest",
        "secrets rotate qa --env prod",
        "secrets list --env=prod",
        "create app qa --env prod",
        "secrets set prod qa KEY",
        "--verbose kubeconfig --user qa prod",
        "kubeconfig --user=qa prod-nyc1",
        "status -wo qa prod",
        "status -ojson prod qa",
        "status --watch prod qa",
        "init --private-registry prod",
        "replicate --region sfo1 prod",
        "replicate --region=qa prod",
        "replicate --flag-of-that-release prod sfo1",
        "replicate prod --region qa",
        "plan -- prod",
        "plan prod --help",
    ];
    assert_runs(&workspace, Some(OLD), &for_prod);
    let for_this_plugin = [
        "status",
        "status typo prod",
        "status --kubeconfig prod",
        "create app prod",
        "init prod-nyc1 --typo",
        "upgrade prod --to 9.9.9",
        "graph prod-nyc1",
        "help plan prod",
        "plan --help",
        "--version",
    ];
    assert_runs(&workspace, None, &for_this_plugin);
    for line in ["replicate --region qa prod", "init --typo prod other"] {
        workspace
            .run(line)
            .exits(2)
            .says("Put the environment before the options");
    }
}

#[test]
fn the_pin_is_that_of_the_named_repository() {
    let workspace = two_environments();
    workspace.write(
        "qa/environments/prod.yaml",
        &json!({ "release": pin(NEW) }).to_string(),
    );
    let lines = [
        "plan --repo qa prod",
        "plan prod --repo=qa",
        // That repository has only one environment.
        "create app shop --repo qa",
        "status --repo qa",
    ];
    assert_runs(&workspace, Some(NEW), &lines);
    let lines = ["status --repo qa typo", "status --repo qa --help"];
    assert_runs(&workspace, None, &lines);
}

#[test]
fn a_recovery_follows_the_deployed_release_and_the_others_the_file() {
    let workspace = two_environments();
    set_pin(&workspace, "prod", NEW);
    let recoveries = ["failover prod", "restore prod", "status prod"];
    assert_runs(&workspace, Some(OLD), &recoveries);
    assert_runs(&workspace, Some(NEW), &["apply prod", "secrets set prod"]);

    workspace.write("environments/prod.yaml", "tags: [");
    assert_runs(&workspace, Some(OLD), &["kubeconfig prod"]);
    workspace.shell("rm environments/prod.yaml");
    assert_runs(&workspace, Some(OLD), &["destroy prod"]);
}

#[test]
fn only_a_recovery_continues_without_the_release() {
    let workspace = Workspace::new();
    add_environment(&workspace, "prod", MISSING);
    workspace.write("provider/prod-nyc1.error", "error: Asked the cloud");
    let missing = format!("the release {} is not installed", commit(MISSING));
    let warning = format!("{missing}, so this plugin continues");
    for line in ["status prod", "restore prod --to 2027-01-15T09:30:00Z"] {
        workspace.run(line).says(&warning).says("Asked the cloud");
    }
    for line in ["failover prod --to nyc1 --dry-run", "plan prod --help"] {
        workspace.run(line).says(&warning);
    }
    for line in ["plan prod", "secrets list prod"] {
        let run = workspace.run(line).exits(2).says(&missing);
        run.hides(&["continues"]);
    }
}

#[test]
fn a_plugin_that_hands_back_causes_no_loop() {
    let workspace = two_environments();
    // Without the guard, the script itself ends the loop.
    let script = format!(
        "[ ! -e started ] || exit 9\ntouch started\nexec '{}' \"$@\"",
        env!("CARGO_BIN_EXE_flux-inferadb")
    );
    install(&workspace, OLD, &script);
    workspace
        .run("plan prod")
        .exits(2)
        .says("hands the command back");
}
