//! Elastic Load Balancing, for network load balancers with instances as targets.

mod connections;
pub(crate) mod health_checks;
mod listeners;
pub(crate) mod load_balancers;
mod messages;
mod target_groups;
pub(crate) mod targets;

use std::sync::Arc;

use sandbox_core::ledger::Ticket;

use self::messages::{no_load_balancer, no_target_group, validation};
use crate::cloud::Cloud;
use crate::moto::arns::{to_aws_arn, to_moto_arn};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};
use crate::wire::tags;

/// Actions whose responses were compared with those of AWS.
pub(crate) const REVIEWED: &[&str] = &[
    "AddTags",
    "CreateListener",
    "CreateLoadBalancer",
    "CreateTargetGroup",
    "DeleteListener",
    "DeleteLoadBalancer",
    "DeleteTargetGroup",
    "DeregisterTargets",
    "DescribeListeners",
    "DescribeLoadBalancerAttributes",
    "DescribeLoadBalancers",
    "DescribeTags",
    "DescribeTargetGroupAttributes",
    "DescribeTargetGroups",
    "DescribeTargetHealth",
    "ModifyListener",
    "ModifyLoadBalancerAttributes",
    "ModifyTargetGroup",
    "ModifyTargetGroupAttributes",
    "RegisterTargets",
    "RemoveTags",
    "SetSecurityGroups",
    "SetSubnets",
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
    for (key, value) in request.parameters.clone().iter() {
        request.parameters.set(key, &to_moto_arn(value));
    }
    check_visible(cloud, request)?;
    tags::check_characters(request)?;
    let mut response = dispatch(cloud, request, account, ticket).await?;
    response.body = to_aws_arn(&String::from_utf8_lossy(&response.body)).into();
    Ok(response)
}

async fn dispatch(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    match request.action.as_str() {
        "CreateLoadBalancer" => load_balancers::create(cloud, request, account, ticket).await,
        "DescribeLoadBalancers" => load_balancers::describe(cloud, request, account).await,
        "DeleteLoadBalancer" => load_balancers::delete(cloud, request, account).await,
        "ModifyLoadBalancerAttributes" => {
            load_balancers::modify_attributes(cloud, request, account).await
        }
        "SetSecurityGroups" => load_balancers::set_security_groups(cloud, request, account).await,
        "SetSubnets" => load_balancers::set_subnets(cloud, request, account).await,
        "CreateTargetGroup" => target_groups::create(cloud, request, account, ticket).await,
        "DescribeTargetGroups" => target_groups::describe(cloud, request, account).await,
        "DeleteTargetGroup" => target_groups::delete(cloud, request, account).await,
        "ModifyTargetGroup" => target_groups::modify(cloud, request, account).await,
        "ModifyTargetGroupAttributes" => {
            target_groups::modify_attributes(cloud, request, account).await
        }
        "DescribeTargetGroupAttributes" => {
            target_groups::describe_attributes(cloud, request, account).await
        }
        "CreateListener" => listeners::create(cloud, request, account, ticket).await,
        "ModifyListener" => listeners::modify(cloud, request, account).await,
        "DeleteListener" => listeners::delete(cloud, request, account).await,
        "RegisterTargets" => targets::register(cloud, request),
        "DeregisterTargets" => targets::deregister(cloud, request),
        "DescribeTargetHealth" => targets::describe_health(cloud, request),
        "DescribeTags" if request.parameters.list("ResourceArns").len() > 20 => {
            Err(validation("The number of resource ARNs cannot exceed '20'"))
        }
        _ => cloud.moto.forward(request, account).await,
    }
}

fn not_found(arn: &str) -> AwsError {
    if arn.contains(":targetgroup/") {
        no_target_group(arn)
    } else {
        no_load_balancer(arn)
    }
}

/// Rejects requests for resources that are not visible yet. Whether this includes writes is
/// configurable.
fn check_visible(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    if !request.is_read() && !cloud.config.timing.delays_writes {
        return Ok(());
    }
    let state = cloud.state();
    let hidden = request
        .parameters
        .iter()
        .map(|(_, value)| value)
        .find(|value| state.is_hidden(value));
    hidden.map_or(Ok(()), |arn| Err(not_found(&to_aws_arn(arn))))
}
