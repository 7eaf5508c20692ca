//! What another host name does to the local volumes of a node. Plans and applies use the same code.

use planner::{Affinity, Host, Machine, Observation};
use talos::config::MachineConfig;
use tf_provider::{Diagnostic, path};

use crate::cluster::execute::refusals::bullets;
use crate::cluster::observe::facts::MachineFacts;

/// Refuses to give a node with local volumes another name in Kubernetes, unless the user accepts
/// their loss. Such a volume selects its node by that name, so no node could run its pod again.
pub(crate) fn check_host_name(
    (facts, machine): (&MachineFacts, &Machine),
    [running, next]: [&MachineConfig; 2],
    observed: &Observation,
) -> Result<(), Diagnostic> {
    let name = next.hostname();
    // The kubelet registers the name with or without its domain.
    let names = [name, name.and_then(|name| name.split('.').next())];
    let mut registered = facts.kubernetes.iter();
    if running.hostname() == name
        || registered.any(|node| names.contains(&Some(node.name.as_str())))
    {
        return Ok(());
    }
    let host = Host::Named(machine.id.clone());
    let stranded = observed.workloads.volumes.iter().filter(|volume| {
        !volume.is_loss_accepted
            && matches!(&volume.affinity, Affinity::Local(hosts) if hosts.contains(&host))
    });
    let claims: Vec<&String> = stranded.map(|volume| &volume.claim).collect();
    if claims.is_empty() {
        return Ok(());
    }
    let node = &machine.node;
    let summary = format!("Node `{node}` would lose its local volumes to another host name");
    let detail = format!(
        "These claims are bound to its current name:\n{}\n\nThe node was not changed. Restore the \
         host name, or move the data and delete the claims first. To leave their pods pending, add \
         the claims to `accept_volume_loss` in the same apply.",
        bullets(claims)
    );
    Err(Diagnostic::error(summary)
        .detail(detail)
        .at(path!("accept_volume_loss")))
}
