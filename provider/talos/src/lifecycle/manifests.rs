//! Updating the objects that Talos has installed in Kubernetes, such as kube-proxy and CoreDNS.
//! Talos only creates them.

use std::time::Duration;

use kube::api::DynamicObject;
use tokio::time::Instant;

use super::{Error, Operation, wait::Check};
use crate::kubernetes::Applied;

const STEP: &str = "Updating the manifests of Talos";

/// How long the node may take to generate the manifests, and the Kubernetes API to accept them.
const APPLY_TIMEOUT: Duration = Duration::from_mins(3);

/// How long kube-proxy may take to start on all nodes.
const ROLLOUT_TIMEOUT: Duration = Duration::from_mins(10);

impl Operation<'_> {
    /// Applies Talos' own manifests, as a control-plane node generates them from its machine
    /// config, and waits for kube-proxy. Inline manifests stay as they are, because other tools may
    /// manage them by now. Nothing is deleted.
    ///
    /// `kube_proxy` is the image that the node's machine config has, or `None` if the cluster has
    /// no kube-proxy. `in_inventory` says whether Talos keeps an inventory, which it does since
    /// v1.13.
    pub async fn sync_manifests(
        &self,
        address: &str,
        kube_proxy: Option<&str>,
        in_inventory: bool,
    ) -> Result<(), Error> {
        let node = &self.talos.node(address);
        let operation = &self.with_deadline(self.deadline.min(Instant::now() + APPLY_TIMEOUT));
        let manifests = operation
            .poll_node(STEP, || async move {
                let manifests = node.bootstrap_manifests().await?;
                let is_current = kube_proxy
                    .is_none_or(|image| manifests.iter().any(|manifest| runs(manifest, image)));
                if is_current {
                    return Ok(Check::Ready(manifests));
                }
                Ok(Check::Pending(
                    "Talos has not generated the manifest of the new kube-proxy yet".to_owned(),
                ))
            })
            .await?;
        operation.apply_objects(&manifests, in_inventory).await?;
        if kube_proxy.is_none() {
            return Ok(());
        }
        let operation = self.with_deadline(self.deadline.min(Instant::now() + ROLLOUT_TIMEOUT));
        operation
            .poll_kubernetes("Waiting for kube-proxy", Duration::ZERO, || async move {
                Ok(self
                    .kubernetes
                    .kube_proxy_progress()
                    .await?
                    .map_or(Check::Ready(()), Check::Pending))
            })
            .await
    }

    /// Applies the objects of an inline manifest, which Talos does not update by itself.
    pub async fn apply_inline_manifest(&self, yaml: &str, in_inventory: bool) -> Result<(), Error> {
        let invalid = |reason: String| Error::Kubernetes {
            step: STEP,
            source: crate::kubernetes::Error::Setup(reason),
        };
        let documents = serde_saphyr::from_multiple(yaml).map_err(|it| invalid(it.to_string()))?;
        let objects: Vec<DynamicObject> =
            serde_json::from_value(serde_json::Value::Array(documents))
                .map_err(|it| invalid(it.to_string()))?;
        self.with_deadline(self.deadline.min(Instant::now() + APPLY_TIMEOUT))
            .apply_objects(&objects, in_inventory)
            .await
    }

    async fn apply_objects(
        &self,
        objects: &[DynamicObject],
        in_inventory: bool,
    ) -> Result<(), Error> {
        for object in objects {
            let apply = || async move {
                self.kubernetes
                    .apply_manifest(object, in_inventory)
                    .await
                    .map(Check::Ready)
            };
            if let Applied::ManagedBy(manager) = self
                .poll_kubernetes(STEP, Duration::from_secs(30), apply)
                .await?
            {
                let name = object.metadata.name.as_deref().unwrap_or_default();
                tracing::info!(
                    object = name,
                    manager,
                    "keeping an object of Talos that another tool manages"
                );
            }
        }
        Ok(())
    }
}

/// Returns whether a manifest is a DaemonSet with this image.
fn runs(manifest: &DynamicObject, image: &str) -> bool {
    let containers = manifest
        .data
        .pointer("/spec/template/spec/containers")
        .and_then(|containers| containers.as_array());
    manifest
        .types
        .as_ref()
        .is_some_and(|types| types.kind == "DaemonSet")
        && containers
            .into_iter()
            .flatten()
            .any(|container| container["image"] == image)
}
