//! Snapshots of etcd before changes, and clusters that are created from them.

use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Fault, Injection, Matcher, Plane};
use serde_json::Value as Json;
use terraform_driver::{Kind, Outcome};
use test_support::versions::{KUBERNETES, PREVIOUS_TALOS, TALOS};

use super::snapshot_bucket::{
    BUCKET, KEY, create_bucket, delete_bucket, objects, restored_from, with_snapshots,
};
use crate::harness::assertions;
use crate::harness::kubernetes;
use crate::harness::policies::{NETWORKS, SNAPSHOTS, allow_only, assert_calls_equal};
use crate::harness::world::{World, is_change, was_applied};

/// Returns the number of incomplete uploads.
async fn uploads(world: &World) -> String {
    let list = format!("boto3.client('s3', 'us-west-2').list_multipart_uploads(Bucket='{BUCKET}')");
    world
        .run_boto3(&format!("print(len({list}.get('Uploads', [])))"))
        .await
}

/// Asserts that the output and the log of a command have none of the secrets in an object.
async fn has_no_secrets(world: &World, key: &str, outcome: &Outcome) {
    let object =
        format!("boto3.client('s3', 'us-west-2').get_object(Bucket='{BUCKET}', Key='{key}')");
    let file = world
        .run_boto3(&format!("print({object}['Body'].read().decode())"))
        .await;
    // The certificates, the cluster ID and the details of the cluster are public.
    let secret = |line: &str| {
        let (name, value) = line.trim().split_once(": ")?;
        (![
            "crt",
            "id",
            "caGeneration",
            "configContract",
            "podCidr",
            "serviceCidr",
        ]
        .contains(&name))
        .then(|| value.trim_matches('"').to_owned())
    };
    let secrets: Vec<String> = file.lines().filter_map(secret).collect();
    assert_eq!(secrets.len(), 9);
    assert!(outcome.stderr.contains("[TRACE]"));
    for text in [&outcome.stdout, &outcome.stderr] {
        assert!(
            secrets.iter().all(|secret| !text.contains(secret.as_str())),
            "a secret is in the log"
        );
    }
}

/// Asserts that there was one snapshot, and that it was complete before the first change to a node.
#[track_caller]
fn one_snapshot_came_first(calls: &[Call]) {
    let applied: Vec<&Call> = calls.iter().filter(|call| was_applied(call)).collect();
    let snapshots = applied
        .iter()
        .filter(|call| Matcher::talos("EtcdSnapshot").matches(call))
        .count();
    assert_eq!(snapshots, 1);
    let stored = applied
        .iter()
        .position(|call| call.action == "CompleteMultipartUpload")
        .unwrap();
    let changed = applied
        .iter()
        .position(|call| call.plane != Plane::Cloud && is_change(call))
        .unwrap();
    assert!(
        stored < changed,
        "{:?} came before the snapshot",
        applied[changed]
    );
}

