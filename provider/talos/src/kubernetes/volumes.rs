//! Claimed volumes, and the nodes on which their pods can use them.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1 as corev1;
use serde::{Deserialize, Serialize};

use super::client::Node;
use super::scheduling::{Constraints, NAME_FIELD, Requirement};
use super::workload_pod::WorkloadPod;
use crate::config::CONTROL_PLANE_LABEL;

const HOSTNAME_LABEL: &str = "kubernetes.io/hostname";

/// Where a pod can use a volume.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum VolumeNodes {
    /// On the nodes with these names.
    Local(BTreeSet<String>),
    /// On each worker that meets these constraints.
    Workers(Constraints),
    /// On each node that meets them. The pod runs in the control plane.
    All(Constraints),
}

/// A PersistentVolume that is bound to a claim.
pub(super) struct ClaimedVolume {
    pub(super) namespace: String,
    pub(super) claim: String,
    affinity: Option<corev1::NodeSelector>,
    is_on_disk: bool,
}

impl ClaimedVolume {
    pub(super) fn new(volume: corev1::PersistentVolume) -> Option<Self> {
        let spec = volume.spec?;
        let phase = volume.status.and_then(|status| status.phase);
        // A retained volume still refers to its deleted claim.
        let claim = spec
            .claim_ref
            .filter(|_| !matches!(phase.as_deref(), Some("Released" | "Failed")))?;
        Some(Self {
            namespace: claim.namespace?,
            claim: claim.name?,
            affinity: spec.node_affinity.and_then(|affinity| affinity.required),
            is_on_disk: spec.local.is_some() || spec.host_path.is_some(),
        })
    }

    /// Returns the usable nodes for each of these pods that uses the volume, or for an arbitrary
    /// pod if none does.
    pub(super) fn nodes(
        &self,
        pods: &[WorkloadPod],
        nodes: &BTreeMap<String, Node>,
    ) -> Vec<VolumeNodes> {
        if pods
            .iter()
            .any(|pod| pod.ephemeral_claims.contains(&self.claim))
        {
            return Vec::new();
        }
        let mut users: Vec<_> = pods
            .iter()
            .filter(|pod| pod.claims.contains(&self.claim))
            .map(Some)
            .collect();
        if users.is_empty() && self.affinity.is_some() {
            users.push(None);
        }
        users
            .into_iter()
            .map(|pod| self.nodes_for(pod, nodes))
            .collect()
    }

    fn nodes_for(&self, pod: Option<&WorkloadPod>, nodes: &BTreeMap<String, Node>) -> VolumeNodes {
        let current = pod.and_then(|pod| nodes.get(pod.node.as_ref()?));
        if self.is_on_disk && self.affinity.is_none() {
            return VolumeNodes::Local(current.iter().map(|node| node.name.clone()).collect());
        }
        // CSI drivers for local disks have labels of their own, such as `topology.topolvm.io/node`.
        let names_node = |it: &Requirement| {
            it.operator == "In"
                && ([HOSTNAME_LABEL, NAME_FIELD].contains(&it.key.as_str())
                    || it.values.iter().any(|value| nodes.contains_key(value)))
        };
        let local = |constraints: &Constraints| {
            let selected = nodes
                .values()
                .filter(|node| constraints.selects(Some(&node.name), &node.labels));
            VolumeNodes::Local(selected.map(|node| node.name.clone()).collect())
        };
        // The data is there even if its pod cannot run there now.
        let own = Constraints::default().and(self.affinity.clone());
        if self.is_on_disk || own.requirements().any(names_node) {
            return local(&own);
        }
        let both = pod.map_or(own, |pod| {
            pod.constraints.clone().and(self.affinity.clone())
        });
        if both.requirements().any(names_node) {
            local(&both)
        } else if current.is_some_and(|node| node.labels.contains_key(CONTROL_PLANE_LABEL)) {
            VolumeNodes::All(both)
        } else {
            VolumeNodes::Workers(both)
        }
    }
}
