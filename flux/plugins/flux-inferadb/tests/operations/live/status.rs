//! `status`: one fault at a time in a healthy cluster.

use inferadb_operations::clients::kubernetes::{Kind, kinds};
use serde_json::{Value, json};
use stand_in::Services;

use super::cluster::{Cluster, HEALTHY_DATABASE, NAME, flux_ready, in_hours, ready};
use crate::workspace::PUBLIC_NAME;

const ENGINE_POD: &str = "inferadb/inferadb-engine-1";

/// Checks that the fault is the only problem, or the first one.
#[track_caller]
fn assert_reported(cluster: &Cluster, lines: &str) {
    let run = cluster
        .workspace
        .run("status --exit-code --timeout 2m")
        .exits(i32::from(lines.starts_with('✗')));
    assert_eq!(
        run.stdout.split_once("\n\n").unwrap_or_default().1,
        format!("{NAME}\n  {lines}\n")
    );
}

/// Changes a status, checks the report, and restores the status.
#[track_caller]
fn inject(cluster: &Cluster, kind: Kind, name: &str, fault: &Value, lines: &str) {
    let healthy = cluster.get(kind, name).unwrap().0["status"].take();
    cluster.set_status(kind, name, fault);
    assert_reported(cluster, lines);
    cluster.set_status(
        kind,
        name,
        &fault
            .as_object()
            .unwrap()
            .keys()
            .map(|key| (key, healthy[key].clone()))
            .collect(),
    );
}

fn unready_container(mut container: Value) -> Value {
    (container["name"], container["ready"]) = (json!("engine"), json!(false));
    container["image"] = json!("engine:v1");
    json!({ "conditions": [{ "type": "Ready", "status": "False" }], "containerStatuses": [container] })
}

fn faults_of_nodes(cluster: &Cluster) {
    let lost = json!({ "conditions": [{ "type": "Ready", "status": "Unknown", "message": "Kubelet stopped posting node status." }] });
    inject(
        cluster,
        kinds::NODE,
        "i-0b",
        &lost,
        "✗ Node general-1 (i-0b): not ready: Kubelet stopped posting node status.",
    );
    let upgraded = json!({ "nodeInfo": { "osImage": "Talos (v1.14.2)" } });
    inject(
        cluster,
        kinds::NODE,
        "i-0b",
        &upgraded,
        "! Nodes: they run Talos v1.14.1 and v1.14.2",
    );
    cluster.workspace.set_healthy_members(NAME, 2);
    assert_reported(cluster, "✗ etcd: 2 of 3 members are healthy.");
    cluster.workspace.set_healthy_members(NAME, 3);
}

/// The status of a container does not say that the kubelet has stopped it.
fn failed_liveness_probe(cluster: &Cluster) {
    let name = "inferadb/probed";
    let container = json!({ "name": "engine", "image": "engine:v1", "livenessProbe": { "tcpSocket": { "port": 80 } } });
    let spec = json!({ "nodeName": "i-0a", "terminationGracePeriodSeconds": 0, "containers": [container] });
    let status = unready_container(json!({
        "state": { "waiting": { "reason": "CrashLoopBackOff" } }, "restartCount": 3,
        "lastState": { "terminated": { "exitCode": 0, "reason": "Completed" } },
    }));
    cluster.put(kinds::POD, name, json!({ "spec": spec, "status": status }));
    assert_reported(
        cluster,
        &format!(
            "✗ Pod {name}: CrashLoopBackOff: container engine exits with code 0 (Completed), 3 \
             restarts, with image `engine:v1` on node `i-0a`. Its liveness or startup probe may \
             fail. To see the probe's error, run `flux inferadb kubeconfig prod nyc1` and `kubectl -n \
             inferadb describe pod probed`."
        ),
    );
    cluster.delete(kinds::POD, name);
}

