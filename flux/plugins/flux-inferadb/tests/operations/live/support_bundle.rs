//! `support-bundle`, with secrets planted wherever a cluster can leak them.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_operations::clients::kubernetes::kinds;
use serde_json::json;

use super::cluster::{Cluster, flux_ready};
use crate::workspace::Workspace;

/// Every planted secret contains it.
const PLANTED: &str = "planted";

fn unpack(workspace: &Workspace, file: &str) -> BTreeMap<String, String> {
    let file = std::fs::File::open(workspace.path(file)).unwrap();
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(file));
    let read = |mut entry: tar::Entry<'_, _>| {
        let path = entry.path().unwrap().display().to_string();
        let mut text = String::new();
        entry.read_to_string(&mut text).unwrap();
        (path.split_once('/').unwrap().1.to_owned(), text)
    };
    archive
        .entries()
        .unwrap()
        .map(Result::unwrap)
        .map(read)
        .collect()
}

fn plant(cluster: &Cluster) {
    let key = "-----BEGIN PRIVATE KEY-----\nplanted0KeyLine0AAAA\n-----END PRIVATE KEY-----\n";
    cluster.put_secret(
        "inferadb/control-email",
        &[("host", "planted \"mail\" & more"), ("tls.key", key)],
    );
    cluster.put_secret(
        "flux-system/slack",
        &[("a", "planted-in-another-namespace\n")],
    );
    let copy =
        json!({ "kubectl.kubernetes.io/last-applied-configuration": "planted-earlier-value" });
    cluster.put(
        kinds::SECRET,
        "inferadb/applied",
        json!({ "metadata": { "annotations": copy }, "stringData": { "a": "abc" } }),
    );
    cluster.put(
        kinds::CONFIG_MAP,
        "inferadb/mistake",
        json!({ "data": { "anything": "planted-in-a-config-map" } }),
    );
    let container = json!({
        "env": [{ "name": "SMTP_PASSWORD", "value": "planted-variable" }, { "name": "HOST", "value": "planted \"mail\" & more" }],
        "args": ["--token", "planted-argument", "--url=https://me:planted-userinfo@example.com"],
    });
    cluster.add_deployment("control", container, &json!([]));
    let event = json!({
        "involvedObject": { "kind": "Pod", "name": "control-1", "namespace": "inferadb" }, "type": "Warning", "reason": "Failed",
        "message": "cannot use planted-in-another-namespace",
    });
    cluster.put(kinds::EVENT, "inferadb/control-1.1", event);
    cluster.set_status(
        kinds::KUSTOMIZATION,
        "flux-system/apps",
        &flux_ready(false, "Failed", "bad: planted-in-another-namespace"),
    );

    cluster.add_pod("control-1", "control", "i-0a", &json!({}));
    let restarted = json!([{ "name": "control", "state": { "running": {} }, "lastState": { "terminated": { "exitCode": 1 } } }]);
    cluster.set_status(
        kinds::POD,
        "inferadb/control-1",
        &json!({ "containerStatuses": restarted }),
    );
    let log = [
        "listening on 9090".to_owned(),
        json!({ "config": "planted \"mail\" & more", "session_id": "planted-session" }).to_string(),
        "GET /?h=planted%20%22mail%22%20%26%20more".to_owned(),
        "authorization: Bearer planted-bearer".to_owned(),
        format!(
            "encoded {}",
            STANDARD.encode("planted-in-another-namespace")
        ),
        "bad line planted0KeyLine0AAAA".to_owned(),
    ];
    cluster.set_log("inferadb/control-1/control", &log.join("\n"));
    cluster.set_log(
        "inferadb/control-1/control.previous",
        &format!("panic\n{}", key.replace("Line", "Other")),
    );
}

#[test]
#[ignore = "needs etcd, kube-apiserver, schemas"]
fn has_states_events_and_logs_but_no_secret() {
    let cluster = Cluster::start();
    plant(&cluster);
    cluster.workspace.edit_account(|_| ());
    let files = json!({ "nodes/a/kernel.log": "saw planted-in-another-namespace" });
    let inspection = json!({ "files": files, "missing": [] }).to_string();
    cluster
        .workspace
        .write("provider/prod-nyc1.inspection", &inspection);
    let run = cluster
        .workspace
        .run("support-bundle prod nyc1 --file a.tar.gz")
        .exits(0)
        .hides(&[PLANTED]);
    run.says("Wrote a.tar.gz, with ").says(" and 4 logs.");
    let files = unpack(&cluster.workspace, "a.tar.gz");
    for (name, text) in files.iter().chain([(
        &"arguments".to_owned(),
        &cluster.workspace.read("provider/calls"),
    )]) {
        assert!(
            !text.contains(PLANTED) && !text.contains(&STANDARD.encode(PLANTED)[..8]),
            "{name}: {text}"
        );
    }
    for (name, text) in [
        ("status.json", "bad: [redacted]"),
        (
            "events.txt",
            "Warning Pod inferadb/control-1 Failed: cannot use [redacted]\n",
        ),
        (
            "logs/inferadb/control-1/control.log",
            "listening on 9090\n{\"config\":\"[redacted]\"",
        ),
        (
            "logs/inferadb/control-1/control.previous.log",
            "panic\n[redacted]",
        ),
        ("nodes/a/kernel.log", "saw [redacted]"),
        ("objects/secrets.json", "\"tls.key\""),
        ("objects/configmaps.json", "\"DATABASE_ROLE\": \"active\""),
        ("objects/deployments.json", "\"SMTP_PASSWORD\""),
        ("objects/nodes.json", "Talos (v1.14.1)"),
    ] {
        assert!(files[name].contains(text), "{name}: {}", files[name]);
    }
    cluster
        .workspace
        .run("support-bundle prod nyc1 --file a.tar.gz")
        .exits(2)
        .says("`a.tar.gz` exists");

    // A log that cannot be read is named.
    cluster.add_pod("silent", "a", "i-0b", &json!({}));
    let json = cluster
        .workspace
        .run("support-bundle prod nyc1 --output json")
        .exits(1)
        .json();
    assert!(
        unpack(&cluster.workspace, json["file"].as_str().unwrap())["missing.txt"]
            .starts_with("logs/inferadb/silent/a.log: ")
    );

    // Without the Secrets, nothing is read from Kubernetes.
    let command = "support-bundle prod nyc1 --timeout 10s --file b";
    cluster
        .without_etcd(|| cluster.workspace.run(command))
        .exits(1);
    let files = unpack(&cluster.workspace, "b");
    assert!(files.contains_key("nodes/a/kernel.log"));
    assert!(!files.keys().any(|name| name.starts_with("logs/")));
}

#[test]
fn is_written_without_a_cluster() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    workspace.run("kubeconfig prod nyc1").exits(2);
    workspace.write(
        ".inferadb/prod/prod-nyc1.journal",
        "failed with token=planted-value\n",
    );
    workspace.run("support-bundle prod nyc1 --file a").exits(1);
    let files = unpack(&workspace, "a");
    assert!(files["missing.txt"].contains("does not exist"));
    assert!(files["versions.txt"].starts_with("plugin "));
    assert!(files.keys().any(|name| name.starts_with("transcripts/")));
    assert_eq!(
        files["terraform/prod-nyc1.journal"],
        "failed with token=[redacted]\n"
    );
}
