//! Registration, draining and health of targets.

use std::collections::BTreeSet;
use std::net::SocketAddrV4;
use std::time::{Duration, Instant};

use sandbox_core::xml::Element;

use super::messages::{done, no_target_group, response};
use crate::cloud::Cloud;
use crate::state::State;
use crate::state::instances::Phase;
use crate::state::load_balancers::LoadBalancer;
use crate::state::target_groups::{Target, TargetGroup, TargetState};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Default quota of targets for a load balancer with cross-zone load balancing. A target counts
/// once for each target group (Network Load Balancer user guide, "Quotas").
const MAX_TARGETS: usize = 500;

/// Returns the instance IDs and ports in a request. Ports default to that of the target group.
fn requested_targets(request: &Request, group: &TargetGroup) -> Vec<(String, u16)> {
    let targets = request.parameters.structures("Targets");
    targets
        .iter()
        .map(|target| {
            let port = target
                .get("Port")
                .and_then(|port| port.parse().ok())
                .unwrap_or(group.port);
            (target.get("Id").unwrap_or_default().to_owned(), port)
        })
        .collect()
}

fn group<'a>(state: &'a State, request: &Request) -> Result<(&'a str, &'a TargetGroup), AwsError> {
    let arn = request.parameters.get("TargetGroupArn").unwrap_or_default();
    state
        .target_groups
        .get_key_value(arn)
        .map(|(arn, group)| (arn.as_str(), group))
        .ok_or_else(|| no_target_group(arn))
}

fn quoted(ids: &[&str]) -> String {
    ids.iter()
        .map(|id| format!("'{id}'"))
        .collect::<Vec<_>>()
        .join(", ")
}

/// `RegisterTargets`: accepts running instances in the VPC of the target group.
pub(crate) fn register(cloud: &Cloud, request: &Request) -> Result<Response, AwsError> {
    let mut state = cloud.state();
    let (arn, group) = group(&state, request)?;
    let arn = arn.to_owned();
    let targets = requested_targets(request, group);
    let vpc = group.vpc.clone();
    let ids = |predicate: &dyn Fn(&str) -> bool| -> Vec<&str> {
        targets
            .iter()
            .map(|(id, _)| id.as_str())
            .filter(|id| predicate(id))
            .collect()
    };
    let unknown = ids(&|id| !state.instances.contains_key(id));
    if !unknown.is_empty() {
        return Err(AwsError::new(
            "InvalidTarget",
            format!("The instance IDs {} are not valid", quoted(&unknown)),
        ));
    }
    let not_running = ids(&|id| {
        state
            .instances
            .get(id)
            .is_none_or(|instance| instance.phase != Phase::Running)
    });
    if !not_running.is_empty() {
        return Err(AwsError::new(
            "InvalidTarget",
            format!(
                "The following targets are not in a running state and cannot be registered: {}",
                quoted(&not_running)
            ),
        ));
    }
    let in_other_vpcs = ids(&|id| {
        state
            .instances
            .get(id)
            .is_none_or(|instance| instance.vpc != vpc)
    });
    if !in_other_vpcs.is_empty() {
        return Err(AwsError::new(
            "InvalidTarget",
            format!(
                "The following targets are not in the target group VPC '{vpc}': {}",
                quoted(&in_other_vpcs)
            ),
        ));
    }
    let new = targets
        .iter()
        .filter(|target| !group.targets.contains_key(*target))
        .count();
    if targets_of_load_balancer(&state, &arn) + new > MAX_TARGETS {
        return Err(AwsError::new(
            "TooManyTargets",
            "You've reached the limit on the number of targets",
        ));
    }
    for (id, port) in targets {
        let Some(instance) = state.instances.get(&id) else {
            continue;
        };
        let fresh = Target {
            address: SocketAddrV4::new(instance.private_ip, port),
            zone: instance.zone.clone(),
            state: TargetState::Initial,
            contradictions: 0,
            checks: 0,
            drained_at: None,
        };
        let Some(group) = state.target_groups.get_mut(&arn) else {
            continue;
        };
        let entry = group
            .targets
            .entry((id, port))
            .or_insert_with(|| fresh.clone());
        if entry.is_draining() {
            *entry = fresh;
        }
    }
    Ok(done("RegisterTargets"))
}

