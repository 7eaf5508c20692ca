//! Volumes that pods can use only in some zones.

use k8s_openapi::api::core::v1 as corev1;
use kube::{Api, api::ListParams};

use super::{Error, KubernetesClient};

/// A PersistentVolume that is bound to a claim, and that only nodes in some zones can mount.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ZonalVolume {
    /// The claim, as `NAMESPACE/NAME`.
    pub claim: String,
    /// The zones.
    pub zones: Vec<String>,
}

impl KubernetesClient {
    /// Returns all volumes that depend on a zone.
    pub async fn zonal_volumes(&self) -> Result<Vec<ZonalVolume>, Error> {
        let api: Api<corev1::PersistentVolume> = self.api_of_all_namespaces();
        let volumes = self
            .list(
                || "list persistentvolumes".to_owned(),
                &api,
                ListParams::default(),
            )
            .await?;
        Ok(volumes
            .into_iter()
            .filter_map(|volume| zonal_volume(volume.spec?))
            .collect())
    }
}

fn zonal_volume(spec: corev1::PersistentVolumeSpec) -> Option<ZonalVolume> {
    let claim = spec.claim_ref?;
    let terms = spec.node_affinity?.required?.node_selector_terms;
    // CSI drivers have labels of their own, such as `topology.ebs.csi.aws.com/zone`.
    let is_zone = |rule: &corev1::NodeSelectorRequirement| {
        rule.key.ends_with("/zone") && rule.operator == "In"
    };
    let rules = terms
        .into_iter()
        .flat_map(|term| term.match_expressions.unwrap_or_default())
        .filter(is_zone);
    let zones: Vec<String> = rules
        .flat_map(|rule| rule.values.unwrap_or_default())
        .collect();
    let claim = format!(
        "{}/{}",
        claim.namespace.unwrap_or_default(),
        claim.name.unwrap_or_default()
    );
    (!zones.is_empty()).then_some(ZonalVolume { claim, zones })
}
