//! EC2.

pub(crate) mod addresses;
pub(crate) mod client_tokens;
pub(crate) mod dependencies;
pub(crate) mod disks;
pub(crate) mod images;
pub(crate) mod instances;
pub(crate) mod interfaces;
pub(crate) mod launch_templates;
pub(crate) mod nat_gateways;
pub(crate) mod networks;
pub(crate) mod own_images;
pub(crate) mod power;
pub(crate) mod profiles;
pub(crate) mod run_instances;
pub(crate) mod security_groups;
pub(crate) mod snapshots;
pub(crate) mod status_checks;
pub(crate) mod tags;
pub(crate) mod visibility;
pub(crate) mod vpc_endpoints;
pub(crate) mod zones;

use std::sync::Arc;

use http::StatusCode;
use sandbox_core::ledger::Ticket;

use crate::cloud::{Cloud, caller};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Actions whose responses were compared with those of AWS.
pub(crate) const REVIEWED: &[&str] = &[
    "AllocateAddress",
    "AssociateIamInstanceProfile",
    "AssociateRouteTable",
    "AttachInternetGateway",
    "AuthorizeSecurityGroupEgress",
    "AuthorizeSecurityGroupIngress",
    "CreateInternetGateway",
    "CreateNatGateway",
    "CreateRoute",
    "CreateRouteTable",
    "CreateSecurityGroup",
    "CreateSubnet",
    "CreateTags",
    "CreateVolume",
    "CreateVpc",
    "CreateVpcEndpoint",
    "DeleteInternetGateway",
    "DeleteNatGateway",
    "DeleteRoute",
    "DeleteRouteTable",
    "DeleteSecurityGroup",
    "DeleteSnapshot",
    "DeleteSubnet",
    "DeleteTags",
    "DeleteVolume",
    "DeleteVpc",
    "DeleteVpcEndpoints",
    "DeregisterImage",
    "DescribeAccountAttributes",
    "DescribeAddresses",
    "DescribeAvailabilityZones",
    "DescribeIamInstanceProfileAssociations",
    "DescribeImages",
    "DescribeInstanceAttribute",
    "DescribeInstanceStatus",
    "DescribeInstanceTypeOfferings",
    "DescribeInstanceTypes",
    "DescribeInstances",
    "DescribeInternetGateways",
    "DescribeNatGateways",
    "DescribeNetworkInterfaces",
    "DescribeRouteTables",
    "DescribeSecurityGroupRules",
    "DescribeSecurityGroups",
    "DescribeSnapshots",
    "DescribeSubnets",
    "DescribeVolumes",
    "DescribeVolumesModifications",
    "DescribeVpcAttribute",
    "DescribeVpcEndpoints",
    "DescribeVpcs",
    "DetachInternetGateway",
    "DisableImage",
    "DisassociateIamInstanceProfile",
    "DisassociateRouteTable",
    "ModifyInstanceAttribute",
    "ModifyInstanceMetadataOptions",
    "ModifyNetworkInterfaceAttribute",
    "ModifySubnetAttribute",
    "ModifyVolume",
    "ModifyVpcAttribute",
    "ModifyVpcEndpoint",
    "RegisterImage",
    "ReleaseAddress",
    "ReplaceIamInstanceProfileAssociation",
    "ReplaceRoute",
    "RevokeSecurityGroupEgress",
    "RevokeSecurityGroupIngress",
    "RunInstances",
    "StartInstances",
    "StopInstances",
    "TerminateInstances",
];

