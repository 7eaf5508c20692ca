//! The objects of a cluster, and what Flux does with the roles.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock};

use serde_json::{Value, json};

use super::platform;
use crate::fake_api::{FakeApi, Refusal};

pub(super) const SETTINGS: &str = "/api/v1/namespaces/flux-system/configmaps/cluster-settings";
pub(super) const STATE: &str = "/api/v1/namespaces/flux-system/configmaps/cluster-state";
const KUSTOMIZATIONS: &str =
    "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations";
const SOURCE: &str =
    "/apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/gitrepositories/flux-system";
const DENIAL: &str =
    "/apis/cilium.io/v2/namespaces/inferadb/ciliumnetworkpolicies/deny-fdb-clients-during-restore";
const ROLE: &str = "${DATABASE_ROLE}";
pub(super) const PODS: &str = "/api/v1/namespaces/inferadb/pods";

/// What is behind the API.
pub(super) trait Backend: Send + Sync {
    /// Runs a program, and returns its `code`, `stdout` and `stderr`.
    fn exec(&self, cluster: &str, pod: &str, container: &str, command: &[String]) -> Value;
    /// Is called after each change, before the client gets the answer.
    fn changed(&self, change: String);
}

/// What depends on the role in the commit that Flux has fetched.
#[derive(Clone, Default)]
struct Fetched {
    /// Each with its path.
    config_maps: Vec<(&'static str, Value)>,
    /// The texts of the Kustomizations that have [`ROLE`].
    layers: Vec<String>,
}

pub(super) struct Cluster {
    pub(super) name: String,
    /// The repository with its role. A cluster of the module `platform` has none.
    origin: Option<PathBuf>,
    fetched: Mutex<Fetched>,
    /// By path.
    pub(super) objects: Mutex<BTreeMap<String, Value>>,
    pub(super) backend: OnceLock<&'static dyn Backend>,
    is_down: AtomicBool,
}

impl Cluster {
    pub(super) fn new(name: &str, origin: Option<PathBuf>) -> Self {
        let (objects, backend, is_down) = Default::default();
        let cluster = Self {
            name: name.to_owned(),
            origin,
            fetched: Mutex::default(),
            objects,
            backend,
            is_down,
        };
        cluster.put(
            SOURCE,
            &json!({ "spec": { "ref": { "name": "refs/heads/main" } }, "status": { "artifact": { "digest": "sha256:1" } } }),
        );
        for (kind, object) in crate::ready_standby::objects() {
            let metadata = &object["metadata"];
            let folder = kind.path(metadata["namespace"].as_str());
            cluster.put(
                &format!("{folder}/{}", metadata["name"].as_str().unwrap()),
                &object,
            );
        }
        for (namespace, name, containers) in [
            ("inferadb", "fdb-status", &["foundationdb"][..]),
            ("inferadb", "fdb-backup-agent", &["foundationdb"]),
            ("fdb-dr", "dr-agent", &["agent", "reverse-agent"]),
        ] {
            let pod = pod(name, &json!({ "app.kubernetes.io/name": name }), containers);
            cluster.put(&format!("/api/v1/namespaces/{namespace}/pods/{name}"), &pod);
        }
        cluster.put(
            "/api/v1/persistentvolumes/storage",
            &json!({ "spec": { "claimRef": { "namespace": "inferadb" } } }),
        );
        if cluster.origin.is_none() {
            let [settings, state] = platform::config_maps(name.rsplit('-').next().unwrap());
            cluster.put(SETTINGS, &settings);
            cluster.put(STATE, &state);
        }
        cluster.fetch();
        cluster
    }

    /// Forgets what commands have changed, as a new cluster does.
    pub(super) fn reset(&self) {
        self.objects
            .lock()
            .unwrap()
            .retain(|path, object| path != DENIAL && !is_pinned(object));
        self.fetch();
        self.set_reachable(true);
    }

    pub(super) fn is_reachable(&self) -> bool {
        !self.is_down.load(Ordering::SeqCst)
    }

    pub(super) fn set_reachable(&self, is_reachable: bool) {
        self.is_down.store(!is_reachable, Ordering::SeqCst);
    }

