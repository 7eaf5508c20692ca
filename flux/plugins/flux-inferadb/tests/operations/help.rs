//! What every command promises.

use crate::workspace::Workspace;

#[test]
fn every_command_has_examples_exit_codes_and_json() {
    let workspace = Workspace::new();
    let for_clusters = [
        "status",
        "smoke",
        "kubeconfig",
        "talosconfig",
        "secrets list",
        "secrets rotate",
        "secrets export",
        "secrets import",
        "support-bundle",
    ];
    for command in for_clusters.into_iter().chain([
        "failover",
        "replicate",
        "backup list",
        "backup now",
        "restore",
        "drill",
        "plan",
        "apply",
        "upgrade",
    ]) {
        workspace
            .run(&format!("{command} --help"))
            .exits(0)
            .says("Exit codes: 0")
            .says("[possible values: text, json")
            .says("Examples:")
            .says(&format!("  flux inferadb {command}"));
    }
}

#[test]
fn the_help_groups_the_commands() {
    let help = Workspace::new().run("--help").exits(0).stdout;
    let group_of = |command: &str| {
        let (before, _) = help.split_once(&format!("\n  {command} ")).unwrap();
        before.lines().rfind(|line| line.ends_with(':')).unwrap()
    };
    assert_eq!(group_of("destroy"), "Environments:");
    assert_eq!(group_of("secrets"), "Running clusters:");
    assert_eq!(group_of("restore"), "Failovers and FoundationDB:");
    assert_eq!(group_of("validate"), "Any Flux repository:");
}
