//! Internet gateway and route tables of a region's network.

use std::time::Duration;

use aws_sdk_ec2::types::{ResourceType, RouteTable};
use clouds::{AnchorResource, Error, RegionSpec, Result, Subnet};
use futures_util::future::try_join_all;

use super::parts::{self, Parts};
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll, random_token};
use crate::client::Aws;
use crate::failure::{ignore_not_found, is_gone};
use crate::inventory::FRESH;
use crate::{naming, tags};

/// Destination of the default route.
const DEFAULT_DESTINATION: &str = "0.0.0.0/0";

/// Creates and attaches the internet gateway, or finds it. Returns its ID.
///
/// `CreateInternetGateway` has no client token, but a VPC can have only one attached.
/// [`delete_unused_gateways`] deletes the others.
pub(crate) async fn ensure_gateway(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    parts: &Parts,
) -> Result<String> {
    let client = &aws.clients().ec2;
    let existing = parts.gateways.first();
    let id = if let Some(id) = existing.and_then(|gateway| gateway.internet_gateway_id()) {
        id.to_owned()
    } else {
        let mut tags = tags::common(&spec.scope, &naming::region_name(&spec.scope), &spec.tags);
        tags.insert(tags::NETWORK.to_owned(), anchor.id.clone());
        let specification = tags::ec2_specification(ResourceType::InternetGateway, &tags);
        let created = aws
            .call(
                Api::Ec2,
                "ec2:CreateInternetGateway",
                "the internet gateway",
            )
            .send(|| {
                client
                    .create_internet_gateway()
                    .tag_specifications(specification.clone())
                    .send()
            })
            .await?;
        created
            .internet_gateway()
            .and_then(|gateway| gateway.internet_gateway_id())
            .unwrap_or_default()
            .to_owned()
    };
    if existing.is_some_and(|gateway| !gateway.attachments().is_empty()) {
        return Ok(id);
    }
    let attached = aws
        .call(
            Api::Ec2,
            "ec2:AttachInternetGateway",
            format!("internet gateway `{id}`"),
        )
        .retry_not_found()
        .send(|| {
            client
                .attach_internet_gateway()
                .internet_gateway_id(&id)
                .vpc_id(&anchor.id)
                .send()
        })
        .await;
    match attached {
        Ok(_) => Ok(id),
        // An earlier attempt whose response was lost has attached this gateway or another one.
        Err(failure) if failure.is(&["Resource.AlreadyAssociated", "InvalidParameterValue"]) => {
            let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
            loop {
                let parts = parts::read(aws, anchor, FRESH).await?;
                let attached = parts
                    .gateways
                    .iter()
                    .find(|gateway| !gateway.attachments().is_empty());
                if let Some(attached) = attached.and_then(|gateway| gateway.internet_gateway_id()) {
                    return Ok(attached.to_owned());
                }
                if !poll.pause().await {
                    return Err(failure.into());
                }
            }
        }
        Err(failure) => Err(failure.into()),
    }
}

/// Returns the zone whose private subnet a route table is for. `None` for the table of the public
/// subnets.
pub(crate) fn zone(table: &RouteTable) -> Option<&str> {
    table
        .tags()
        .iter()
        .find(|tag| tag.key() == Some(tags::ZONE))
        .and_then(|tag| tag.value())
}

/// Creates the route table of the public subnets, or that of the private subnet in a zone, or finds
/// it.
pub(crate) async fn ensure_route_table(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    parts: &Parts,
    private_zone: Option<&str>,
) -> Result<RouteTable> {
    if let Some(table) = parts
        .route_tables
        .iter()
        .find(|table| zone(table) == private_zone)
    {
        return Ok(table.clone());
    }
    let client = &aws.clients().ec2;
    let name = naming::region_name(&spec.scope);
    let mut tags = match private_zone {
        None => tags::common(&spec.scope, &format!("{name}-public"), &spec.tags),
        Some(zone) => tags::common(&spec.scope, &format!("{name}-private-{zone}"), &spec.tags),
    };
    tags.extend(private_zone.map(|zone| (tags::ZONE.to_owned(), zone.to_owned())));
    let specification = tags::ec2_specification(ResourceType::RouteTable, &tags);
    // The token only covers retries of this call. `delete_unused_tables` deletes duplicates.
    let token = random_token();
    let created = aws
        .call(Api::Ec2, "ec2:CreateRouteTable", "the route table")
        .retry_not_found()
        .send(|| {
            let request = client
                .create_route_table()
                .vpc_id(&anchor.id)
                .client_token(&token);
            request.tag_specifications(specification.clone()).send()
        })
        .await?;
    created.route_table().cloned().ok_or_else(|| Error::Api {
        operation: "ec2:CreateRouteTable",
        object: "the route table".to_owned(),
        code: String::new(),
        message: "the response contains no route table".to_owned(),
    })
}

