//! `scripts/dr-drill.sh`. `fake-database/recorder` plays Terraform, the provider, kubectl and the Flux plugin.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::Command;

use serde_json::json;
use test_support::repository;

use crate::database_scripts::World;

/// The steps of a complete drill, as parts of their commands.
const STEPS: [&str; 7] = [
    "plan -input=false -detailed-exitcode",
    "/plan: create",
    "flux-inferadb bootstrap staging sfo1 --only flux",
    "fdbdr start",
    "dr-verify.sh",
    "fdbdr abort --cleanup",
    "/plan: delete",
];
const MARKER: &str = r#"terraform_data.drill["sfo1"]"#;
const CLUSTER: &str = r#"module.stack["sfo1"].module.cluster.inferadb_cluster.this"#;

/// An address, and its actions separated by commas.
type Change<'a> = (&'a str, &'a str);

/// What Terraform answers.
struct Staging<'a> {
    creation: Vec<Change<'a>>,
    deletion: Vec<Change<'a>>,
    resources: Vec<&'a str>,
}

impl Default for Staging<'_> {
    fn default() -> Self {
        let plan = |action| vec![(MARKER, action), (CLUSTER, action), ("module.cost_alerts.aws_budgets_budget.this", "no-op")];
        Self { creation: plan("create"), deletion: plan("delete"), resources: vec![MARKER, CLUSTER] }
    }
}

/// Returns the output of `terraform show -json` for a plan.
fn plan(changes: &[Change<'_>]) -> String {
    let changes = changes.iter().map(|(address, actions)| {
        let (index, actions) = ((*address == MARKER).then_some("sfo1"), actions.split(',').collect::<Vec<_>>());
        json!({ "address": address, "mode": "managed", "index": index, "change": { "actions": actions } })
    });
    json!({ "resource_changes": changes.collect::<Vec<_>>() }).to_string()
}

/// Runs the drill while commands that match `failing` fail. Returns whether it succeeded, and the indexes of the steps that it
/// took.
fn drill(staging: &Staging<'_>, arguments: &[&str], failing: &str) -> (bool, Vec<usize>) {
    let world = World::new();
    fs::write(world.path("create"), plan(&staging.creation)).unwrap();
    fs::write(world.path("delete"), plan(&staging.deletion)).unwrap();
    fs::write(world.path("state"), staging.resources.join("\n")).unwrap();
    let scripts = world.path("scripts");
    fs::create_dir(&scripts).unwrap();
    symlink(repository().join("scripts/dr-drill.sh"), scripts.join("dr-drill.sh")).unwrap();
    for name in ["flux-inferadb", "kubectl", "provider", "terraform"] {
        symlink(repository().join("acceptance-tests/flux-tree/tests/fake-database/recorder"), scripts.join(name)).unwrap();
    }
    let output = Command::new(scripts.join("dr-drill.sh"))
        .args(arguments)
        .env("PATH", format!("{}:{}", scripts.display(), std::env::var("PATH").unwrap()))
        .envs([("GIT_PASSWORD", "token"), ("TERRAFORM", "terraform"), ("PROVIDER", "provider"), ("FAIL", failing)])
        .env("WORLD", world.path(""))
        .env("GITHUB_OUTPUT", world.path("outputs"))
        .env("TMPDIR", world.path("out"))
        .output()
        .unwrap();
    assert_eq!(fs::read_dir(world.path("out")).unwrap().count(), 0, "the kubeconfig and the plans must be deleted");
    let calls = world.read("calls");
    let has_started = fs::read_to_string(world.path("outputs")).is_ok_and(|outputs| outputs == "started=true\n");
    assert_eq!(has_started, calls.contains(" -out="), "the workflow must clean up unless the drill has refused to start");
    let steps = calls.split_inclusive('\n').filter_map(|call| STEPS.iter().position(|step| call.contains(step)));
    (output.status.success(), steps.collect())
}

#[test]
#[ignore = "needs jq"]
fn the_drill_cleans_up_whatever_it_has_started() {
    let all: &[usize] = &[0, 1, 2, 3, 4, 5, 6];
    for (failing, expected) in [
        ("nothing", all),
        (" plan ", &[0]),
        ("drill.tfvars", &[0, 6]),
        (" show ", &[0]),
        ("plan: create", &[0, 1, 6]),
        ("rollout status", &[0, 1, 2, 6]),
        ("fdbdr start", &[0, 1, 2, 3, 5, 6]),
        ("dr-verify", all),
        ("fdbdr abort", all),
        ("plan: delete", all),
    ] {
        let result = drill(&Staging::default(), &[], failing);
        assert_eq!(result, (failing == "nothing", expected.to_vec()), "if `{failing}` fails");
    }
}

/// A drill refuses to start while the region of another one exists.
#[test]
fn the_workflow_cleans_up_only_after_its_own_drill() {
    let workflow = fs::read_to_string(repository().join(".github/workflows/dr-drill.yaml")).unwrap();
    let workflow: serde_json::Value = serde_saphyr::from_str(&workflow).unwrap();
    let steps = workflow["jobs"]["drill"]["steps"].as_array().unwrap();
    let step = |command: &str| steps.iter().find(|step| step["run"] == command).unwrap();
    let id = step("scripts/dr-drill.sh")["id"].as_str().unwrap();
    let condition = step("scripts/dr-drill.sh clean-up")["if"].as_str().unwrap();
    assert!(condition.ends_with(&format!("&& steps.{id}.outputs.started == 'true'")), "{condition}");
}

#[test]
#[ignore = "needs jq"]
fn a_killed_drill_can_be_cleaned_up() {
    let result = drill(&Staging::default(), &["clean-up"], "nothing");
    assert_eq!(result, (true, vec![5, 6]));
}

#[test]
#[ignore = "needs jq"]
fn the_drill_changes_nothing_that_it_has_not_created() {
    for foreign in [
        (r#"module.stack["lon1"].module.cluster.inferadb_cluster.this"#, "delete"),
        (r#"module.stack["lon1"].module.cluster.inferadb_cluster.this"#, "create"),
        (r#"module.stack["nyc1"].module.cluster.inferadb_cluster.this"#, "update"),
        (r#"module.region["nyc1"].inferadb_region.this"#, "create,delete"),
        (r#"module.tailscale["nyc1"].aws_instance.this["sfo1"]"#, "delete"),
        (r#"module.region["sfo1-b"].inferadb_region.this"#, "delete"),
        (r#"module.region["sfo1"].inferadb_region.this"#, "delete,create"),
        ("module.cost_alerts.aws_budgets_budget.this", "delete"),
        ("module.cost_alerts.aws_budgets_budget.this", "forget"),
    ] {
        let mut staging = Staging::default();
        staging.deletion.push(foreign);
        assert_eq!(drill(&staging, &[], "nothing"), (false, vec![0, 1, 2, 3, 4, 5]), "{foreign:?}");
        staging.creation.push(foreign);
        assert_eq!(drill(&staging, &[], "nothing"), (false, vec![0]), "{foreign:?}");
    }
}

#[test]
#[ignore = "needs jq"]
fn cleaning_up_leaves_a_permanent_region_alone() {
    let mut staging = Staging { creation: Vec::new(), deletion: Vec::new(), resources: vec![CLUSTER] };
    assert_eq!(drill(&staging, &["clean-up"], "nothing"), (true, vec![6]), "its replication must continue");
    staging.deletion.push((CLUSTER, "delete"));
    assert_eq!(drill(&staging, &["clean-up"], "nothing"), (false, vec![]), "it was removed from the configuration");
}
