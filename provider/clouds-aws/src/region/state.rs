//! The actual state of a region, and how it differs from what every region has.

use std::collections::BTreeSet;
use std::time::Duration;

use aws_sdk_ec2::types::SecurityGroup;
use clouds::{AnchorResource, IngressState, RegionState, ResourceKind, Result, Topology};
use futures_util::future::try_join_all;
use ipnet::Ipv4Net;

use super::egress::Egress;
use super::ingress::{self, PORTS, balancer_name, target_group_names};
use super::parts::{self, Parts, Subnets};
use super::vpc::{self, DnsAttributes};
use super::{dns, egress, existing, nat, routes};
use crate::client::Aws;
use crate::inventory::CACHED;
use crate::load_balancer::Port;
use crate::security_group::Rule;
use crate::{anchors, load_balancer, naming, security_group, tags, user_tags};

/// Looks up an anchor by its ID, and returns the state of its region.
pub(crate) async fn read(aws: &Aws, id: &str, max_age: Duration) -> Result<Option<RegionState>> {
    let Some(anchor) = &anchors::find(aws, ResourceKind::Region, id, max_age).await? else {
        return Ok(None);
    };
    let vpc = anchors::vpc_id(anchor);
    let mut state = describe(aws, anchor, max_age).await?;
    let balancer = load_balancer::by_name(aws, vpc, &balancer_name(anchor), max_age).await?;
    if let (Some(balancer), Some(ingress)) = (&balancer, &state.ingress) {
        let ports = PORTS.map(|port| Port {
            proxy_protocol: ingress.proxy_protocol,
            ..port
        });
        let firewall = std::slice::from_ref(&ingress.firewall_id);
        state.drift.extend(
            Box::pin(load_balancer::drift(
                aws,
                balancer,
                firewall,
                &ports,
                &ingress.target_group_ids,
            ))
            .await?,
        );
    }
    // A tag that a part has lost is removed from the region's tags, and not reported as drift. Only
    // the state knows which tags of the anchor are the user's.
    let ids = object_ids(aws, anchor, &state).await?;
    for lost in Box::pin(user_tags::lost(aws, vpc, &ids, &state.tags))
        .await?
        .values()
    {
        state.tags.retain(|key, _| !lost.contains_key(key));
    }
    Ok(Some(state))
}

/// Returns the IDs and ARNs of the network's parts and of the ingress.
pub(super) async fn object_ids(
    aws: &Aws,
    anchor: &AnchorResource,
    state: &RegionState,
) -> Result<Vec<String>> {
    let mut ids = Vec::new();
    if !state.in_existing_network {
        ids = parts::ids(&parts::read(aws, anchor, CACHED).await?);
    }
    if let Some(ingress) = state.ingress.clone() {
        ids.extend([ingress.id, ingress.firewall_id]);
        ids.extend(ingress.target_group_ids);
    }
    Ok(ids)
}

