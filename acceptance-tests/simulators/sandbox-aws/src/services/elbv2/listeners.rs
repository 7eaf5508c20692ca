//! Listeners: each has one port and forwards to one target group.

use std::sync::Arc;

use sandbox_core::ledger::Ticket;

use super::connections;
use super::messages::{no_load_balancer, no_target_group, validation};
use crate::cloud::{Cloud, caller};
use crate::moto::ELBV2_VERSION;
use crate::moto::arns::to_aws_arn;
use crate::state::load_balancers::ListenerRecord;
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Returns the target group of the default action.
fn target_group(request: &Request) -> Option<String> {
    let action = request
        .parameters
        .structures("DefaultActions")
        .into_iter()
        .next()?;
    let direct = action.get("TargetGroupArn").map(str::to_owned);
    direct.or_else(|| {
        action
            .structures("ForwardConfig.TargetGroups")
            .first()?
            .get("TargetGroupArn")
            .map(str::to_owned)
    })
}

pub(crate) async fn create(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    let balancer_arn = request
        .parameters
        .get("LoadBalancerArn")
        .unwrap_or_default()
        .to_owned();
    let port = request
        .parameters
        .get("Port")
        .and_then(|port| port.parse::<u16>().ok())
        .filter(|port| *port > 0);
    let port = port.ok_or_else(|| validation("A listener port must be specified"))?;
    if request.parameters.get("Protocol") != Some("TCP") {
        return Err(AwsError::new(
            "UnsupportedInSandbox",
            "The sandbox has TCP listeners only",
        ));
    }
    let target_group =
        target_group(request).ok_or_else(|| validation("A default action must be specified"))?;
    let fingerprint = request.fingerprint(&[]);
    let existing_arn = check(cloud, &balancer_arn, port, &target_group, &fingerprint)?;
    if let Some(arn) = existing_arn {
        return existing(cloud, request, account, &arn).await;
    }
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let arn = response
        .tree()
        .all("ListenerArn")
        .first()
        .map_or_default(|arn| arn.text().to_owned());
    {
        let mut state = cloud.state();
        state.record_created("CreateListener", &arn, std::time::Instant::now());
        if let Some(load_balancer) = state.load_balancers.get_mut(&balancer_arn) {
            load_balancer.listeners.insert(
                arn.clone(),
                ListenerRecord {
                    fingerprint,
                    port,
                    target_group,
                    open: None,
                },
            );
        }
    }
    connections::open(cloud, &balancer_arn, &arn).await;
    ticket.note("ResourceId", to_aws_arn(&arn));
    Ok(response)
}

/// Validates a new listener. Returns its ARN if it already exists.
fn check(
    cloud: &Cloud,
    balancer_arn: &str,
    port: u16,
    target_group: &str,
    fingerprint: &str,
) -> Result<Option<String>, AwsError> {
    let state = cloud.state();
    let load_balancer = state
        .load_balancers
        .get(balancer_arn)
        .ok_or_else(|| no_load_balancer(balancer_arn))?;
    let group = state
        .target_groups
        .get(target_group)
        .ok_or_else(|| no_target_group(target_group))?;
    if group.vpc != load_balancer.vpc {
        return Err(validation(format!(
            "The target group '{target_group}' is not in the load balancer's VPC '{}'",
            load_balancer.vpc
        )));
    }
    if let Some((arn, listener)) = load_balancer
        .listeners
        .iter()
        .find(|(_, listener)| listener.port == port)
    {
        if listener.fingerprint == fingerprint {
            return Ok(Some(arn.clone()));
        }
        return Err(AwsError::new(
            "DuplicateListener",
            "A listener already exists on this port for this load balancer",
        ));
    }
    let elsewhere = state.load_balancers.iter().any(|(arn, other)| {
        arn != balancer_arn
            && other
                .listeners
                .values()
                .any(|listener| listener.target_group == target_group)
    });
    if elsewhere {
        return Err(AwsError::new(
            "TargetGroupAssociationLimit",
            format!(
                "The following target groups cannot be associated with more than one load \
                 balancer: {target_group}"
            ),
        ));
    }
    Ok(None)
}

async fn existing(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    arn: &str,
) -> Result<Response, AwsError> {
    let query = Parameters::of(
        "DescribeListeners",
        ELBV2_VERSION,
        &[("ListenerArns.member.1", arn)],
    );
    let mut tree = cloud
        .moto
        .query("elasticloadbalancing", caller(request, account), &query)
        .await?;
    "CreateListenerResponse".clone_into(&mut tree.name);
    if let Some(result) = tree.child_mut("DescribeListenersResult") {
        "CreateListenerResult".clone_into(&mut result.name);
    }
    Ok(Response::xml(&tree))
}

pub(crate) async fn modify(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok()
        && let Some(target_group) = target_group(request)
    {
        let arn = request.parameters.get("ListenerArn").unwrap_or_default();
        let mut state = cloud.state();
        if let Some(listener) = state
            .load_balancers
            .values_mut()
            .find_map(|load_balancer| load_balancer.listeners.get_mut(arn))
        {
            listener.target_group = target_group;
        }
    }
    Ok(response)
}

pub(crate) async fn delete(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok() {
        let arn = request.parameters.get("ListenerArn").unwrap_or_default();
        for load_balancer in cloud.state().load_balancers.values_mut() {
            load_balancer.listeners.remove(arn);
        }
    }
    Ok(response)
}
