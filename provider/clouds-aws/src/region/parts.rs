//! Subnets, internet gateways and route tables of a region's network.

use std::time::Duration;

use aws_sdk_ec2::types::{InternetGateway, RouteTable, Subnet as Ec2Subnet};
use clouds::{AnchorResource, Result, Subnet};

use crate::client::Aws;
use crate::tags;

/// The subnets of a region, sorted by zone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Subnets {
    /// For machines. In a public region, also for load balancers.
    pub(crate) nodes: Vec<Subnet>,
    /// For the public load balancers and the NAT gateways of a private region.
    pub(crate) public: Vec<Subnet>,
}

/// The parts of a network besides the VPC.
#[derive(Debug, Default)]
pub(crate) struct Parts {
    pub(crate) subnets: Vec<Ec2Subnet>,
    pub(crate) gateways: Vec<InternetGateway>,
    pub(crate) route_tables: Vec<RouteTable>,
}

/// Lists the managed parts of the VPC, including internet gateways that were created for it but are
/// not attached yet.
pub(crate) async fn read(aws: &Aws, anchor: &AnchorResource, max_age: Duration) -> Result<Parts> {
    let (subnets, gateways, tables) = tokio::try_join!(
        aws.subnets(max_age),
        aws.internet_gateways(max_age),
        aws.route_tables(max_age)
    )?;
    let is_in_vpc = |id: Option<&str>| id == Some(anchor.id.as_str());
    let mut route_tables: Vec<RouteTable> = tables
        .iter()
        .filter(|table| is_in_vpc(table.vpc_id()))
        .cloned()
        .collect();
    // If there are two, the one in use comes first.
    route_tables.sort_by_key(|table| {
        (
            usize::MAX - table.associations().len(),
            table.route_table_id().map(str::to_owned),
        )
    });
    let mut gateways: Vec<InternetGateway> = gateways
        .iter()
        .filter(|gateway| match gateway.attachments() {
            [] => tags::from_ec2(gateway.tags()).get(tags::NETWORK) == Some(&anchor.id),
            attachments => attachments
                .iter()
                .any(|attachment| is_in_vpc(attachment.vpc_id())),
        })
        .cloned()
        .collect();
    gateways.sort_by_key(|gateway| {
        (
            gateway.attachments().is_empty(),
            gateway.internet_gateway_id().map(str::to_owned),
        )
    });
    Ok(Parts {
        subnets: subnets
            .iter()
            .filter(|subnet| is_in_vpc(subnet.vpc_id()))
            .cloned()
            .collect(),
        gateways,
        route_tables,
    })
}

/// Returns the subnets, sorted by zone.
pub(crate) fn subnets(parts: &Parts) -> Subnets {
    let of_type = |public: bool| {
        states(
            parts
                .subnets
                .iter()
                .filter(|subnet| is_public(subnet) == public),
        )
    };
    Subnets {
        nodes: of_type(false),
        public: of_type(true),
    }
}

/// Returns whether a subnet is for the public load balancers of a private region.
fn is_public(subnet: &Ec2Subnet) -> bool {
    subnet
        .tags()
        .iter()
        .any(|tag| tag.key() == Some(tags::SUBNET_TYPE) && tag.value() == Some("public"))
}

/// Returns the subnets in the form of all clouds, sorted by zone.
pub(crate) fn states<'s>(subnets: impl IntoIterator<Item = &'s Ec2Subnet>) -> Vec<Subnet> {
    let mut states: Vec<Subnet> = subnets
        .into_iter()
        .filter_map(|subnet| {
            Some(Subnet {
                id: subnet.subnet_id()?.to_owned(),
                zone: subnet.availability_zone()?.to_owned(),
                cidr: subnet.cidr_block()?.parse().ok()?,
            })
        })
        .collect();
    states.sort_by(|a, b| (&a.zone, a.cidr).cmp(&(&b.zone, b.cidr)));
    states
}

/// Returns the IDs of all parts.
pub(crate) fn ids(parts: &Parts) -> Vec<String> {
    let subnets = parts.subnets.iter().filter_map(|subnet| subnet.subnet_id());
    let gateways = parts
        .gateways
        .iter()
        .filter_map(|gateway| gateway.internet_gateway_id());
    let tables = parts
        .route_tables
        .iter()
        .filter_map(|table| table.route_table_id());
    subnets
        .chain(gateways)
        .chain(tables)
        .map(str::to_owned)
        .collect()
}
