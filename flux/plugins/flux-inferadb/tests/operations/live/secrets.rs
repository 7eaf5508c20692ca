//! `secrets`, with the ExternalSecrets, Certificates and database of the GitOps tree.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::sync::Mutex;

use inferadb_operations::clients::kubernetes::kinds;
use serde_json::{Value, json};
use stand_in::{Fault, Services};

use super::cluster::{Cluster, HEALTHY_DATABASE};
use super::controllers::{Controllers, Identity, is_tracked, manifests};
use crate::workspace::{PUBLIC_NAME, Run, Workspace};

const MANIFESTS: &[&str] = &[
    "inferadb/shared/email-secret.yaml",
    "inferadb/shared/keys/external-secrets.yaml",
    "common/foundationdb-storage/client/certificate.yaml",
    "database/base/certificates.yaml",
    "database/base/cluster.yaml",
    "database/base/status.yaml",
    "optional/foundationdb/with-cloud/configs/foundationdb-ca.yaml",
    "optional/foundationdb/configs/foundationdb-operator/certificates.yaml",
];
const VOLUMES: &str = "/spec/template/spec/volumes";
/// Text that is in every secret.
const SECRET: [&str; 2] = ["planted", "PRIVATE KEY"];

fn deploy(cluster: &Cluster) -> Controllers<'_> {
    let workspace = &cluster.workspace;
    // Between drills, this standby does not exist.
    workspace.add_cluster("prod-sfo1", &[]);
    workspace.shell(
        "openssl req -x509 -newkey rsa:2048 -noenc -days 3650 -subj \
         /O=example/CN=foundationdb-ca -keyout ca.key -out ca.crt -addext \
         basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign",
    );
    let control = json!({
        "private_key": "planted-control", "master_key": "planted-master",
        "smtp_host": "a", "smtp_username": "b", "smtp_password": "planted-smtp",
    });
    let ca = json!({ "certificate": workspace.read("ca.crt"), "key": workspace.read("ca.key") });
    for (key, value) in [
        ("engine", json!({ "private_key": "planted-engine" })),
        ("control", control),
        ("foundationdb-ca", ca),
    ] {
        workspace.write(&format!("provider/store/{key}"), &value.to_string());
    }
    let known = [
        kinds::EXTERNAL_SECRET,
        kinds::CERTIFICATE,
        kinds::CLUSTER_ISSUER,
        kinds::FOUNDATIONDB_CLUSTER,
        kinds::DEPLOYMENT,
    ];
    let agent = manifests("common/fdb-agent/deployment.yaml").remove(0);
    let agent_volumes = agent.0.pointer(VOLUMES).unwrap().as_array().unwrap();
    for mut object in MANIFESTS.iter().flat_map(|path| manifests(path)) {
        if let Some(Value::Array(volumes)) = object.0.pointer_mut(VOLUMES) {
            // In a cluster, the component `fdb-agent` adds them.
            volumes.extend_from_slice(agent_volumes);
        }
        if let Some(kind) = known.iter().find(|kind| object.0["kind"] == kind.name) {
            cluster.put(*kind, &object.qualified_name(), object.0);
        }
    }
    for service in ["engine", "control"] {
        let name = format!("inferadb-{service}");
        // Flagger's primary uses copies of the Secrets that it tracks.
        for copy in ["", "-primary"] {
            let mut secret = format!("{service}-identity");
            if is_tracked(cluster, &format!("inferadb/{secret}")) {
                secret += copy;
            }
            let env = json!([{ "name": "A", "valueFrom": { "secretKeyRef": { "name": secret, "key": "a" } } }]);
            let volumes = json!([{ "name": "tls", "secret": { "secretName": "fdb-client-tls" } }]);
            cluster.add_deployment(&format!("{name}{copy}"), json!({ "env": env }), &volumes);
        }
        let target = json!({ "apiVersion": "apps/v1", "kind": "Deployment", "name": name });
        let spec = json!({ "targetRef": target, "service": { "port": 80 }, "analysis": { "interval": "1m", "threshold": 5, "stepWeight": 10 } });
        cluster.put(
            kinds::CANARY,
            &format!("inferadb/{name}"),
            json!({ "spec": spec }),
        );
    }
    cluster.add_deployment(
        "mailer",
        json!({ "envFrom": [{ "secretRef": { "name": "control-email" } }] }),
        &json!([]),
    );
    let controllers = Controllers {
        cluster,
        history: Mutex::default(),
    };
    controllers.reconcile();
    controllers
}

