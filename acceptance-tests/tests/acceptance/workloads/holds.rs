//! A workload holds its nodes and its cluster. The tests play the holder, with the documented JSON.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher, Plane};
use serde_json::{Value as Json, json};
use terraform_driver::Kind;

use crate::harness::kubernetes;
use crate::harness::running::Running;
use crate::harness::signals::Signal;

const CONFIG_MAPS: &str = "/api/v1/namespaces/kube-system/configmaps";
const HELD: &[&str] = &["is held", "`store`: sfo1 replicates from here"];
const UNREACHABLE: &[&str] = &["Cannot check whether", "`destroy_if_unreachable = true`"];

async fn install_holder(cluster: &Running, hold: Json) {
    let object = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": { "name": "store", "labels": { "inferadb.com/hold": "" } },
        "data": { "hold.json": hold.to_string() },
    });
    kubernetes::apply(&cluster.workspace, &format!("{CONFIG_MAPS}/store"), &object).await;
}

async fn set_hold(cluster: &Running, hold: Json) {
    let change = json!({ "data": { "hold.json": hold.to_string() } });
    kubernetes::patch(&cluster.workspace, &format!("{CONFIG_MAPS}/store"), &change).await;
}

async fn announcement(cluster: &Running) -> Json {
    let path = format!("{CONFIG_MAPS}/inferadb-pools");
    let object = kubernetes::get(&cluster.workspace, &path).await;
    serde_json::from_str(object["data"]["announcement.json"].as_str().unwrap()).unwrap()
}

/// Answers the current announcement.
async fn answer(cluster: &Running, mut answer: Json) {
    answer["announcement"] = announcement(cluster).await["id"].take();
    let hold = json!({ "format": 1, "pools": ["general"], "answer": answer });
    set_hold(cluster, hold).await;
}

async fn assert_no_node_is_touched(cluster: &Running) {
    assert_eq!(kubernetes::node_names(&cluster.workspace).await.len(), 3);
    let cordoned = kubernetes::cordoned_nodes(&cluster.workspace).await;
    assert_eq!(cordoned, [] as [String; 0]);
}

#[acceptance]
async fn a_held_node_leaves_only_after_its_release(kind: Kind) {
    let mut cluster = Running::create(kind, |it| it.workers = 2).await;
    cluster.workspace.set("TF_LOG_PROVIDER", "INFO");
    let cluster = &cluster;
    let of_size = |size: u32| json!({ "general": { "size": size } });
    assert_eq!(announcement(cluster).await["pools"], of_size(2));
    install_holder(cluster, json!({ "format": 1, "pools": ["general"] })).await;

    // The apply is killed after its announcement, and the next one meets a refusal.
    let plan = cluster.configure(|it| it.workers = 1).plan().await;
    plan.warns(&["Waits until the hold `store` releases the nodes"])
        .warns(&["are held", "`store`: it has not answered yet"]);
    let write = Matcher::action("patch configmaps");
    (cluster.world.kill_provider_at(&cluster.workspace, write)).await;
    let key = cluster.instance("general-1");
    let name = cluster.kubernetes_name("general-1");
    let node = json!({ "kind": "node", "name": "general-1", "kubernetes_name": name });
    assert_eq!(
        announcement(cluster).await["pools"],
        json!({ "general": { "size": 1, "leaving": { key: node } } })
    );
    answer(cluster, json!({ "refused": true, "reason": "no room" })).await;
    let refused = cluster.apply().await.fails();
    refused.says(&["A hold refuses", "`store`: no room"]);
    assert_no_node_is_touched(cluster).await;

    // The release comes too late for the revert, and must not count for the next shrink.
    answer(cluster, json!({ "released": [key] })).await;
    cluster.configure(|_| ()).apply().await.succeeds();
    assert_eq!(announcement(cluster).await["pools"], of_size(2));
    let taints = kubernetes::taints(&cluster.workspace).await;
    assert!(!taints.concat().contains("outdated"), "{taints:?}");

    cluster.configure(|it| it.workers = 1);
    let arguments = ["apply", "-json", "-auto-approve"];
    let mut run = cluster.workspace.start(&arguments).unwrap();
    let mut log = run.log().unwrap();
    let holder = async {
        for (reason, next) in [
            ("it has not answered yet", json!({ "reason": "2 GiB left" })),
            ("2 GiB left", json!({ "released": [key] })),
        ] {
            let waits = format!("waiting for holds (store: {reason})");
            while !log.recv().await.expect(&waits).contains(&waits) {}
            assert_no_node_is_touched(cluster).await;
            answer(cluster, next).await;
        }
    };
    let (applied, ()) = tokio::join!(run.finish(cluster.workspace.limit()), Box::pin(holder));
    applied.unwrap().succeeds();
    assert_eq!(cluster.world.inventory().await.machines().len(), 2);
    assert_eq!(announcement(cluster).await["pools"], of_size(1));
    cluster.plan().await.is_empty_plan();
}

