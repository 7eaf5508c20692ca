//! `CreateAutoScalingGroup` and `UpdateAutoScalingGroup`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use http::StatusCode;

use super::scaling;
use crate::cloud::Cloud;
use crate::moto::arns::to_aws_arn;
use crate::moto::{Caller, IAM_VERSION};
use crate::services::ec2::run_instances;
use crate::services::permissions;
use crate::state::State;
use crate::state::auto_scaling_groups::{Group, Hook, Key, invalid};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

const SERVICE: &str = "autoscaling.amazonaws.com";
const DEFAULT_ROLE: &str = "AWSServiceRoleForAutoScaling";

const DEFAULT_DISTRIBUTION: &str = "OnDemandAllocationStrategy=prioritized&OnDemandBaseCapacity=0&OnDemandPercentageAboveBaseCapacity=100&SpotAllocationStrategy=lowest-price";
const SPOT_STRATEGIES: &[&str] = &[
    "lowest-price",
    "capacity-optimized",
    "capacity-optimized-prioritized",
    "price-capacity-optimized",
];

pub(super) async fn create(cloud: &Cloud, request: &Request, key: Key) -> Result<(), AwsError> {
    let parameters = &request.parameters;
    let name = &key.2;
    if !(1..=255).contains(&name.len()) || name.contains(':') {
        return Err(invalid(format!(
            "The name '{name}' is not valid for a group"
        )));
    }
    if cloud.state().groups.contains_key(&key) {
        let message = format!(
            "AutoScalingGroup by this name already exists - A group with the name {name} already \
             exists"
        );
        return Err(AwsError::new("AlreadyExists", message));
    }
    if let Some(missing) = ["MinSize", "MaxSize", "VPCZoneIdentifier"]
        .iter()
        .find(|name| parameters.get(name).is_none())
    {
        return Err(invalid(format!("{missing} must not be null")));
    }
    let hooks = parameters.structures("LifecycleHookSpecificationList");
    let target_groups = target_groups(&cloud.state(), parameters)?;
    let mut group = Group {
        origin: request.clone(),
        visible_from: Instant::now() + cloud.config.timing.visible_after,
        min: 0,
        max: 0,
        desired: 0,
        subnet: String::new(),
        zone: String::new(),
        template: (String::new(), String::new()),
        instance_types: Vec::new(),
        distribution: Parameters::parse(DEFAULT_DISTRIBUTION),
        capacity_rebalance: false,
        role: format!(
            "arn:aws:iam::{}:role/aws-service-role/{SERVICE}/{DEFAULT_ROLE}",
            key.0
        ),
        target_groups,
        suspended: BTreeSet::new(),
        hooks: hooks.iter().map(Hook::parse).collect::<Result<_, _>>()?,
        tags: BTreeMap::new(),
        members: BTreeMap::new(),
        detached: BTreeMap::new(),
        launches: Vec::new(),
        retries_at: None,
        is_deleted: false,
    };
    for tag in parameters.structures("Tags") {
        group.set_tag(&tag)?;
    }
    set(cloud, &key, parameters, &mut group).await?;
    let mut state = cloud.state();
    state.record_created("CreateAutoScalingGroup", name, group.visible_from);
    state.groups.insert(key, group);
    Ok(())
}

pub(super) async fn update(cloud: &Cloud, request: &Request, key: Key) -> Result<(), AwsError> {
    let mut group = find(&mut cloud.state(), &key)?.clone();
    set(cloud, &key, &request.parameters, &mut group).await?;
    cloud.state().groups.insert(key, group);
    Ok(())
}

/// Returns the target groups in a request, which must exist.
pub(super) fn target_groups(
    state: &State,
    parameters: &Parameters,
) -> Result<BTreeSet<String>, AwsError> {
    let arns = parameters.list("TargetGroupARNs");
    if arns.iter().all(|arn| {
        state
            .target_groups
            .keys()
            .any(|own| to_aws_arn(own) == *arn)
    }) {
        return Ok(arns.into_iter().map(str::to_owned).collect());
    }
    Err(invalid(
        "Provided Target Groups may not be valid. Please ensure they exist and try again.",
    ))
}

