//! Addresses of the Talos API on machines without public addresses.
//!
//! If the API load balancer has a public address, it leads to a control-plane node, which forwards calls to the others. Clients
//! outside the network can then reach all nodes.

use clouds::{Machine, Result, Scope, Topology};

use super::api::balancer_name_of;
use crate::client::Aws;
use crate::inventory::CACHED;
use crate::{anchors, load_balancer};

/// Sets the address of the Talos API on machines that can only be reached through the API load balancer.
pub(crate) async fn set_addresses(
    aws: &Aws,
    scope: &Scope,
    cluster: &str,
    anchor_id: &str,
    machines: &mut [Machine],
) -> Result<()> {
    if machines.iter().all(|machine| machine.public_ip.is_some()) {
        return Ok(());
    }
    // Neither the topology of a region nor the kind of a load balancer changes.
    let regions = anchors::regions(aws, CACHED).await?;
    let is_private = regions.iter().any(|region| region.scope == *scope && anchors::topology(region) == Topology::Private);
    if !is_private {
        return Ok(());
    }
    let balancer = load_balancer::by_name(aws, &balancer_name_of(cluster, anchor_id), CACHED).await?;
    let Some(balancer) = balancer.filter(load_balancer::is_public) else { return Ok(()) };
    let host = balancer.dns_name().unwrap_or_default();
    for machine in machines {
        machine.talos_address = machine.private_ip.map(|address| format!("{host}/{address}"));
    }
    Ok(())
}
