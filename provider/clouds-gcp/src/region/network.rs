//! The network of a region: one subnet for all zones. A private region adds Cloud NAT, and a subnet
//! for the proxies of internal load balancers.

use std::net::Ipv4Addr;

use clouds::{Error, ResourceKind, Result};
use google_cloud_compute_v1::model::{
    Address, Instance, Network, Router, RouterNat, Subnetwork,
    SubnetworksSetPrivateIpGoogleAccessRequest,
};

use crate::anchors::{self, Anchor, NetworkData};
use crate::client::Gcp;
use crate::compute::Location::{Global, Region};
use crate::compute::{FRESH, Kind, change, drift, is_like, path_of};

/// Cilium's VXLAN and WireGuard take 145 bytes. With Google's default of 1460, a pod would have to
/// fragment Tailscale's packets of 1340 bytes (tailscale/tailscale#16820).
const MTU: i32 = 1500;

fn nat_name(network: &NetworkData) -> String {
    format!("{}-nat", network.name)
}

fn subnets(cloud: &Gcp, region: &Anchor) -> Vec<Subnetwork> {
    let network = &region.data.network;
    let subnet = Subnetwork::new()
        .set_description(region.owner())
        .set_network(network.path(cloud));
    let nodes = subnet
        .clone()
        .set_name(&network.name)
        .set_ip_cidr_range(network.node_cidr().to_string());
    let proxies = subnet
        .set_name(format!("{}-proxies", network.name))
        .set_ip_cidr_range(network.proxy_cidr().to_string());
    let proxies = network.private.then(|| {
        proxies
            .set_purpose("REGIONAL_MANAGED_PROXY")
            .set_role("ACTIVE")
    });
    std::iter::once(nodes.set_private_ip_google_access(true))
        .chain(proxies)
        .collect()
}

fn lacks_google_access(current: &Subnetwork, desired: &Subnetwork) -> bool {
    desired.private_ip_google_access == Some(true) && current.private_ip_google_access != Some(true)
}

fn router(cloud: &Gcp, region: &Anchor) -> Router {
    let network = &region.data.network;
    let name = nat_name(&region.data.network);
    let nat = RouterNat::new()
        .set_name(&name)
        .set_nat_ip_allocate_option("MANUAL_ONLY")
        .set_nat_ips([cloud.compute.path::<Address>(&Region, &name)])
        .set_source_subnetwork_ip_ranges_to_nat("ALL_SUBNETWORKS_ALL_IP_RANGES")
        // By default, all pods of a node would share 64 connections to a destination.
        .set_enable_dynamic_port_allocation(true)
        .set_enable_endpoint_independent_mapping(false)
        .set_min_ports_per_vm(128)
        .set_max_ports_per_vm(8192);
    Router::new()
        .set_name(name)
        .set_description(region.owner())
        .set_network(network.path(cloud))
        .set_nats([nat])
}

pub(super) async fn apply(cloud: &Gcp, region: &Anchor) -> Result<()> {
    let compute = &cloud.compute;
    let data = &region.data.network;
    // Without the field, Google would create a legacy network.
    let network = Network::new()
        .set_name(&data.name)
        .set_description(region.owner())
        .set_auto_create_subnetworks(false);
    compute.ensure(&Global, &network.set_mtu(MTU)).await?;
    for subnet in subnets(cloud, region) {
        if lacks_google_access(&compute.ensure(&Region, &subnet).await?, &subnet) {
            let name = subnet.name();
            let body = SubnetworksSetPrivateIpGoogleAccessRequest::new()
                .set_private_ip_google_access(true);
            change!(
                compute,
                "compute.subnetworks.setPrivateIpGoogleAccess",
                name,
                Subnetworks
                    .set_private_ip_google_access()
                    .set_region(cloud.region())
                    .set_subnetwork(name)
                    .set_body(body)
            )?;
        }
    }
    if !data.private {
        return Ok(());
    }
    let name = &nat_name(data);
    let desired = router(cloud, region);
    compute
        .ensure(
            &Region,
            &Address::new()
                .set_name(name)
                .set_description(region.owner()),
        )
        .await?;
    let current = compute.ensure(&Region, &desired).await?;
    if is_like(&current, &desired) {
        return Ok(());
    }
    let body = current.set_nats(desired.nats);
    change!(
        compute,
        "compute.routers.update",
        name,
        Routers
            .update()
            .set_region(cloud.region())
            .set_router(name)
            .set_body(body)
    )
}

pub(crate) async fn nat_address(cloud: &Gcp, network: &NetworkData) -> Result<Option<Ipv4Addr>> {
    if !network.private {
        return Ok(None);
    }
    let owner = anchors::owner(ResourceKind::Region, &network.name);
    Ok(cloud
        .compute
        .find::<Address>(&Region, &owner, &nat_name(network))
        .await?
        .and_then(|it| it.address?.parse().ok()))
}

pub(super) async fn read_drift(cloud: &Gcp, region: &Anchor) -> Result<Vec<String>> {
    let mut changes = Vec::new();
    let owner = region.owner();
    for subnet in subnets(cloud, region) {
        let current = cloud
            .compute
            .find::<Subnetwork>(&Region, &owner, subnet.name())
            .await?;
        changes.extend(drift(
            "subnet",
            subnet.name(),
            current.map(|current| !lacks_google_access(&current, &subnet)),
        ));
    }
    if region.data.network.private {
        let desired = router(cloud, region);
        let current = cloud.compute.find(&Region, &owner, desired.name()).await?;
        changes.extend(drift(
            "Cloud NAT router",
            desired.name(),
            current.map(|current| is_like(&current, &desired)),
        ));
    }
    Ok(changes)
}

/// Fails if instances are in the network, before a deletion cuts them off.
pub(super) async fn check_empty(cloud: &Gcp, region: &Anchor) -> Result<()> {
    let path = region.data.network.path(cloud);
    let mut instances = cloud.compute.list_zonal::<Instance>(FRESH).await?;
    instances.retain(|it| {
        it.network_interfaces
            .iter()
            .any(|interface| interface.network.as_deref().map(path_of) == Some(&path))
    });
    let names: Vec<String> = instances
        .iter()
        .map(|instance| format!("instance `{}`", instance.name()))
        .collect();
    if names.is_empty() {
        return Ok(());
    }
    let message = format!(
        "it contains {}, which must be deleted first",
        clouds::list(&names)
    );
    Err(Error::NotEmpty {
        object: format!("network `{path}`"),
        message,
    })
}

pub(super) async fn delete(cloud: &Gcp, region: &Anchor) -> Result<()> {
    let compute = &cloud.compute;
    let network = &region.data.network;
    let owner = &region.owner();
    if network.private {
        compute
            .delete_own::<Router>(&Region, owner, &nat_name(network))
            .await?;
        compute
            .delete_own::<Address>(&Region, owner, &nat_name(network))
            .await?;
    }
    for subnet in subnets(cloud, region) {
        compute
            .delete_own::<Subnetwork>(&Region, owner, subnet.name())
            .await?;
    }
    compute
        .delete_own::<Network>(&Global, owner, &network.name)
        .await
}
