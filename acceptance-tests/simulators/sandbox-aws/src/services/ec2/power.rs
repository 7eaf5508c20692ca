//! `StopInstances` and `StartInstances`.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Instant;

use sandbox_core::xml::Element;

use super::visibility;
use crate::cloud::Cloud;
use crate::state::instances::Phase;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// `StopInstances`: instances are `stopping`, and `stopped` after a delay.
pub(crate) fn stop(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let (response, changed) =
        next_target(cloud, request, account, "stopped", |phase| match phase {
            Phase::Running => Some(Phase::Stopping),
            Phase::Stopping | Phase::Stopped => Some(phase),
            _ => None,
        })?;
    for id in changed {
        cloud.host.stopped(&id);
        cloud.later(cloud.config.timing.instance_shutdown, |cloud| async move {
            if let Some(instance) = cloud.state().instances.get_mut(&id)
                && instance.phase == Phase::Stopping
            {
                instance.phase = Phase::Stopped;
                instance.public_from = None;
            }
        });
    }
    Ok(response)
}

/// Returns another public address in the same subnet.
fn other_address(address: Ipv4Addr) -> Ipv4Addr {
    Ipv4Addr::from(u32::from(address) ^ 0x200)
}

/// `StartInstances`: instances are `pending`, and `running` after a delay. They keep their disks,
/// but get another public address (EC2 user guide, "Public IPv4 addresses").
pub(crate) fn start(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let (response, changed) =
        next_target(cloud, request, account, "started", |phase| match phase {
            Phase::Stopped => Some(Phase::Pending),
            Phase::Pending | Phase::Running => Some(phase),
            _ => None,
        })?;
    for id in changed {
        cloud.later(cloud.config.timing.instance_pending, |cloud| async move {
            let mut state = cloud.state();
            let Some(instance) = state.instances.get_mut(&id) else {
                return;
            };
            if instance.phase == Phase::Pending {
                instance.phase = Phase::Running;
                instance.public_ip = instance.public_ip.map(other_address);
                instance.public_from =
                    Some(Instant::now() + cloud.config.timing.public_address_after);
                cloud.host.restarted(&id, instance.public_ip);
            }
        });
    }
    Ok(response)
}

/// Changes the state of all requested instances, or of none. Returns the IDs of those that changed.
fn next_target(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    what: &str,
    next: impl Fn(Phase) -> Option<Phase>,
) -> Result<(Response, Vec<String>), AwsError> {
    let ids: Vec<String> = request
        .parameters
        .list("InstanceId")
        .into_iter()
        .map(str::to_owned)
        .collect();
    let mut state = cloud.state();
    for id in &ids {
        let instance = state
            .instances
            .get(id)
            .filter(|instance| instance.region == request.region && instance.account == account)
            .ok_or_else(|| visibility::not_found(id))?;
        if next(instance.phase).is_none() {
            return Err(AwsError::new(
                "IncorrectInstanceState",
                format!("The instance '{id}' is not in a state from which it can be {what}."),
            ));
        }
    }
    let mut set = Element::new("instancesSet");
    let mut changed = Vec::new();
    for id in ids {
        let Some(instance) = state.instances.get_mut(&id) else {
            continue;
        };
        let before = instance.phase;
        instance.phase = next(before).unwrap_or(before);
        set.push(
            Element::new("item")
                .leaf("instanceId", &id)
                .node(instance.phase.state("currentState"))
                .node(before.state("previousState")),
        );
        if instance.phase != before {
            changed.push(id);
        }
    }
    Ok((
        Response::xml(
            &Element::new(&format!("{}Response", request.action))
                .leaf("requestId", "sandbox")
                .node(set),
        ),
        changed,
    ))
}