/// Returns the target of the default route. It is empty for other kinds of targets, such as a
/// transit gateway.
pub(crate) fn default_route(table: &RouteTable) -> Option<&str> {
    let route = table
        .routes()
        .iter()
        .find(|route| route.destination_cidr_block() == Some(DEFAULT_DESTINATION))?;
    Some(
        route
            .gateway_id()
            .or_else(|| route.nat_gateway_id())
            .unwrap_or_default(),
    )
}

/// Returns the target of a route in the fields for internet gateways and for NAT gateways.
fn target(gateway: &str) -> (Option<String>, Option<String>) {
    let id = Some(gateway.to_owned());
    if gateway.starts_with("nat-") {
        (None, id)
    } else {
        (id, None)
    }
}

/// Error codes for a gateway that was attached a moment ago: EC2 still says that it belongs to
/// another network (giantswarm/aws-operator#634).
const NOT_ATTACHED_YET: &[&str] = &["InvalidParameterValue"];

/// Points the default route to the internet gateway or NAT gateway.
pub(crate) async fn set_default_route(aws: &Aws, table: &RouteTable, gateway: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let (internet_gateway, nat_gateway) = target(gateway);
    let id = table.route_table_id().unwrap_or_default();
    let object = format!("the default route of `{id}`");
    match default_route(table) {
        Some(target) if target == gateway => return Ok(()),
        Some(_) => {
            aws.call(Api::Ec2, "ec2:ReplaceRoute", object)
                .retry_not_found()
                .retry_codes(NOT_ATTACHED_YET)
                .send(|| {
                    let request = client
                        .replace_route()
                        .route_table_id(id)
                        .destination_cidr_block(DEFAULT_DESTINATION);
                    request
                        .set_gateway_id(internet_gateway.clone())
                        .set_nat_gateway_id(nat_gateway.clone())
                        .send()
                })
                .await?;
        }
        None => {
            let created = aws
                .call(Api::Ec2, "ec2:CreateRoute", object)
                .retry_not_found()
                .retry_codes(NOT_ATTACHED_YET)
                .send(|| {
                    let request = client
                        .create_route()
                        .route_table_id(id)
                        .destination_cidr_block(DEFAULT_DESTINATION);
                    request
                        .set_gateway_id(internet_gateway.clone())
                        .set_nat_gateway_id(nat_gateway.clone())
                        .send()
                })
                .await;
            match created {
                Err(failure) if !failure.is(&["RouteAlreadyExists"]) => return Err(failure.into()),
                _ => {}
            }
        }
    }
    Ok(())
}

/// Associates each subnet with the route table.
pub(crate) async fn associate(aws: &Aws, table: &RouteTable, subnets: &[Subnet]) -> Result<()> {
    let id = table.route_table_id().unwrap_or_default();
    let missing = subnets
        .iter()
        .filter(|subnet| association(table, &subnet.id).is_none());
    try_join_all(missing.map(|subnet| associate_subnet(aws, id, &subnet.id))).await?;
    Ok(())
}

/// Returns the ID of a subnet's association with a route table.
fn association<'t>(table: &'t RouteTable, subnet: &str) -> Option<&'t str> {
    table
        .associations()
        .iter()
        .find(|association| association.subnet_id() == Some(subnet))?
        .route_table_association_id()
}

/// A subnet has one route table. If that is another one, disassociates it first, as kops does
/// (`awstasks/routetableassociation.go`).
async fn associate_subnet(aws: &Aws, table: &str, subnet: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    let mut has_disassociated = false;
    loop {
        let associated = aws
            .call(
                Api::Ec2,
                "ec2:AssociateRouteTable",
                format!("subnet `{subnet}`"),
            )
            .retry_not_found()
            .send(|| {
                client
                    .associate_route_table()
                    .route_table_id(table)
                    .subnet_id(subnet)
                    .send()
            })
            .await;
        let failure = match associated {
            Ok(_) => return Ok(()),
            Err(failure) if failure.is(&["Resource.AlreadyAssociated"]) => failure,
            Err(failure) => return Err(failure.into()),
        };
        let tables = aws.all_route_tables(FRESH).await?;
        let existing = tables
            .iter()
            .find_map(|other| Some((other.route_table_id()?, association(other, subnet)?)));
        if let Some((other, id)) = existing {
            // An earlier attempt whose response was lost has associated it.
            if other == table {
                return Ok(());
            }
            disassociate(aws, other, id).await?;
            // Retry without a pause. Meanwhile, the subnet uses the main route table, which has no
            // default route.
            if !std::mem::replace(&mut has_disassociated, true) {
                continue;
            }
        }
        if !poll.pause().await {
            return Err(failure.into());
        }
    }
}

