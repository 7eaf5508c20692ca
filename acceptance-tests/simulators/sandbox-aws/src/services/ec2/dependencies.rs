//! Dependencies that prevent the deletion of network resources. moto ignores most of them.

use std::time::Instant;

use sandbox_core::xml::Element;

use super::{nat_gateways, visibility, vpc_endpoints};
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

fn violation(message: impl Into<String>) -> AwsError {
    AwsError::new("DependencyViolation", message)
}

fn parameter<'a>(request: &'a Request, key: &str) -> &'a str {
    request.parameters.get(key).unwrap_or_default()
}

/// Returns how many resources a Describe call with one filter finds.
async fn count(
    cloud: &Cloud,
    caller: Caller<'_>,
    action: &str,
    set: &str,
    filter: (&str, &str),
) -> Result<usize, AwsError> {
    let pairs = [("Filter.1.Name", filter.0), ("Filter.1.Value.1", filter.1)];
    let response = cloud.moto.ec2(caller, action, &pairs).await?;
    Ok(response.child(set).map_or(0, |set| set.elements().count()))
}

/// Returns the VPC and subnet of each existing NAT gateway.
async fn nat_gateways(
    cloud: &Cloud,
    caller: Caller<'_>,
) -> Result<Vec<(String, String)>, AwsError> {
    let response = cloud.moto.ec2(caller, "DescribeNatGateways", &[]).await?;
    let items = response
        .child("natGatewaySet")
        .map_or_default(|set| set.elements().cloned().collect::<Vec<_>>());
    Ok(items
        .iter()
        .filter(|item| item.text_of("state") != "deleted")
        .map(|item| {
            (
                item.text_of("vpcId").to_owned(),
                item.text_of("subnetId").to_owned(),
            )
        })
        .collect())
}

/// `DeleteSubnet`: the subnet must have no interfaces, load balancers or NAT gateways.
pub(crate) async fn check_subnet(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let subnet = parameter(request, "SubnetId");
    let caller = caller(request, account);
    let interfaces = count(
        cloud,
        caller,
        "DescribeNetworkInterfaces",
        "networkInterfaceSet",
        ("subnet-id", subnet),
    )
    .await?;
    let nat = nat_gateways(cloud, caller)
        .await?
        .iter()
        .any(|(_, nat_subnet)| nat_subnet == subnet);
    let state = cloud.state();
    let has_load_balancers = state
        .load_balancer_interfaces(account, &request.region)
        .any(|interfaces| interfaces.subnets.iter().any(|other| other == subnet));
    let has_instances = state
        .instances
        .values()
        .any(|instance| instance.subnet == subnet && instance.phase.has_network());
    if interfaces > 0 || nat || has_load_balancers || has_instances {
        return Err(violation(format!(
            "The subnet '{subnet}' has dependencies and cannot be deleted."
        )));
    }
    Ok(())
}

/// `DeleteSecurityGroup`: no interface, load balancer or other security group may use the group.
pub(crate) async fn check_security_group(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let group = parameter(request, "GroupId");
    let caller = caller(request, account);
    let response = cloud
        .moto
        .ec2(caller, "DescribeSecurityGroups", &[])
        .await?;
    let groups: Vec<&Element> = response
        .child("securityGroupInfo")
        .map_or_default(|set| set.elements().collect());
    let Some(own) = groups.iter().find(|item| item.text_of("groupId") == group) else {
        return Err(visibility::not_found(group));
    };
    if own.text_of("groupName") == "default" {
        return Err(AwsError::new(
            "CannotDelete",
            format!(
                "the specified group: \"{group}\" name: \"default\" cannot be deleted by a user"
            ),
        ));
    }
    let referenced = groups.iter().any(|item| {
        item.text_of("groupId") != group
            && item
                .all("groups")
                .iter()
                .any(|pairs| pairs.all("groupId").iter().any(|id| id.text() == group))
    });
    let interfaces = count(
        cloud,
        caller,
        "DescribeNetworkInterfaces",
        "networkInterfaceSet",
        ("group-id", group),
    )
    .await?;
    let state = cloud.state();
    let has_load_balancers = state
        .load_balancer_interfaces(account, &request.region)
        .any(|interfaces| interfaces.groups.iter().any(|own| own == group));
    let is_used = state.instances.values().any(|instance| {
        instance.phase.has_network() && instance.groups.iter().any(|own| own == group)
    });
    if referenced || interfaces > 0 || has_load_balancers || is_used {
        return Err(violation(format!(
            "resource {group} has a dependent object"
        )));
    }
    Ok(())
}

