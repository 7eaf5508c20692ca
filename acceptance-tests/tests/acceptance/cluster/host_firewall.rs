//! Patches of Talos' own firewall, which can lock Terraform out.

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Matcher};
use terraform_driver::Kind;

use crate::harness::running::Running;

const BLOCK: &str = "{apiVersion: v1alpha1, kind: NetworkDefaultActionConfig, ingress: block}";
const ALLOW: &str = "{apiVersion: v1alpha1, kind: NetworkRuleConfig, name: cluster, \
    portSelector: {protocol: tcp, ports: [1-65535]}, ingress: [{subnet: 127.0.0.0/8}]}";
const NEEDS_REBOOT: &str = "machine: {env: {EXAMPLE: value}}";

fn patches(patches: &[&str]) -> String {
    format!("config_patches = {patches:?}")
}

fn applying() -> Matcher {
    Matcher::talos("ApplyConfiguration").with("dry_run", "false")
}

/// Returns the modes in which a node has got configs.
fn modes(cluster: &Running, node: &str) -> Vec<String> {
    let matcher = applying().on(cluster.instance(node));
    let mode = |call: &Call| call.detail["mode"].as_str().unwrap().to_owned();
    let calls = cluster.world.ledger().calls();
    calls
        .iter()
        .filter(|call| matcher.matches(call))
        .map(mode)
        .collect()
}

fn config(cluster: &Running, node: &str) -> String {
    let nodes = cluster.world.nodes().unwrap();
    nodes.config(cluster.instance(node)).unwrap()
}

async fn a_lockout_is_reverted(cluster: &Running, patched: &[&str]) {
    let before = config(cluster, "control-plane-0");
    cluster.configure(|it| it.extra = patches(patched));
    let applied = cluster.apply().await.fails();
    applied.says(&["cut node `control-plane-0` off", "50000"]);
    assert_eq!(config(cluster, "control-plane-0"), before);
    assert_eq!(modes(cluster, "control-plane-0"), ["TRY"]);
    assert_eq!(modes(cluster, "general-0"), [] as [String; 0]);
}

async fn refuses_what_a_trial_would_miss(cluster: &Running) {
    let only_talos = ALLOW.replace("1-65535", "50000");
    cluster.configure(|it| it.extra = patches(&[BLOCK, &only_talos]));
    let plan = cluster.plan().await.fails();
    plan.says(&["2379", "2380", "6443", "10250", "50001"]);

    // Without a default action, a rule blocks the clients that it does not list.
    let worker = &cluster.created["nodes"]["general-0"]["private_ip"];
    let exception = format!("/8, except: {}/32", worker.as_str().unwrap());
    let without_worker = ALLOW.replace("/8", &exception);
    cluster.configure(|it| it.extra = patches(&[&without_worker]));
    let plan = cluster.plan().await.fails().says(&["6443", "50001"]);
    assert!(!plan.report().contains("2380"), "{}", plan.report());

    // New nodes have no trial.
    cluster.configure(|it| {
        it.extra = format!(
            "worker_pool {{\nname = \"new\"\ncount = 1\nmachine_type = \"small\"\n{}\n}}",
            patches(&[BLOCK])
        );
    });
    let plan = cluster.plan().await.fails();
    plan.says(&["`new`", "10250", "50000"]);
    cluster.configure(|it| {
        it.workers = 2;
        it.extra = patches(&[BLOCK]);
    });
    cluster.plan().await.fails().says(&["10250", "50000"]);

    // A control-plane node may have to forward the calls to a new node.
    let only_admin = ALLOW
        .replace("1-65535", "50000")
        .replace("127.0.0.0/8", "203.0.113.7/32");
    cluster.configure(|it| {
        it.extra = format!(
            "worker_pool {{\nname = \"new\"\ncount = 1\nmachine_type = \"small\"\n{}\n}}",
            patches(&[&only_admin])
        );
    });
    cluster.plan().await.fails().says(&["`new`", "50000"]);
}

#[acceptance]
async fn a_firewall_becomes_permanent_only_if_it_admits_terraform(kind: Kind) {
    let cluster = Running::create(kind, |it| it.workers = 1).await;
    a_lockout_is_reverted(&cluster, &[BLOCK]).await;

    refuses_what_a_trial_would_miss(&cluster).await;

    cluster.configure(|it| it.extra = patches(&[BLOCK, ALLOW]));
    let applied = cluster.apply().await.succeeds();
    applied.warns(&["tests only the Talos API", "CNI"]);
    assert_eq!(modes(&cluster, "general-0"), ["TRY", "NO_REBOOT"]);
    cluster.plan().await.is_empty_plan();
}

#[acceptance(slow)]
async fn a_firewall_is_tried_before_a_reboot_and_only_once(kind: Kind) {
    let cluster = Running::create(kind, |it| it.workers = 1).await;
    // With a second attempt, the node would revert to the first one.
    cluster
        .world
        .ledger()
        .on_answer(applying(), true, |_| async {});
    a_lockout_is_reverted(&cluster, &[BLOCK, NEEDS_REBOOT]).await;

    cluster.configure(|it| it.extra = patches(&[BLOCK, ALLOW, NEEDS_REBOOT]));
    cluster.apply().await.succeeds();
    assert_eq!(modes(&cluster, "general-0"), ["TRY", "STAGED"]);
    cluster.plan().await.is_empty_plan();
}

#[acceptance(slow)]
async fn a_trial_is_repeated_after_a_kill(kind: Kind) {
    let cluster = Running::create(kind, |it| it.workers = 0).await;
    cluster.configure(|it| it.extra = patches(&[BLOCK, ALLOW]));
    cluster
        .world
        .kill_provider_at(&cluster.workspace, applying())
        .await;

    let plan = cluster.plan().await.has_changes();
    plan.warns(&["Wait until Talos reverts"]);
    cluster.apply().await.succeeds();
    assert_eq!(
        modes(&cluster, "control-plane-0"),
        ["TRY", "TRY", "NO_REBOOT"]
    );
    cluster.plan().await.is_empty_plan();
}