pub(crate) async fn execute(
    cloud: &Arc<Cloud>,
    request: &mut Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    cloud
        .state()
        .regions
        .insert((account.to_owned(), request.region.clone()));
    zones::check_outage(cloud, request)?;
    tags::check(request)?;
    visibility::check(cloud, request)?;
    if request
        .parameters
        .get("DryRun")
        .is_some_and(|dry| dry.eq_ignore_ascii_case("true"))
    {
        return Err(AwsError::new(
            "DryRunOperation",
            "Request would have succeeded, but DryRun flag is set.",
        )
        .with_status(StatusCode::PRECONDITION_FAILED));
    }
    if client_tokens::ACTIONS.contains(&request.action.as_str())
        && let Some(response) = client_tokens::replay(cloud, request, account)?
    {
        return Ok(response);
    }
    match request.action.as_str() {
        "RunInstances" => return run_instances::run(cloud, request, account, ticket).await,
        action if launch_templates::ACTIONS.contains(&action) => {
            return launch_templates::execute(cloud, request, account).await;
        }
        "StartInstances" => return power::start(cloud, request, account),
        "StopInstances" => return power::stop(cloud, request, account),
        "DescribeInstances" => return instances::describe(cloud, request, account).await,
        "DescribeInstanceStatus" => return status_checks::describe(cloud, request, account),
        "TerminateInstances" => return instances::terminate(cloud, request, account),
        "DescribeInstanceTypeOfferings" => {
            return zones::describe_offerings(cloud, request, account).await;
        }
        "AssociateIamInstanceProfile"
        | "ReplaceIamInstanceProfileAssociation"
        | "DisassociateIamInstanceProfile" => {
            return profiles::change(cloud, request, account).await;
        }
        "DescribeIamInstanceProfileAssociations" => {
            return Ok(profiles::describe(cloud, request, account));
        }
        "DescribeImages" => return own_images::describe(cloud, request, account).await,
        "RegisterImage" => return own_images::register(cloud, request, account, ticket).await,
        "DeregisterImage" => return own_images::deregister(cloud, request, account),
        "DisableImage" => return own_images::disable(cloud, request, account),
        "DescribeSnapshots" => return snapshots::describe(cloud, request, account).await,
        "DeleteSnapshot" => return snapshots::delete(cloud, request, account),
        "CreateTags" | "DeleteTags" => return tags::change(cloud, request, account).await,
        "DescribeNetworkInterfaces" => return interfaces::describe(cloud, request, account).await,
        "CreateNatGateway" => return nat_gateways::create(cloud, request, account, ticket).await,
        "DescribeNatGateways" => return nat_gateways::describe(cloud, request, account).await,
        "DeleteNatGateway" => return nat_gateways::delete(cloud, request, account),
        "DescribeVpcEndpoints" => return vpc_endpoints::describe(cloud, request, account).await,
        "DeleteVpcEndpoints" => return vpc_endpoints::delete(cloud, request, account).await,
        "CreateVpcEndpoint" => vpc_endpoints::check(cloud, request, account).await?,
        "AllocateAddress" => addresses::check_quota(cloud, request, account).await?,
        "ReleaseAddress" => addresses::check_release(cloud, request)?,
        "CreateVpc" => networks::check(cloud, request)?,
        "CreateSecurityGroup"
        | "AuthorizeSecurityGroupIngress"
        | "AuthorizeSecurityGroupEgress" => {
            security_groups::check(cloud, request, account).await?;
        }
        "RevokeSecurityGroupIngress" => {
            security_groups::describe_revoked(cloud, request, account).await?;
        }
        "CreateRoute" | "ReplaceRoute" => {
            dependencies::check_route(cloud, request, account).await?;
        }
        "AssociateRouteTable" => dependencies::check_association(cloud, request, account).await?,
        "DeleteSubnet" => dependencies::check_subnet(cloud, request, account).await?,
        "DeleteSecurityGroup" => {
            dependencies::check_security_group(cloud, request, account).await?;
        }
        "DeleteVpc" => dependencies::check_vpc(cloud, request, account).await?,
        "DetachInternetGateway" => dependencies::check_detach(cloud, request, account).await?,
        "ModifyNetworkInterfaceAttribute" => instances::record_groups(cloud, request),
        "ModifyVolume" => disks::check_modification(cloud, request, account).await?,
        "ModifyInstanceAttribute" => instances::record_attributes(cloud, request),
        _ => {}
    }
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    if !request.is_read() && request.action.contains("SecurityGroup") {
        security_groups::refresh_firewall(cloud, caller(request, account)).await?;
    }
    match request.action.as_str() {
        "AttachInternetGateway" => dependencies::record_attachment(cloud, request),
        "ModifyVpcEndpoint" => vpc_endpoints::add_routes(cloud, request, account).await?,
        action if client_tokens::ACTIONS.contains(&action) => {
            client_tokens::remember(cloud, request, account, &response);
        }
        _ => {}
    }
    let response = match request.action.as_str() {
        "DescribeAddresses" => addresses::add_managed(cloud, request, response),
        "DescribeAvailabilityZones" => zones::mark_outage(cloud, request, response),
        "DescribeRouteTables" => nat_gateways::mark_routes(cloud, response),
        _ => response,
    };
    if let Some(id) = visibility::note(cloud, request, &response.tree()) {
        ticket.note("ResourceId", id);
    }
    Ok(visibility::hide(cloud, request, response))
}
