//! What every command promises.

use crate::workspace::Workspace;

#[test]
fn every_command_has_examples_exit_codes_and_json() {
    let workspace = Workspace::new();
    let reference = [
        include_str!("../../../../../docs/reference/cluster-commands.md"),
        include_str!("../../../../../docs/reference/database-commands.md"),
        include_str!("../../../../../docs/operate/changing-an-environment.md"),
    ]
    .concat();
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
        "failback",
        "backup list",
        "backup now",
        "restore",
        "drill",
        "plan",
        "apply",
        "upgrade",
    ]) {
        let help = workspace
            .run(&format!("{command} --help"))
            .exits(0)
            .says("Exit codes: 0")
            .says("[possible values: text, json");
        let help = help
            .says("Examples:")
            .says(&format!("  flux inferadb {command}"))
            .stdout;
        let options = help.lines().filter_map(|line| {
            line.split_whitespace()
                .take(2)
                .find(|word| word.starts_with("--"))
        });
        for option in options.filter(|option| *option != "--help") {
            assert!(
                reference.contains(&format!("`{option}")),
                "the reference does not describe `{command} {option}`"
            );
        }
    }
}
