//! The API load balancer: names and ports.

use clouds::AnchorResource;

use crate::load_balancer::{self, Port};
use crate::naming;

/// Port of the Kubernetes API.
pub(crate) const KUBERNETES_API_PORT: u16 = 6443;
/// Port of the Talos API.
pub(crate) const TALOS_API_PORT: u16 = 50000;
/// Ports of the load balancer and of the control-plane nodes behind it.
pub(crate) const PORTS: [Port; 2] = [
    Port {
        listener: KUBERNETES_API_PORT,
        target: KUBERNETES_API_PORT,
        health_check: None,
        proxy_protocol: false,
    },
    Port {
        listener: TALOS_API_PORT,
        target: TALOS_API_PORT,
        health_check: None,
        proxy_protocol: false,
    },
];

pub(crate) fn balancer_name(anchor: &AnchorResource) -> String {
    naming::load_balancer(&anchor.name, "api", &anchor.id)
}

pub(crate) fn target_group_names(anchor: &AnchorResource) -> Vec<String> {
    PORTS
        .iter()
        .map(|port| load_balancer::target_group_name(&anchor.name, *port, anchor))
        .collect()
}
