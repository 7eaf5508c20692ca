//! Plays external-secrets, cert-manager, Flagger, the database's operator and the controller of
//! Deployments.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use inferadb_operations::clients::kubernetes::{Object, kinds};
use rcgen::{CertificateParams, Issuer, KeyPair};
use serde_json::{Value, json};

use super::cluster::{Cluster, in_hours, ready, rolled_out};

/// The pods of the database, with their nodes.
const DATABASE_PODS: [(&str, &str); 3] = [
    ("fdb-storage-1", "i-0a"),
    ("fdb-log-1", "i-0a"),
    ("fdb-storage-2", "i-0b"),
];
const END_OF_CERTIFICATE: &str = "-----END CERTIFICATE-----\n";

/// What a process has read from its Secret when it started.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Identity {
    pub(super) chain: String,
    pub(super) trusted: String,
}

/// What has happened in the cluster.
#[derive(Default)]
pub(super) struct History {
    /// The workloads and pods that have started, in order.
    pub(super) restarts: Vec<String>,
    /// The identities of the running processes.
    pub(super) running: BTreeMap<String, Identity>,
    /// Identities that have run at the same time.
    pub(super) peers: Vec<(Identity, Identity)>,
    /// Makes Flagger roll back.
    pub(super) canary_fails: bool,
    /// The last value of each ExternalSecret's annotation.
    synchronized: BTreeMap<String, Value>,
}

pub(super) struct Controllers<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) history: Mutex<History>,
}

