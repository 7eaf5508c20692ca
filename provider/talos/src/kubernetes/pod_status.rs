//! Whether pods are ready, and what their containers wait for.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::core::v1 as corev1;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::api::ListParams;

use super::{Error, Failure, KubernetesClient, pods::is_static};

const SYSTEM_NAMESPACE: &str = "kube-system";

/// What Talos has created a static pod from. The pod has each version as an annotation, so the
/// kubelet replaces it if one changes (`ControlPlaneStaticPodController` in
/// `internal/app/machined/pkg/controllers/k8s` of Talos).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodVersions {
    /// The version of the COSI resource that describes the pod.
    pub config: Option<String>,
    /// The version of config files, such as the audit policy. Only the API server has it.
    pub config_files: Option<String>,
    /// The version of certificates and keys.
    pub secrets: Option<String>,
}

impl PodVersions {
    fn from_annotations(mut annotations: BTreeMap<String, String>) -> Self {
        Self {
            config: annotations.remove("talos.dev/config-version"),
            config_files: annotations.remove("talos.dev/config-file-version"),
            secrets: annotations.remove("talos.dev/secrets-version"),
        }
    }
}

/// The status of a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PodStatus {
    /// Whether its condition `Ready` is true.
    pub ready: bool,
    /// What the first waiting container waits for, like
    /// `CrashLoopBackOff: back-off 40s restarting failed container`.
    pub waiting: Option<String>,
    /// The first failure of a container.
    pub failure: Option<Failure>,
    /// Since when it is ready, or not ready.
    pub since: Option<Time>,
    /// How long the kubelet waits before it starts a crashed container again, or the longest of
    /// several. Restarts do not tell whether a container keeps crashing, because they include those
    /// of earlier boots.
    pub back_off: Option<Duration>,
    /// When a container crashed last.
    pub crashed_at: Option<Time>,
}

/// A static pod of a control-plane node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StaticPod {
    /// What the pod was created from.
    pub versions: PodVersions,
    /// The status.
    pub status: PodStatus,
}

impl KubernetesClient {
    /// Returns the static pods in `kube-system` on a node, by name.
    pub async fn static_pods(&self, node: &str) -> Result<BTreeMap<String, StaticPod>, Error> {
        let parameters = ListParams::default().fields(&format!("spec.nodeName={node}"));
        let api = self.api::<corev1::Pod>(SYSTEM_NAMESPACE);
        let pods = self
            .list(
                || format!("list static pods on node {node}"),
                &api,
                parameters,
            )
            .await?;
        let static_pod = |pod: corev1::Pod| StaticPod {
            versions: PodVersions::from_annotations(pod.metadata.annotations.unwrap_or_default()),
            status: pod.status.map_or_default(PodStatus::from),
        };
        let pods = pods.into_iter().filter(is_static);
        Ok(pods
            .filter_map(|mut pod| Some((pod.metadata.name.take()?, static_pod(pod))))
            .collect())
    }
}

impl From<corev1::PodStatus> for PodStatus {
    fn from(status: corev1::PodStatus) -> Self {
        let condition = status
            .conditions
            .iter()
            .flatten()
            .find(|condition| condition.type_ == "Ready");
        let containers = || {
            status
                .init_container_statuses
                .iter()
                .chain(&status.container_statuses)
                .flatten()
        };
        let waiting = |container: &corev1::ContainerStatus| {
            let waiting = container.state.as_ref()?.waiting.as_ref()?;
            let reason = waiting.reason.as_deref().unwrap_or("waiting");
            Some(match waiting.message.as_deref() {
                Some(message) => format!("{reason}: {message}"),
                // Kubernetes does not say more while it pulls an image.
                None => format!("{reason}, image `{}`", container.image),
            })
        };
        let back_off = |container: &corev1::ContainerStatus| {
            let waiting = container.state.as_ref()?.waiting.as_ref()?;
            let message = waiting
                .message
                .as_deref()
                .filter(|_| waiting.reason.as_deref() == Some("CrashLoopBackOff"))?;
            go_duration::parse(message.strip_prefix("back-off ")?.split(' ').next()?)
        };
        let crashed_at = |container: &corev1::ContainerStatus| {
            container
                .last_state
                .as_ref()?
                .terminated
                .as_ref()
                .filter(|exit| exit.exit_code != 0)?
                .finished_at
                .clone()
        };
        Self {
            ready: condition.is_some_and(|condition| condition.status == "True"),
            since: condition.and_then(|condition| condition.last_transition_time.clone()),
            waiting: containers().find_map(waiting),
            failure: containers().find_map(Failure::of),
            back_off: containers().filter_map(back_off).max(),
            crashed_at: containers().filter_map(crashed_at).max(),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn status(container: &serde_json::Value) -> PodStatus {
        let status = json!({ "conditions": [{ "type": "Ready", "status": "False" }], "containerStatuses": [container] });
        serde_json::from_value::<corev1::PodStatus>(status)
            .expect("a status")
            .into()
    }

    #[test]
    fn names_the_image_of_a_container_that_is_being_created() {
        let container = json!({ "image": "cni:v1", "restartCount": 0, "state": { "waiting": { "reason": "ContainerCreating" } } });
        assert_eq!(
            status(&container).waiting.as_deref(),
            Some("ContainerCreating, image `cni:v1`")
        );
    }

    #[test]
    fn reads_how_long_a_crashed_container_waits() {
        for (text, seconds) in [("10s", 10), ("1m20s", 80), ("5m0s", 300)] {
            let message = format!("back-off {text} restarting failed container=x pod=y");
            let waiting =
                json!({ "waiting": { "reason": "CrashLoopBackOff", "message": message } });
            let crashed = status(&json!({ "restartCount": 4, "state": waiting }));
            assert_eq!(crashed.back_off, Some(Duration::from_secs(seconds)));
            assert_eq!(
                crashed.waiting,
                Some(format!("CrashLoopBackOff: {message}"))
            );
        }
        assert_eq!(
            status(&json!({ "restartCount": 4, "state": { "running": {} } })).back_off,
            None
        );
    }
}
