//! The control plane and the nodes.

use std::collections::BTreeSet;
use std::iter::repeat_n;

use inferadb_terminal::error::Result;
use provider_requests::cluster::Health;

use crate::clients::kubernetes::built_in::Node;
use crate::health::status::model::{ClusterStatus, Etcd, ProblemKind, Ratio};
use crate::health::status::snapshot::Snapshot;

/// The node's name in Terraform.
const NAME_LABEL: &str = "inferadb.com/node";
const PRESSURES: &[&str] = &[
    "DiskPressure",
    "MemoryPressure",
    "PIDPressure",
    "NetworkUnavailable",
];

pub(super) fn diagnose(snapshot: &Snapshot, health: &Result<Health>, status: &mut ClusterStatus) {
    match &snapshot.readiness {
        Ok(checks) => diagnose_api(checks, health, status),
        Err(error) => {
            let cause = format!("/readyz: {}", error.problem());
            status.error(ProblemKind::Unknown, "Kubernetes API", cause);
        }
    }
    match health {
        Ok(health) => report_machines(health, status),
        Err(error) => status.warning(
            "etcd",
            format!("its members were not checked: {}", error.problem()),
        ),
    }
    let Some(nodes) = &snapshot.nodes else {
        return;
    };
    status.nodes = Some(Ratio {
        ready: nodes.iter().filter(|node| node.is_ready()).count(),
        total: nodes.len(),
    });
    let systems = || {
        nodes
            .iter()
            .filter_map(|node| node.status.node_info.as_ref())
    };
    let talos =
        systems().filter_map(|system| system.os_image.strip_prefix("Talos (")?.strip_suffix(')'));
    let kubernetes = systems().map(|system| system.kubelet_version.as_str());
    let distinct = |versions: BTreeSet<&str>| versions.into_iter().map(str::to_owned).collect();
    status.kubernetes_versions = distinct(kubernetes.filter(|name| !name.is_empty()).collect());
    status.talos_versions = distinct(talos.collect());
    for (name, versions) in [
        ("Talos", status.talos_versions.clone()),
        ("Kubernetes", status.kubernetes_versions.clone()),
    ] {
        if versions.len() > 1 {
            status.warning(
                "Nodes",
                format!("they run {name} {}", versions.join(" and ")),
            );
        }
    }
    for node in nodes {
        diagnose_node(node, status);
    }
}

fn diagnose_api(checks: &str, health: &Result<Health>, status: &mut ClusterStatus) {
    let failed: Vec<&str> = checks
        .lines()
        .filter_map(|line| line.strip_prefix("[-]")?.split(' ').next())
        .collect();
    if !failed.is_empty() {
        let cause = format!("these checks of /readyz fail: {}", failed.join(", "));
        status.error_of(ProblemKind::Failing, failed, "Kubernetes API", cause);
    }
    let members = health
        .as_ref()
        .ok()
        .and_then(|health| health.etcd_members)
        .map(|(ready, total)| Ratio { ready, total });
    status.etcd = Some(Etcd {
        has_quorum: checks.contains("[+]etcd ok"),
        members,
    });
}

/// Reports what the cloud and Talos know, and Kubernetes does not.
pub(in crate::health::status) fn report_machines(health: &Health, status: &mut ClusterStatus) {
    if let Some(cause) = health.etcd_healthy.problem() {
        // If etcd has a quorum, the only problem is that the user's machine cannot reach the Talos
        // API.
        if health.etcd_members.is_none() && status.etcd.as_ref().is_some_and(|etcd| etcd.has_quorum)
        {
            status.warning("etcd", cause);
        } else if let Some((healthy, total)) = health
            .etcd_members
            .filter(|(healthy, total)| healthy < total)
        {
            let members = repeat_n("member of etcd", total - healthy);
            status.error_of(ProblemKind::Down, members, "etcd", cause);
        } else if health.etcd_members.is_some() {
            // All members are healthy, but etcd has more than the control plane has nodes.
            status.error(ProblemKind::Invalid, "etcd", cause);
        } else {
            status.error(ProblemKind::Down, "etcd", cause);
        }
    }
    // Nodes that Kubernetes knows are reported one by one.
    if !health.missing_nodes.is_empty()
        && let Some(cause) = health.nodes_ready.problem()
    {
        status.error_of(
            ProblemKind::Missing,
            &health.missing_nodes,
            "Instances",
            cause,
        );
    }
    if let Some(cause) = health.certificates_valid.problem() {
        status.warning("Control plane", cause);
    }
}

/// Returns a name that a node's replacement has too. The nodes of spot and autoscaling pools have no
/// name in Terraform, so they share one.
pub(super) fn stable_name(node: &Node) -> String {
    format!("Node {}", node.label(NAME_LABEL).unwrap_or("of a pool"))
}

fn diagnose_node(node: &Node, status: &mut ClusterStatus) {
    let subject = match node.label(NAME_LABEL) {
        Some(name) if name != node.name() => format!("Node {name} ({})", node.name()),
        _ => format!("Node {}", node.name()),
    };
    if !node.is_ready() {
        let message = node
            .condition("Ready")
            .map_or("it has not reported yet", |ready| ready.message);
        let cause = format!("not ready: {message}");
        status.error_of(ProblemKind::Down, [stable_name(node)], &subject, cause);
    }
    for pressure in PRESSURES {
        if let Some(condition) = node
            .condition(pressure)
            .filter(|condition| condition.status == Some(true))
        {
            let kind = ProblemKind::Condition((*pressure).to_owned());
            let cause = format!("{pressure}: {}", condition.message);
            status.error_of(kind, [stable_name(node)], &subject, cause);
        }
    }
    if node.spec.unschedulable == Some(true) {
        status.warning(subject, "cordoned");
    }
}
