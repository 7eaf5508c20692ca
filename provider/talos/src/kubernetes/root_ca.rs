//! The CA with which pods verify the Kubernetes API. Most programs read it only when they start.

use k8s_openapi::api::core::v1 as corev1;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::api::ListParams;

use super::{Error, KubernetesClient, Pod, PodStatus, pods::is_static};

const CONFIG_MAP: &str = "kube-root-ca.crt";

/// A pod that its controller replaces after an eviction.
pub(crate) struct Replica {
    pub(crate) pod: Pod,
    /// The namespace, kind and name of the controller.
    pub(crate) controller: String,
    /// Whether it belongs to a Deployment or DaemonSet, and mounts the CA, which comes with a
    /// service-account token.
    pub(crate) is_stateless_client: bool,
    pub(crate) node: String,
    pub(crate) created_at: Time,
    pub(crate) ready: bool,
}

impl KubernetesClient {
    /// Returns since when new pods get this CA, or `None` if they get another one.
    pub(crate) async fn root_ca_since(&self, ca_pem: &str) -> Result<Option<Time>, Error> {
        let api = self.api::<corev1::ConfigMap>("kube-system");
        let Some(map) = self
            .request(
                || format!("get ConfigMap {CONFIG_MAP}"),
                api.get_opt(CONFIG_MAP),
            )
            .await?
        else {
            return Ok(None);
        };
        let has_ca = map
            .data
            .unwrap_or_default()
            .get("ca.crt")
            .is_some_and(|published| published.contains(ca_pem.trim()));
        let updates = map
            .metadata
            .managed_fields
            .into_iter()
            .flatten()
            .filter_map(|entry| entry.time);
        Ok(updates
            .chain(map.metadata.creation_timestamp)
            .max()
            .filter(|_| has_ca))
    }

    /// Returns the unfinished pods that have a node and a controller.
    pub(crate) async fn replicas(&self) -> Result<Vec<Replica>, Error> {
        let api = self.api_of_all_namespaces::<corev1::Pod>();
        let pods = self
            .list(|| "list pods".to_owned(), &api, ListParams::default())
            .await?;
        Ok(pods
            .into_iter()
            .filter(|pod| !is_static(pod))
            .filter_map(replica)
            .collect())
    }
}

fn replica(mut pod: corev1::Pod) -> Option<Replica> {
    let status = pod
        .status
        .take()
        .filter(|status| !matches!(status.phase.as_deref(), Some("Succeeded" | "Failed")))?;
    let owner = pod
        .metadata
        .owner_references
        .iter()
        .flatten()
        .find(|owner| owner.controller == Some(true))?;
    let spec = pod.spec.take()?;
    let mut sources = spec
        .volumes
        .iter()
        .flatten()
        .filter_map(|volume| volume.projected.as_ref()?.sources.as_ref())
        .flatten();
    let has_ca = sources.any(|source| {
        source
            .config_map
            .as_ref()
            .is_some_and(|map| map.name == CONFIG_MAP)
    });
    Some(Replica {
        is_stateless_client: has_ca && ["ReplicaSet", "DaemonSet"].contains(&owner.kind.as_str()),
        controller: format!(
            "{}/{}/{}",
            pod.metadata.namespace.as_ref()?,
            owner.kind,
            owner.name
        ),
        node: spec.node_name?,
        created_at: pod.metadata.creation_timestamp.take()?,
        ready: PodStatus::from(status).ready,
        pod: pod.into(),
    })
}