/// Returns the number of targets of the load balancer that uses this target group.
fn targets_of_load_balancer(state: &State, arn: &str) -> usize {
    let groups = |balancer: &LoadBalancer| -> BTreeSet<String> {
        balancer
            .listeners
            .values()
            .map(|listener| listener.target_group.clone())
            .collect()
    };
    let groups = state
        .load_balancers
        .values()
        .map(groups)
        .find(|groups| groups.contains(arn));
    let groups = groups.unwrap_or_else(|| BTreeSet::from([arn.to_owned()]));
    groups
        .iter()
        .filter_map(|arn| state.target_groups.get(arn))
        .map(|group| group.targets.len())
        .sum()
}

/// `DeregisterTargets`: targets drain and disappear. Ignores instances that are not registered.
pub(crate) fn deregister(cloud: &Cloud, request: &Request) -> Result<Response, AwsError> {
    let mut state = cloud.state();
    let (arn, group) = group(&state, request)?;
    let arn = arn.to_owned();
    // Without a port, all ports of the instance are deregistered.
    let id_of: Vec<String> = request
        .parameters
        .structures("Targets")
        .iter()
        .filter(|target| target.get("Port").is_none())
        .filter_map(|target| target.get("Id").map(str::to_owned))
        .collect();
    let targets = requested_targets(request, group);
    let delay =
        Duration::from_secs(group.deregistration_seconds).min(cloud.config.timing.deregistration);
    if let Some(group) = state.target_groups.get_mut(&arn) {
        for (key, target) in &mut group.targets {
            if targets.contains(key) || id_of.contains(&key.0) {
                target.drained_at.get_or_insert(Instant::now() + delay);
            }
        }
    }
    Ok(done("DeregisterTargets"))
}

/// `DescribeTargetHealth`.
pub(crate) fn describe_health(cloud: &Cloud, request: &Request) -> Result<Response, AwsError> {
    let state = cloud.state();
    let (arn, group) = group(&state, request)?;
    let mut keys = requested_targets(request, group);
    if keys.is_empty() {
        keys = group.targets.keys().cloned().collect();
    }
    let mut list = Element::new("TargetHealthDescriptions");
    for key in keys {
        let (code, reason, description) = health(&state, arn, group, &key);
        let mut health = Element::new("TargetHealth").leaf("State", code);
        if !reason.is_empty() {
            health = health
                .leaf("Reason", reason)
                .leaf("Description", description);
        }
        let port = group.health_port.unwrap_or(key.1).to_string();
        list.push(
            Element::new("member")
                .node(
                    Element::new("Target")
                        .leaf("Id", &key.0)
                        .leaf("Port", &key.1.to_string()),
                )
                .leaf("HealthCheckPort", &port)
                .node(health),
        );
    }
    Ok(response(
        "DescribeTargetHealth",
        Element::new("DescribeTargetHealthResult").node(list),
    ))
}

/// Returns the state, reason and description of a target.
fn health(
    state: &State,
    arn: &str,
    group: &TargetGroup,
    key: &(String, u16),
) -> (&'static str, &'static str, &'static str) {
    let Some(target) = group.targets.get(key) else {
        return (
            "unused",
            "Target.NotRegistered",
            "Target is not registered to the target group",
        );
    };
    if target.is_draining() {
        return (
            "draining",
            "Target.DeregistrationInProgress",
            "Target deregistration is in progress",
        );
    }
    let load_balancer = state.load_balancers.values().find(|load_balancer| {
        load_balancer
            .listeners
            .values()
            .any(|listener| listener.target_group == arn)
    });
    let Some(load_balancer) = load_balancer else {
        return (
            "unused",
            "Target.NotInUse",
            "Target group is not configured to receive traffic from the load balancer",
        );
    };
    if !load_balancer.cross_zone && !load_balancer.zones.contains(&target.zone) {
        return (
            "unused",
            "Target.NotInUse",
            "Target is in an Availability Zone that is not enabled for the load balancer",
        );
    }
    match target.state {
        TargetState::Initial if target.checks == 0 => (
            "initial",
            "Elb.RegistrationInProgress",
            "Target registration is in progress",
        ),
        TargetState::Initial => (
            "initial",
            "Elb.InitialHealthChecking",
            "Initial health checks in progress",
        ),
        TargetState::Healthy => ("healthy", "", ""),
        TargetState::Unhealthy => (
            "unhealthy",
            "Target.FailedHealthChecks",
            "Health checks failed",
        ),
    }
}