/// Sets what the parameters have. Everything else stays.
async fn set(
    cloud: &Cloud,
    key: &Key,
    parameters: &Parameters,
    group: &mut Group,
) -> Result<(), AwsError> {
    let caller = Caller {
        account: &key.0,
        region: &key.1,
    };
    set_size(parameters, group)?;
    if let Some(subnet) = parameters.get("VPCZoneIdentifier") {
        let tree = cloud
            .moto
            .ec2(caller, "DescribeSubnets", &[("SubnetId.1", subnet)])
            .await;
        let tree = tree.map_err(|_| invalid(format!("The subnet ID '{subnet}' does not exist")))?;
        group.zone = tree
            .at(&["subnetSet", "item", "availabilityZone"])
            .map_or_default(|zone| zone.text().to_owned());
        subnet.clone_into(&mut group.subnet);
    }
    if let Some(rebalance) = parameters.get("CapacityRebalance") {
        group.capacity_rebalance = rebalance == "true";
    }
    if let Some(role) = parameters.get("ServiceLinkedRoleARN") {
        role.clone_into(&mut group.role);
    }
    check_role(cloud, caller, &group.role).await?;
    let policy = parameters.below("MixedInstancesPolicy");
    if policy.is_empty() && !group.instance_types.is_empty() {
        return Ok(());
    }
    set_policy(&policy, group)?;
    // Auto Scaling tries the launch with the user's permissions, without starting anything (user
    // guide, "Launch template support").
    for instance_type in &group.instance_types {
        let request = scaling::launch_request(&cloud.state(), key, group, instance_type, false)
            .map_err(invalid)?;
        let policy = cloud.state().policy.clone();
        if let Some(policy) = policy
            && !permissions::decide(cloud, &policy, &request, &key.0)
                .await
                .is_allowed()
        {
            let message = format!(
                "You are not authorized to use launch template: {}",
                group.template.0
            );
            return Err(AwsError::new("AccessDenied", message).with_status(StatusCode::FORBIDDEN));
        }
        // EC2's error becomes a `ValidationError`
        // (`upup/pkg/fi/cloudup/awstasks/autoscalinggroup.go` of kubernetes/kops).
        let checked = run_instances::check(cloud, &request, &key.0).await;
        checked.map_err(|error| {
            invalid(format!(
                "You must use a valid fully-formed launch template. {}",
                error.message
            ))
        })?;
    }
    group.retries_at = None;
    Ok(())
}

/// Without `DesiredCapacity`, new limits move the desired capacity (API reference,
/// `UpdateAutoScalingGroup`).
fn set_size(parameters: &Parameters, group: &mut Group) -> Result<(), AwsError> {
    let number = |name: &str| {
        parameters
            .get(name)
            .map(|text| {
                text.parse::<usize>()
                    .map_err(|_| invalid(format!("{name} is not valid")))
            })
            .transpose()
    };
    let min = number("MinSize")?.unwrap_or(group.min);
    let max = number("MaxSize")?.unwrap_or(group.max);
    if min > max {
        return Err(invalid(format!(
            "Max bound, {max}, must be greater than or equal to min bound, {min}"
        )));
    }
    let desired = number("DesiredCapacity")?.unwrap_or(group.desired.clamp(min, max));
    if !(min..=max).contains(&desired) {
        return Err(invalid(format!(
            "Desired capacity:{desired} must be between the specified min size:{min} and max \
             size:{max}"
        )));
    }
    group.min = min;
    group.max = max;
    group.desired = desired;
    Ok(())
}

