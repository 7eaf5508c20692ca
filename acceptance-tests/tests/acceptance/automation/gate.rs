//! One apply disrupts one cluster at a time, and none after a failure.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::json;
use terraform_driver::{Kind, Outcome, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES};

use crate::harness::configuration::{Cluster, Configuration};
use crate::harness::kubernetes;
use crate::harness::running::Running;
use crate::harness::world::{World, is_change};

const REGIONS: [&str; 2] = ["nyc1", "sfo1"];
const BAD_PATCH: &str = "{apiVersion: v1alpha1, kind: KubeletConfig, extraArgs: {no-such-flag: a}}";
const GOOD_PATCH: &str = "machine: {sysctls: {vm.swappiness: '1'}}";

/// Returns a cluster of one node in each region, from one block with `for_each`.
fn regions(world: &World, patches: &[&str]) -> String {
    let extra = format!("for_each = inferadb_region.nyc1\nconfig_patches = {patches:?}");
    let configuration = world
        .two_nodes(&extra)
        .with_cluster(|cluster| cluster.workers = 0);
    let configuration = Configuration {
        region_name: "${each.key}".to_owned(),
        region_extra: format!("for_each = {{ for half, name in {REGIONS:?} : name => half }}"),
        cidr_block: format!("${{cidrsubnet({:?}, 1, each.value)}}", world.cidr()),
        ..configuration
    };
    configuration
        .hcl()
        .replace("inferadb_region.nyc1.id", "each.value.id")
}

/// Applies the patches. Also returns the machines whose configs have changed, in order.
async fn apply(world: &World, workspace: &Workspace, patches: &[&str]) -> (Outcome, Vec<String>) {
    workspace
        .write("main.tf", &regions(world, patches))
        .unwrap();
    let start = world.ledger().newest();
    let outcome = workspace.apply().await.unwrap();
    let mut calls = world.ledger().calls_after(start);
    calls.retain(|call| is_change(call) && Matcher::talos("ApplyConfiguration").matches(call));
    let mut machines: Vec<String> = calls.into_iter().map(|call| call.service).collect();
    machines.dedup();
    (outcome, machines)
}

#[acceptance(digitalocean)]
async fn a_bad_patch_stops_in_the_first_region(kind: Kind) {
    let world = World::start().await;
    let mut workspace = world.workspace(kind, &world.region());
    let log = workspace.path().join("provider.log");
    workspace.set("TF_LOG_PROVIDER", "INFO");
    workspace.set("TF_LOG_PATH", log.to_str().unwrap());
    apply(&world, &workspace, &[]).await.0.succeeds();
    let created = std::fs::read_to_string(&log).unwrap();
    assert!(!created.contains("waiting for the update"));
    for region in REGIONS {
        assert!(
            created.contains(&format!("{region}/demo: step 1 of")),
            "{region}"
        );
    }

    let (failed, broken) = apply(&world, &workspace, &[BAD_PATCH]).await;
    failed
        .fails()
        .says(&["no-such-flag"])
        .says(&["did not start"]);
    assert_eq!(broken.len(), 1, "{broken:?}");

    // The broken cluster goes first, and ends before the other one begins.
    let (repaired, order) = apply(&world, &workspace, &[GOOD_PATCH]).await;
    repaired.succeeds();
    assert!(order.len() == 2 && order[0] == broken[0], "{order:?}");
}

#[acceptance]
async fn an_update_ends_when_the_cluster_is_as_healthy_as_before(kind: Kind) {
    const CORE_DNS: &str = "/apis/apps/v1/namespaces/kube-system/deployments/coredns";
    let check = |version: &str| {
        format!(
            "health_check {{\napi_version = \"v1\"\nkind = \"Node\"\n\
             field = \"status.nodeInfo.kubeletVersion\"\nvalues = [\"v{version}\"]\n}}"
        )
    };
    let upgraded = |checks: String| {
        move |cluster: &mut Cluster| {
            KUBERNETES.clone_into(&mut cluster.kubernetes_version);
            cluster.extra = format!("drain_timeout = \"2s\"\n{checks}");
        }
    };
    let mut cluster = Running::create(kind, |cluster| cluster.workers = 0).await;
    let set_available = async |workspace: &Workspace, pods: u32| {
        let status = json!({ "status": { "availableReplicas": pods } });
        kubernetes::patch(workspace, &format!("{CORE_DNS}/status"), &status).await;
    };
    kubernetes::get(&cluster.workspace, CORE_DNS).await;
    set_available(&cluster.workspace, 1).await;

    let failed = cluster
        .configure(upgraded(check(PREVIOUS_KUBERNETES)))
        .apply()
        .await;
    failed.fails().says(&["less healthy", "kubeletVersion"]);

    // The next apply changes no node, and compares with the time before the first one.
    set_available(&cluster.workspace, 0).await;
    let failed = cluster.configure(upgraded(check(KUBERNETES))).apply().await;
    failed
        .fails()
        .says(&["Deployment `kube-system/coredns` has 0 available pods, and had 1"]);

    cluster.workspace.set("INFERADB_SKIP_GATE", "true");
    cluster.apply().await.succeeds();
    cluster.workspace.unset("INFERADB_SKIP_GATE");

    // What was broken before an update does not fail it.
    let broken = format!("config_patches = [{GOOD_PATCH:?}]\n{}", check("0"));
    cluster.configure(upgraded(broken)).apply().await.succeeds();
}
