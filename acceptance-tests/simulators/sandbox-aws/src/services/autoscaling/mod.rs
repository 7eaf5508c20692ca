//! EC2 Auto Scaling, for groups in one subnet with a mixed instances policy. moto is not used,
//! because its instances would run no nodes.
//!
//! [`settings`] validates groups, [`describe`] returns them, and [`scaling`] launches and
//! terminates their instances. Unless a comment names another source, the rules are from the Auto
//! Scaling API reference. It lists `AlreadyExists`, `LimitExceeded` and `ResourceInUse` with their
//! actions. Other invalid requests get `ValidationError` from its "Common Errors". AWS does not
//! document the messages.

mod describe;
pub(crate) mod scaling;
mod settings;

use std::collections::BTreeMap;
use std::time::Instant;

use sandbox_core::xml::Element;

use self::settings::find;
use crate::cloud::Cloud;
use crate::state::State;
use crate::state::auto_scaling_groups::{Group, Hook, Key, Lifecycle, invalid};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

fn key(request: &Request, account: &str, name: Option<&str>) -> Key {
    (
        account.to_owned(),
        request.region.clone(),
        name.unwrap_or_default().to_owned(),
    )
}

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let action = request.action.as_str();
    let parameters = &request.parameters;
    let key = key(request, account, parameters.get("AutoScalingGroupName"));
    let mut result = Element::new(&format!("{action}Result"));
    match action {
        "CreateAutoScalingGroup" => settings::create(cloud, request, key).await?,
        "UpdateAutoScalingGroup" | "SetDesiredCapacity" => {
            settings::update(cloud, request, key).await?;
        }
        "DescribeAutoScalingGroups" => {
            describe::groups(&cloud.state(), request, account, &mut result)?;
        }
        "DescribeLifecycleHooks" => result.push(describe::hooks(find(&mut cloud.state(), &key)?)),
        "DescribeScalingActivities" => result.push(describe::activities(
            find(&mut cloud.state(), &key)?,
            parameters,
        )?),
        "CreateOrUpdateTags" | "DeleteTags" => change_tags(&mut cloud.state(), request, account)?,
        "DeleteAutoScalingGroup" => delete(&mut cloud.state(), &key, parameters)?,
        "AttachLoadBalancerTargetGroups" => {
            let mut state = cloud.state();
            let arns = settings::target_groups(&state, parameters)?;
            find(&mut state, &key)?.target_groups.extend(arns);
        }
        "AttachInstances" => scaling::attach(cloud, &key, parameters).await?,
        "DetachInstances" => detach(cloud, &key, parameters)?,
        _ => change(find(&mut cloud.state(), &key)?, action, parameters)?,
    }
    Ok(Response::xml(
        &Element::new(&format!("{action}Response")).node(result),
    ))
}

/// Executes the actions that only concern the group itself.
fn change(group: &mut Group, action: &str, parameters: &Parameters) -> Result<(), AwsError> {
    match action {
        "SuspendProcesses" => group.suspended.extend(
            parameters
                .list("ScalingProcesses")
                .into_iter()
                .map(str::to_owned),
        ),
        "ResumeProcesses" => group
            .suspended
            .retain(|name| !parameters.list("ScalingProcesses").contains(&name.as_str())),
        "PutLifecycleHook" => group.hooks.extend([Hook::parse(parameters)?]),
        "DeleteLifecycleHook" => {
            let name = parameters.get("LifecycleHookName").unwrap_or_default();
            group
                .hooks
                .remove(name)
                .ok_or_else(|| invalid(format!("No Lifecycle Hook found with name {name}")))?;
        }
        "DetachLoadBalancerTargetGroups" => {
            for arn in parameters.list("TargetGroupARNs") {
                if !group.target_groups.remove(arn) {
                    return Err(invalid(format!(
                        "Trying to remove Target Groups that are not part of the group: {arn}"
                    )));
                }
            }
        }
        "CompleteLifecycleAction" => {
            // The message is in `pkg/monitor/sqsevent/sqs-monitor_test.go` of
            // aws/aws-node-termination-handler.
            let id = parameters.get("InstanceId").unwrap_or_default();
            let member = group
                .members
                .get_mut(id)
                .filter(|member| matches!(member.lifecycle, Lifecycle::Waiting(_)));
            member
                .ok_or_else(|| {
                    invalid(format!(
                        "No active Lifecycle Action found with instance ID {id}"
                    ))
                })?
                .lifecycle = Lifecycle::Waiting(Instant::now());
        }
        _ => {
            return Err(AwsError::new(
                "InvalidAction",
                format!("The sandbox does not have the action {action}"),
            ));
        }
    }
    Ok(())
}