/// The limits are from the API reference, `LaunchTemplateOverrides` and `InstancesDistribution`.
fn set_policy(policy: &Parameters, group: &mut Group) -> Result<(), AwsError> {
    let template = policy.below("LaunchTemplate.LaunchTemplateSpecification");
    let id = template
        .get("LaunchTemplateId")
        .ok_or_else(|| invalid("The sandbox needs a mixed instances policy with a template ID"))?;
    group.template = (
        id.to_owned(),
        template.get("Version").unwrap_or("$Default").to_owned(),
    );
    let overrides = policy.structures("LaunchTemplate.Overrides");
    group.instance_types = overrides
        .iter()
        .filter_map(|it| it.get("InstanceType").map(str::to_owned))
        .collect();
    if !(1..=40).contains(&group.instance_types.len()) {
        return Err(invalid("Specify 1 to 40 instance types as overrides"));
    }
    if group.instance_types.iter().collect::<BTreeSet<_>>().len() < group.instance_types.len() {
        return Err(invalid(
            "Cannot add same instance type override more than once. Remove these duplicates from \
             the request",
        ));
    }
    for (name, value) in policy.below("InstancesDistribution").iter() {
        group.distribution.set(name, value);
    }
    match group.distribution.get("SpotMaxPrice") {
        Some("") => group.distribution.remove_below("SpotMaxPrice"),
        Some(price) if !price.parse::<f64>().is_ok_and(|price| price >= 0.001) => {
            return Err(invalid("SpotMaxPrice must be at least 0.001"));
        }
        _ => {}
    }
    if !group
        .distribution
        .get("SpotAllocationStrategy")
        .is_some_and(|strategy| SPOT_STRATEGIES.contains(&strategy))
    {
        return Err(invalid("SpotAllocationStrategy is not valid"));
    }
    if ![0, 100].contains(&group.distribution_number("OnDemandPercentageAboveBaseCapacity")) {
        return Err(invalid(
            "The sandbox only has 0 and 100 percent of On-Demand Instances",
        ));
    }
    Ok(())
}

/// Auto Scaling creates its default role as the user. Other roles must exist (user guide,
/// "Service-linked roles for Amazon EC2 Auto Scaling"). AWS does not document the texts of these
/// errors.
async fn check_role(cloud: &Cloud, caller: Caller<'_>, arn: &str) -> Result<(), AwsError> {
    let name = arn.rsplit('/').next().unwrap_or_default();
    if name == DEFAULT_ROLE && cloud.state().autoscaling_roles.contains(caller.account) {
        return Ok(());
    }
    let query = Parameters::of("GetRole", IAM_VERSION, &[("RoleName", name)]);
    if cloud.moto.query("iam", caller, &query).await.is_ok() {
        return Ok(());
    }
    if name != DEFAULT_ROLE {
        return Err(invalid(format!(
            "The provided Service-Linked Role for Auto Scaling, {arn}, is not valid."
        )));
    }
    let mut state = cloud.state();
    if state
        .policy
        .as_ref()
        .is_some_and(|policy| !permissions::may_create_linked_role(policy, SERVICE))
    {
        let (code, cause) =
            permissions::denial("iam", "iam:CreateServiceLinkedRole", caller.account);
        let message = format!(
            "The default Service-Linked Role for Auto Scaling could not be created. {cause}"
        );
        return Err(AwsError::new(code, message).with_status(StatusCode::FORBIDDEN));
    }
    state.autoscaling_roles.insert(caller.account.to_owned());
    Ok(())
}

/// Returns a group, unless it is being deleted. Clients recognize a missing group by "not found" in
/// the message (`internal/service/autoscaling/lifecycle_hook.go` of
/// hashicorp/terraform-provider-aws).
pub(crate) fn find<'s>(state: &'s mut State, key: &Key) -> Result<&'s mut Group, AwsError> {
    match state.groups.get_mut(key) {
        Some(group) if group.is_deleted => Err(invalid(format!(
            "AutoScalingGroup {} is pending delete.",
            key.2
        ))),
        Some(group) => Ok(group),
        None => Err(invalid(format!(
            "AutoScalingGroup name not found - AutoScalingGroup '{}' not found",
            key.2
        ))),
    }
}