#[acceptance(aws, slow)]
async fn takes_a_snapshot_before_each_change(kind: Kind) {
    let world = World::start().await;
    create_bucket(&world).await;
    let settings = format!("keep = 2\n    {KEY}");
    let created = with_snapshots(world.cluster(), &settings);
    let workspace = world.workspace(kind, &with_snapshots(world.cluster(), ""));
    workspace.apply().await.unwrap().fails().says(&[
        "`inferadb-test-etcd` has no customer managed KMS key",
        "`aws.kms_key_arn`",
    ]);
    workspace.write("main.tf", &created.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let (snapshots, secrets) = objects(&world).await;
    assert_eq!(
        (snapshots.len(), secrets.len()),
        (0, 1),
        "a new cluster only stores its secrets"
    );

    let talos = created.with_cluster(|it| it.talos_version = TALOS.to_owned());
    workspace.write("main.tf", &talos.hcl()).unwrap();
    let denied = world.aws().deny("s3", "UploadPart");
    let before = world.ledger().newest();
    let refused = workspace.apply().await.unwrap().fails();
    refused.says(&[
        "Cannot take an etcd snapshot before the upgrade of Talos",
        "AccessDenied",
        "No node was changed",
        "remove the",
    ]);
    let calls = world.ledger().calls_after(before);
    let changes: Vec<&Call> = calls
        .iter()
        .filter(|call| call.plane != Plane::Cloud && is_change(call))
        .collect();
    assert!(changes.is_empty(), "{changes:?}");
    world.ledger().withdraw(denied);

    let kubernetes = talos
        .clone()
        .with_cluster(|it| it.kubernetes_version = KUBERNETES.to_owned());
    let smaller = kubernetes.clone().with_cluster(|it| it.control_plane = 1);
    let mut all = Vec::new();
    for change in [&talos, &kubernetes, &smaller] {
        workspace.write("main.tf", &change.hcl()).unwrap();
        let before = world.ledger().newest();
        workspace.apply().await.unwrap().succeeds();
        one_snapshot_came_first(&world.ledger().calls_after(before));
        workspace.plan().await.unwrap().is_empty_plan();
        let (snapshots, secrets) = objects(&world).await;
        assert_eq!(secrets.len(), 1, "the snapshots share the secrets");
        all.extend(snapshots.last().cloned());
        assert_eq!(snapshots, all[all.len().saturating_sub(2)..]);
    }
    assert_eq!(uploads(&world).await, "0", "refused uploads are deleted");
    workspace.destroy().await.unwrap().succeeds();
    assert_eq!(
        objects(&world).await.0.len(),
        2,
        "a destroy keeps the snapshots"
    );
    delete_bucket(&world).await;
}

#[acceptance(aws)]
async fn restores_a_destroyed_cluster(kind: Kind) {
    let world = World::start().await;
    create_bucket(&world).await;
    let nodes = world.nodes().unwrap();
    // Two parts of an upload.
    nodes.set_etcd_size(9 << 20);
    // The policy for the integration would also allow calls to the bucket.
    allow_only(&world, &[NETWORKS, SNAPSHOTS]);
    let old = with_snapshots(world.cluster(), &format!("keep = 1\n    {KEY}"))
        .with_cluster(|it| it.extra += "\n  cloud_integration = false");
    let mut workspace = world.workspace(kind, &old);
    workspace.apply().await.unwrap().succeeds();
    // The next snapshot deletes this one.
    put_damaged_copy(
        &world,
        &objects(&world).await.1[0],
        &format!("20200101T000000Z-{PREVIOUS_TALOS}.snapshot"),
        "STANDARD",
    )
    .await;
    let state = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let instance = state["nodes"]["general-0"]["instance_id"].as_str().unwrap();
    let labels = [("app".to_owned(), "survivor".to_owned())];
    nodes
        .with_kubernetes(instance, |kubernetes, _| {
            kubernetes.add_disruption_budget("default", labels.into(), 1);
        })
        .unwrap();
    let upgraded = old.with_cluster(|it| it.talos_version = TALOS.to_owned());
    workspace.write("main.tf", &upgraded.hcl()).unwrap();
    world
        .kill_provider_at(&workspace, Matcher::cloud("s3", "UploadPart"))
        .await;
    assert_eq!(uploads(&world).await, "1");
    workspace.set("TF_LOG", "TRACE");
    let logged = workspace.apply().await.unwrap().succeeds();
    workspace.unset("TF_LOG");
    assert_eq!(
        uploads(&world).await,
        "0",
        "the next snapshot deletes the upload of a killed provider"
    );
    workspace.destroy().await.unwrap().succeeds();

    let (snapshots, secrets) = objects(&world).await;
    assert_eq!(snapshots.len(), 1);
    has_no_secrets(&world, &secrets[0], &logged).await;
    workspace
        .write(
            "main.tf",
            &restored_from(&upgraded, "etcd/none.snapshot").hcl(),
        )
        .unwrap();
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["has no object `etcd/none.snapshot`"]);
    let restored = restored_from(&upgraded, &snapshots[0]);
    workspace.write("main.tf", &restored.hcl()).unwrap();
    world
        .kill_provider_at(&workspace, Matcher::talos("EtcdRecover"))
        .await;
    // When the last apply connects to the nodes, etcd still reads the snapshot.
    world.ledger().inject(
        Matcher::node("restore"),
        Injection::Delay(Duration::from_secs(12)),
        Some(1),
    );
    world
        .kill_provider_at(&workspace, Matcher::talos("Bootstrap"))
        .await;
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    let state = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let budget = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/app-survivor";
    let budget: Json = kubernetes::get(&workspace, budget).await;
    assert_eq!(budget["metadata"]["name"], "app-survivor");
    assert_eq!(
        kubernetes::node_names(&workspace).await.len(),
        4,
        "the nodes of the old cluster are gone"
    );
    assert_eq!(
        state["config_contract"], PREVIOUS_TALOS,
        "etcd's encrypted objects need the contract of the old cluster"
    );
    assertions::one_etcd_cluster(&world).await;

    let before = world.ledger().newest();
    workspace.write("main.tf", &upgraded.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["`restore_from` only takes effect when cluster `demo` is created or replaced"]);
    workspace.apply_plan().await.unwrap().succeeds();
    world.assert_unchanged_since(before);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    assert_calls_equal(&world, SNAPSHOTS);
    delete_bucket(&world).await;
}

