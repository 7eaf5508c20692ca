//! Finds the nodes that get another machine.

use clouds::ProviderType;
use tf_provider::{Diagnostic, Diagnostics, path};

use super::context::Context;
use crate::cluster::model::{ClusterModel, Node};
use crate::cluster::spec::machine_config::ConfigGenerator;
use crate::cluster::spec::nodes::DesiredNode;

/// Returns the existing node, unless the apply creates a new machine for it.
pub(super) fn kept_node<'m>(
    cloud: ProviderType,
    prior: &'m ClusterModel,
    node: &DesiredNode,
) -> Option<&'m Node> {
    prior
        .node(&node.name())
        .filter(|existing| !is_replaced(cloud, existing, node))
}

/// Returns whether the apply replaces an existing node because of its machine type or zone.
pub(super) fn is_replaced(cloud: ProviderType, existing: &Node, node: &DesiredNode) -> bool {
    let (Some(machine_type), Some(zone)) = (existing.machine_type.as_str(), existing.zone.as_str())
    else {
        return false;
    };
    !cloud.descriptor().capabilities.rebuilds_machines && !node.fits(cloud, machine_type, zone)
}

/// Refuses to replace a node whose hostname is in a patch. The new node joins before the old one
/// leaves, and in Kubernetes and etcd, both would be the same node.
pub(super) fn check_hostname(
    configs: &ConfigGenerator<'_>,
    zone: &str,
    node: &DesiredNode,
) -> Result<(), Diagnostics> {
    let config = configs.node_config(node, zone, &node.machine_type)?;
    let Some(hostname) = config.hostname() else {
        return Ok(());
    };
    Err(Diagnostic::error(format!(
        "Node `{}` cannot be replaced, because a patch sets its hostname",
        node.name()
    ))
    .detail(format!(
        "The new node joins the cluster before the old one leaves, but both would be \
         `{hostname}`. Remove the hostname from the patch and apply. Then replace the node."
    ))
    .at(node.config_path())
    .into())
}

/// Refuses generations of nodes that the configuration does not have.
pub(super) fn check_generations(context: Context<'_>, errors: &mut Diagnostics) {
    let (Some(generations), Some(nodes)) = (context.plan.node_generations.known(), context.nodes)
    else {
        return;
    };
    errors.extend(
        generations
            .keys()
            .filter(|name| !nodes.contains_key(*name))
            .map(|name| {
                Diagnostic::error(format!("The cluster has no node `{name}`"))
                    .detail(
                        "Use a name from `nodes`, such as `control-plane-0`, or remove it from \
                         `node_generations`. The nodes of spot and autoscaling pools have no \
                         names.",
                    )
                    .at(path!("node_generations"))
            }),
    );
}
