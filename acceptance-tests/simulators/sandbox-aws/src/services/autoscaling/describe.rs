//! Responses with groups, their hooks and their activities.

use std::time::Instant;

use sandbox_core::xml::Element;
use time::format_description::well_known::Rfc3339;

use crate::state::State;
use crate::state::auto_scaling_groups::{Group, invalid};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

fn list(name: &str, members: impl IntoIterator<Item = Element>) -> Element {
    members.into_iter().fold(Element::new(name), Element::node)
}

fn member() -> Element {
    Element::new("member")
}

fn page_size(parameters: &Parameters, default: usize) -> Result<usize, AwsError> {
    let Some(text) = parameters.get("MaxRecords") else {
        return Ok(default);
    };
    text.parse()
        .ok()
        .filter(|size| (1..=100).contains(size))
        .ok_or_else(|| invalid("MaxRecords must be between 1 and 100"))
}

/// `DescribeAutoScalingGroups`, by name or with the filter `tag-key`.
pub(super) fn groups(
    state: &State,
    request: &Request,
    account: &str,
    result: &mut Element,
) -> Result<(), AwsError> {
    let parameters = &request.parameters;
    let names = parameters.list("AutoScalingGroupNames");
    let filters = parameters.structures("Filters");
    if filters
        .iter()
        .any(|filter| filter.get("Name") != Some("tag-key"))
    {
        return Err(invalid(
            "The sandbox only has the filter 'tag-key' for groups",
        ));
    }
    let matching = state
        .groups
        .iter()
        .filter(|((owner, region, name), group)| {
            (owner.as_str(), region) == (account, &request.region)
                && group.visible_from <= Instant::now()
                && (names.is_empty() || names.contains(&name.as_str()))
                && filters.iter().all(|filter| {
                    filter
                        .list("Values")
                        .iter()
                        .any(|key| group.tags.contains_key(*key))
                })
        });
    let from = parameters.get("NextToken").unwrap_or_default();
    let mut remaining = matching
        .map(|((_, _, name), group)| (name.as_str(), group))
        .skip_while(|(name, _)| *name < from);
    let page = remaining.by_ref().take(page_size(parameters, 50)?);
    result.push(list(
        "AutoScalingGroups",
        page.map(|(name, group)| item(name, group)),
    ));
    if let Some((next, _)) = remaining.next() {
        result.set("NextToken", next);
    }
    Ok(())
}

fn item(name: &str, group: &Group) -> Element {
    let template = Element::new("LaunchTemplateSpecification")
        .leaf("LaunchTemplateId", &group.template.0)
        .leaf("Version", &group.template.1);
    let overrides = list(
        "Overrides",
        group
            .instance_types
            .iter()
            .map(|name| member().leaf("InstanceType", name)),
    );
    let distribution = list(
        "InstancesDistribution",
        group
            .distribution
            .iter()
            .map(|(name, text)| Element::with_text(name, text)),
    );
    let policy = Element::new("MixedInstancesPolicy")
        .node(
            Element::new("LaunchTemplate")
                .node(template)
                .node(overrides),
        )
        .node(distribution);
    let instances = group.members.iter().map(|(id, instance)| {
        member()
            .leaf("InstanceId", id)
            .leaf("InstanceType", &instance.instance_type)
            .leaf("AvailabilityZone", &group.zone)
            .leaf("LifecycleState", instance.lifecycle.name())
    });
    let tags = group.tags.iter().map(|(key, (value, propagates))| {
        member()
            .leaf("ResourceId", name)
            .leaf("Key", key)
            .leaf("Value", value)
            .leaf("PropagateAtLaunch", &propagates.to_string())
    });
    let mut item = member()
        .leaf("AutoScalingGroupName", name)
        .leaf("MinSize", &group.min.to_string())
        .leaf("MaxSize", &group.max.to_string())
        .leaf("DesiredCapacity", &group.desired.to_string())
        .leaf("VPCZoneIdentifier", &group.subnet)
        .leaf("CapacityRebalance", &group.capacity_rebalance.to_string())
        .leaf("HealthCheckType", "EC2")
        .leaf("ServiceLinkedRoleARN", &group.role)
        .node(policy)
        .node(list(
            "AvailabilityZones",
            [Element::with_text("member", &group.zone)],
        ))
        .node(list(
            "TargetGroupARNs",
            group
                .target_groups
                .iter()
                .map(|arn| Element::with_text("member", arn)),
        ))
        .node(list(
            "SuspendedProcesses",
            group
                .suspended
                .iter()
                .map(|name| member().leaf("ProcessName", name)),
        ))
        .node(list("Instances", instances))
        .node(list("Tags", tags));
    if group.is_deleted {
        item.set("Status", "Delete in progress");
    }
    item
}

pub(super) fn hooks(group: &Group) -> Element {
    let hooks = group.hooks.iter().map(|(name, hook)| {
        member()
            .leaf("LifecycleHookName", name)
            .leaf("LifecycleTransition", &hook.transition)
            .leaf("HeartbeatTimeout", &hook.seconds.to_string())
            .leaf("DefaultResult", &hook.default_result)
    });
    list("LifecycleHooks", hooks)
}

/// Returns the launches, the newest first.
pub(super) fn activities(group: &Group, parameters: &Parameters) -> Result<Element, AwsError> {
    let launches = group
        .launches
        .iter()
        .enumerate()
        .rev()
        .take(page_size(parameters, 100)?)
        .map(|(number, launch)| {
            let time = launch.at.format(&Rfc3339).unwrap_or_default();
            let activity = member()
                .leaf("ActivityId", &number.to_string())
                .leaf("StartTime", &time)
                .leaf("EndTime", &time);
            match &launch.result {
                Ok(id) => activity.leaf("StatusCode", "Successful").leaf(
                    "Description",
                    &format!("Launching a new EC2 instance: {id}"),
                ),
                Err(reason) => activity
                    .leaf("StatusCode", "Failed")
                    .leaf("StatusMessage", reason)
                    .leaf(
                        "Description",
                        &format!("Launching a new EC2 instance.  Status Reason: {reason}"),
                    ),
            }
        });
    Ok(list("Activities", launches))
}
