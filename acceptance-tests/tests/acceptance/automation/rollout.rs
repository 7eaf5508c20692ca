//! `rollout`, `max_disruption` and the example policy.

use acceptance_macros::acceptance;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::versions::PREVIOUS_TALOS;

use crate::harness::assertions::cluster;
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::world::World;
use crate::security::secret_store::Planner;

/// Saves a plan with changes for the policy, and returns it.
async fn save_plan(workspace: &Workspace, hcl: &str) -> Json {
    workspace.write("main.tf", hcl).unwrap();
    workspace.plan().await.unwrap().has_changes();
    let plan = workspace.show_plan().await.unwrap();
    workspace.write("plan.json", &plan.to_string()).unwrap();
    plan
}

/// Saves the plan of a configuration, and returns its `rollout`.
pub(super) async fn plan(workspace: &Workspace, configuration: &Configuration) -> Json {
    let plan = save_plan(workspace, &configuration.hcl()).await;
    let mut changes = plan["resource_changes"].as_array().unwrap().iter();
    changes.find(|it| it["type"] == "inferadb_cluster").unwrap()["change"]["after"]["rollout"]
        .clone()
}

/// Returns why the example policy refuses the saved plan.
pub(super) async fn violations(workspace: &Workspace) -> Vec<String> {
    let policy = test_support::repository().join("examples/policy/deny-disruption.jq");
    let arguments = ["--from-file", policy.to_str().unwrap(), "plan.json"];
    let run = workspace
        .start_program(&test_support::program("jq"), &arguments)
        .unwrap();
    let outcome = run.finish(workspace.limit()).await.unwrap();
    assert_eq!(outcome.code == Some(0), outcome.stderr.is_empty());
    outcome
        .stderr
        .lines()
        .map(|line| line.replace("inferadb_cluster.demo: ", ""))
        .collect()
}

/// Makes `terraform_data.late.output` unknown in the next plan.
fn set_late(workspace: &Workspace, value: u32, trigger: &str) {
    let hcl = format!(
        "resource \"terraform_data\" \"late\" {{\ninput = {value}\ntriggers_replace = \"{trigger}\"\n}}"
    );
    workspace.write("late.tf", &hcl).unwrap();
}

/// Terraform refuses it if the names or the roles of the nodes are unknown.
const RECORDS: &str = r#"
resource "terraform_data" "record" {
  for_each = { for name, node in inferadb_cluster.demo.nodes : name => node if node.role == "worker" }
  input    = each.value.public_ip
}
"#;

const LATE_GENERATION: &str = "node_generations = { general-0 = terraform_data.late.output }";

#[acceptance(opentofu, needs = "jq")]
async fn a_saved_plan_has_the_steps(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(""));
    workspace.apply().await.unwrap().succeeds();

    plan(&workspace, &world.two_nodes("ca_generation = 1")).await;
    assert_eq!(
        violations(&workspace).await,
        [
            "node control-plane-0 is deleted",
            "node general-0 is deleted",
            "the Kubernetes API is interrupted",
            "a step cannot be undone"
        ]
    );
    let label = format!("will change ({})", world.cluster_id());
    workspace.plan().await.unwrap().warns(&[&label]);

    // Terraform must also show steps that equal those of the last update.
    for number in [1, 2] {
        let replaced = world.two_nodes(&format!("node_generations = {{ general-0 = {number} }}"));
        let rollout = plan(&workspace, &replaced).await;
        assert_eq!(rollout["deleted_nodes"], json!(["general-0"]));
        let shown = workspace
            .run(&["show", "-no-color", "plan"])
            .await
            .unwrap()
            .stdout;
        assert!(
            shown.contains(&format!("Rollout {number}, step 1. Replace 1 node")),
            "{shown}"
        );
        workspace.apply_plan().await.unwrap().succeeds();
    }
    workspace.plan().await.unwrap().is_empty_plan();

    let harmless = plan(&workspace, &world.two_nodes("tags = { team = \"a\" }")).await;
    assert_eq!(harmless, cluster(&workspace).await["rollout"]);
    assert_eq!(violations(&workspace).await, [] as [String; 0]);

    // The value turns out to be the same.
    set_late(&workspace, 2, "");
    workspace.write("records.tf", RECORDS).unwrap();
    plan(&workspace, &world.two_nodes(LATE_GENERATION)).await;
    assert_eq!(violations(&workspace).await, ["the steps are unknown"]);
    workspace.apply_plan().await.unwrap().succeeds();

    let state = cluster(&workspace).await;
    world
        .terminate_instance(
            state["nodes"]["control-plane-0"]["instance_id"]
                .as_str()
                .unwrap(),
        )
        .await;
    plan(&workspace, &world.two_nodes("")).await;
    assert_eq!(violations(&workspace).await, ["the update is refused"]);
    workspace
        .apply_plan()
        .await
        .unwrap()
        .fails()
        .says(&["lost its etcd quorum"]);
}