    pub(super) fn get(&self, path: &str) -> Option<Value> {
        self.objects.lock().unwrap().get(path).cloned()
    }

    pub(super) fn put(&self, path: &str, patch: &Value) {
        merge(
            self.objects
                .lock()
                .unwrap()
                .entry(path.to_owned())
                .or_default(),
            patch,
        );
    }

    pub(super) fn settings(&self) -> BTreeMap<String, String> {
        let data = |path| -> BTreeMap<String, String> {
            serde_json::from_value(self.get(path).unwrap()["data"].take()).unwrap()
        };
        [SETTINGS, STATE].into_iter().flat_map(data).collect()
    }

    pub(super) fn setting(&self, name: &str) -> String {
        let objects = self.objects.lock().unwrap();
        let mut config_maps = [STATE, SETTINGS].into_iter();
        let value = config_maps.find_map(|path| objects.get(path)?["data"][name].as_str());
        value.unwrap().to_owned()
    }

    /// Whether the Kustomization `database` or `apps` has the role `active`.
    pub(super) fn is_active(&self, kustomization: &str) -> bool {
        let layer = self.get(&format!("{KUSTOMIZATIONS}/{kustomization}"));
        let components = layer.unwrap()["spec"]["components"].take();
        let mut components = components.as_array().unwrap().iter();
        components.any(|it| it == "../roles/active")
    }

    /// Whether Flux applies InferaDB's services, or without InferaDB, the workloads of the app `shop`.
    pub(super) fn runs_clients(&self) -> bool {
        let Some(app) = self.get(&format!("{KUSTOMIZATIONS}/app-shop")) else {
            return self.is_active("apps");
        };
        app["spec"]["patches"][1]["target"]["annotationSelector"] == "inferadb.com/absent-in=active"
    }

    pub(super) fn are_clients_disconnected(&self) -> bool {
        self.get(DENIAL).is_some()
    }

    pub(super) fn is_pinned(&self) -> bool {
        self.objects.lock().unwrap().values().any(is_pinned)
    }

    /// Fetches and applies the branch. Like Flux between its intervals, nothing else notices a
    /// push.
    pub(super) fn fetch(&self) {
        if self.origin.is_none() {
            return self.apply();
        }
        let commit = self.git(&["rev-parse", "main"]);
        let commit = commit.trim();
        let text = |file: &str| {
            self.git(&[
                "show",
                &format!("{commit}:flux/clusters/{}/{file}", self.name),
            ])
        };
        let yaml = |file: &str| -> Value { serde_saphyr::from_str(&text(file)).unwrap() };
        let files = yaml("kustomization.yaml")["resources"].take();
        let files = files.as_array().unwrap().iter();
        let mut layers: Vec<String> = files.map(|file| text(file.as_str().unwrap())).collect();
        layers.retain(|text| text.contains(ROLE));
        let settings = (SETTINGS, yaml("cluster-settings.yaml"));
        let state = (STATE, test_support::settings::state(yaml));
        let fetched = Fetched {
            config_maps: vec![settings, state],
            layers,
        };
        *self.fetched.lock().unwrap() = fetched;
        self.put(SOURCE, &json!({ "status": { "commit": commit } }));
        self.apply();
    }

    fn apply(&self) {
        let commit = self.get(SOURCE).unwrap()["status"]["commit"].take();
        let commit = commit.as_str().unwrap_or("0");
        let apply = |path: &str, object: &Value| {
            if !self.get(path).as_ref().is_some_and(is_pinned) {
                self.put(path, object);
            }
        };
        let fetched = self.fetched.lock().unwrap().clone();
        for (path, config_map) in &fetched.config_maps {
            apply(path, config_map);
        }
        let role = self.setting("DATABASE_ROLE");
        let mut layers = Vec::new();
        for text in &fetched.layers {
            let documents: Vec<Value> =
                serde_saphyr::from_multiple(&text.replace(ROLE, &role)).unwrap();
            layers.extend(documents);
        }
        if self.origin.is_none() {
            layers.extend(platform::layers(&role));
        }
        // The root reads the revision that Terraform has deployed, which no failover moves.
        for (name, commit) in [("flux-system", "0"), ("cluster-state", commit)] {
            let status = json!({ "lastAppliedRevision": format!("refs/heads/main@sha1:{commit}") });
            layers.push(json!({ "metadata": { "name": name }, "status": status }));
        }
        for layer in layers {
            let name = layer["metadata"]["name"].as_str().unwrap();
            apply(&format!("{KUSTOMIZATIONS}/{name}"), &layer);
        }
    }

