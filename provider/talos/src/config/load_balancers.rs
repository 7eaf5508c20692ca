//! The labels of control-plane nodes, one of which keeps the traffic of Services away.

use crate::value::ConfigValue;

use super::MachineConfig;

pub(crate) const CONTROL_PLANE_LABEL: &str = "node-role.kubernetes.io/control-plane";

/// Label of nodes that are no targets of the load balancers of Services.
pub const EXCLUDE_FROM_LOAD_BALANCERS: &str =
    "node.kubernetes.io/exclude-from-external-load-balancers";

const NODE: &str = "KubeNodeConfig";

impl MachineConfig {
    /// Removes [`EXCLUDE_FROM_LOAD_BALANCERS`] if workloads run on this control-plane node. With
    /// the label, a cluster without workers gets no traffic from a load balancer.
    #[must_use]
    pub fn with_traffic_for_workloads(self) -> Self {
        let is_allowed = |field| {
            self.documents
                .cluster(&[field])
                .and_then(ConfigValue::as_bool)
                == Some(true)
        };
        let (kind, path, runs_workloads): (_, &[&str], _) = match self.documents.get(NODE) {
            Some(node) => (
                Some(NODE),
                &["labels"],
                node.at(&["taints", CONTROL_PLANE_LABEL]).is_none(),
            ),
            None => (
                None,
                &["machine", "nodeLabels"],
                is_allowed("allowSchedulingOnControlPlanes")
                    || is_allowed("allowSchedulingOnMasters"),
            ),
        };
        if !runs_workloads {
            return self;
        }
        let mut documents = self.documents;
        if let Some(ConfigValue::Map(labels)) = documents.at_mut(kind, path) {
            labels.remove(EXCLUDE_FROM_LOAD_BALANCERS);
        }
        Self::new(documents)
    }
}
