//! `status` of a standby: what it needs for a failover, and which data it has.

use inferadb_operations::clients::kubernetes::{Object, kinds};
use serde_json::json;

use super::cluster::{Cluster, HEALTHY_DATABASE, flux_ready, in_hours, ready};
use crate::ready_standby;

const SOURCE: &str = "flux-system/flux-system";

/// The Git host and the secret store are down, which is no gap.
fn prepare(cluster: &Cluster) {
    for (kind, object) in ready_standby::objects() {
        let object = Object(object);
        cluster.put(kind, &object.qualified_name(), object.0);
    }
    let mut source = flux_ready(false, "GitOperationFailed", "503");
    source["artifact"] = json!({
        "digest": "sha256:0", "lastUpdateTime": in_hours(0), "path": "a", "revision": "a", "url": "a",
    });
    cluster.set_status(kinds::GIT_REPOSITORY, SOURCE, &source);
    cluster.set_status(
        kinds::EXTERNAL_SECRET,
        "inferadb/engine-identity",
        &ready(false, "SecretSyncedError", "503"),
    );
    cluster.set_status(
        kinds::KUSTOMIZATION,
        "flux-system/apps",
        &flux_ready(true, "Succeeded", ""),
    );
}

/// Checks that the standby has only this gap, and closes it.
#[track_caller]
fn assert_gap(cluster: &Cluster, need: &str, cause: &str) {
    let run = cluster
        .workspace
        .run("status --timeout 2m -o json")
        .says("standby-not-ready.md");
    assert_eq!(
        run.json()["clusters"][0]["database"]["standbyGaps"],
        json!([{ "need": need, "state": "missing", "cause": cause }])
    );
    prepare(cluster);
}

#[test]
#[ignore = "needs etcd, kube-apiserver, schemas"]
fn reports_each_gap_and_a_fenced_database() {
    let cluster = Cluster::start();
    let settings = json!({ "data": { "DATABASE_ROLE": "standby" } });
    let roles = "environments/prod.roles.yaml";
    cluster.workspace.write(roles, "active_region: sfo1");
    cluster.put(kinds::CONFIG_MAP, "flux-system/cluster-settings", settings);
    cluster.set_database(&format!(
        "{HEALTHY_DATABASE} fdb_identity=3735928559 fdb_epoch=3 fdb_fenced=1"
    ));
    prepare(&cluster);
    cluster
        .workspace
        .run("status --timeout 2m")
        .says("standby, fenced")
        .says("prod-nyc1  deadbeef  3      -     prepared")
        .says("prod-nyc1\n  ✗ Data: fenced")
        .says("`flux inferadb replicate prod nyc1 --dry-run`");

    let secret = "inferadb/control-identity";
    cluster.delete(kinds::EXTERNAL_SECRET, secret);
    assert_gap(&cluster, "secrets", "it has no ExternalSecret for control");
    cluster.delete(kinds::SECRET, secret);
    assert_gap(
        &cluster,
        "secrets",
        "the Secret `control-identity` does not exist",
    );
    cluster.put_secret(secret, &[("other", "a")]);
    assert_gap(
        &cluster,
        "secrets",
        "the Secret `control-identity` has no key `tls.key`",
    );

    let images = "inferadb/standby-images";
    for field in ["numberReady", "updatedNumberScheduled"] {
        cluster.set_status(kinds::DAEMON_SET, images, &json!({ field: 0 }));
        assert_gap(
            &cluster,
            "images",
            "0 of 2 nodes have the images of engine and control",
        );
    }
    cluster.delete(kinds::DAEMON_SET, images);
    assert_gap(
        &cluster,
        "images",
        "the DaemonSet `standby-images` does not exist",
    );

    cluster.set_status(kinds::GIT_REPOSITORY, SOURCE, &json!({ "artifact": null }));
    assert_gap(
        &cluster,
        "artifact",
        "Flux has no artifact of the repository",
    );
    cluster.set_status(
        kinds::DEPLOYMENT,
        "flux-system/source-controller",
        &json!({ "readyReplicas": 0 }),
    );
    assert_gap(&cluster, "artifact", "no pod of source-controller is ready");
    cluster.set_status(
        kinds::KUSTOMIZATION,
        "flux-system/apps",
        &flux_ready(false, "BuildFailed", ""),
    );
    assert_gap(
        &cluster,
        "artifact",
        "the Kustomization `apps` cannot build the artifact",
    );
    let release = json!({ "spec": { "interval": "1h", "url": "https://example.com/a.git" } });
    cluster.put(kinds::GIT_REPOSITORY, "flux-system/release", release);
    assert_gap(&cluster, "artifact", "Flux has no artifact of the release");
}