async fn disassociate(aws: &Aws, table: &str, association: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let disassociated = aws
        .call(
            Api::Ec2,
            "ec2:DisassociateRouteTable",
            format!("route table `{table}`"),
        )
        .send(|| {
            client
                .disassociate_route_table()
                .association_id(association)
                .send()
        })
        .await;
    ignore_not_found(disassociated).map(drop)
}

/// Deletes internet gateways that earlier attempts left behind.
pub(crate) async fn delete_unused_gateways(aws: &Aws, parts: &Parts, gateway: &str) -> Result<()> {
    for unused in parts
        .gateways
        .iter()
        .filter(|unused| unused.attachments().is_empty())
    {
        if let Some(id) = unused.internet_gateway_id().filter(|id| *id != gateway) {
            // If another apply has just attached it, it is in use and stays.
            delete_gateway(aws, id).await?;
        }
    }
    Ok(())
}

/// Deletes route tables for the same subnets that earlier attempts left behind.
pub(crate) async fn delete_unused_tables(
    aws: &Aws,
    parts: &Parts,
    table: &RouteTable,
) -> Result<()> {
    let client = &aws.clients().ec2;
    let is_unused =
        |other: &&RouteTable| other.associations().is_empty() && zone(other) == zone(table);
    for unused in parts.route_tables.iter().filter(is_unused) {
        if let Some(id) = unused
            .route_table_id()
            .filter(|id| Some(*id) != table.route_table_id())
        {
            let deleted = aws
                .call(
                    Api::Ec2,
                    "ec2:DeleteRouteTable",
                    format!("route table `{id}`"),
                )
                .send(|| client.delete_route_table().route_table_id(id).send())
                .await;
            match deleted {
                Err(failure) if !failure.is_not_found() => return Err(failure.into()),
                _ => {}
            }
        }
    }
    Ok(())
}

/// Deletes an internet gateway. Returns `false` while something still uses it, which EC2 also
/// reports right after it was detached.
pub(crate) async fn delete_gateway(aws: &Aws, id: &str) -> Result<bool> {
    let client = &aws.clients().ec2;
    let deleted = aws
        .call(
            Api::Ec2,
            "ec2:DeleteInternetGateway",
            format!("internet gateway `{id}`"),
        )
        .send(|| {
            client
                .delete_internet_gateway()
                .internet_gateway_id(id)
                .send()
        })
        .await;
    is_gone(deleted)
}

/// Deletes a route table. Returns `false` while something still uses it.
pub(crate) async fn delete_table(aws: &Aws, table: &RouteTable) -> Result<bool> {
    let client = &aws.clients().ec2;
    let id = table.route_table_id().unwrap_or_default();
    let deleted = aws
        .call(
            Api::Ec2,
            "ec2:DeleteRouteTable",
            format!("route table `{id}`"),
        )
        .send(|| client.delete_route_table().route_table_id(id).send())
        .await;
    if is_gone(deleted)? {
        return Ok(true);
    }
    // An unmanaged subnet uses the table. The provider's own subnets are deleted, so the
    // association can go.
    for association in table
        .associations()
        .iter()
        .filter(|association| association.main() != Some(true))
    {
        disassociate(
            aws,
            id,
            association.route_table_association_id().unwrap_or_default(),
        )
        .await?;
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use aws_sdk_ec2::types::Route;

    use super::*;

    /// Otherwise, `CreateRoute` would fail with `RouteAlreadyExists`, and the route would stay.
    #[test]
    fn finds_a_default_route_with_any_target() {
        let table = |destination: &str| {
            let route = Route::builder()
                .destination_cidr_block(destination)
                .transit_gateway_id("tgw-1")
                .build();
            RouteTable::builder().routes(route).build()
        };
        assert_eq!(default_route(&table(DEFAULT_DESTINATION)), Some(""));
        assert_eq!(default_route(&table("10.0.0.0/8")), None);
    }
}