fn rotate(workspace: &Workspace, services: &Services, arguments: &str) -> Command {
    workspace.write("gateway.crt", services.ca_certificate());
    workspace.command(&format!(
        "secrets rotate prod {arguments} --ca-file gateway.crt --connect-to 127.0.0.1:{}",
        services.port()
    ))
}

fn stored(workspace: &Workspace, key: &str) -> Value {
    serde_json::from_str(&workspace.read(&format!("provider/store/{key}"))).unwrap()
}

#[test]
#[ignore = "needs etcd, kube-apiserver, schemas, openssl"]
fn a_late_rotation_restores_no_revoked_key() {
    let cluster = Cluster::start();
    let services = Services::start(PUBLIC_NAME, "nyc1");
    let workspace = &cluster.workspace;
    deploy(&cluster);
    workspace.write("values.json", r#"{"smtp_password": "planted-new-smtp"}"#);
    for (key, options, property) in [
        ("control", "--values values.json", "private_key"),
        ("control", "", "smtp_password"),
        ("foundationdb-ca", "", "key"),
    ] {
        let mut rotated = stored(workspace, key);
        rotated[property] = json!("planted-by-a-colleague");
        workspace.write("provider/meanwhile", &rotated.to_string());
        let arguments = format!("{key} {options} --yes --timeout 5s");
        Run::of(&mut rotate(workspace, &services, &arguments))
            .exits(2)
            .says("someone else has changed")
            .hides(&SECRET);
        assert_eq!(stored(workspace, key), rotated);
    }
}

#[test]
#[ignore = "needs etcd, kube-apiserver, schemas, openssl"]
fn lists_and_rotates_keys() {
    let cluster = Cluster::start();
    let services = Services::start(PUBLIC_NAME, "nyc1");
    let workspace = &cluster.workspace;
    let controllers = deploy(&cluster);
    let run = |arguments: &str| {
        controllers.history.lock().unwrap().restarts.clear();
        controllers
            .during(|| Run::of(&mut rotate(workspace, &services, arguments)))
            .hides(&SECRET)
    };
    let restarts = || controllers.history.lock().unwrap().restarts.clone();

    workspace.shell("touch -d '40 days ago' provider/store/*");
    let expected = "\
ENVIRONMENT  KEY              AGE  CONSUMERS
prod         control          40d  Canary inferadb/inferadb-control
                                   Deployment inferadb/mailer
prod         engine           40d  Deployment inferadb/inferadb-engine-primary
prod         foundationdb-ca  40d  Deployment inferadb/fdb-status
                                   Deployment inferadb/inferadb-control-primary
                                   Deployment inferadb/inferadb-engine-primary
                                   FoundationDBCluster inferadb/inferadb-fdb
";
    assert_eq!(workspace.run("secrets list").exits(0).stdout, expected);

    // Nothing changes without approval, or while a cluster cannot be read.
    run("control")
        .exits(2)
        .says("prod-nyc1 (prod/aws/us-east-1/nyc1/prod-nyc1)\n  Secret inferadb/control-identity\n")
        .says("`--yes`");
    workspace.write("provider/prod-sfo1.error", "error: Timeout");
    run("control --yes")
        .exits(2)
        .says("cannot read `prod-sfo1`");
    workspace
        .run("secrets list")
        .exits(1)
        .says("✗ cannot read `prod-sfo1`");
    workspace.shell("rm provider/prod-sfo1.error");
    assert!(!workspace.read("provider/calls").contains("PutSecret"));

    let mut expected = stored(workspace, "control");
    run("control --yes")
        .exits(0)
        .says("Rotated private_key of `control` in prod.");
    expected["private_key"] =
        json!(cluster.secret_value("inferadb/control-identity-primary", "tls.key"));
    assert_eq!(
        stored(workspace, "control"),
        expected,
        "the pods have the new key, and all else is kept"
    );
    assert!(
        expected["private_key"]
            .as_str()
            .unwrap()
            .starts_with("-----BEGIN PRIVATE KEY-----")
    );
    assert_eq!(
        (restarts(), services.allowed_checks()),
        (vec!["inferadb-control-primary".to_owned()], 1)
    );

    workspace.write("values.json", r#"{"smtp_password": "planted-new-smtp"}"#);
    // The same API server also plays the standby, which goes first and gets no smoke test.
    workspace.shell("cp provider/prod-nyc1.kubeconfig provider/prod-sfo1.kubeconfig");
    let rotated = run("control --values values.json --yes -o json").exits(0);
    workspace.shell("rm provider/prod-sfo1.kubeconfig");
    let position = |cluster: &str| {
        rotated
            .stderr
            .find(&format!(
                "✓ Restarted Deployment inferadb/mailer in {cluster}"
            ))
            .unwrap()
    };
    assert!(position("prod-sfo1") < position("prod-nyc1"));
    let json = rotated.json();
    assert!(
        json["isComplete"] == true && json["smoke"].as_array().unwrap().len() == 1,
        "{json}"
    );
    expected["smtp_password"] = json!(cluster.secret_value("inferadb/control-email", "password"));
    assert_eq!(
        (stored(workspace, "control"), restarts()),
        (expected, vec!["mailer".to_owned(); 2])
    );
    assert_eq!(
        stored(workspace, "control")["smtp_password"],
        "planted-new-smtp"
    );

    services.inject(Fault::WrongAudience);
    run("engine --yes --timeout 14s")
        .exits(1)
        .says("the clusters use the new version, but the smoke test of `prod-nyc1` failed");
    assert_eq!(restarts(), ["inferadb-engine-primary"]);
    controllers.history.lock().unwrap().canary_fails = true;
    run("control --yes")
        .exits(2)
        .says("Flagger has rolled the new version back");

    workspace.shell("rm provider/store/engine");
    workspace
        .run("secrets list prod")
        .exits(1)
        .says("engine           missing");
    assert!(
        SECRET
            .iter()
            .all(|secret| !workspace.read("provider/calls").contains(secret))
    );
}

/// Whether OpenSSL, which FoundationDB uses, accepts a peer.
fn accepts(workspace: &Workspace, verifier: &Identity, peer: &Identity) -> bool {
    workspace.write("trusted.crt", &verifier.trusted);
    workspace.write("peer.crt", &peer.chain);
    workspace.shell(
        "openssl verify -no-CApath -no-CAstore -CAfile trusted.crt -untrusted peer.crt peer.crt \
         || true",
    ) == "peer.crt: OK"
}

#[test]
#[ignore = "needs etcd, kube-apiserver, schemas, openssl"]
fn all_pods_trust_each_other_while_the_ca_is_rotated() {
    let cluster = Cluster::start();
    let services = Services::start(PUBLIC_NAME, "nyc1");
    let workspace = &cluster.workspace;
    let controllers = deploy(&cluster);
    let old = controllers.history.lock().unwrap().running["fdb-storage-1"].clone();
    let command = || rotate(workspace, &services, "foundationdb-ca --yes --timeout 2m");

    cluster.set_database(&format!("{HEALTHY_DATABASE} fdb_data_healthy=0"));
    Run::of(&mut command())
        .exits(2)
        .says("the database of `prod-nyc1` is not healthy. Nothing was changed.");
    cluster.set_database(HEALTHY_DATABASE);

    controllers.history.lock().unwrap().restarts.clear();
    controllers.during(|| {
        // In phase 2, when only the database has restarted.
        let mut killed = command().stderr(Stdio::piped()).spawn().unwrap();
        let lines = BufReader::new(killed.stderr.take().unwrap())
            .lines()
            .map(Result::unwrap)
            .inspect(|line| println!("{line}"));
        assert!(
            lines
                .filter(|line| line.starts_with("✓ Restarted FoundationDBCluster"))
                .nth(1)
                .is_some()
        );
        killed.kill().unwrap();
        killed.wait().unwrap();
        Run::of(&mut command())
            .exits(0)
            .says("It resumes at phase 2 of 3")
            .hides(&SECRET);
    });

    let history = controllers.history.lock().unwrap();
    let mut first_phase = history.restarts[..6].to_vec();
    first_phase[..2].sort();
    let order = [
        "fdb-log-1",
        "fdb-storage-1",
        "fdb-storage-2",
        "fdb-status",
        "inferadb-control-primary",
        "inferadb-engine-primary",
    ];
    assert_eq!(first_phase, order);
    let pairs: BTreeSet<_> = history
        .peers
        .iter()
        .flat_map(|(a, b)| [(a, b), (b, a)])
        .collect();
    for (verifier, peer) in pairs {
        assert!(
            accepts(workspace, verifier, peer),
            "{verifier:?} refuses {peer:?}"
        );
    }
    for (name, new) in &history.running {
        assert!(
            !accepts(workspace, new, &old) && !accepts(workspace, &old, new),
            "{name} still depends on the old CA"
        );
    }
    let ca = stored(workspace, "foundationdb-ca");
    assert_eq!(
        ca.as_object().unwrap().keys().collect::<Vec<_>>(),
        ["certificate", "key"]
    );
    assert_eq!(ca["certificate"], history.running["fdb-status"].trusted);
    assert_eq!(
        services.allowed_checks(),
        3,
        "a smoke test after each phase"
    );
}