#[acceptance]
async fn a_held_cluster_is_destroyed_only_after_its_release(kind: Kind) {
    let mut cluster = Running::create(kind, |it| it.workers = 0).await;
    let before = cluster.world.inventory().await.counts();
    let plan_destroy = ["plan", "-json", "-destroy", "-out=plan"];
    cluster
        .workspace
        .run(&plan_destroy)
        .await
        .unwrap()
        .succeeds();
    let hold = json!({ "format": 1, "cluster": "sfo1 replicates from here" });
    install_holder(&cluster, hold).await;

    // The saved plan has not seen the hold.
    let applied = cluster.workspace.apply_plan().await.unwrap();
    applied.fails().says(HELD);
    let planned = cluster.workspace.run(&plan_destroy).await.unwrap();
    planned.fails().says(HELD);
    let renamed = cluster.configure(|it| it.extra = "pod_cidr = \"10.200.0.0/16\"".into());
    renamed.plan().await.fails().says(HELD);
    cluster.configure(|_| ());
    cluster.workspace.set("INFERADB_PREVIEW_DESTROY", "true");
    let previewed = cluster.workspace.destroy().await.unwrap();
    previewed.warns(HELD).fails().says(HELD);
    cluster.workspace.unset("INFERADB_PREVIEW_DESTROY");

    let (workspace, world) = (&cluster.workspace, &cluster.world);
    set_hold(&cluster, json!({ "format": 2 })).await;
    let unreadable = workspace.destroy().await.unwrap().fails();
    unreadable.says(&["is held", "it has format 2"]);

    // The state knows the holder by now.
    set_hold(&cluster, json!({ "format": 1 })).await;
    cluster.apply().await.succeeds();
    let outage = Injection::Fault(Fault::ServerError);
    let outage = (world.ledger()).inject(Matcher::plane(Plane::Kubernetes), outage, None);
    workspace.destroy().await.unwrap().fails().says(UNREACHABLE);
    world.ledger().withdraw(outage);
    assert_eq!(world.inventory().await.counts(), before);

    // No API is left that the second destroy could ask.
    let destroy = ["destroy", "-json", "-auto-approve"];
    let termination = world.cloud().termination();
    (world.signal_at(workspace, &destroy, Signal::KillProvider, termination)).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// No refresh has seen a hold, as after the apply that has installed the holder.
#[acceptance]
async fn a_lost_cluster_that_expects_a_holder_must_be_given_up(kind: Kind) {
    const POOL: &str = "worker_pool {\nname = \"db\"\ncount = 0\nmachine_type = \"small\"\n\
                        annotations = { \"inferadb.com/hold\" = \"store\" }\n}\n";
    let cluster = Running::create(kind, |it| {
        it.workers = 0;
        it.extra = POOL.into();
    })
    .await;
    let (workspace, world) = (&cluster.workspace, &cluster.world);
    (world.terminate_instance(cluster.instance("control-plane-0"))).await;
    // Without a refresh, only the apply can refuse.
    let destroy = ["destroy", "-json", "-auto-approve", "-refresh=false"];
    let destroyed = workspace.run(&destroy).await.unwrap();
    destroyed.fails().says(UNREACHABLE);

    cluster.configure(|it| it.extra += "destroy_if_unreachable = true\n");
    workspace.destroy().await.unwrap().fails().says(UNREACHABLE);
    cluster.apply().await.succeeds();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// The holder comes with Flux, which an apply changes after the nodes.
#[acceptance]
async fn a_pool_that_expects_a_holder_loses_no_node_before_the_hold_exists(kind: Kind) {
    const MISSING: &[&str] = &["`db`: the pool has the annotation", "not installed yet"];
    let pool = |count: u32, annotations: &str| {
        format!(
            "worker_pool {{\nname = \"db\"\ncount = {count}\nmachine_type = \"small\"\n{annotations}}}\n"
        )
    };
    let held = "annotations = { \"inferadb.com/hold\" = \"store\" }\n";
    let cluster = Running::create(kind, |it| {
        it.workers = 0;
        it.extra = pool(2, "");
    })
    .await;
    let apply = async |pools: String| cluster.configure(|it| it.extra = pools).apply().await;

    apply(pool(1, held)).await.fails().says(MISSING);
    assert_no_node_is_touched(&cluster).await;
    apply(pool(2, held)).await.succeeds();
    apply(String::new()).await.fails().says(MISSING);
    assert_no_node_is_touched(&cluster).await;
    apply(pool(1, "")).await.succeeds();
    assert_eq!(cluster.world.inventory().await.machines().len(), 2);
}