#[acceptance(aws, slow)]
async fn a_resumed_restore_keeps_the_new_nodes_of_a_spot_pool(kind: Kind) {
    let world = World::start().await;
    create_bucket(&world).await;
    world.aws().set_policy(None);
    let old = with_snapshots(world.cluster(), KEY).with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
        it.extra += "\nworker_pool {\nname = \"spot\"\ncount = 1\nmachine_type = \"large\"\n\
                     zones = [\"us-east-1a\"]\nspot {}\n}";
    });
    let workspace = world.workspace(kind, &old);
    workspace.apply().await.unwrap().succeeds();
    let upgraded = old.with_cluster(|it| it.kubernetes_version = KUBERNETES.to_owned());
    workspace.write("main.tf", &upgraded.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();

    workspace
        .write(
            "main.tf",
            &restored_from(&upgraded, &objects(&world).await.0[0]).hcl(),
        )
        .unwrap();
    // After all nodes are ready, and before the cluster is finished.
    let finish = Matcher::cloud("ec2", "CreateTags").with("Tag.1.Value", "finished");
    workspace
        .run(&["apply", "-auto-approve", "-target=inferadb_region.nyc1"])
        .await
        .unwrap()
        .succeeds();
    let refusal = Fault::Refuse {
        code: "UnauthorizedOperation".to_owned(),
        message: "Not now".to_owned(),
    };
    world
        .ledger()
        .inject(finish, Injection::Fault(refusal), Some(1));
    workspace.apply().await.unwrap().fails().says(&["Not now"]);
    let machines = world.inventory().await.machines();
    let names = kubernetes::node_names(&workspace).await;
    assert_eq!(
        (machines.len(), names.len()),
        (2, 2),
        "the nodes of the old cluster are gone"
    );
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        (
            world.inventory().await.machines(),
            kubernetes::node_names(&workspace).await
        ),
        (machines, names)
    );
    workspace.destroy().await.unwrap().succeeds();
    delete_bucket(&world).await;
}

