//! A healthy cluster `prod-nyc1`: a real API server, whose objects have the status that their
//! controllers would give them.

use std::collections::BTreeMap;
use std::fs;
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_operations::clients::kubernetes::{Kind, Kubernetes, Object, kinds};
use inferadb_operations::output::duration::format_time;
use serde_json::{Value, json};
use stand_in::Kubelet;
use test_support::api_server::{ApiServer, wait_until};
use time::{Duration, OffsetDateTime};
use tokio::runtime::Runtime;

use crate::workspace::{ADMIN_TOKEN, Workspace};

pub(super) const NAME: &str = "prod-nyc1";
/// The metrics of a healthy database with a backup and a standby.
pub(super) const HEALTHY_DATABASE: &str = "fdb_database_available=1 fdb_data_healthy=1 fdb_least_free_disk_ratio=0.9 \
     fdb_backup_workers=20 fdb_backup_running=1 fdb_backup_lag_seconds=660.5 \
     fdb_dr_lag_seconds=2.1 fdb_dr_complete_copy=0";

const DEFINITION: Kind = Kind::new(
    "apiextensions.k8s.io/v1",
    "CustomResourceDefinition",
    "customresourcedefinitions",
);
const CUSTOM_KINDS: &[Kind] = &[
    kinds::GIT_REPOSITORY,
    kinds::KUSTOMIZATION,
    kinds::EXTERNAL_SECRET,
    kinds::CERTIFICATE,
    kinds::CLUSTER_ISSUER,
    kinds::CANARY,
    kinds::FOUNDATIONDB_CLUSTER,
];

pub(super) struct Cluster {
    pub(super) workspace: Workspace,
    /// By `NAMESPACE/POD/CONTAINER`, with `.previous` for the last run. The log of `fdb-status` is
    /// only its metrics.
    logs: Arc<Mutex<BTreeMap<String, String>>>,
    api: Kubernetes,
    runtime: Runtime,
    kubelet: Kubelet,
    server: Mutex<ApiServer>,
}

impl Cluster {
    pub(super) fn start() -> Self {
        let workspace = Workspace::new();
        let folder = tempfile::tempdir().unwrap();
        let runtime = Runtime::new().unwrap();
        let tokens = workspace.write(
            "tokens.csv",
            &format!("{ADMIN_TOKEN},admin,admin,system:masters\n"),
        );
        let options = [
            ("token-auth-file", tokens.to_str().unwrap()),
            ("disable-admission-plugins", "ServiceAccount"),
        ];
        let mut server = ApiServer::start(folder, &options);
        workspace.add_cluster(NAME, &[]);
        workspace.write("environments/prod.exported", "");
        let kubeconfig = workspace.add_credentials(NAME, &server.url(), &server.certificates());
        let api = runtime
            .block_on(Kubernetes::from_kubeconfig(&kubeconfig.into()))
            .unwrap();
        server.wait("is ready", |_| {
            runtime
                .block_on(api.read("/readyz"))
                .map(drop)
                .map_err(|error| error.to_string())
        });

        let logs: Arc<Mutex<BTreeMap<String, String>>> = Arc::default();
        let shared = Arc::clone(&logs);
        let kubelet = Kubelet::start(move |request| {
            let (path, query) = request.split_once('?')?;
            let log = shared
                .lock()
                .unwrap()
                .get(&format!(
                    "{path}{}",
                    if query.contains("previous=true") {
                        ".previous"
                    } else {
                        ""
                    }
                ))?
                .clone();
            let now = OffsetDateTime::now_utc().unix_timestamp();
            Some(if path.contains("fdb-status") {
                format!("a warning\nfdb_status_timestamp_seconds={now} {log}\n")
            } else {
                log
            })
        });
        let cluster = Self {
            workspace,
            logs,
            api,
            runtime,
            kubelet,
            server: Mutex::new(server),
        };
        cluster.install_definitions(CUSTOM_KINDS);
        cluster.add_baseline();
        cluster
    }

    pub(super) fn install_definitions(&self, kinds: &[Kind]) {
        for kind in kinds {
            let group = kind.api_version.split('/').next().unwrap();
            let file =
                test_support::schemas().join(format!("crd-manifests/{group}/{}.yaml", kind.plural));
            let definition: Value =
                serde_saphyr::from_str(&fs::read_to_string(file).unwrap()).unwrap();
            self.runtime
                .block_on(self.api.write(
                    "POST".parse().unwrap(),
                    &DEFINITION.path(None),
                    "application/json",
                    &definition,
                ))
                .unwrap();
        }
        for kind in kinds {
            let is_served = || {
                self.runtime
                    .block_on(self.api.read(&kind.path(None)))
                    .ok()
                    .flatten()
                    .is_some()
            };
            wait_until("a CRD is served", || {
                is_served().ok_or(kind.name.to_owned())
            });
        }
    }