fn change_tags(state: &mut State, request: &Request, account: &str) -> Result<(), AwsError> {
    let mut changed: BTreeMap<Key, Group> = BTreeMap::new();
    for tag in request.parameters.structures("Tags") {
        if tag.get("ResourceType") != Some("auto-scaling-group") {
            return Err(invalid(
                "The only supported resource type is auto-scaling-group",
            ));
        }
        let key = key(request, account, tag.get("ResourceId"));
        let existing = find(state, &key)?.clone();
        let group = changed.entry(key).or_insert(existing);
        if request.action == "DeleteTags" {
            group.tags.remove(tag.get("Key").unwrap_or_default());
        } else {
            group.set_tag(&tag)?;
        }
    }
    state.groups.extend(changed);
    Ok(())
}

/// A group with instances requires `ForceDelete` (API reference, `DeleteAutoScalingGroup`).
fn delete(state: &mut State, key: &Key, parameters: &Parameters) -> Result<(), AwsError> {
    if state.groups.get(key).is_some_and(|group| group.is_deleted) {
        return Ok(());
    }
    let group = find(state, key)?;
    if !group.members.is_empty() && parameters.get("ForceDelete") != Some("true") {
        let message = "You cannot delete an AutoScalingGroup while there are instances or \
                       pending Spot instance request(s) still in the group.";
        return Err(AwsError::new("ResourceInUse", message));
    }
    group.is_deleted = true;
    Ok(())
}

/// Instances leave the group after the load balancers have drained them (user guide, "Detach or
/// attach instances").
fn detach(cloud: &Cloud, key: &Key, parameters: &Parameters) -> Result<(), AwsError> {
    let mut state = cloud.state();
    let group = find(&mut state, key)?;
    let ids = parameters.list("InstanceIds");
    if !(1..=20).contains(&ids.len()) {
        return Err(invalid(
            "The number of instance ids that may be passed in is limited to 20",
        ));
    }
    for id in &ids {
        match group.members.get(*id).map(|member| member.lifecycle) {
            Some(Lifecycle::InService) => {}
            Some(_) => {
                return Err(invalid(format!(
                    "The instance {id} is not in InService or Standby."
                )));
            }
            None => {
                return Err(invalid(format!(
                    "The instance {id} is not part of Auto Scaling group {}.",
                    key.2
                )));
            }
        }
    }
    let decrement = parameters.get("ShouldDecrementDesiredCapacity");
    if decrement.ok_or_else(|| invalid("ShouldDecrementDesiredCapacity must not be null"))?
        == "true"
    {
        if group.desired < group.min + ids.len() {
            return Err(invalid(format!(
                "Currently, desiredSize is {} and minSize is {}. Detaching without replacement \
                 will violate group's min size constraint.",
                group.desired, group.min
            )));
        }
        group.desired -= ids.len();
    }
    let delay = if group.target_groups.is_empty() {
        cloud.config.timing.visible_after
    } else {
        cloud.config.timing.deregistration
    };
    for (_, member) in group
        .members
        .iter_mut()
        .filter(|(id, _)| ids.contains(&id.as_str()))
    {
        member.lifecycle = Lifecycle::Detaching(Instant::now() + delay);
    }
    Ok(())
}
