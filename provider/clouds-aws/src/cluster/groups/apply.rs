//! Creates and updates an Auto Scaling group.

use std::collections::BTreeMap;
use std::future::Future;
use std::time::Duration;

use aws_sdk_autoscaling::types::{
    AutoScalingGroup, InstancesDistribution, LaunchTemplate, LaunchTemplateOverrides,
    LaunchTemplateSpecification, LifecycleHook, LifecycleHookSpecification, MixedInstancesPolicy,
};
use clouds::aws::DEFAULT_GROUP_ROLE;
use clouds::{ClusterRef, Error, Group, GroupSize, GroupSpec, ResourceKind, Result};

use super::template::{self, Version};
use super::{ZONE_REBALANCING, group_name, group_tags, is_refused_with, state};
use crate::call::{Api, CONSISTENCY_TIMEOUT, DELETE_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::Failure;
use crate::integration::UNKNOWN_PROFILE;
use crate::inventory::FRESH;
use crate::tags::Tags;
use crate::{anchors, tags};

/// The hook that keeps an instance until the node termination handler has drained it, or for
/// [`HOOK_SECONDS`]. kops has the same (`pkg/model/awsmodel/nodeterminationhandler.go`).
const HOOK: &str = "drain";
const HOOK_TRANSITION: &str = "autoscaling:EC2_INSTANCE_TERMINATING";
const HOOK_SECONDS: i32 = 300;
const HOOK_RESULT: &str = "CONTINUE";

/// Refusals while something new is not visible to Auto Scaling yet: an instance profile (as in
/// hashicorp/terraform-provider-aws, `internal/service/autoscaling/group.go`), a launch template or
/// its version, or the service-linked role.
const NOT_VISIBLE_YET: &[&str] = &[
    UNKNOWN_PROFILE,
    "does not exist",
    "attempting to assume role",
];

pub(super) async fn apply(aws: &Aws, cluster: &ClusterRef, spec: &GroupSpec) -> Result<()> {
    let anchor = anchors::find(aws, ResourceKind::Cluster, &cluster.anchor_id, FRESH)
        .await?
        .ok_or_else(|| Error::NotFound {
            object: format!(
                "security group `{}` of cluster `{}`",
                cluster.anchor_id, cluster.name
            ),
            message: "it was deleted during this run. Plan again".to_owned(),
        })?;
    let name = group_name(
        &cluster.anchor_id,
        &cluster.name,
        &spec.machine.pool,
        &spec.machine.zone,
    );
    let request = Request {
        aws,
        spec,
        name: &name,
        object: format!("Auto Scaling group `{name}`"),
    };
    // List the groups before the anchor gets the tag. If the permission for that were missing, a
    // cluster with the tag could no longer be read.
    let (existing, _) = tokio::try_join!(request.find(), aws.launch_templates(FRESH))?;
    if !anchor.tags.contains_key(group_tags::HAS_GROUPS) {
        let tag = Tags::from([(group_tags::HAS_GROUPS.to_owned(), "true".to_owned())]);
        anchors::update_tags(aws, ResourceKind::Cluster, &anchor.id, &tag, &[]).await?;
    }
    let version = template::ensure(aws, cluster, spec, &name).await?;
    let template = format!("{}:{}", version.id, version.number);
    let desired_tags = group_tags::of_group(cluster, spec, template.clone());
    let group = match existing {
        // Read again, because its size changes by itself.
        Some(_) => request.wait_listed().await?,
        None => request.create(&version, &desired_tags).await?,
    };
    let actual =
        state::describe(&anchor, &group, &BTreeMap::new()).ok_or_else(|| Error::NotOwned {
            object: request.object.clone(),
            message: format!(
                "it has lost its tag `{}`. Restore the tag, or delete the group",
                tags::POOL
            ),
        })?;

    // The maximum stays high enough for the existing instances. Otherwise, Auto Scaling would
    // terminate the surplus ones before the caller has drained them.
    let members = u32::try_from(
        group
            .instances()
            .iter()
            .filter(|member| state::is_active(member))
            .count(),
    )
    .unwrap_or(u32::MAX);
    let size = GroupSize {
        min: spec.size.min,
        max: spec.size.max.max(members.min(actual.desired)),
    };
    // First, because a group with a deleted target group launches nothing.
    request.set_target_groups(&actual).await?;
    let has_role = actual.role.as_ref()
        == spec
            .role
            .as_ref()
            .filter(|arn| !arn.ends_with(DEFAULT_GROUP_ROLE));
    let is_current = state::template_of(&group) == Some(template)
        && (actual.size, &actual.machine_types, &actual.spot)
            == (size, &spec.machine_types, &spec.spot)
        && has_role
        && group.vpc_zone_identifier() == Some(spec.machine.subnet_id.as_str())
        && group.capacity_rebalance().unwrap_or(false) == spec.spot.is_some();
    if !is_current {
        request.update(&version, size, has_role).await?;
    }
    if state::rebalances_zones(&group) {
        request.suspend_zone_rebalancing().await?;
    }
    request.ensure_hook().await?;
    // Last, because the tags say what the group launches.
    let (set, removed) = tags::difference(&group_tags::read(&group), &desired_tags);
    group_tags::update(aws, &name, &set, &removed).await
}

struct Request<'a> {
    aws: &'a Aws,
    spec: &'a GroupSpec,
    name: &'a str,
    object: String,
}

