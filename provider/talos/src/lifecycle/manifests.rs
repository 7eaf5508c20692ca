//! Updating the objects that Talos has installed in Kubernetes, such as kube-proxy and CoreDNS.
//! Talos only creates them.

use std::time::Duration;

use kube::ResourceExt as _;
use kube::api::DynamicObject;
use sha2::{Digest as _, Sha256};

use super::wait::{Check, REJECTION_GRACE_PERIOD};
use super::{Error, Operation};
use crate::kubernetes::{Applied, kind_of};

const STEP: &str = "Updating the manifests of Talos";
const ROLLOUT_STEP: &str = "Waiting for the new pods";

/// Annotation of pods with the checksum of their ConfigMaps.
const SETTINGS_ANNOTATION: &str = "inferadb.com/settings-checksum";

/// How long the node may take to generate the manifests, and the Kubernetes API to accept them.
const APPLY_TIMEOUT: Duration = Duration::from_mins(3);

/// How long an add-on may take to start on all nodes.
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
        let mut manifests = self.generated_manifests(address, kube_proxy).await?;
        self.apply_objects(&manifests, in_inventory).await?;
        manifests.retain(|manifest| kube_proxy.is_some_and(|image| runs(manifest, image)));
        self.wait_for_rollouts("Waiting for kube-proxy", &manifests)
            .await
    }

    /// Like [`Operation::sync_manifests`], but only for the objects of one add-on, which have `word`
    /// in their names. Waits for its pods.
    pub async fn update_addon(
        &self,
        address: &str,
        word: &str,
        kube_proxy: Option<&str>,
        in_inventory: bool,
    ) -> Result<(), Error> {
        let mut manifests = self.generated_manifests(address, kube_proxy).await?;
        manifests.retain(|manifest| manifest.name_any().contains(word));
        restart_with_settings(&mut manifests);
        self.apply_objects(&manifests, in_inventory).await?;
        self.wait_for_rollouts(ROLLOUT_STEP, &manifests).await
    }

    /// Applies the objects of an inline manifest, which Talos does not update by itself.
    pub async fn apply_inline_manifest(&self, yaml: &str, in_inventory: bool) -> Result<(), Error> {
        self.apply_objects(&parse(yaml)?, in_inventory).await
    }

    /// Like [`Operation::apply_inline_manifest`], but also waits for the pods.
    pub async fn update_inline_addon(&self, yaml: &str, in_inventory: bool) -> Result<(), Error> {
        let objects = parse(yaml)?;
        self.apply_objects(&objects, in_inventory).await?;
        self.wait_for_rollouts(ROLLOUT_STEP, &objects).await
    }

    /// Marks these add-ons as outdated, for [`crate::kubernetes::KubernetesClient::marked_addons`].
    /// Without any, removes all marks.
    pub async fn mark_addons(&self, names: &[&str]) -> Result<(), Error> {
        let mark = || async { self.kubernetes.mark_addons(names).await.map(Check::Ready) };
        self.within(APPLY_TIMEOUT)
            .poll_kubernetes("Marking the outdated add-ons", REJECTION_GRACE_PERIOD, mark)
            .await
    }

    async fn generated_manifests(
        &self,
        address: &str,
        kube_proxy: Option<&str>,
    ) -> Result<Vec<DynamicObject>, Error> {
        let node = &self.talos.node(address);
        self.within(APPLY_TIMEOUT)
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
            .await
    }

    async fn wait_for_rollouts(
        &self,
        step: &'static str,
        objects: &[DynamicObject],
    ) -> Result<(), Error> {
        let operation = self.within(ROLLOUT_TIMEOUT);
        for object in objects {
            let check = || async move {
                let progress = self.kubernetes.rollout_progress(object).await?;
                Ok(progress.map_or(Check::Ready(()), Check::Pending))
            };
            operation
                .poll_kubernetes(step, Duration::ZERO, check)
                .await?;
        }
        Ok(())
    }

    async fn apply_objects(
        &self,
        objects: &[DynamicObject],
        in_inventory: bool,
    ) -> Result<(), Error> {
        let operation = self.within(APPLY_TIMEOUT);
        for object in objects {
            let apply = || async move {
                self.kubernetes
                    .apply_manifest(object, in_inventory)
                    .await
                    .map(Check::Ready)
            };
            if let Applied::ManagedBy(manager) = operation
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

fn parse(yaml: &str) -> Result<Vec<DynamicObject>, Error> {
    let invalid = |error: &dyn ToString| Error::Kubernetes {
        step: STEP,
        source: crate::kubernetes::Error::Setup(error.to_string()),
    };
    // Kubernetes reads a file mode such as `0400` as an octal number.
    let options = serde_saphyr::options! { legacy_octal_numbers: true };
    let documents =
        serde_saphyr::from_multiple_with_options(yaml, options).map_err(|error| invalid(&error))?;
    serde_json::from_value(serde_json::Value::Array(documents)).map_err(|error| invalid(&error))
}

/// Makes the DaemonSets among the manifests restart if one of the ConfigMaps changes. Flannel reads
/// its ConfigMap only when it starts.
fn restart_with_settings(manifests: &mut [DynamicObject]) {
    let settings: String = (manifests.iter())
        .filter(|manifest| kind_of(manifest) == "ConfigMap")
        .map(|manifest| manifest.data.to_string())
        .collect();
    let checksum = hex::encode(Sha256::digest(settings));
    for manifest in manifests {
        let is_daemon_set = kind_of(manifest) == "DaemonSet";
        let metadata = manifest.data.pointer_mut("/spec/template/metadata");
        let annotations = metadata
            .and_then(serde_json::Value::as_object_mut)
            .filter(|_| is_daemon_set)
            .map(|metadata| {
                metadata
                    .entry("annotations")
                    .or_insert_with(|| serde_json::json!({}))
            });
        if let Some(serde_json::Value::Object(annotations)) = annotations {
            annotations.insert(SETTINGS_ANNOTATION.to_owned(), checksum.as_str().into());
        }
    }
}

/// Returns whether a manifest is a DaemonSet with this image.
fn runs(manifest: &DynamicObject, image: &str) -> bool {
    let containers = manifest
        .data
        .pointer("/spec/template/spec/containers")
        .and_then(|containers| containers.as_array());
    kind_of(manifest) == "DaemonSet"
        && containers
            .into_iter()
            .flatten()
            .any(|container| container["image"] == image)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_mode_is_octal() {
        let yaml = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\ndefaultMode: 0400\n";
        assert_eq!(parse(yaml).unwrap()[0].data["defaultMode"], 0o400);
    }
}
