//! Subnets of a region, and the network as a whole.

use std::time::Duration;

use aws_sdk_ec2::types::{AttributeBooleanValue, Filter, ResourceType};
use clouds::{AnchorResource, Error, RegionApi, RegionSpec, Result, Topology};
use futures_util::future::{try_join, try_join_all};
use ipnet::Ipv4Net;

use super::parts::{self, Parts, Subnets};
use super::{egress, routes, subnet_blocks, vpc};
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::is_gone;
use crate::inventory::FRESH;
use crate::{anchors, naming, tags};

/// Default number of zones.
const DEFAULT_ZONES: usize = 3;

/// Lists the zones without Local Zones and Wavelength Zones, sorted.
pub(crate) async fn zones(aws: &Aws) -> Result<Vec<String>> {
    let client = &aws.clients().ec2;
    let answer = aws
        .call(Api::Ec2, "ec2:DescribeAvailabilityZones", "the zones")
        .send(|| {
            // A zone still exists during an incident, and the regions that use it stay valid.
            let states = ["available", "information", "impaired"];
            client
                .describe_availability_zones()
                .filters(
                    Filter::builder()
                        .name("state")
                        .set_values(Some(states.map(str::to_owned).into()))
                        .build(),
                )
                .send()
        })
        .await?;
    let mut zones: Vec<String> = answer
        .availability_zones()
        .iter()
        .filter(|zone| {
            zone.zone_type()
                .is_none_or(|kind| kind == "availability-zone")
        })
        .filter_map(|zone| zone.zone_name().map(str::to_owned))
        .collect();
    zones.sort();
    Ok(zones)
}

/// Creates what the network lacks, except for the routes of private subnets. Returns its subnets.
pub(crate) async fn ensure(
    aws: &Aws,
    spec: &RegionSpec,
    cidr: Ipv4Net,
    anchor: &AnchorResource,
) -> Result<Subnets> {
    let parts = parts::read(aws, anchor, FRESH).await?;
    let ((), subnets, gateway, table) = tokio::try_join!(
        vpc::enable_dns_names(aws, &anchor.id),
        ensure_subnets(aws, spec, anchor.cidr.unwrap_or(cidr), anchor, &parts),
        routes::ensure_gateway(aws, spec, anchor, &parts),
        routes::ensure_route_table(aws, spec, anchor, &parts, None),
    )?;
    let public = if anchors::topology(anchor) == Topology::Private {
        &subnets.public
    } else {
        &subnets.nodes
    };
    try_join(
        routes::set_default_route(aws, &table, &gateway),
        routes::associate(aws, &table, public),
    )
    .await?;
    routes::delete_unused_gateways(aws, &parts, &gateway).await?;
    routes::delete_unused_tables(aws, &parts, &table).await?;
    Ok(subnets)
}

async fn ensure_subnets(
    aws: &Aws,
    spec: &RegionSpec,
    network: Ipv4Net,
    anchor: &AnchorResource,
    parts: &Parts,
) -> Result<Subnets> {
    let is_private = anchors::topology(anchor) == Topology::Private;
    let blocks = |subnets: Vec<clouds::Subnet>| {
        subnets
            .into_iter()
            .map(|s| (s.zone, s.cidr))
            .collect::<Vec<(String, Ipv4Net)>>()
    };
    let Subnets { nodes, public } = parts::subnets(parts);
    let existing = blocks(nodes);
    let existing_public = blocks(public);
    let zones = desired_zones(aws, spec, &existing).await?;
    let assigned = subnet_blocks::assign(network, &existing, &zones).and_then(|missing| {
        let nodes: Vec<Ipv4Net> = existing
            .iter()
            .map(|(_, block)| *block)
            .chain(missing.values().copied())
            .collect();
        let public_zones: &[String] = if is_private { &zones } else { &[] };
        Some((
            missing,
            subnet_blocks::assign_public(network, &existing_public, public_zones, &nodes)?,
        ))
    });
    let Some((missing, missing_public)) = assigned else {
        return Err(Error::Failed {
            operation: "ec2:CreateSubnet",
            object: format!("network `{network}`"),
            message: format!(
                "it has no space for a subnet in each of {} zones. Choose a larger `cidr_block` \
                 or fewer zones",
                zones.len()
            ),
        });
    };
    let missing_subnets = missing
        .iter()
        .map(|subnet| (subnet, false))
        .chain(missing_public.iter().map(|subnet| (subnet, true)));
    try_join_all(
        missing_subnets
            .map(|((zone, cidr), public)| create_subnet(aws, spec, anchor, zone, *cidr, public)),
    )
    .await?;
    // Load balancer and route table need the subnets to be visible.
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    let parts = loop {
        let parts = parts::read(aws, anchor, FRESH).await?;
        let subnets = parts::subnets(&parts);
        let has = |subnets: &[clouds::Subnet], zone: &String| {
            subnets.iter().any(|subnet| subnet.zone == *zone)
        };
        if missing.keys().all(|zone| has(&subnets.nodes, zone))
            && missing_public.keys().all(|zone| has(&subnets.public, zone))
        {
            break parts;
        }
        poll.pause_or_timeout(
            &format!("the subnets of network `{}`", anchor.id),
            "available",
        )
        .await?;
    };
    if is_private {
        return Ok(parts::subnets(&parts));
    }
    let client = &aws.clients().ec2;
    let without_public_addresses = parts
        .subnets
        .iter()
        .filter(|subnet| subnet.map_public_ip_on_launch() != Some(true));
    try_join_all(
        without_public_addresses
            .filter_map(|subnet| subnet.subnet_id())
            .map(|id| async move {
                let on = AttributeBooleanValue::builder().value(true).build();
                aws.call(
                    Api::Ec2,
                    "ec2:ModifySubnetAttribute",
                    format!("subnet `{id}`"),
                )
                .retry_not_found()
                .send(|| {
                    client
                        .modify_subnet_attribute()
                        .subnet_id(id)
                        .map_public_ip_on_launch(on.clone())
                        .send()
                })
                .await
            }),
    )
    .await?;
    Ok(parts::subnets(&parts))
}

