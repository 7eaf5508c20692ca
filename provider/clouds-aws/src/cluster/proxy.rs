//! Addresses of the Talos API on machines without public addresses.
//!
//! If the API load balancer has a public address, it leads to a control-plane node, which forwards
//! calls to the others. Clients outside the network can then reach all nodes.

use clouds::{Machine, ResourceKind, Result, Topology};

use super::api::balancer_name;
use crate::client::Aws;
use crate::inventory::CACHED;
use crate::{anchors, load_balancer};

/// Sets the address of the Talos API on machines that can only be reached through the API load
/// balancer.
pub(crate) async fn set_addresses(
    aws: &Aws,
    anchor_id: &str,
    machines: &mut [Machine],
) -> Result<()> {
    if machines.iter().all(|machine| machine.public_ip.is_some()) {
        return Ok(());
    }
    // Cached anchors are enough: neither the topology of a region nor the kind of a load balancer
    // changes.
    let (regions, cluster) = tokio::try_join!(
        anchors::regions(aws, CACHED),
        anchors::find(aws, ResourceKind::Cluster, anchor_id, CACHED)
    )?;
    let Some(cluster) = cluster else {
        return Ok(());
    };
    let mut own = regions
        .iter()
        .filter(|region| region.scope == cluster.scope && region.network_id == cluster.network_id);
    if !own.any(|region| anchors::topology(region) == Topology::Private) {
        return Ok(());
    }
    let balancer = load_balancer::by_name(
        aws,
        anchors::vpc_id(&cluster),
        &balancer_name(&cluster),
        CACHED,
    )
    .await?;
    let Some(balancer) = balancer.filter(load_balancer::is_public) else {
        return Ok(());
    };
    let host = balancer.dns_name().unwrap_or_default();
    for machine in machines {
        machine.talos_address = machine
            .private_ip
            .map(|address| format!("{host}/{address}"));
    }
    Ok(())
}