/// `DeleteVpc`: the VPC must be empty.
pub(crate) async fn check_vpc(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let vpc = parameter(request, "VpcId");
    let caller = caller(request, account);
    let groups = cloud
        .moto
        .ec2(
            caller,
            "DescribeSecurityGroups",
            &[("Filter.1.Name", "vpc-id"), ("Filter.1.Value.1", vpc)],
        )
        .await?;
    let own_groups = groups.child("securityGroupInfo").map_or(0, |set| {
        set.elements()
            .filter(|item| item.text_of("groupName") != "default")
            .count()
    });
    let gateways = count(
        cloud,
        caller,
        "DescribeInternetGateways",
        "internetGatewaySet",
        ("attachment.vpc-id", vpc),
    )
    .await?;
    let endpoints = vpc_endpoints::existing(cloud, caller)
        .await?
        .iter()
        .filter(|item| item.text_of("vpcId") == vpc)
        .count();
    let subnets = count(
        cloud,
        caller,
        "DescribeSubnets",
        "subnetSet",
        ("vpc-id", vpc),
    )
    .await?;
    let interfaces = count(
        cloud,
        caller,
        "DescribeNetworkInterfaces",
        "networkInterfaceSet",
        ("vpc-id", vpc),
    )
    .await?;
    let has_load_balancers = cloud
        .state()
        .load_balancer_interfaces(account, &request.region)
        .any(|interfaces| interfaces.vpc == vpc);
    if own_groups + gateways + endpoints + subnets + interfaces > 0 || has_load_balancers {
        return Err(violation(format!(
            "The vpc '{vpc}' has dependencies and cannot be deleted."
        )));
    }
    Ok(())
}

/// `DetachInternetGateway`: nothing in the VPC may have a public address.
pub(crate) async fn check_detach(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let vpc = parameter(request, "VpcId");
    let nat = nat_gateways(cloud, caller(request, account))
        .await?
        .iter()
        .any(|(nat_vpc, _)| nat_vpc == vpc);
    let state = cloud.state();
    let public = state.instances.values().any(|instance| {
        instance.vpc == vpc && instance.public_ip.is_some() && instance.phase.has_network()
    });
    let has_load_balancers = state
        .load_balancer_interfaces(account, &request.region)
        .any(|interfaces| interfaces.vpc == vpc && interfaces.public);
    if nat || public || has_load_balancers {
        return Err(violation(format!(
            "Network {vpc} has some mapped public address(es). Please unmap those public \
             address(es) before detaching the gateway."
        )));
    }
    Ok(())
}

/// `AssociateRouteTable`: a subnet has one route table. moto returns the association with the other
/// table instead.
pub(crate) async fn check_association(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let (table, Some(subnet)) = (
        parameter(request, "RouteTableId"),
        request.parameters.get("SubnetId"),
    ) else {
        return Ok(());
    };
    let filter = [
        ("Filter.1.Name", "association.subnet-id"),
        ("Filter.1.Value.1", subnet),
    ];
    let tables = cloud
        .moto
        .ec2(caller(request, account), "DescribeRouteTables", &filter)
        .await?;
    if tables
        .at(&["routeTableSet", "item", "routeTableId"])
        .is_none_or(|existing| existing.text() == table)
    {
        return Ok(());
    }
    Err(AwsError::new(
        "Resource.AlreadyAssociated",
        format!(
            "the specified association for route table {table} conflicts with an existing \
             association"
        ),
    ))
}

/// Records when routes can use an internet gateway that was just attached.
pub(crate) fn record_attachment(cloud: &Cloud, request: &Request) {
    let from = Instant::now() + cloud.config.timing.visible_after;
    cloud
        .state()
        .gateways_usable_from
        .insert(parameter(request, "InternetGatewayId").to_owned(), from);
}

/// `CreateRoute` and `ReplaceRoute`: the NAT gateway must exist, which EC2 may not know for a while
/// (kubernetes/kops#9637). The internet gateway must be attached to the VPC of the route table. EC2
/// may not know this for a while (giantswarm/aws-operator#634).
pub(crate) async fn check_route(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let nat_gateway = parameter(request, "NatGatewayId");
    if !nat_gateway.is_empty() && !nat_gateways::exists(cloud, nat_gateway) {
        return Err(AwsError::new(
            "InvalidNatGatewayID.NotFound",
            format!("The natGateway ID '{nat_gateway}' does not exist"),
        ));
    }
    let gateway = parameter(request, "GatewayId");
    if !gateway.starts_with("igw-") {
        return Ok(());
    }
    let table = parameter(request, "RouteTableId");
    let caller = caller(request, account);
    let response = cloud
        .moto
        .ec2(
            caller,
            "DescribeInternetGateways",
            &[("InternetGatewayId.1", gateway)],
        )
        .await;
    let response = response.map_err(|_| {
        AwsError::new(
            "InvalidGatewayID.NotFound",
            format!("The gateway ID '{gateway}' does not exist"),
        )
    })?;
    let attached: Vec<&str> = response
        .all("attachmentSet")
        .iter()
        .flat_map(|set| {
            set.all("vpcId")
                .into_iter()
                .map(Element::text)
                .collect::<Vec<_>>()
        })
        .collect();
    let tables = cloud
        .moto
        .ec2(caller, "DescribeRouteTables", &[("RouteTableId.1", table)])
        .await;
    let tables = tables.map_err(|_| visibility::not_found(table))?;
    let vpc = tables
        .at(&["routeTableSet", "item", "vpcId"])
        .map_or_default(Element::text);
    let is_usable = cloud
        .state()
        .gateways_usable_from
        .get(gateway)
        .is_none_or(|from| *from <= Instant::now());
    if attached.contains(&vpc) && is_usable {
        return Ok(());
    }
    Err(AwsError::new(
        "InvalidParameterValue",
        format!("route table {table} and network gateway {gateway} belong to different networks"),
    ))
}