/// Returns the configured zones. Defaults to the zones of the existing subnets, and others until
/// there are three.
async fn desired_zones(
    aws: &Aws,
    spec: &RegionSpec,
    existing: &[(String, Ipv4Net)],
) -> Result<Vec<String>> {
    let offered = RegionApi::zones(aws).await?;
    if let Some(unknown) = spec.zones.iter().find(|zone| !offered.contains(zone)) {
        return Err(Error::NotFound {
            object: format!("zone `{unknown}`"),
            message: format!("`{}` has `{}`", aws.region(), offered.join("`, `")),
        });
    }
    let mut zones = spec.zones.clone();
    if zones.is_empty() {
        zones = existing.iter().map(|(zone, _)| zone.clone()).collect();
        let more = offered
            .into_iter()
            .filter(|zone| !existing.iter().any(|(used, _)| used == zone));
        let missing = DEFAULT_ZONES.saturating_sub(zones.len());
        zones.extend(more.take(missing));
    }
    zones.sort();
    zones.dedup();
    Ok(zones)
}

/// Creates a subnet for machines, or one for the public load balancers of a private region.
async fn create_subnet(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    zone: &str,
    cidr: Ipv4Net,
    public: bool,
) -> Result<()> {
    let client = &aws.clients().ec2;
    let suffix = if public { "-public" } else { "" };
    let display = format!("{}-{zone}{suffix}", naming::region_name(&spec.scope));
    let mut tags = tags::common(&spec.scope, &display, &spec.tags);
    if public {
        tags.insert(tags::SUBNET_TYPE.to_owned(), "public".to_owned());
    }
    let specification = tags::ec2_specification(ResourceType::Subnet, &tags);
    let created = aws
        .call(
            Api::Ec2,
            "ec2:CreateSubnet",
            format!("the subnet in zone `{zone}`"),
        )
        .retry_not_found()
        .send(|| {
            let request = client
                .create_subnet()
                .vpc_id(&anchor.id)
                .availability_zone(zone)
                .cidr_block(cidr.to_string());
            request.tag_specifications(specification.clone()).send()
        })
        .await;
    match created {
        Ok(_) => Ok(()),
        // An earlier attempt created it, but reads did not show it yet.
        Err(failure) if failure.is(&["InvalidSubnet.Conflict"]) => Ok(()),
        Err(failure) => Err(failure.into()),
    }
}

/// Deletes the parts of the network as far as possible. Returns `true` once all are gone.
pub(crate) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<bool> {
    let client = &aws.clients().ec2;
    let vpc = anchor.id.as_str();
    if !egress::delete(aws, anchor).await? {
        return Ok(false);
    }
    let parts = parts::read(aws, anchor, FRESH).await?;
    let gateways = try_join_all(
        parts
            .gateways
            .iter()
            .filter_map(|g| g.internet_gateway_id())
            .map(|id| async move {
                let detached = aws
                    .call(
                        Api::Ec2,
                        "ec2:DetachInternetGateway",
                        format!("internet gateway `{id}`"),
                    )
                    .send(|| {
                        client
                            .detach_internet_gateway()
                            .internet_gateway_id(id)
                            .vpc_id(vpc)
                            .send()
                    })
                    .await;
                Ok::<bool, Error>(is_gone(detached)? && routes::delete_gateway(aws, id).await?)
            }),
    );
    let subnets = try_join_all(parts.subnets.iter().filter_map(|s| s.subnet_id()).map(
        |id| async move {
            let deleted = aws
                .call(Api::Ec2, "ec2:DeleteSubnet", format!("subnet `{id}`"))
                .send(|| client.delete_subnet().subnet_id(id).send())
                .await;
            is_gone(deleted)
        },
    ));
    let (gateways, subnets) = try_join(gateways, subnets).await?;
    if gateways.into_iter().chain(subnets).any(|is_gone| !is_gone) {
        return Ok(false);
    }
    // Deleting a subnet also deletes its association, so the route tables come last.
    let tables = try_join_all(
        parts
            .route_tables
            .iter()
            .map(|table| routes::delete_table(aws, table)),
    )
    .await?;
    Ok(tables.into_iter().all(|is_gone| is_gone))
}