fn number(count: u32) -> i32 {
    i32::try_from(count).unwrap_or(i32::MAX)
}

impl Request<'_> {
    /// Returns the group. If it is being deleted, waits until its name is free.
    async fn find(&self) -> Result<Option<AutoScalingGroup>> {
        let mut poll = Poll::new(DELETE_TIMEOUT, Duration::from_secs(5));
        loop {
            let groups = self.aws.auto_scaling_groups(FRESH).await?;
            let group = groups
                .iter()
                .find(|group| group.auto_scaling_group_name() == Some(self.name));
            if !group.is_some_and(state::is_being_deleted) {
                return Ok(group.cloned());
            }
            poll.pause_or_timeout(&self.object, "deleted").await?;
        }
    }

    async fn wait_listed(&self) -> Result<AutoScalingGroup> {
        let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
        loop {
            if let Some(group) = self.find().await? {
                return Ok(group);
            }
            poll.pause_or_timeout(&self.object, "listed with its tags")
                .await?;
        }
    }

    /// Every group lists its instance types, so that the cluster autoscaler never has to read a
    /// launch template with its user data.
    fn policy(&self, version: &Version) -> MixedInstancesPolicy {
        let template = LaunchTemplateSpecification::builder()
            .launch_template_id(&version.id)
            .version(&version.number)
            .build();
        let overrides = self.spec.machine_types.iter().map(|name| {
            LaunchTemplateOverrides::builder()
                .instance_type(name)
                .build()
        });
        let spot = self.spec.spot.as_ref();
        let distribution = InstancesDistribution::builder()
            .on_demand_allocation_strategy("prioritized")
            .on_demand_base_capacity(spot.map_or(0, |spot| number(spot.on_demand_base)))
            .on_demand_percentage_above_base_capacity(if spot.is_some() { 0 } else { 100 })
            .spot_allocation_strategy("price-capacity-optimized")
            // An empty text removes the price. Without the parameter, the previous one would stay.
            .spot_max_price(
                spot.and_then(|spot| spot.max_price.as_deref())
                    .unwrap_or_default(),
            )
            .build();
        let template = LaunchTemplate::builder()
            .launch_template_specification(template)
            .set_overrides(Some(overrides.collect()));
        MixedInstancesPolicy::builder()
            .launch_template(template.build())
            .instances_distribution(distribution)
            .build()
    }

    async fn create(&self, version: &Version, tags: &Tags) -> Result<AutoScalingGroup> {
        let client = &self.aws.clients().autoscaling;
        let spec = self.spec;
        let hook = LifecycleHookSpecification::builder()
            .lifecycle_hook_name(HOOK)
            .lifecycle_transition(HOOK_TRANSITION)
            .heartbeat_timeout(HOOK_SECONDS)
            .default_result(HOOK_RESULT)
            .build();
        let send = || {
            client
                .create_auto_scaling_group()
                .auto_scaling_group_name(self.name)
                .mixed_instances_policy(self.policy(version))
                .min_size(number(spec.size.min))
                .max_size(number(spec.size.max))
                .desired_capacity(number(spec.initial_size))
                .vpc_zone_identifier(&spec.machine.subnet_id)
                .capacity_rebalance(spec.spot.is_some())
                .lifecycle_hook_specification_list(hook.clone())
                .set_target_group_arns(
                    Some(spec.target_group_ids.clone()).filter(|arns| !arns.is_empty()),
                )
                .set_service_linked_role_arn(spec.role.clone())
                .set_tags(Some(group_tags::for_group(self.name, tags)))
                .send()
        };
        let call = || {
            self.aws
                .call(
                    Api::AutoScaling,
                    "autoscaling:CreateAutoScalingGroup",
                    self.object.as_str(),
                )
                .send(send)
        };
        match once_visible(call).await {
            // An earlier attempt may have created it.
            Err(failure) if !failure.is(&["AlreadyExists"]) => Err(self.explain(failure)),
            _ => self.wait_listed().await,
        }
    }

    /// Updates the group.
    ///
    /// Leaves the desired capacity to Auto Scaling, which keeps it within the limits. Passes the
    /// role only if it changes, because passing a role needs another permission.
    async fn update(&self, version: &Version, size: GroupSize, has_role: bool) -> Result<()> {
        let client = &self.aws.clients().autoscaling;
        let spec = self.spec;
        let identity = self.aws.identity().await?;
        let role = spec.role.clone().unwrap_or_else(|| {
            format!(
                "arn:{}:iam::{}:{DEFAULT_GROUP_ROLE}",
                identity.partition, identity.account
            )
        });
        let send = || {
            client
                .update_auto_scaling_group()
                .auto_scaling_group_name(self.name)
                .mixed_instances_policy(self.policy(version))
                .min_size(number(size.min))
                .max_size(number(size.max))
                .vpc_zone_identifier(&spec.machine.subnet_id)
                .capacity_rebalance(spec.spot.is_some())
                .set_service_linked_role_arn((!has_role).then(|| role.clone()))
                .send()
        };
        let call = || {
            let call = self.aws.call(
                Api::AutoScaling,
                "autoscaling:UpdateAutoScalingGroup",
                self.object.as_str(),
            );
            call.retry_codes(&["ScalingActivityInProgress"]).send(send)
        };
        once_visible(call)
            .await
            .map(drop)
            .map_err(|failure| self.explain(failure))
    }

    /// Adds the next step to errors about the service-linked role. Auto Scaling creates its default
    /// role as the user, with the first group of an account (user guide, "Service-linked roles for
    /// Amazon EC2 Auto Scaling").
    fn explain(&self, failure: Failure) -> Error {
        let text = failure.message.to_lowercase().replace(['-', ' '], "");
        if !text.contains("servicelinkedrole") && !text.contains("awsserviceroleforautoscaling") {
            return failure.into();
        }
        let next_step = if self.spec.role.is_some() {
            "Check that `aws.autoscaling_role_arn` is a service-linked role of Auto Scaling in \
             this account, and that these credentials have `iam:PassRole` for it."
        } else {
            "The account has no service-linked role for Auto Scaling. Ask an administrator to \
             run `aws iam create-service-linked-role --aws-service-name \
             autoscaling.amazonaws.com`, or set `aws.autoscaling_role_arn` to an existing one."
        };
        Error::Failed {
            operation: failure.operation,
            object: failure.object,
            message: format!("{}\n\n{next_step}", failure.message),
        }
    }

    async fn set_target_groups(&self, actual: &Group) -> Result<()> {
        let client = &self.aws.clients().autoscaling;
        let without = |all: &[String], others: &[String]| {
            all.iter()
                .filter(|arn| !others.contains(arn))
                .cloned()
                .collect::<Vec<_>>()
        };
        let surplus = without(&actual.target_group_ids, &self.spec.target_group_ids);
        if !surplus.is_empty() {
            let request = client
                .detach_load_balancer_target_groups()
                .auto_scaling_group_name(self.name);
            self.aws
                .call(
                    Api::AutoScaling,
                    "autoscaling:DetachLoadBalancerTargetGroups",
                    self.object.as_str(),
                )
                .send(|| {
                    request
                        .clone()
                        .set_target_group_arns(Some(surplus.clone()))
                        .send()
                })
                .await?;
        }
        let missing = without(&self.spec.target_group_ids, &actual.target_group_ids);
        if !missing.is_empty() {
            let request = client
                .attach_load_balancer_target_groups()
                .auto_scaling_group_name(self.name);
            self.aws
                .call(
                    Api::AutoScaling,
                    "autoscaling:AttachLoadBalancerTargetGroups",
                    self.object.as_str(),
                )
                .send(|| {
                    request
                        .clone()
                        .set_target_group_arns(Some(missing.clone()))
                        .send()
                })
                .await?;
        }
        Ok(())
    }

    /// Suspends zone rebalancing, which would needlessly terminate nodes if someone added a zone to
    /// the group.
    async fn suspend_zone_rebalancing(&self) -> Result<()> {
        let client = &self.aws.clients().autoscaling;
        self.aws
            .call(
                Api::AutoScaling,
                "autoscaling:SuspendProcesses",
                self.object.as_str(),
            )
            .send(|| {
                client
                    .suspend_processes()
                    .auto_scaling_group_name(self.name)
                    .scaling_processes(ZONE_REBALANCING)
                    .send()
            })
            .await?;
        Ok(())
    }

    async fn ensure_hook(&self) -> Result<()> {
        let client = &self.aws.clients().autoscaling;
        let hooks = self
            .aws
            .call(
                Api::AutoScaling,
                "autoscaling:DescribeLifecycleHooks",
                self.object.as_str(),
            )
            .send(|| {
                client
                    .describe_lifecycle_hooks()
                    .auto_scaling_group_name(self.name)
                    .send()
            })
            .await?;
        let is_hook = |hook: &LifecycleHook| {
            (
                hook.lifecycle_hook_name(),
                hook.lifecycle_transition(),
                hook.heartbeat_timeout(),
            ) == (Some(HOOK), Some(HOOK_TRANSITION), Some(HOOK_SECONDS))
        };
        if hooks.lifecycle_hooks().iter().any(is_hook) {
            return Ok(());
        }
        self.aws
            .call(
                Api::AutoScaling,
                "autoscaling:PutLifecycleHook",
                self.object.as_str(),
            )
            .send(|| {
                let request = client
                    .put_lifecycle_hook()
                    .auto_scaling_group_name(self.name)
                    .lifecycle_hook_name(HOOK);
                request
                    .lifecycle_transition(HOOK_TRANSITION)
                    .heartbeat_timeout(HOOK_SECONDS)
                    .default_result(HOOK_RESULT)
                    .send()
            })
            .await?;
        Ok(())
    }
}

/// Repeats a call while Auto Scaling does not see an object that it refers to.
async fn once_visible<T, F: Future<Output = std::result::Result<T, Failure>>>(
    call: impl Fn() -> F,
) -> std::result::Result<T, Failure> {
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(5));
    loop {
        match call().await {
            Err(failure) if is_refused_with(&failure, NOT_VISIBLE_YET) => {
                if !poll.pause().await {
                    return Err(failure);
                }
            }
            result => return result,
        }
    }
}
