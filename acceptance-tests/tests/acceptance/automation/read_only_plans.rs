//! A pipeline that plans without the cluster's secrets, and applies the saved plan with them.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Outcome, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

use super::rollout::{plan, violations};
use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::leaks;
use crate::harness::world::World;
use crate::security::secret_store::Planner;
use crate::security::write_only::{self, REGISTRY};

const BLOCKED: &str = "drain_timeout = \"1s\"\nhealth_check {\napi_version = \"v1\"\n\
                       kind = \"Node\"\nname = \"absent\"\ncondition = \"Ready\"\n}";

fn configuration(world: &World, extra: &str) -> Configuration {
    world.two_nodes(&format!("secrets_in_state = false\n{extra}"))
}

async fn create(world: &World, kind: Kind, configuration: &Configuration) -> Workspace {
    let mut workspace = write_only::workspace(world, kind, configuration, "ephemeral");
    Planner(None).end(world, &mut workspace);
    workspace.apply().await.unwrap().succeeds();
    workspace
}

/// Returns `rollout` of the plan, and the outcome of its apply.
async fn run_pipeline(
    world: &World,
    workspace: &mut Workspace,
    configuration: &Configuration,
) -> (Json, Outcome) {
    let planner = Planner::begin(world, workspace);
    let rollout = plan(workspace, configuration).await;
    planner.end(world, workspace);
    (rollout, workspace.apply_plan().await.unwrap())
}

#[acceptance(digitalocean, needs = "jq, unzip")]
async fn resume_a_failed_apply_and_rotate_a_password(kind: Kind) {
    let world = World::start().await;
    let with = |talos: &str, version: u32, extra: &str| {
        let patches =
            format!("config_patches_wo = [{REGISTRY}]\nconfig_patches_wo_version = {version}");
        configuration(&world, &format!("{patches}\n{extra}"))
            .with_cluster(|cluster| talos.clone_into(&mut cluster.talos_version))
    };
    let workspace = &mut create(&world, kind, &with(PREVIOUS_TALOS, 1, "")).await;

    let (_, blocked) = run_pipeline(&world, workspace, &with(TALOS, 1, BLOCKED)).await;
    blocked.fails().says(&["no Node matches"]);
    leaks::assert_files_are_free_of(workspace, &[leaks::PRIVATE_KEY, "pl4nted"]);
    let (rollout, resumed) = run_pipeline(&world, workspace, &with(TALOS, 1, "")).await;
    resumed.succeeds();
    assert_eq!(rollout["status"], "assumed");

    workspace.set("TF_VAR_secret", "rotated");
    let (rollout, rotated) = run_pipeline(&world, workspace, &with(TALOS, 2, "")).await;
    rotated.succeeds();
    assert_eq!(
        rollout["added_paths"],
        json!(["RegistryAuthConfig[registry.example.com]"])
    );
    assert_eq!(violations(workspace).await, [] as [String; 0]);
    workspace.plan().await.unwrap().is_empty_plan();
}

#[acceptance(digitalocean, slow)]
async fn revert_a_patch_that_has_broken_a_node_with_a_reboot(kind: Kind) {
    let world = World::start().await;
    let working = configuration(&world, "");
    let workspace = &mut create(&world, kind, &working).await;
    let broken = working.clone().with_cluster(|cluster| {
        let patch = "cluster: {etcd: {extraArgs: {listen-metrics-url: a}}}";
        cluster.control_plane_extra = format!("config_patches = [{patch:?}]");
    });
    run_pipeline(&world, workspace, &broken).await.1.fails();

    let (rollout, reverted) = run_pipeline(&world, workspace, &working).await;
    reverted.succeeds();
    assert_eq!(rollout["rebooted_nodes"], json!(["control-plane-0"]));
    workspace.plan().await.unwrap().is_empty_plan();
}

#[acceptance(digitalocean, slow)]
async fn resume_a_killed_replacement_and_upgrade(kind: Kind) {
    let world = World::start().await;
    let with = |generation: u32, version: &str| {
        let generations = format!("node_generations = {{ control-plane-0 = {generation} }}");
        configuration(&world, &generations)
            .with_cluster(|cluster| version.clone_into(&mut cluster.kubernetes_version))
    };
    let workspace = &mut create(&world, kind, &with(0, PREVIOUS_KUBERNETES)).await;
    for (changed, kill_point) in [
        (
            with(1, PREVIOUS_KUBERNETES),
            Matcher::talos("EtcdLeaveCluster"),
        ),
        (with(1, KUBERNETES), Matcher::action("patch daemonsets")),
    ] {
        let before = cluster(workspace).await;
        workspace.write("main.tf", &changed.hcl()).unwrap();
        world.kill_provider_at(workspace, kill_point).await;
        // Terraform drops the private state of a provider that has died, so the first apply only
        // observes the cluster for the second plan.
        if run_pipeline(&world, workspace, &changed).await.1.code != Some(0) {
            run_pipeline(&world, workspace, &changed).await.1.succeeds();
        }
        assert_ne!(cluster(workspace).await["nodes"], before["nodes"]);
        workspace.plan().await.unwrap().is_empty_plan();
    }
}