impl Controllers<'_> {
    /// Runs the controllers during a test.
    pub(super) fn during<T>(&self, test: impl FnOnce() -> T) -> T {
        struct Stop<'a>(&'a AtomicBool);
        impl Drop for Stop<'_> {
            fn drop(&mut self) {
                self.0.store(true, Ordering::SeqCst);
            }
        }
        let is_stopped = AtomicBool::new(false);
        std::thread::scope(|scope| {
            let _stop = Stop(&is_stopped);
            scope.spawn(|| {
                while !is_stopped.load(Ordering::SeqCst) {
                    self.reconcile();
                    std::thread::sleep(std::time::Duration::from_millis(300));
                }
            });
            test()
        })
    }

    pub(super) fn reconcile(&self) {
        let history = &mut self.history.lock().unwrap();
        self.copy_secrets(history);
        self.issue_certificates();
        self.release_canaries(history);
        for (pod, node) in DATABASE_PODS {
            if self
                .cluster
                .get(kinds::POD, &format!("inferadb/{pod}"))
                .is_none()
            {
                self.start(history, pod, Some("fdb-server-tls"));
                self.cluster.add_pod(
                    pod,
                    "foundationdb",
                    node,
                    &json!({ "foundationdb.org/fdb-cluster-name": "inferadb-fdb" }),
                );
            }
        }
        let is_outdated = |it: &&Object| {
            it.number("/status/observedGeneration") != it.number("/metadata/generation")
        };
        for deployment in self
            .cluster
            .list(kinds::DEPLOYMENT)
            .iter()
            .filter(is_outdated)
        {
            let volumes = deployment.items("/spec/template/spec/volumes");
            self.start(
                history,
                deployment.name(),
                volumes
                    .iter()
                    .find_map(|volume| volume["secret"]["secretName"].as_str()),
            );
            let status = rolled_out(
                deployment.number("/metadata/generation").unwrap(),
                deployment.number("/spec/replicas").unwrap(),
            );
            self.cluster
                .set_status(kinds::DEPLOYMENT, &deployment.qualified_name(), &status);
        }
    }

    /// Only when it is asked to: the interval of an hour does not pass.
    fn copy_secrets(&self, history: &mut History) {
        for external_secret in self.cluster.list(kinds::EXTERNAL_SECRET) {
            let name = external_secret.qualified_name();
            let request = &external_secret.0["metadata"]["annotations"]["force-sync"];
            if history
                .synchronized
                .insert(name.clone(), request.clone())
                .as_ref()
                == Some(request)
            {
                continue;
            }
            let value = |entry: &Value| {
                let stored = self.cluster.workspace.read(&format!(
                    "provider/store/{}",
                    entry["remoteRef"]["key"].as_str()?
                ));
                Some(
                    serde_json::from_str::<Value>(&stored).ok()?
                        [entry["remoteRef"]["property"].as_str()?]
                    .as_str()?
                    .to_owned(),
                )
            };
            let entries = external_secret.items("/spec/data").iter();
            let data: Vec<(&str, String)> = entries
                .filter_map(|entry| entry["secretKey"].as_str().zip(value(entry)))
                .collect();
            self.cluster.put_secret(
                &name,
                &data
                    .iter()
                    .map(|(key, value)| (*key, value.as_str()))
                    .collect::<Vec<_>>(),
            );
        }
    }

    /// As cert-manager's CA issuer: the first certificate signs, the root goes into `ca.crt`, and
    /// the rest follows the leaf.
    fn issue_certificates(&self) {
        for certificate in self.cluster.list(kinds::CERTIFICATE) {
            let is_due = certificate.condition("Issuing").is_some()
                || certificate.condition("Ready").is_none();
            if !is_due || certificate.text("/spec/issuerRef/name") != Some("foundationdb") {
                continue;
            }
            let [chain, key] = ["tls.crt", "tls.key"].map(|key| {
                self.cluster
                    .secret_value("cert-manager/foundationdb-ca", key)
            });
            let chain: Vec<&str> = chain.split_inclusive(END_OF_CERTIFICATE).collect();
            let (root, intermediates) = chain.split_last().unwrap();
            let issuer =
                Issuer::from_ca_cert_pem(chain[0], KeyPair::from_pem(&key).unwrap()).unwrap();
            let mut leaf = CertificateParams::default();
            leaf.use_authority_key_identifier_extension = true;
            let leaf = leaf
                .signed_by(&KeyPair::generate().unwrap(), &issuer)
                .unwrap()
                .pem()
                + &intermediates.concat();
            let secret = format!("inferadb/{}", certificate.text("/spec/secretName").unwrap());
            self.cluster
                .put_secret(&secret, &[("tls.crt", &leaf), ("ca.crt", root)]);
            self.cluster.set_status(
                kinds::CERTIFICATE,
                &certificate.qualified_name(),
                &ready(true, "Ready", ""),
            );
        }
    }

    /// Takes two rounds, so that the primary is behind for a while.
    fn release_canaries(&self, history: &mut History) {
        for canary in self.cluster.list(kinds::CANARY) {
            let secret = format!(
                "{}-identity",
                canary.qualified_name().replace("inferadb-", "")
            );
            if !is_tracked(self.cluster, &secret) {
                continue;
            }
            let key = self.cluster.secret_value(&secret, "tls.key");
            let is_changed = canary.text("/status/trackedConfigs/key") != Some(&key);
            let phase = match canary.text("/status/phase") {
                Some(_) if is_changed => "Progressing",
                Some("Progressing") if history.canary_fails => "Failed",
                Some("Progressing") | None => "Succeeded",
                Some(_) => continue,
            };
            if phase == "Succeeded" {
                self.cluster
                    .put_secret(&format!("{secret}-primary"), &[("tls.key", &key)]);
                self.start(
                    history,
                    &format!("{}-primary", canary.name()),
                    Some("fdb-client-tls"),
                );
            }
            let promoted = json!({ "type": "Promoted", "status": "Unknown", "reason": phase, "lastUpdateTime": in_hours(0) });
            let status = json!({ "phase": phase, "trackedConfigs": { "key": key }, "conditions": [promoted] });
            self.cluster
                .set_status(kinds::CANARY, &canary.qualified_name(), &status);
        }
    }

    fn start(&self, history: &mut History, name: &str, secret: Option<&str>) {
        history.restarts.push(name.to_owned());
        let Some(secret) = secret else { return };
        let [chain, trusted] = ["tls.crt", "ca.crt"].map(|key| {
            self.cluster
                .secret_value(&format!("inferadb/{secret}"), key)
        });
        let identity = Identity { chain, trusted };
        history.peers.extend(
            history
                .running
                .values()
                .map(|peer| (identity.clone(), peer.clone())),
        );
        history.running.insert(name.to_owned(), identity);
    }
}

/// Whether Flagger copies the Secret of an `ExternalSecret`, and releases its changes.
pub(super) fn is_tracked(cluster: &Cluster, name: &str) -> bool {
    let annotation = "/spec/target/template/metadata/annotations/flagger.app~1config-tracking";
    let external_secret = cluster.get(kinds::EXTERNAL_SECRET, name).unwrap();
    external_secret.text(annotation) != Some("disabled")
}

/// Returns the objects in a file of the GitOps tree.
pub(super) fn manifests(path: &str) -> Vec<Object> {
    let text = std::fs::read_to_string(test_support::repository().join("flux").join(path)).unwrap();
    let text = text
        .replace("${SECRET_STORE}", "prod")
        .replace("${FDB_REDUNDANCY_MODE}", "double")
        .replace("${FDB_VOLUME_SIZE}", "8Gi");
    text.split("\n---\n")
        .map(|document| Object(serde_saphyr::from_str(document).unwrap()))
        .collect()
}
