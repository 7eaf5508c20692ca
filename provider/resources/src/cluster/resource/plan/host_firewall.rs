//! Refuses rules for Talos' own firewall that cut the nodes off from each other.
//!
//! No trial can find those. Terraform is not one of the nodes, and Talos keeps established
//! connections, so the cluster would look healthy until its nodes reboot.

use std::net::Ipv4Addr;

use clouds::MachineRole;
use ipnet::Ipv4Net;
use talos::config::MachineConfig;
use tf_provider::{Diagnostic, PlanContext};

use crate::cluster::execute::refusals::bullets;
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::cluster::spec::nodes::DesiredNode;
use crate::provider_data::ProviderData;

const TALOS_API: u16 = 50_000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Nodes {
    All,
    ControlPlane,
}

/// Each service with its port, the nodes that run it, and the nodes that connect to it. From
/// Talos' guide "Ingress Firewall".
const SERVICES: [(&str, u16, Nodes, Nodes); 5] = [
    (
        "etcd's clients",
        2379,
        Nodes::ControlPlane,
        Nodes::ControlPlane,
    ),
    (
        "etcd's peers",
        2380,
        Nodes::ControlPlane,
        Nodes::ControlPlane,
    ),
    ("the Kubernetes API", 6443, Nodes::ControlPlane, Nodes::All),
    ("the kubelet", 10_250, Nodes::All, Nodes::ControlPlane),
    ("trustd", 50_001, Nodes::ControlPlane, Nodes::All),
];

/// A control-plane node forwards the provider's calls to a node that it does not reach directly.
const FORWARDED: (&str, u16, Nodes, Nodes) =
    ("the Talos API", TALOS_API, Nodes::All, Nodes::ControlPlane);

/// Returns whether nobody can reach a node with this config.
pub(super) fn closes_talos_api(config: &MachineConfig) -> bool {
    !config
        .access_to(TALOS_API)
        .admits_part_of(Ipv4Net::default())
}

/// Fails if a config blocks a node that exists, or every address that a new one can get.
pub(super) fn check_ports(
    cx: &PlanContext<ProviderData>,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    node: &DesiredNode,
    config: &MachineConfig,
    is_reached_directly: bool,
) -> Result<(), Diagnostic> {
    let planned_network = || {
        let region = parse_region_id(&plan.region_id).ok()?;
        cx.provider_data.planned.network(&region)
    };
    let network = plan.node_cidr.as_str().and_then(|it| it.parse().ok());
    let network = network.or_else(planned_network).unwrap_or_default();
    let is_blocked = |(_, port, servers, clients): &(&str, u16, Nodes, Nodes)| {
        let access = config.access_to(*port);
        (*servers == Nodes::All || node.is_control_plane())
            && !config.has_kubespan()
            && (!access.admits_part_of(network)
                || addresses(prior, *clients).any(|address| !access.admits(address)))
    };
    let is_unreachable =
        closes_talos_api(config) || (!is_reached_directly && is_blocked(&FORWARDED));
    let blocked: Vec<String> = SERVICES
        .into_iter()
        .filter(is_blocked)
        .chain(is_unreachable.then_some(FORWARDED))
        .map(|(service, port, ..)| format!("TCP port {port}, for {service}"))
        .collect();
    if blocked.is_empty() {
        return Ok(());
    }
    Err(
        Diagnostic::error(format!("Talos' firewall would cut {} off", node.group()))
            .detail(format!(
                "The patches keep other nodes of the cluster from these ports:\n{}\n\n\
                 No node was changed. Add a `NetworkRuleConfig` that admits the region's network to \
                 them.",
                bullets(&blocked)
            ))
            .at(node.config_path().attribute("config_patches")),
    )
}

fn addresses(state: Option<&ClusterModel>, nodes: Nodes) -> impl Iterator<Item = Ipv4Addr> {
    let all = state.and_then(|it| it.nodes.known()).into_iter().flatten();
    all.filter_map(|(_, node)| node.known())
        .filter(move |node| {
            nodes == Nodes::All || node.role.as_str() == Some(MachineRole::ControlPlane.as_str())
        })
        .filter_map(|node| node.private_ip.as_str()?.parse().ok())
}