    fn add_baseline(&self) {
        for namespace in [
            "flux-system",
            "inferadb",
            "cert-manager",
            "envoy-gateway-system",
        ] {
            self.put(kinds::NAMESPACE, namespace, json!({}));
        }
        for (name, instance) in [("general-0", "i-0a"), ("general-1", "i-0b")] {
            let status = json!({
                "conditions": [{ "type": "Ready", "status": "True" }],
                "nodeInfo": { "kubeletVersion": "v1.36.2", "osImage": "Talos (v1.14.1)" },
                "addresses": [{ "type": "InternalIP", "address": "127.0.0.1" }],
                "daemonEndpoints": { "kubeletEndpoint": { "Port": self.kubelet.port() } },
            });
            self.put(kinds::NODE, instance, json!({ "metadata": { "labels": { "inferadb.com/node": name } }, "status": status }));
        }
        self.put(
            kinds::CONFIG_MAP,
            "flux-system/cluster-settings",
            json!({ "data": { "DATABASE_ROLE": "active" } }),
        );
        self.workspace
            .shell("git init -qb main && git remote add origin .");
        let revision = format!("refs/heads/main@sha1:{}", self.commit());
        let spec = json!({ "interval": "1m", "url": "https://example.com/deploy.git", "ref": { "name": "refs/heads/main" } });
        self.put(
            kinds::GIT_REPOSITORY,
            "flux-system/flux-system",
            json!({ "spec": spec, "status": flux_ready(true, "Succeeded", "") }),
        );
        for name in ["database", "apps"] {
            let spec = json!({ "interval": "1m", "prune": true, "sourceRef": { "kind": "GitRepository", "name": "flux-system" } });
            let mut status = flux_ready(true, "Succeeded", "");
            status["lastAppliedRevision"] = json!(revision);
            self.put(
                kinds::KUSTOMIZATION,
                &format!("flux-system/{name}"),
                json!({ "spec": spec, "status": status }),
            );
        }
        let mut status = ready(true, "Ready", "");
        status["notAfter"] = json!(in_hours(61 * 24 + 1));
        let spec = json!({ "secretName": "public-tls", "issuerRef": { "name": "letsencrypt" } });
        self.put(
            kinds::CERTIFICATE,
            "envoy-gateway-system/public",
            json!({ "spec": spec, "status": status }),
        );
        self.put(
            kinds::FOUNDATIONDB_CLUSTER,
            "inferadb/inferadb-fdb",
            json!({ "spec": { "version": "7.3.79" } }),
        );
        self.add_pod(
            "fdb-status",
            "foundationdb",
            "i-0a",
            &json!({ "app.kubernetes.io/name": "fdb-status" }),
        );
        self.set_database(HEALTHY_DATABASE);
    }

    /// Writes what the pods of a service account in `flux-system` get into a folder, and returns
    /// the URL of the API.
    pub(super) fn mount_service_account(&self, name: &str, folder: &str) -> String {
        let path = format!("/api/v1/namespaces/flux-system/serviceaccounts/{name}/token");
        let body = json!({ "spec": {} });
        let request = self
            .api
            .write("POST".parse().unwrap(), &path, "application/json", &body);
        let answer = self.runtime.block_on(request).unwrap();
        let server = self.server.lock().unwrap();
        self.workspace.write(
            &format!("{folder}/token"),
            answer.text("/status/token").unwrap(),
        );
        self.workspace
            .write(&format!("{folder}/ca.crt"), &server.certificates());
        server.url()
    }

    /// Adds a commit to the branch that Flux follows.
    pub(super) fn commit(&self) -> String {
        self.workspace.shell(
            "git -c user.name=a -c user.email=a@example.com commit -qm a --allow-empty && git \
             rev-parse HEAD",
        )
    }

    /// Creates or changes the object `NAMESPACE/NAME`, and then its status.
    pub(super) fn put(&self, kind: Kind, name: &str, mut object: Value) {
        let (namespace, short_name) = split(name);
        let status = object.as_object_mut().unwrap().remove("status");
        (object["apiVersion"], object["kind"]) = (json!(kind.api_version), json!(kind.name));
        (object["metadata"]["name"], object["metadata"]["namespace"]) =
            (json!(short_name), json!(namespace));
        self.runtime
            .block_on(self.api.apply(kind, &Object(object)))
            .unwrap();
        if let Some(status) = status {
            self.set_status(kind, name, &status);
        }
    }

    /// Merges fields into a status.
    pub(super) fn set_status(&self, kind: Kind, name: &str, status: &Value) {
        let (namespace, name) = split(name);
        let path = format!(
            "{}/{name}/status?fieldValidation=Strict",
            kind.path(namespace)
        );
        let patch = json!({ "status": status });
        self.runtime
            .block_on(self.api.write(
                "PATCH".parse().unwrap(),
                &path,
                "application/merge-patch+json",
                &patch,
            ))
            .unwrap();
    }

    pub(super) fn get(&self, kind: Kind, name: &str) -> Option<Object> {
        let (namespace, name) = split(name);
        self.runtime
            .block_on(self.api.get(kind, namespace, name))
            .unwrap()
    }

