//! How the machines of a private region reach the internet: a route table in each zone, NAT
//! gateways, and an endpoint for S3.
//!
//! Existing networks have their own routes, so there is nothing to create in them.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use aws_sdk_ec2::types::{NatGateway, RouteTable};
use clouds::{AnchorResource, RegionSpec, ResourceKind, Result, Subnet, Topology};
use futures_util::future::{try_join, try_join_all};

use super::parts::{self, Parts, Subnets};
use super::{nat, routes, s3_endpoint};
use crate::call::{DELETE_TIMEOUT, Poll};
use crate::client::Aws;
use crate::cluster::Others;
use crate::inventory::FRESH;
use crate::tags::{self, Tags};
use crate::{anchors, cluster};

/// Returns whether the region has these objects.
fn is_managed(anchor: &AnchorResource) -> bool {
    anchors::topology(anchor) == Topology::Private && !anchors::is_in_existing_vpc(anchor)
}

/// Returns the public subnets that have a NAT gateway.
fn nat_subnets(public: &[Subnet], single: bool) -> &[Subnet] {
    if single {
        public.get(..1).unwrap_or_default()
    } else {
        public
    }
}

fn has_single_gateway(tags: &Tags) -> bool {
    tags.contains_key(tags::NAT_GATEWAYS)
}

/// Creates what is missing, and deletes surplus NAT gateways once no route uses them.
pub(crate) async fn ensure(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    subnets: &Subnets,
) -> Result<()> {
    if !is_managed(anchor) {
        return Ok(());
    }
    // Update the tag first, because reads compare the gateways with it.
    if has_single_gateway(&anchor.tags) != spec.single_nat_gateway {
        let tag = Tags::from([(tags::NAT_GATEWAYS.to_owned(), "1".to_owned())]);
        let (set, removed): (Tags, &[&str]) = if spec.single_nat_gateway {
            (tag, &[])
        } else {
            (Tags::new(), &[tags::NAT_GATEWAYS])
        };
        anchors::update_tags(aws, ResourceKind::Region, &anchor.id, &set, removed).await?;
    }
    let parts = parts::read(aws, anchor, FRESH).await?;
    let tables = try_join_all(
        subnets
            .nodes
            .iter()
            .map(|subnet| ensure_table(aws, spec, anchor, &parts, subnet)),
    )
    .await?;
    let ids: Vec<String> = tables
        .iter()
        .filter_map(|table| table.route_table_id().map(str::to_owned))
        .collect();
    let public = nat_subnets(&subnets.public, spec.single_nat_gateway);
    let (gateways, ()) = try_join(
        try_join_all(
            public
                .iter()
                .map(|subnet| nat::ensure(aws, spec, anchor, subnet)),
        ),
        s3_endpoint::ensure(aws, spec, anchor, &ids),
    )
    .await?;
    // Allow the new addresses before the routes change, so that nodes stay connected.
    let addresses = nat::public_addresses(&gateways);
    cluster::allow_nat_gateways(aws, anchor, &addresses, Others::Keep).await?;
    try_join_all(subnets.nodes.iter().zip(&tables).map(|(subnet, table)| {
        let in_zone = public
            .iter()
            .position(|public| public.zone == subnet.zone)
            .unwrap_or_default();
        let gateway = gateways
            .get(in_zone)
            .and_then(|gateway| gateway.nat_gateway_id())
            .unwrap_or_default();
        routes::set_default_route(aws, table, gateway)
    }))
    .await?;
    let keep: BTreeSet<String> = gateways
        .into_iter()
        .filter_map(|gateway| gateway.nat_gateway_id)
        .collect();
    let mut poll = Poll::new(DELETE_TIMEOUT, Duration::from_secs(10));
    while !nat::delete_except(aws, anchor, &keep).await? {
        poll.pause_or_timeout(
            &format!("the unused NAT gateways of network `{}`", anchor.id),
            "deleted",
        )
        .await?;
    }
    // Revoke the released addresses, because other customers of AWS get them.
    cluster::allow_nat_gateways(aws, anchor, &addresses, Others::Revoke).await
}