fn faults_of_workloads(cluster: &Cluster) {
    let pod = |fault: Value, cause: &str| {
        inject(
            cluster,
            kinds::POD,
            ENGINE_POD,
            &fault,
            &format!("✗ Pod {ENGINE_POD}: {cause}"),
        );
    };
    let waiting = json!({ "waiting": { "reason": "ImagePullBackOff", "message": "Back-off pulling image \"engine:v9\"" } });
    pod(
        unready_container(json!({ "state": waiting })),
        "ImagePullBackOff: node `i-0a` cannot pull `engine:v9`. Check the name of the image, and \
         that the node can reach its registry.",
    );
    let crash = json!({
        "state": { "waiting": { "reason": "CrashLoopBackOff" } }, "restartCount": 7,
        "lastState": { "terminated": { "exitCode": 137, "reason": "OOMKilled" } },
    });
    pod(
        unready_container(crash),
        "CrashLoopBackOff: container engine exits with code 137 (OOMKilled), 7 restarts, with image \
         `engine:v1` on node `i-0a`",
    );
    pod(
        unready_container(json!({ "state": { "running": {} } })),
        "container engine fails its readiness probe",
    );
    let full = json!([{ "type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "2 Insufficient cpu." }]);
    pod(
        json!({ "conditions": full }),
        "Unschedulable: 2 Insufficient cpu.",
    );

    // A reboot ends pods for good, and only the operator replaces those of the database.
    let server = "inferadb/inferadb-fdb-log-1";
    let labels = json!({ "foundationdb.org/fdb-cluster-name": "inferadb-fdb" });
    cluster.add_pod("inferadb-fdb-log-1", "foundationdb", "i-0b", &labels);
    cluster.set_status(kinds::POD, server, &json!({ "phase": "Failed" }));
    let advice = "The operator recreates it within minutes. If not, delete the pod, but not its volume claim";
    assert_reported(
        cluster,
        &format!("✗ Pod {server}: it has ended, as in a reboot of its node. {advice}"),
    );
    cluster.delete(kinds::POD, server);

    let refused = json!({ "conditions": [{ "type": "ReplicaFailure", "status": "True", "message": "denied by allowed-registries" }] });
    inject(
        cluster,
        kinds::DEPLOYMENT,
        "inferadb/engine",
        &refused,
        "✗ Deployment inferadb/engine: denied by allowed-registries",
    );
    let no_pods = json!({ "readyReplicas": 0, "availableReplicas": 0 });
    inject(
        cluster,
        kinds::DEPLOYMENT,
        "inferadb/engine",
        &no_pods,
        "✗ Deployment inferadb/engine: 0 of 2 pods are ready",
    );
}

fn faults_of_controllers(cluster: &Cluster) {
    let missing = ready(
        false,
        "SecretSyncedError",
        "could not get secret data from provider",
    );
    cluster.put(
        kinds::EXTERNAL_SECRET,
        "inferadb/engine-identity",
        json!({ "spec": {}, "status": missing }),
    );
    assert_reported(
        cluster,
        "✗ ExternalSecret inferadb/engine-identity: could not get secret data from provider",
    );
    cluster.delete(kinds::EXTERNAL_SECRET, "inferadb/engine-identity");

    let spec = json!({
        "targetRef": { "apiVersion": "apps/v1", "kind": "Deployment", "name": "app" },
        "service": { "port": 80 },
        "analysis": { "interval": "1m", "threshold": 5, "stepWeight": 10 },
        "skipAnalysis": true,
    });
    cluster.put(kinds::CANARY, "inferadb/app", json!({ "spec": spec }));
    assert_reported(
        cluster,
        "! Canary inferadb/app: it promotes every release without checks. Remove `skipAnalysis`",
    );
    cluster.delete(kinds::CANARY, "inferadb/app");

    cluster.put_secret(
        "flux-system/flux-system",
        &[("password", "planted-git-value")],
    );
    let refused = flux_ready(
        false,
        "GitOperationFailed",
        "cannot clone https://a:b@example.com with planted-git-value",
    );
    let line = "✗ GitRepository flux-system/flux-system: cannot clone \
                https://[redacted]@example.com with [redacted]";
    inject(
        cluster,
        kinds::GIT_REPOSITORY,
        "flux-system/flux-system",
        &refused,
        line,
    );

    cluster.set_status(
        kinds::KUSTOMIZATION,
        "flux-system/apps",
        &flux_ready(false, "DependencyNotReady", "not ready"),
    );
    let broken = flux_ready(
        false,
        "BuildFailed",
        "kustomize build failed:\nno such file",
    );
    let lines = "✗ Kustomization flux-system/database: kustomize build failed: no such file\n  ! Kustomization apps: waiting for dependencies";
    inject(
        cluster,
        kinds::KUSTOMIZATION,
        "flux-system/database",
        &broken,
        lines,
    );
    cluster.set_status(
        kinds::KUSTOMIZATION,
        "flux-system/apps",
        &flux_ready(true, "Succeeded", ""),
    );

    let certificate = |fault: Value, line: &str| {
        inject(
            cluster,
            kinds::CERTIFICATE,
            "envoy-gateway-system/public",
            &fault,
            line,
        );
    };
    certificate(
        json!({ "notAfter": in_hours(-5) }),
        "✗ Certificate envoy-gateway-system/public: expired 5h ago. cert-manager has not renewed \
         it",
    );
    certificate(
        json!({ "renewalTime": in_hours(-2) }),
        "! Certificate envoy-gateway-system/public: expires in 61d. cert-manager has not renewed \
         it",
    );
    let token = |hours| {
        let annotations = json!({ "inferadb.com/expires": in_hours(hours) });
        let secret = json!({ "metadata": { "annotations": annotations } });
        cluster.put(kinds::SECRET, "flux-system/flux-system", secret);
    };
    token(13 * 24 + 1);
    assert_reported(
        cluster,
        "! Git token: expires in 13d. Set `GIT_PASSWORD` to a new one, and run `flux inferadb \
         bootstrap prod nyc1 --only flux`. A deploy key does not expire",
    );
    // The later checks find no warning.
    token(15 * 24);
}

fn faults_of_the_database(cluster: &Cluster) {
    for (metric, line) in [
        (
            "fdb_database_available=0",
            "✗ Database: unavailable: it does not answer `fdbcli`",
        ),
        (
            "fdb_data_healthy=0",
            "✗ Database: some data has fewer replicas than configured",
        ),
        (
            "fdb_least_free_disk_ratio=0.07",
            "✗ Database: a volume is 93% full. Raise database.volume_size",
        ),
        (
            "fdb_database_locked=1",
            "✗ Database: locked: a failover or a restore is not finished",
        ),
        ("fdb_backup_running=0", "✗ Backup: stopped"),
        (
            "fdb_backup_lag_seconds=18000",
            "✗ Backup: the latest restorable point is 5h old",
        ),
        (
            "fdb_dr_lag_seconds=300",
            "✗ Replication: the standby is 5m behind",
        ),
    ] {
        cluster.set_database(&format!("{HEALTHY_DATABASE} {metric}"));
        assert_reported(cluster, line);
    }
    cluster.set_database(&format!(
        "{HEALTHY_DATABASE} fdb_status_timestamp_seconds=1"
    ));
    cluster
        .workspace
        .run("status")
        .says("active, unknown")
        .says("✗ Database: its state is unknown: the last status is");
    cluster.set_database(HEALTHY_DATABASE);
}

fn faults_of_monitoring(cluster: &Cluster) {
    let service = Kind::new("v1", "Service", "services");
    let name = "monitoring/prometheus-operated";
    cluster.put(kinds::NAMESPACE, "monitoring", json!({}));
    cluster.put(
        service,
        name,
        json!({ "spec": { "clusterIP": "None", "ports": [{ "name": "http-web", "port": 9090 }] } }),
    );
    cluster.put(Kind::new("v1", "Endpoints", "endpoints"), name, json!({}));
    cluster
        .workspace
        .run("status --timeout 2m")
        .says("! Alerts: unknown: cannot read Prometheus: 503: no endpoints available");
    cluster.delete(service, name);
}

#[test]
#[ignore = "needs etcd, kube-apiserver, schemas"]
fn gives_the_cause_of_each_fault() {
    let cluster = Cluster::start();
    cluster.add_pod("inferadb-engine-1", "engine", "i-0a", &json!({}));
    cluster.add_deployment("engine", json!({}), &json!([]));
    let applied = cluster.workspace.shell("git rev-parse --short=7 HEAD");
    let healthy = format!(
        "\
CLUSTER    STATE    NODES  ETCD  TALOS    KUBERNETES  REVISION         DATABASE         LAG  BACKUP  CERTS
prod-nyc1  healthy  2/2    3/3   v1.14.1  v1.36.2     {applied} current  active, healthy  2s   11m     61d
"
    );
    assert_eq!(
        cluster
            .workspace
            .run("status prod --exit-code --timeout 2m")
            .exits(0)
            .stdout,
        healthy
    );

    faults_of_nodes(&cluster);
    faults_of_workloads(&cluster);
    failed_liveness_probe(&cluster);
    faults_of_controllers(&cluster);
    faults_of_the_database(&cluster);
    faults_of_monitoring(&cluster);
    assert_eq!(cluster.workspace.run("status --timeout 2m").stdout, healthy);

    let latest = [cluster.commit(), cluster.commit()][1].clone();
    assert_reported(
        &cluster,
        &format!("! Revision: Flux has applied {applied}, which is 2 commits behind {latest:.7}"),
    );
    let json = cluster.workspace.run("status -o json").json();
    assert_eq!(
        (
            &json["clusters"][0]["state"],
            &json["clusters"][0]["revision"]["commitsBehind"]
        ),
        (&json!("warning"), &json!(2))
    );

    // Without a public issuer, `smoke` gets the name and the CA from the cluster.
    let services = Services::start("lb.example.net", "nyc1");
    cluster
        .workspace
        .add_cluster(NAME, &[("inferadb.has_public_issuer", json!(false))]);
    let smoke = format!("smoke prod nyc1 --connect-to 127.0.0.1:{}", services.port());
    cluster
        .workspace
        .run(&smoke)
        .exits(2)
        .says("the gateway has no certificate yet");
    cluster.put_secret(
        "envoy-gateway-system/public-tls",
        &[("ca.crt", services.ca_certificate())],
    );
    cluster
        .workspace
        .run(&smoke)
        .exits(1)
        .says(&format!("not valid for name \"{PUBLIC_NAME}\""));
    let address = json!({ "data": { "DNS_RECORD": "lb", "DNS_ZONE": "example.net" } });
    cluster.put(kinds::CONFIG_MAP, "flux-system/cluster-address", address);
    cluster
        .workspace
        .run(&smoke)
        .exits(0)
        .says("trusted by the cluster's issuer");

    // The API server answers, and then hangs in every request for objects.
    let frozen = cluster.without_etcd(|| cluster.workspace.run("status --timeout 10s"));
    frozen
        .exits(0)
        .says("degraded")
        .says("these checks of /readyz fail: etcd")
        .says("no answer before the timeout. Not checked:");
}
