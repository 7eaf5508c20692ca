//! Restores with other versions, restores that are abandoned, and restores on Docker.

use std::path::Path;
use std::process::Command;

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::json;
use terraform_driver::{Kind, Workspace};

use super::snapshot_bucket::{
    KEY, create_bucket, delete_bucket, objects, restored_from, with_snapshots,
};
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

const REPLACE: &str = "-replace=inferadb_cluster.demo";

fn one_node(world: &World, kubernetes: &str) -> Configuration {
    with_snapshots(world.cluster(), "keep = 1").with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
        it.kubernetes_version = kubernetes.to_owned();
    })
}

/// Returns a cluster with Kubernetes 1.35, and the key of its snapshot of 1.34.
async fn upgraded(world: &World, kind: Kind) -> (Workspace, String) {
    create_bucket(world).await;
    let workspace = world.workspace(kind, &one_node(world, "1.34.3"));
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &one_node(world, "1.35.4").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    (workspace, objects(world).await.0.remove(0))
}

#[acceptance(slow)]
async fn restores_only_with_the_same_or_the_next_kubernetes_version(kind: Kind) {
    let world = World::start().await;
    let (workspace, key) = upgraded(&world, kind).await;
    let plan = async |kubernetes: &str| {
        workspace
            .write(
                "main.tf",
                &restored_from(&one_node(&world, kubernetes), &key).hcl(),
            )
            .unwrap();
        workspace
            .run(&["plan", "-json", "-detailed-exitcode", REPLACE])
            .await
            .unwrap()
    };
    plan("1.33.5").await.fails().says(&[
        "1.33.5 cannot restore a snapshot of Kubernetes 1.34.3",
        "downgrade",
    ]);
    plan("1.36.1").await.fails().says(&[
        "1.36.1 cannot restore a snapshot of Kubernetes 1.34.3",
        "skip",
    ]);
    plan("1.35.4").await.has_changes();
    plan("1.34.1").await.has_changes().warns(&[
        "Terraform keeps 1.35.4",
        "If it replaces the cluster, the new one runs 1.34.1",
    ]);
}

#[acceptance(slow)]
async fn an_abandoned_restore_leaves_the_snapshots_alone(kind: Kind) {
    let world = World::start().await;
    let (workspace, key) = upgraded(&world, kind).await;
    let destroy = ["destroy", "-auto-approve", "-target=inferadb_cluster.demo"];
    let empty = one_node(&world, "1.35.4");
    let (folder, _) = key.rsplit_once('/').unwrap();
    let writes = || {
        let calls = world
            .ledger()
            .calls()
            .into_iter()
            .filter(|call| ["PutObject", "UploadPart"].contains(&call.action.as_str()));
        calls
            .filter(|call| call.detail.to_string().contains(folder))
            .count()
    };
    let before = writes();
    assert!(before > 0, "the ledger has the keys of objects");
    let abandon_at = async |request: Matcher| {
        workspace.run(&destroy).await.unwrap().succeeds();
        workspace
            .write("main.tf", &restored_from(&empty, &key).hcl())
            .unwrap();
        world.kill_provider_at(&workspace, request).await;
        workspace.write("main.tf", &empty.hcl()).unwrap();
        workspace.apply().await.unwrap()
    };
    abandon_at(Matcher::talos("Bootstrap"))
        .await
        .fails()
        .says(&["has an unfinished restore", "`restore_from`", "destroy"]);
    abandon_at(world.cloud().creation()).await.succeeds();
    assert_eq!(world.inventory().await.machines().len(), 1);

    // Takes a snapshot, and deletes all others in its folder.
    workspace
        .write("main.tf", &one_node(&world, "1.36.1").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let (snapshots, secrets) = objects(&world).await;
    assert!(snapshots.contains(&key), "{snapshots:?}");
    assert_eq!((snapshots.len(), secrets.len(), writes()), (2, 2, before));
    workspace.destroy().await.unwrap().succeeds();
    delete_bucket(&world).await;
}

/// Returns the keys of the files with such a name.
fn find(bucket: &Path, name: &str) -> Vec<String> {
    let output = Command::new("find")
        .args([".", "-name", name])
        .current_dir(bucket)
        .output()
        .unwrap();
    String::from_utf8(output.stdout)
        .unwrap()
        .lines()
        .map(|line| line.trim_start_matches("./").to_owned())
        .collect()
}

#[acceptance(docker)]
async fn restores_a_destroyed_cluster_from_a_directory(kind: Kind) {
    let world = World::start().await;
    let directory = tempfile::tempdir().unwrap();
    let bucket = format!("bucket = \"{}\"", directory.path().display());
    let cluster = |control_plane: u32, settings: &str, restore: &str| {
        world.cluster().with_cluster(|it| {
            it.control_plane = control_plane;
            it.workers = 0;
            it.extra = format!("etcd_snapshots {{\n{settings}\n}}\n{restore}");
        })
    };
    let restored = |key: &str| {
        cluster(
            1,
            &bucket,
            &format!("restore_from {{\n{bucket}\nkey = \"{key}\"\n}}"),
        )
        .hcl()
    };
    let workspace = world.workspace(kind, &cluster(3, &format!("{bucket}\n{KEY}"), ""));
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["kms_key_arn` is not supported on `docker`"]);
    workspace
        .write("main.tf", &cluster(3, "bucket = \"snapshots\"", "").hcl())
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["Use its absolute path"]);
    workspace
        .write("main.tf", &cluster(3, &bucket, "").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let object = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy";
    let labels = json!({ "metadata": { "labels": { "survives": "yes" } } });
    kubernetes::patch(&workspace, object, &labels).await;
    // The removal of control-plane nodes takes a snapshot.
    workspace
        .write("main.tf", &cluster(1, &bucket, "").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;

    workspace
        .write("main.tf", &restored("none.snapshot"))
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["has no object `none.snapshot`", "find * -type f"]);
    let [key] = find(directory.path(), "*.snapshot").try_into().unwrap();
    workspace.write("main.tf", &restored(&key)).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        kubernetes::get(&workspace, object).await["metadata"]["labels"]["survives"],
        "yes"
    );
    assert_eq!(
        kubernetes::node_names(&workspace).await.len(),
        1,
        "the nodes of the old cluster are gone"
    );
    assert_eq!(
        find(directory.path(), "secrets.yaml").len(),
        1,
        "the restored cluster continues the folder"
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