/// Creates the route table of a private subnet, or finds it.
async fn ensure_table(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    parts: &Parts,
    subnet: &Subnet,
) -> Result<RouteTable> {
    let table = routes::ensure_route_table(aws, spec, anchor, parts, Some(&subnet.zone)).await?;
    routes::associate(aws, &table, std::slice::from_ref(subnet)).await?;
    routes::delete_unused_tables(aws, parts, &table).await?;
    Ok(table)
}

/// What reads return.
#[derive(Default)]
pub(crate) struct Egress {
    pub(crate) single_nat_gateway: bool,
    /// Sorted.
    pub(crate) nat_addresses: Vec<Ipv4Addr>,
    /// What is missing, one sentence each.
    pub(crate) drift: Vec<String>,
}

/// Reads the NAT gateways and the endpoint, and finds what is missing.
pub(crate) async fn read(
    aws: &Aws,
    anchor: &AnchorResource,
    parts: &Parts,
    subnets: &Subnets,
) -> Result<Egress> {
    if !is_managed(anchor) {
        return Ok(Egress::default());
    }
    let (gateways, endpoints) =
        try_join(nat::list(aws, anchor), s3_endpoint::list(aws, anchor)).await?;
    let usable: Vec<_> = gateways
        .iter()
        .filter(|gateway| nat::is_usable(gateway))
        .collect();
    let single_nat_gateway = has_single_gateway(&anchor.tags);
    let mut drift = Vec::new();
    for subnet in nat_subnets(&subnets.public, single_nat_gateway) {
        if !usable
            .iter()
            .any(|gateway| gateway.subnet_id() == Some(subnet.id.as_str()))
        {
            drift.push(format!("zone `{}` has no NAT gateway", subnet.zone));
        }
    }
    let endpoint = s3_endpoint::usable(&endpoints);
    if endpoint.is_none() {
        drift.push(format!("network `{}` has no endpoint for S3", anchor.id));
    }
    for subnet in &subnets.nodes {
        let table = parts
            .route_tables
            .iter()
            .find(|table| routes::zone(table) == Some(subnet.zone.as_str()));
        let is_associated = |table: &&RouteTable| {
            table
                .associations()
                .iter()
                .any(|a| a.subnet_id() == Some(subnet.id.as_str()))
        };
        let Some(table) = table.filter(is_associated) else {
            drift.push(format!(
                "subnet `{}` does not use its route table",
                subnet.id
            ));
            continue;
        };
        let target = routes::default_route(table);
        if !usable
            .iter()
            .any(|gateway| gateway.nat_gateway_id() == target)
        {
            drift.push(format!(
                "the default route of subnet `{}` does not point to a NAT gateway",
                subnet.id
            ));
        }
        let has_endpoint = |id: &str| {
            endpoint
                .is_none_or(|endpoint| endpoint.route_table_ids().iter().any(|table| table == id))
        };
        if !table.route_table_id().is_some_and(has_endpoint) {
            drift.push(format!(
                "subnet `{}` does not use the endpoint for S3",
                subnet.id
            ));
        }
    }
    Ok(Egress {
        single_nat_gateway,
        nat_addresses: nat::public_addresses(&gateways),
        drift,
    })
}

/// Returns the IDs of the objects that have the user's tags, except for the route tables.
pub(crate) async fn ids(aws: &Aws, anchor: &AnchorResource) -> Result<Vec<String>> {
    if !is_managed(anchor) {
        return Ok(Vec::new());
    }
    let (gateways, endpoints) =
        try_join(nat::list(aws, anchor), s3_endpoint::list(aws, anchor)).await?;
    let addresses = gateways.iter().flat_map(NatGateway::nat_gateway_addresses);
    let addresses: Vec<String> = addresses
        .filter_map(|address| address.allocation_id().map(str::to_owned))
        .collect();
    let gateways = gateways
        .into_iter()
        .filter_map(|gateway| gateway.nat_gateway_id);
    let endpoints = endpoints
        .into_iter()
        .filter_map(|endpoint| endpoint.vpc_endpoint_id);
    Ok(gateways.chain(endpoints).chain(addresses).collect())
}

/// Deletes everything except the route tables. Returns `true` once it is gone.
pub(crate) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<bool> {
    if !is_managed(anchor) {
        return Ok(true);
    }
    let (gateways, endpoint) = try_join(
        nat::delete_except(aws, anchor, &BTreeSet::new()),
        s3_endpoint::delete(aws, anchor),
    )
    .await?;
    Ok(gateways && endpoint)
}