/// The steps in `docs/guides/etcd-snapshots.md`.
#[acceptance(slow)]
async fn recovers_from_a_lost_quorum(kind: Kind) {
    let world = World::start().await;
    create_bucket(&world).await;
    let configuration = with_snapshots(world.cluster(), "");
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let upgraded = configuration.with_cluster(|it| it.kubernetes_version = KUBERNETES.to_owned());
    workspace.write("main.tf", &upgraded.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    for name in ["control-plane-0", "control-plane-1"] {
        let instance = cluster["nodes"][name]["instance_id"].as_str().unwrap();
        world.terminate_instance(instance).await;
    }
    let folder = format!("s3://{BUCKET}/etcd/{}/", cluster["id"].as_str().unwrap());
    workspace.apply().await.unwrap().fails().says(&[
        "has lost its etcd quorum",
        &folder,
        "`restore_from`",
    ]);

    let (snapshots, _) = objects(&world).await;
    workspace
        .write("main.tf", &restored_from(&upgraded, &snapshots[0]).hcl())
        .unwrap();
    workspace
        .run(&["apply", "-auto-approve", "-replace=inferadb_cluster.demo"])
        .await
        .unwrap()
        .succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(kubernetes::node_names(&workspace).await.len(), 4);
    // The snapshot is from before the upgrade.
    let kube_proxy = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy";
    let kube_proxy: Json = kubernetes::get(&workspace, kube_proxy).await;
    assert_eq!(
        kube_proxy["spec"]["template"]["spec"]["containers"][0]["image"],
        format!("registry.k8s.io/kube-proxy:v{KUBERNETES}")
    );
    world.assert_valid_nodes();
    workspace.destroy().await.unwrap().succeeds();
    delete_bucket(&world).await;
}

/// Stores an object that has the size of a database but is none, next to the secrets. Returns its
/// key.
async fn put_damaged_copy(
    world: &World,
    secrets_key: &str,
    name: &str,
    storage_class: &str,
) -> String {
    let key = secrets_key.replace("secrets.yaml", name);
    let object =
        format!("Bucket='{BUCKET}', Key='{key}', Body=b'?' * 1024, StorageClass='{storage_class}'");
    world
        .run_boto3(&format!(
            "boto3.client('s3', 'us-west-2').put_object({object})"
        ))
        .await;
    key
}

#[acceptance(aws, slow)]
async fn refuses_snapshots_that_cannot_be_read(kind: Kind) {
    let world = World::start().await;
    create_bucket(&world).await;
    let configuration = with_snapshots(world.cluster(), KEY);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let (_, secrets) = objects(&world).await;
    let elsewhere = with_snapshots(world.cluster(), &KEY.replace("us-west-2", "us-east-1"));
    workspace.write("main.tf", &elsewhere.hcl()).unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "is in `us-east-1`",
        "`inferadb-test-etcd` is in `us-west-2`",
    ]);
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.destroy().await.unwrap().succeeds();

    let newer = put_damaged_copy(
        &world,
        &secrets[0],
        &format!("20261224T130511Z-{TALOS}.snapshot"),
        "STANDARD",
    )
    .await;
    let other_network = restored_from(&configuration, &newer)
        .with_cluster(|it| it.extra = format!("{}\n  pod_cidr = \"10.200.0.0/16\"", it.extra));
    workspace.write("main.tf", &other_network.hcl()).unwrap();
    let refused = workspace.plan().await.unwrap().fails();
    refused
        .clone()
        .says(&[&format!("Talos {TALOS}"), "etcd 3.7", "Set `talos_version`"]);
    refused
        .clone()
        .warns(&["Cannot check the Kubernetes version of the snapshot"]);
    refused.says(&["`pod_cidr`", "`10.244.0.0/16`"]);

    let archived = put_damaged_copy(&world, &secrets[0], "archived.db", "GLACIER").await;
    workspace
        .write("main.tf", &restored_from(&configuration, &archived).hcl())
        .unwrap();
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["the object is archived"]);

    let damaged = put_damaged_copy(&world, &secrets[0], "damaged.db", "STANDARD").await;
    workspace
        .write("main.tf", &restored_from(&configuration, &damaged).hcl())
        .unwrap();
    workspace.apply().await.unwrap().fails().says(&[
        "Cannot restore the etcd snapshot",
        "etcd cannot read it",
        "invalid database",
    ]);
    workspace.destroy().await.unwrap().succeeds();
    delete_bucket(&world).await;
}