#[acceptance(digitalocean, slow, needs = "jq")]
async fn a_plan_without_the_secrets_is_only_assumed(kind: Kind) {
    let world = World::start().await;
    let with = |team: &str, generation: u32| {
        world.two_nodes(&format!(
            "secrets_in_state = false\ntags = {{ team = \"{team}\" }}\n\
             node_generations = {{ general-0 = {generation} }}"
        ))
    };
    let mut workspace = world.workspace(kind, &with("a", 0));
    Planner(None).end(&world, &mut workspace);
    workspace.apply().await.unwrap().succeeds();
    let mut last = plan(&workspace, &with("a", 1)).await;
    workspace.apply_plan().await.unwrap().succeeds();

    // Also if the last update was assumed too. Nothing but the status changes.
    last["status"] = json!("assumed");
    for team in ["b", "c"] {
        let planner = Planner::begin(&world, &mut workspace);
        assert_eq!(plan(&workspace, &with(team, 1)).await, last);
        assert_eq!(violations(&workspace).await, [] as [String; 0]);
        planner.end(&world, &mut workspace);
        workspace.apply_plan().await.unwrap().succeeds();
    }
    workspace.plan().await.unwrap().is_empty_plan();
    last["status"] = json!("planned");
    assert_eq!(plan(&workspace, &with("d", 1)).await, last);
    assert_eq!(violations(&workspace).await, [] as [String; 0]);
}

#[acceptance(needs = "jq")]
async fn the_policy_refuses_the_loss_of_backups(kind: Kind) {
    let world = World::start().await;
    let with = |settings: &str| {
        let backup = Some(settings.to_owned());
        Configuration {
            backup,
            ..world.region()
        }
        .hcl()
    };
    let workspace = world.workspace(kind, &world.backup());
    workspace.apply().await.unwrap().succeeds();
    for (hcl, expected) in [
        (with("noncurrent_days = 60"), None),
        (
            with("noncurrent_days = 1"),
            Some("the backups expire sooner"),
        ),
        (
            with("retention_days = 3000"),
            Some("the backups expire sooner"),
        ),
        (
            with("").replace("-fdb-backup", "-other"),
            Some("the backups are deleted"),
        ),
    ] {
        save_plan(&workspace, &hcl).await;
        let expected = expected.map(|text| format!("inferadb_fdb_backup.demo: {text}"));
        assert_eq!(violations(&workspace).await, Vec::from_iter(expected));
    }
}

#[acceptance(groups, needs = "jq")]
async fn a_saved_plan_names_rolled_pools(kind: Kind) {
    let world = World::start().await;
    let labeled = |team: &str| {
        world.two_nodes(&format!(
            "worker_pool {{\nname = \"spot\"\ncount = 1\nmachine_type = \"medium\"\n\
             labels = {{ team = \"{team}\" }}\nspot {{}}\n}}"
        ))
    };
    let workspace = world.workspace(kind, &labeled("a"));
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        plan(&workspace, &labeled("b")).await["disruption"],
        "replace"
    );
    let mut expected = vec!["pool spot loses nodes"];
    // An instance cannot return to its managed instance group.
    if world.cloud() == Cloud::Gcp {
        expected.push("a step cannot be undone");
    }
    assert_eq!(violations(&workspace).await, expected);
}

#[acceptance]
async fn no_update_exceeds_the_limit(kind: Kind) {
    let world = World::start().await;
    let limited =
        |limit: &str| world.two_nodes(&format!("max_disruption = \"{limit}\"\n{LATE_GENERATION}"));
    let older =
        |limit| limited(limit).with_cluster(|it| it.talos_version = PREVIOUS_TALOS.to_owned());
    let mut workspace = world.workspace(kind, &older("none"));
    set_late(&workspace, 0, "");
    workspace.apply().await.unwrap().succeeds();
    let before = world.ledger().newest();

    for (hcl, needed) in [
        (limited("none").hcl(), "to `reboot`"),
        (
            older("reboot").hcl().replace("\"large\"", "\"medium\""),
            "to `replace`",
        ),
        (
            older("reboot").hcl().replace("= \"demo\"", "= \"other\""),
            "whole cluster",
        ),
    ] {
        workspace.write("main.tf", &hcl).unwrap();
        workspace
            .plan()
            .await
            .unwrap()
            .fails()
            .says(&["exceed `max_disruption`", needed]);
    }
    let upgrade = plan(&workspace, &limited("reboot")).await;
    assert_eq!(
        upgrade["rebooted_nodes"],
        json!(["control-plane-0", "general-0"])
    );

    for (configured, variable, exceeded) in [
        ("reboot", "replace", "exceed `max_disruption`"),
        ("replace", "reboot", "exceed `INFERADB_MAX_DISRUPTION`"),
    ] {
        set_late(&workspace, 1, configured);
        assert_eq!(plan(&workspace, &older(configured)).await, Json::Null);
        workspace.set("INFERADB_MAX_DISRUPTION", variable);
        workspace
            .apply_plan()
            .await
            .unwrap()
            .fails()
            .says(&[exceeded, "general-0"]);
    }
    world.assert_unchanged_since(before);
    workspace.destroy().await.unwrap().succeeds();
}