/// Returns the state of a region whose anchor is known.
pub(crate) async fn describe(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<RegionState> {
    let group_name = naming::ingress_security_group(&anchor.scope);
    let balancer_name = balancer_name(anchor);
    let target_group_names = target_group_names(anchor);
    let (network, group, balancer, existing, dns) = tokio::try_join!(
        read_network(aws, anchor, max_age),
        security_group::by_name(aws, anchors::vpc_id(anchor), &group_name, max_age),
        load_balancer::by_name(aws, anchors::vpc_id(anchor), &balancer_name, max_age),
        load_balancer::target_groups_by_name(
            aws,
            anchors::vpc_id(anchor),
            &target_group_names,
            max_age
        ),
        dns::read(aws, anchor),
    )?;
    let arns: Vec<String> = existing
        .iter()
        .filter_map(|group| group.target_group_arn())
        .map(str::to_owned)
        .collect();
    let Network {
        subnets,
        egress,
        mut drift,
    } = network;
    drift.extend(security_group_drift(group.as_ref()));
    let proxy_protocol = try_join_all(
        arns.iter()
            .map(|arn| load_balancer::sends_proxy_protocol(aws, arn)),
    )
    .await?;

    match &balancer {
        None => drift.push("the ingress load balancer is missing".to_owned()),
        Some(balancer) => {
            let used = existing
                .iter()
                .filter(|group| !group.load_balancer_arns().is_empty())
                .count();
            if used < PORTS.len() {
                drift.push(
                    "the ingress load balancer has no listener or target group for a port"
                        .to_owned(),
                );
            }
            let served: BTreeSet<&str> = balancer
                .availability_zones()
                .iter()
                .filter_map(|zone| zone.subnet_id())
                .collect();
            let in_public_subnets = load_balancer::is_public(balancer)
                && anchors::topology(anchor) == Topology::Private;
            let desired = if in_public_subnets {
                &subnets.public
            } else {
                &subnets.nodes
            };
            if served != desired.iter().map(|subnet| subnet.id.as_str()).collect() {
                drift.push("the ingress load balancer serves other subnets".to_owned());
            }
        }
    }
    let address = balancer.as_ref().and_then(|balancer| balancer.dns_name());
    let (dns, dns_drift) = dns.map_or_default(|dns| dns.describe(address));
    drift.extend(dns_drift);
    let group_id = group
        .as_ref()
        .and_then(|group| group.group_id())
        .unwrap_or_default();
    let ingress = balancer.as_ref().map(|balancer| IngressState {
        allowed_cidrs: group.as_ref().map_or_default(allowed_cidrs),
        proxy_protocol: proxy_protocol.contains(&Some(true)),
        ..ingress::state(balancer, group_id, &arns)
    });
    Ok(RegionState {
        anchor_id: anchor.id.clone(),
        network_id: anchors::vpc_id(anchor).to_owned(),
        in_existing_network: anchors::is_in_existing_vpc(anchor),
        cidr: anchor.cidr,
        topology: anchors::topology(anchor),
        subnets: subnets.nodes,
        public_subnets: subnets.public,
        single_nat_gateway: egress.single_nat_gateway,
        nat_addresses: egress.nat_addresses,
        ingress,
        dns,
        tags: tags::user_tags(&anchor.tags),
        drift,
    })
}

/// The subnets and routes of a region.
struct Network {
    subnets: Subnets,
    egress: Egress,
    /// How the network differs from what every region has.
    drift: Vec<String>,
}

async fn read_network(aws: &Aws, anchor: &AnchorResource, max_age: Duration) -> Result<Network> {
    if anchors::is_in_existing_vpc(anchor) {
        let subnets = existing::subnets(aws, anchor, max_age).await?;
        let missing = existing::missing_subnets(anchor, &subnets);
        let drift = missing
            .map(|id| format!("subnet `{id}` of the existing network was deleted"))
            .collect();
        let nat_addresses = match anchors::topology(anchor) {
            Topology::Public => Vec::new(),
            Topology::Private => {
                nat::public_addresses(&nat::in_vpc(aws, anchors::vpc_id(anchor)).await?)
            }
        };
        return Ok(Network {
            subnets,
            egress: Egress {
                nat_addresses,
                ..Egress::default()
            },
            drift,
        });
    }
    let (parts, dns) = tokio::try_join!(
        parts::read(aws, anchor, max_age),
        vpc::dns_attributes(aws, &anchor.id, false)
    )?;
    let subnets = parts::subnets(&parts);
    let mut egress = egress::read(aws, anchor, &parts, &subnets).await?;
    let mut drift = network_drift(anchor, &parts, &subnets, dns);
    drift.append(&mut egress.drift);
    Ok(Network {
        subnets,
        egress,
        drift,
    })
}

/// Returns the CIDR blocks that may reach both ports.
fn allowed_cidrs(group: &SecurityGroup) -> Vec<Ipv4Net> {
    let second = security_group::allowed_cidrs(group, PORTS[1].listener);
    security_group::allowed_cidrs(group, PORTS[0].listener)
        .into_iter()
        .filter(|range| second.contains(range))
        .collect()
}

fn security_group_drift(group: Option<&SecurityGroup>) -> Vec<String> {
    match group {
        None => vec!["the security group of the ingress load balancer is missing".to_owned()],
        Some(group) => {
            let cidrs = allowed_cidrs(group);
            let desired = PORTS
                .iter()
                .flat_map(|port| Rule::from_cidrs(port.listener, &cidrs))
                .collect();
            security_group::drift(group, &desired, &BTreeSet::new())
        }
    }
}

fn network_drift(
    anchor: &AnchorResource,
    parts: &Parts,
    subnets: &Subnets,
    dns: DnsAttributes,
) -> Vec<String> {
    let is_private = anchors::topology(anchor) == Topology::Private;
    let public = if is_private {
        &subnets.public
    } else {
        &subnets.nodes
    };
    let mut drift = Vec::new();
    if !dns.support || !dns.host_names {
        drift.push(format!("DNS names are disabled in network `{}`", anchor.id));
    }
    let gateway = parts
        .gateways
        .iter()
        .find(|gateway| !gateway.attachments().is_empty());
    let gateway = gateway.and_then(|gateway| gateway.internet_gateway_id());
    if gateway.is_none() {
        drift.push(format!("network `{}` has no internet gateway", anchor.id));
    }
    if subnets.nodes.is_empty() {
        drift.push(format!("network `{}` has no subnet", anchor.id));
    }
    match parts
        .route_tables
        .iter()
        .find(|table| routes::zone(table).is_none())
    {
        None => drift.push(format!(
            "network `{}` has no managed route table",
            anchor.id
        )),
        Some(table) => {
            if gateway.is_some() && routes::default_route(table) != gateway {
                drift.push("the default route does not point to the internet gateway".to_owned());
            }
            for id in public.iter().map(|subnet| subnet.id.as_str()) {
                if !table
                    .associations()
                    .iter()
                    .any(|association| association.subnet_id() == Some(id))
                {
                    drift.push(format!("subnet `{id}` does not use the route table"));
                }
            }
        }
    }
    if is_private {
        return drift;
    }
    for subnet in parts
        .subnets
        .iter()
        .filter(|subnet| subnet.map_public_ip_on_launch() != Some(true))
    {
        drift.push(format!(
            "subnet `{}` does not assign public addresses",
            subnet.subnet_id().unwrap_or_default()
        ));
    }
    drift
}