    pub(super) fn list(&self, kind: Kind) -> Vec<Object> {
        self.runtime.block_on(self.api.list(kind, None)).unwrap()
    }

    pub(super) fn secret_value(&self, name: &str, key: &str) -> String {
        String::from_utf8(
            self.get(kinds::SECRET, name)
                .unwrap()
                .secret_value(key)
                .unwrap()
                .to_vec(),
        )
        .unwrap()
    }

    pub(super) fn delete(&self, kind: Kind, name: &str) {
        let (namespace, name) = split(name);
        self.runtime
            .block_on(self.api.delete(kind, namespace, name))
            .unwrap();
    }

    pub(super) fn put_secret(&self, name: &str, data: &[(&str, &str)]) {
        let data: Value = data
            .iter()
            .map(|(key, value)| (*key, STANDARD.encode(value)))
            .collect();
        self.put(kinds::SECRET, name, json!({ "data": data }));
    }

    /// Adds a ready pod to the namespace `inferadb`.
    pub(super) fn add_pod(&self, name: &str, container: &str, node: &str, labels: &Value) {
        let spec = json!({ "nodeName": node, "terminationGracePeriodSeconds": 0, "containers": [{ "name": container, "image": "a" }] });
        let status = json!({
            "phase": "Running", "startTime": in_hours(-1), "conditions": [{ "type": "Ready", "status": "True" }],
            "containerStatuses": [{ "name": container, "ready": true, "state": { "running": {} } }],
        });
        self.put(
            kinds::POD,
            &format!("inferadb/{name}"),
            json!({ "metadata": { "labels": labels }, "spec": spec, "status": status }),
        );
    }

    /// Adds a Deployment to the namespace `inferadb`, with additional fields for its container.
    pub(super) fn add_deployment(&self, name: &str, mut container: Value, volumes: &Value) {
        (container["name"], container["image"]) = (json!("a"), json!("a"));
        let template = json!({ "metadata": { "labels": { "app": name } }, "spec": { "containers": [container], "volumes": volumes } });
        let spec = json!({ "replicas": 2, "selector": { "matchLabels": { "app": name } }, "template": template });
        self.put(
            kinds::DEPLOYMENT,
            &format!("inferadb/{name}"),
            json!({ "spec": spec, "status": rolled_out(1, 2) }),
        );
    }

    pub(super) fn set_log(&self, container: &str, text: &str) {
        self.logs
            .lock()
            .unwrap()
            .insert(container.to_owned(), text.to_owned());
    }

    pub(super) fn set_database(&self, metrics: &str) {
        self.set_log("inferadb/fdb-status/foundationdb", metrics);
    }

    /// Runs `test` while etcd is frozen.
    pub(super) fn without_etcd<T>(&self, test: impl FnOnce() -> T) -> T {
        let data = self.server.lock().unwrap().folder().join("etcd");
        let command = format!(
            "{}\0--data-dir\0{}\0",
            test_support::program("etcd").display(),
            data.display()
        );
        let mut processes = fs::read_dir("/proc").unwrap().flatten();
        let etcd = processes.find(|process| {
            fs::read(process.path().join("cmdline"))
                .is_ok_and(|line| line.starts_with(command.as_bytes()))
        });
        let id = etcd.unwrap().file_name().into_string().unwrap();
        self.workspace.shell(&format!("kill -STOP {id}"));
        // The API server repeats the last result of this check for a second.
        let has_noticed = || self.runtime.block_on(self.api.read("/readyz")).is_err();
        wait_until("the API server misses etcd", || {
            has_noticed().ok_or("it is ready".to_owned())
        });
        let result = test();
        self.workspace.shell(&format!("kill -CONT {id}"));
        result
    }
}

fn split(name: &str) -> (Option<&str>, &str) {
    name.split_once('/')
        .map_or((None, name), |(namespace, name)| (Some(namespace), name))
}

pub(super) fn in_hours(hours: i64) -> String {
    format_time(OffsetDateTime::now_utc() + Duration::hours(hours))
}

/// Returns a status with the condition `Ready`.
pub(super) fn ready(is_ready: bool, reason: &str, message: &str) -> Value {
    let status = if is_ready { "True" } else { "False" };
    json!({ "conditions": [{ "type": "Ready", "status": status, "reason": reason, "message": message, "lastTransitionTime": in_hours(0) }] })
}

/// Flux' CRDs default to a generation that no controller has seen.
pub(super) fn flux_ready(is_ready: bool, reason: &str, message: &str) -> Value {
    let mut status = ready(is_ready, reason, message);
    status["observedGeneration"] = json!(1);
    status
}

/// Returns the status of a Deployment whose pods are all new.
pub(super) fn rolled_out(generation: u64, pods: u64) -> Value {
    json!({ "observedGeneration": generation, "replicas": pods, "updatedReplicas": pods, "readyReplicas": pods, "availableReplicas": pods })
}
