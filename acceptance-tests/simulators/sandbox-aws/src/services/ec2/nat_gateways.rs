//! NAT gateways: their states, quota and failures.
//!
//! moto's are available at once. After their deletion, they keep their network interface and their
//! address.

use std::sync::Arc;
use std::time::Instant;

use sandbox_core::ledger::Ticket;
use sandbox_core::xml::Element;

use super::{addresses, client_tokens, visibility};
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::state::nat_gateways::NatGateway;
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};
use crate::wire::wildcards::glob;

/// Maximum number of gateways in a zone that are pending, available or being deleted (VPC user
/// guide, "Amazon VPC quotas").
const QUOTA: usize = 5;

/// Returns whether routes can use the gateway.
pub(crate) fn exists(cloud: &Cloud, id: &str) -> bool {
    let state = cloud.state();
    !state.is_hidden(id)
        && state
            .nat_gateways
            .get(id)
            .is_some_and(|gateway| gateway.state() != "deleted")
}

/// `CreateNatGateway`: EC2 checks the address and the internet gateway only after the response (EC2
/// API reference, `NatGateway$FailureCode`).
pub(crate) async fn create(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    let caller = caller(request, account);
    let parameter = |key: &str| request.parameters.get(key).unwrap_or_default();
    let subnet = parameter("SubnetId");
    let allocation = parameter("AllocationId");
    let subnets = cloud
        .moto
        .ec2(caller, "DescribeSubnets", &[("SubnetId.1", subnet)])
        .await;
    let subnets = subnets.map_err(|_| visibility::not_found(subnet))?;
    let subnet = subnets
        .at(&["subnetSet", "item"])
        .cloned()
        .unwrap_or_default();
    let zone = subnet.text_of("availabilityZone");
    let vpc = subnet.text_of("vpcId");
    let counts = |gateway: &&NatGateway| {
        gateway.account == account
            && gateway.zone == zone
            && !["failed", "deleted"].contains(&gateway.state())
    };
    if cloud.state().nat_gateways.values().filter(counts).count() >= QUOTA {
        return Err(AwsError::new(
            "NatGatewayLimitExceeded",
            format!("The maximum number of NAT gateways in {zone} has been reached."),
        ));
    }
    let known = cloud
        .moto
        .ec2(
            caller,
            "DescribeAddresses",
            &[("AllocationId.1", allocation)],
        )
        .await;
    known.map_err(|_| visibility::not_found(allocation))?;
    let attached = [
        ("Filter.1.Name", "attachment.vpc-id"),
        ("Filter.1.Value.1", vpc),
    ];
    let internet_gateways = cloud
        .moto
        .ec2(caller, "DescribeInternetGateways", &attached)
        .await?;
    let failure = if addresses::is_used(cloud, allocation) {
        Some((
            "Resource.AlreadyAssociated",
            format!("Elastic IP address [{allocation}] is already associated"),
        ))
    } else if internet_gateways
        .at(&["internetGatewaySet", "item"])
        .is_none()
    {
        Some((
            "Gateway.NotAttached",
            format!("Network {vpc} has no Internet gateway attached"),
        ))
    } else {
        None
    };
    let mut forwarded = request.clone();
    if failure.is_some() {
        // moto would use the address, or reject the request.
        forwarded.parameters.remove_below("AllocationId");
        forwarded.parameters.set("ConnectivityType", "private");
    }
    let response = cloud.moto.forward(&forwarded, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    let id = visibility::note(cloud, request, &tree).unwrap_or_default();
    ticket.note("ResourceId", id.clone());
    let gateway = NatGateway {
        account: account.to_owned(),
        zone: zone.to_owned(),
        allocation: if failure.is_none() {
            allocation.to_owned()
        } else {
            String::new()
        },
        failure,
        available_from: Instant::now() + cloud.config.timing.nat_gateway_pending,
        deleted_from: None,
    };
    cloud.state().nat_gateways.insert(id, gateway);
    if let Some(item) = tree.child_mut("natGateway") {
        item.set("state", "pending");
    }
    let response = response.replaced(&tree);
    client_tokens::remember(cloud, request, account, &response);
    Ok(response)
}

/// `DescribeNatGateways`.
pub(crate) async fn describe(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    // moto filters by its own states, and not by tags.
    let mut unfiltered = request.clone();
    unfiltered.parameters.remove_below("Filter");
    let response = cloud.moto.forward(&unfiltered, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    let filters = request.parameters.structures("Filter");
    if let Some(set) = tree.child_mut("natGatewaySet") {
        let state = cloud.state();
        for item in set.elements_mut() {
            let Some(gateway) = state.nat_gateways.get(item.text_of("natGatewayId")) else {
                continue;
            };
            item.set("state", gateway.state());
            if let (Some((code, message)), "failed") = (&gateway.failure, gateway.state()) {
                item.set("failureCode", code);
                item.set("failureMessage", message);
            }
        }
        set.retain(|item| filters.iter().all(|filter| matches(item, filter)));
    }
    Ok(visibility::hide(cloud, request, response.replaced(&tree)))
}

fn matches(item: &Element, filter: &Parameters) -> bool {
    let values = filter.list("Value");
    let has = |value: &str| values.iter().any(|requested| glob(requested, value));
    let tags: Vec<(&str, &str)> = item.child("tagSet").map_or_default(|set| {
        set.elements()
            .map(|tag| (tag.text_of("key"), tag.text_of("value")))
            .collect()
    });
    match filter.get("Name").unwrap_or_default() {
        "nat-gateway-id" => has(item.text_of("natGatewayId")),
        "state" => has(item.text_of("state")),
        "subnet-id" => has(item.text_of("subnetId")),
        "vpc-id" => has(item.text_of("vpcId")),
        "tag-key" => tags.iter().any(|(key, _)| has(key)),
        name => name
            .strip_prefix("tag:")
            .is_some_and(|key| tags.iter().any(|(own, value)| *own == key && has(value))),
    }
}

/// `DeleteNatGateway`: neither releases the address nor deletes routes (EC2 API reference).
pub(crate) fn delete(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let id = request
        .parameters
        .get("NatGatewayId")
        .unwrap_or_default()
        .to_owned();
    let delay = cloud.config.timing.gateway_deletion;
    let is_new = {
        let mut state = cloud.state();
        let gateway = state
            .nat_gateways
            .get_mut(&id)
            .filter(|gateway| gateway.state() != "deleted");
        let gateway = gateway.ok_or_else(|| visibility::not_found(&id))?;
        let is_new = gateway.deleted_from.is_none();
        gateway.deleted_from.get_or_insert(Instant::now() + delay);
        is_new
    };
    if is_new {
        let account = account.to_owned();
        let region = request.region.clone();
        let id = id.clone();
        cloud.later(delay, |cloud| async move {
            let _writing = cloud.writing.lock().await;
            if let Err(error) = remove(
                &cloud,
                Caller {
                    account: &account,
                    region: &region,
                },
                &id,
            )
            .await
            {
                tracing::error!("moto cannot delete NAT gateway {id}: {}", error.message);
            }
        });
    }
    Ok(Response::xml(
        &Element::new("DeleteNatGatewayResponse")
            .leaf("requestId", "sandbox")
            .leaf("natGatewayId", &id),
    ))
}

/// Deletes a gateway with its network interface, and frees its address.
async fn remove(cloud: &Cloud, caller: Caller<'_>, id: &str) -> Result<(), AwsError> {
    let gateways = cloud
        .moto
        .ec2(caller, "DescribeNatGateways", &[("NatGatewayId.1", id)])
        .await?;
    let own = gateways
        .at(&["natGatewaySet", "item", "natGatewayAddressSet", "item"])
        .cloned()
        .unwrap_or_default();
    cloud
        .moto
        .ec2(caller, "DeleteNatGateway", &[("NatGatewayId", id)])
        .await?;
    let allocation = own.text_of("allocationId");
    // The gateway is `deleted` already, so a client may have released the address.
    if !allocation.is_empty()
        && let Ok(addresses) = cloud
            .moto
            .ec2(
                caller,
                "DescribeAddresses",
                &[("AllocationId.1", allocation)],
            )
            .await
    {
        let association = addresses
            .at(&["addressesSet", "item", "associationId"])
            .map_or_default(Element::text);
        if !association.is_empty() {
            cloud
                .moto
                .ec2(
                    caller,
                    "DisassociateAddress",
                    &[("AssociationId", association)],
                )
                .await?;
        }
    }
    let interface = own.text_of("networkInterfaceId");
    cloud
        .moto
        .ec2(
            caller,
            "DeleteNetworkInterface",
            &[("NetworkInterfaceId", interface)],
        )
        .await
        .map(|_| ())
}

/// Marks routes to deleted gateways in a list of route tables.
pub(crate) fn mark_routes(cloud: &Cloud, response: Response) -> Response {
    let mut tree = response.tree();
    let state = cloud.state();
    for table in tree
        .child_mut("routeTableSet")
        .into_iter()
        .flat_map(Element::elements_mut)
    {
        for route in table
            .child_mut("routeSet")
            .into_iter()
            .flat_map(Element::elements_mut)
        {
            if state
                .nat_gateways
                .get(route.text_of("natGatewayId"))
                .is_some_and(|gateway| gateway.state() == "deleted")
            {
                route.set("state", "blackhole");
            }
        }
    }
    response.replaced(&tree)
}
