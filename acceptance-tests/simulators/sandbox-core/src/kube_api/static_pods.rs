//! Static pods of control-plane nodes. A kubelet runs them without the API, and reports them there
//! as mirror pods.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde_json::{Value as Json, json};

use super::cluster::KubeCluster;
use super::objects::{self, PodKind};
use super::store::{Key, Resource};

/// What Talos has created a static pod from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PodVersions {
    /// Version of the COSI resource that describes the pod.
    pub(crate) config: u64,
    /// Version of the config files. Only the API server has it.
    pub(crate) config_files: Option<u64>,
    /// Version of the certificates and keys.
    pub(crate) secrets: u64,
}

impl PodVersions {
    /// Returns the annotations of the pod (`pkg/machinery/constants` of Talos).
    fn annotations(self) -> impl Iterator<Item = (&'static str, String)> {
        let versions = [
            ("talos.dev/config-version", Some(self.config)),
            ("talos.dev/config-file-version", self.config_files),
            ("talos.dev/secrets-version", Some(self.secrets)),
        ];
        versions
            .into_iter()
            .filter_map(|(name, version)| Some((name, version?.to_string())))
    }
}

/// A static pod, as its kubelet knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StaticPod {
    pub(crate) versions: PodVersions,
    /// Version of the component, such as `v1.35.4`.
    pub(crate) version: String,
    /// The image, if the kubelet cannot pull it. The pod then has no container.
    pub(crate) missing_image: Option<String>,
    /// What the container logs before it exits. `None` if it keeps running.
    pub(crate) crash: Option<String>,
    /// Whether the container has exited, and waits for its next start.
    pub(crate) exited: bool,
    /// Whether an earlier process of the kubelet has started the pod.
    pub(crate) inherited: bool,
    pub(crate) restarts: u32,
    /// When the pod became ready or not ready.
    pub(crate) changed_at: String,
    pub(crate) crashed_at: Option<String>,
}

impl StaticPod {
    /// Returns a pod that starts with a new config.
    pub(crate) fn new(versions: PodVersions, version: String, crash: Option<String>) -> Self {
        let changed_at = objects::now();
        Self {
            versions,
            version,
            missing_image: None,
            crash,
            exited: false,
            inherited: false,
            restarts: 0,
            changed_at,
            crashed_at: None,
        }
    }

    /// Whether the container exists and keeps running.
    pub(crate) fn runs(&self) -> bool {
        self.missing_image.is_none() && self.crash.is_none()
    }

    /// Sets what the container logs before it exits, and starts or stops it accordingly.
    pub(crate) fn restart(&mut self, crash: Option<String>) {
        let exited = crash.is_some();
        if exited {
            self.restarts += u32::from(self.exited);
            self.crashed_at = Some(objects::now());
        }
        if exited != self.exited {
            self.changed_at = objects::now();
        }
        self.exited = exited;
        self.crash = crash;
    }

    /// Returns the ID of the current container in Talos' API.
    pub(crate) fn container_id(&self, component: &str, node: &str) -> String {
        let PodVersions {
            config,
            config_files,
            secrets,
        } = self.versions;
        let number =
            (config_files.unwrap_or_default() << 32) + (config << 20) + u64::from(self.restarts);
        format!(
            "kube-system/{component}-{node}:{component}:{:012x}",
            number ^ (secrets >> 16)
        )
    }

    /// Returns the status of the pod, without its start time.
    pub(crate) fn status(&self, component: &str, address: Ipv4Addr) -> Json {
        // Like an API server without probes, which is ready until its container exits. Only configs
        // of Talos v1.14 give it probes.
        let ready = if component == "kube-apiserver" {
            self.missing_image.is_none() && !self.exited
        } else {
            self.runs()
        };
        let mut container = json!({ "name": component, "ready": ready, "started": ready, "restartCount": self.restarts });
        if ready {
            container["state"] = json!({ "running": {} });
        } else if let Some(image) = &self.missing_image {
            let message =
                format!("Back-off pulling image {image:?}: ErrImagePull: {image}: not found");
            container["state"] =
                json!({ "waiting": { "reason": "ImagePullBackOff", "message": message } });
        } else {
            // The kubelet waits 10 s after the second crash in a row, and then twice as long each
            // time, up to 5 minutes (`doBackOff` in
            // `pkg/kubelet/kuberuntime/kuberuntime_manager.go`).
            let back_off = (10 << self.restarts.saturating_sub(1).min(5)).min(300);
            let back_off = if back_off < 60 {
                format!("{back_off}s")
            } else {
                format!("{}m{}s", back_off / 60, back_off % 60)
            };
            let message = format!("back-off {back_off} restarting failed container={component}");
            container["state"] =
                json!({ "waiting": { "reason": "CrashLoopBackOff", "message": message } });
            container["lastState"] = json!({ "terminated": { "exitCode": 1, "reason": "Error", "finishedAt": self.crashed_at } });
        }
        json!({
            "phase": "Running",
            "hostIP": address.to_string(),
            "conditions": [{ "type": "Ready", "status": if ready { "True" } else { "False" }, "lastTransitionTime": self.changed_at }],
            "containerStatuses": [container],
        })
    }
}

impl KubeCluster {
    /// Updates the mirror pods of a registered node. The kubelet replaces a mirror pod when the
    /// config of its pod changes.
    pub(crate) fn report_static_pods(
        &self,
        node: &str,
        address: Ipv4Addr,
        pods: &BTreeMap<&'static str, StaticPod>,
    ) {
        self.change(|store| {
            let Some(uid) = store
                .get(&Key::node(node))
                .map(|node| node["metadata"]["uid"].clone())
            else {
                return;
            };
            for (component, pod) in pods {
                let name = format!("{component}-{node}");
                let key = Key::new(Resource::Pods, "kube-system", &name);
                let existing = store.get(&key).filter(|mirror| {
                    pod.versions
                        .annotations()
                        .all(|(name, version)| mirror["metadata"]["annotations"][name] == version)
                });
                let mut mirror = existing.cloned().unwrap_or_else(|| {
                    let labels = [("k8s-app", *component), ("tier", "control-plane")];
                    let labels = labels
                        .into_iter()
                        .map(|(key, value)| (key.to_owned(), value.to_owned()))
                        .collect();
                    let mut mirror = objects::pod(
                        "kube-system",
                        &name,
                        node,
                        uid.as_str(),
                        PodKind::Static,
                        labels,
                    );
                    for (name, version) in pod.versions.annotations() {
                        mirror["metadata"]["annotations"][name] = json!(version);
                    }
                    mirror
                });
                let created = mirror["metadata"]["creationTimestamp"].clone();
                mirror["status"] = pod.status(component, address);
                mirror["status"]["startTime"] = created;
                store.put(key, mirror);
            }
        });
    }
}