    fn git(&self, arguments: &[&str]) -> String {
        String::from_utf8(
            Command::new("git")
                .args(arguments)
                .current_dir(self.origin.as_ref().unwrap())
                .output()
                .unwrap()
                .stdout,
        )
        .unwrap()
    }

    pub(super) fn list(&self, path: &str, selector: Option<&str>) -> Vec<Value> {
        if path.contains("/fdb-dr/") && self.is_active("database") {
            return Vec::new();
        }
        let label = selector.and_then(|selector| selector.split_once('='));
        let objects = self.objects.lock().unwrap();
        let below = objects
            .iter()
            .filter(|(own, _)| own.starts_with(path))
            .map(|(_, object)| object);
        below
            .filter(|object| {
                label.is_none_or(|(key, value)| object["metadata"]["labels"][key] == value)
            })
            .cloned()
            .collect()
    }
}

impl FakeApi for Cluster {
    fn admit(&self, _token: &str) -> Result<(), Refusal> {
        self.is_reachable().ok_or(Refusal::Unreachable)
    }

    fn items(&self, path: &str, selector: Option<&str>) -> Option<Vec<Value>> {
        Some(self.list(path, selector))
    }

    fn request(&self, method: &str, path: &str, body: &Value) -> Option<Value> {
        let name = body["metadata"]["name"]
            .as_str()
            .filter(|_| method == "POST");
        let path = name.map_or_else(|| path.to_owned(), |name| format!("{path}/{name}"));
        let answer = match method {
            "GET" => return self.get(&path),
            "DELETE" => self.objects.lock().unwrap().remove(&path)?,
            _ => {
                self.put(&path, body);
                self.put(&path, &json!({ "metadata": { "uid": "1" } }));
                // Flux may apply at any time, so it does after each change.
                if path == SOURCE {
                    self.fetch();
                } else {
                    self.apply();
                }
                self.get(&path)?
            }
        };
        self.backend.wait().changed(format!(
            "{}: {method} {path} pinned={}",
            self.name,
            is_pinned(body)
        ));
        Some(answer)
    }

    fn exec(&self, pod: &str, container: &str, command: &[String]) -> Value {
        assert_eq!(
            command[0], "timeout",
            "a program must end even if the plugin is killed"
        );
        let result = self
            .backend
            .wait()
            .exec(&self.name, pod, container, command);
        let text = command[2..].join(" ");
        let changes = [
            "fdb-agent step",
            "fdbbackup start",
            " recover ",
            "minRequired",
            "pkill",
        ];
        let is_killed = result["code"] == 137;
        if !is_killed && changes.iter().any(|change| text.contains(change)) {
            self.backend
                .wait()
                .changed(format!("{}: {text}", self.name));
        }
        result
    }
}

pub(super) fn pod(name: &str, labels: &Value, containers: &[&str]) -> Value {
    let statuses: Vec<Value> = containers
        .iter()
        .map(|name| json!({ "name": name, "state": { "running": {} } }))
        .collect();
    json!({ "metadata": { "name": name, "labels": labels }, "status": { "containerStatuses": statuses } })
}

fn is_pinned(object: &Value) -> bool {
    object["metadata"]["annotations"]["kustomize.toolkit.fluxcd.io/reconcile"] == "disabled"
}

/// A JSON merge patch. As in the API server, a null removes its key.
fn merge(object: &mut Value, patch: &Value) {
    match patch.as_object() {
        Some(entries) if object.is_object() => {
            for (key, value) in entries {
                merge(&mut object[key], value);
            }
            let fields = object.as_object_mut().unwrap();
            fields.retain(|_, value| !value.is_null());
        }
        _ => *object = patch.clone(),
    }
}
