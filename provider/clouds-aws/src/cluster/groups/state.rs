//! The actual state of a cluster's groups, and how they differ from what every group has.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use aws_sdk_autoscaling::types::{self, AutoScalingGroup, LifecycleState};
use aws_sdk_ec2::types::{Filter, Instance, LaunchTemplate};
use clouds::aws::DEFAULT_GROUP_ROLE;
use clouds::{
    AnchorResource, Group, GroupMachine, GroupSize, Groups, MachineStatus, ResourceKind, Result,
    Spot,
};

use super::{ZONE_REBALANCING, group_name, group_tags};
use crate::anchors;
use crate::call::Api;
use crate::client::Aws;
use crate::cluster::instances::status;
use crate::inventory::{FRESH, pages};
use crate::tags::{self, Tags};

/// Maximum page size of `DescribeAutoScalingGroups`.
const GROUP_PAGE: i32 = 100;
/// Maximum page size of `DescribeLaunchTemplates`.
const TEMPLATE_PAGE: i32 = 200;

impl Aws {
    /// Lists the groups of all clusters.
    pub(super) async fn auto_scaling_groups(
        &self,
        max_age: Duration,
    ) -> Result<Arc<Vec<AutoScalingGroup>>> {
        let aws = self.clone();
        let read = || async move {
            let client = &aws.clients().autoscaling;
            let filter = types::Filter::builder()
                .name("tag-key")
                .values(tags::CLUSTER)
                .build();
            let groups = pages(
                &aws,
                Api::AutoScaling,
                "autoscaling:DescribeAutoScalingGroups",
                "the Auto Scaling groups",
                |token| {
                    let request = client
                        .describe_auto_scaling_groups()
                        .filters(filter.clone());
                    request.max_records(GROUP_PAGE).set_next_token(token).send()
                },
                |mut page| {
                    (
                        page.auto_scaling_groups.take().unwrap_or_default(),
                        page.next_token.take(),
                    )
                },
            );
            Ok(groups.await?)
        };
        self.caches().auto_scaling_groups.get(max_age, read).await
    }

    /// Lists the launch templates of all clusters.
    pub(super) async fn launch_templates(
        &self,
        max_age: Duration,
    ) -> Result<Arc<Vec<LaunchTemplate>>> {
        let aws = self.clone();
        let read = || async move {
            let client = &aws.clients().ec2;
            let filter = Filter::builder()
                .name("tag-key")
                .values(tags::CLUSTER)
                .build();
            let templates = pages(
                &aws,
                Api::Ec2,
                "ec2:DescribeLaunchTemplates",
                "the launch templates",
                |token| {
                    let request = client.describe_launch_templates().filters(filter.clone());
                    request
                        .max_results(TEMPLATE_PAGE)
                        .set_next_token(token)
                        .send()
                },
                |mut page| {
                    (
                        page.launch_templates.take().unwrap_or_default(),
                        page.next_token.take(),
                    )
                },
            );
            Ok(templates.await?)
        };
        self.caches().launch_templates.get(max_age, read).await
    }
}

/// Returns the pool and the zone of a group or launch template, if it belongs to this cluster. A
/// copy has the same tags, but another name.
pub(super) fn place(
    anchor: &AnchorResource,
    name: Option<&str>,
    tags: &Tags,
) -> Option<(String, String)> {
    let pool = tags.get(tags::POOL)?;
    let name = name?;
    let (zone, _hash) = name
        .strip_prefix(&format!("inferadb-{}-{pool}-", anchor.name))?
        .rsplit_once('-')?;
    (name == group_name(&anchor.id, &anchor.name, pool, zone))
        .then(|| (pool.clone(), zone.to_owned()))
}

pub(super) fn place_of_group(
    anchor: &AnchorResource,
    group: &AutoScalingGroup,
) -> Option<(String, String)> {
    place(
        anchor,
        group.auto_scaling_group_name(),
        &group_tags::read(group),
    )
}

/// Returns the existing instances in the network of a cluster that have the tags of its groups,
/// with these tags.
pub(super) fn tagged<'i>(
    anchor: &AnchorResource,
    instances: &'i [Instance],
) -> Vec<(&'i Instance, Tags)> {
    let existing = instances
        .iter()
        .filter(|instance| status(instance) != MachineStatus::Terminated);
    let existing = existing.filter(|instance| instance.vpc_id() == Some(anchors::vpc_id(anchor)));
    let tagged = existing.map(|instance| (instance, tags::from_ec2(instance.tags())));
    tagged
        .filter(|(_, tags)| {
            tags.contains_key(group_tags::GROUP) && tags::belongs(tags, &anchor.scope, &anchor.name)
        })
        .collect()
}

/// Returns whether a cluster may have groups. Its instances show it too, in case somebody has
/// removed the tag of the anchor.
pub(super) async fn has_groups(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<bool> {
    Ok(anchor.tags.contains_key(group_tags::HAS_GROUPS)
        || !tagged(anchor, &aws.instances(max_age).await?).is_empty())
}

/// Returns the IDs of the instances that the groups of a cluster have launched, without copies.
pub(crate) async fn instance_ids(aws: &Aws, anchor: &AnchorResource) -> Result<Vec<String>> {
    Ok(launched_in(anchor, &aws.instances(FRESH).await?))
}

/// Like [`instance_ids`], from an existing list.
pub(crate) fn launched_in(anchor: &AnchorResource, instances: &[Instance]) -> Vec<String> {
    let is_launched = |tags: &Tags| {
        tags.contains_key(group_tags::LAUNCHED_FROM)
            && place(
                anchor,
                tags.get(group_tags::GROUP).map(String::as_str),
                tags,
            )
            .is_some()
    };
    let launched = tagged(anchor, instances)
        .into_iter()
        .filter(|(_, tags)| is_launched(tags));
    launched
        .filter_map(|(instance, _)| instance.instance_id.clone())
        .collect()
}

/// Returns whether AWS is deleting a group. Only then does it have a status.
pub(super) fn is_being_deleted(group: &AutoScalingGroup) -> bool {
    group.status().is_some_and(|status| !status.is_empty())
}

/// Lists the groups of a cluster, except for those that are being deleted.
pub(crate) async fn list(aws: &Aws, anchor_id: &str, max_age: Duration) -> Result<Groups> {
    let Some(anchor) = anchors::find(aws, ResourceKind::Cluster, anchor_id, max_age).await? else {
        return Ok(Groups::default());
    };
    if !has_groups(aws, &anchor, max_age).await? {
        return Ok(Groups::default());
    }
    let (all, instances) =
        tokio::try_join!(aws.auto_scaling_groups(max_age), aws.instances(max_age))?;
    let instances = tagged(&anchor, &instances);
    let machines: BTreeMap<&str, GroupMachine> = instances
        .iter()
        .filter_map(|(instance, tags)| Some((instance.instance_id()?, machine(instance, tags))))
        .collect();
    let existing = all.iter().filter(|group| !is_being_deleted(group));
    let mut groups: Vec<Group> = existing
        .filter_map(|group| describe(&anchor, group, &machines))
        .collect();
    groups.sort_by(|a, b| (&a.pool, &a.zone).cmp(&(&b.pool, &b.zone)));
    let members: BTreeSet<&str> = all
        .iter()
        .flat_map(AutoScalingGroup::instances)
        .filter_map(types::Instance::instance_id)
        .collect();
    let detached = instances.iter().filter_map(|(instance, tags)| {
        let id = instance.instance_id().filter(|id| !members.contains(id))?;
        // Anyone can set the tag `DETACHED`, and the apply would then terminate the instance. So it
        // counts only together with the tag that EC2 alone can set.
        (tags.get(group_tags::DETACHED)? == id && tags.contains_key(group_tags::LAUNCHED_FROM))
            .then(|| machine(instance, tags))
    });
    Ok(Groups {
        groups,
        detached: detached.collect(),
        addresses: machines
            .values()
            .filter_map(|machine| machine.private_ip)
            .collect(),
    })
}

fn machine(instance: &Instance, tags: &Tags) -> GroupMachine {
    GroupMachine {
        id: instance.instance_id().unwrap_or_default().to_owned(),
        pool: tags.get(tags::POOL).cloned().unwrap_or_default(),
        machine_type: instance
            .instance_type()
            .map_or_default(|kind| kind.as_str().to_owned()),
        revision: tags.get(group_tags::REVISION).cloned().unwrap_or_default(),
        private_ip: instance
            .private_ip_address()
            .and_then(|address| address.parse().ok()),
        is_in_service: false,
    }
}

/// Returns whether an instance counts towards the desired capacity.
pub(super) fn is_active(member: &types::Instance) -> bool {
    member.lifecycle_state().is_some_and(|state| {
        *state == LifecycleState::InService || state.as_str().starts_with("Pending")
    })
}

pub(super) fn count(number: Option<i32>) -> u32 {
    number
        .and_then(|number| u32::try_from(number).ok())
        .unwrap_or(0)
}

/// Returns a group of this cluster. It has only those of its instances that are in `machines`: Auto
/// Scaling and EC2 do not learn of changes at the same time.
pub(super) fn describe(
    anchor: &AnchorResource,
    group: &AutoScalingGroup,
    machines: &BTreeMap<&str, GroupMachine>,
) -> Option<Group> {
    let (pool, zone) = place_of_group(anchor, group)?;
    let tags = group_tags::read(group);
    let tag = |key: &str| tags.get(key).cloned().unwrap_or_default();
    let policy = group.mixed_instances_policy();
    let overrides = policy
        .and_then(|policy| policy.launch_template())
        .map_or_default(types::LaunchTemplate::overrides);
    let distribution = policy.and_then(|policy| policy.instances_distribution());
    let spot = distribution
        .filter(|it| it.on_demand_percentage_above_base_capacity() == Some(0))
        .map(|it| Spot {
            on_demand_base: count(it.on_demand_base_capacity()),
            max_price: it
                .spot_max_price()
                .filter(|price| !price.is_empty())
                .map(str::to_owned),
        });
    let members = group
        .instances()
        .iter()
        .filter(|member| is_active(member))
        .filter_map(|member| {
            let is_in_service = member.lifecycle_state() == Some(&LifecycleState::InService);
            Some(GroupMachine {
                is_in_service,
                ..machines.get(member.instance_id()?)?.clone()
            })
        });
    let mut members: Vec<GroupMachine> = members.collect();
    members.sort_by(|a, b| a.id.cmp(&b.id));
    let is_detaching = |member: &&types::Instance| {
        matches!(
            member.lifecycle_state(),
            Some(LifecycleState::Detaching | LifecycleState::Detached)
        )
    };
    Some(Group {
        id: group.auto_scaling_group_name()?.to_owned(),
        pool,
        zone,
        pool_zones: tag(group_tags::ZONES)
            .split_whitespace()
            .map(str::to_owned)
            .collect(),
        revision: tag(group_tags::REVISION),
        image_id: tag(group_tags::IMAGE),
        machine_types: overrides
            .iter()
            .filter_map(|it| it.instance_type().map(str::to_owned))
            .collect(),
        size: GroupSize {
            min: count(group.min_size()),
            max: count(group.max_size()),
        },
        desired: count(group.desired_capacity()),
        spot,
        is_autoscaled: tags.contains_key(group_tags::AUTOSCALER_ENABLED)
            && tags.contains_key(&group_tags::autoscaler_of(&anchor.scope, &anchor.name)),
        target_group_ids: group.target_group_arns().to_vec(),
        role: group
            .service_linked_role_arn()
            .filter(|arn| !arn.ends_with(DEFAULT_GROUP_ROLE))
            .map(str::to_owned),
        machines: members,
        detaching: group.instances().iter().filter(is_detaching).count(),
    })
}

/// Returns `ID:VERSION` of the launch template that a group uses.
pub(super) fn template_of(group: &AutoScalingGroup) -> Option<String> {
    let template = group
        .mixed_instances_policy()?
        .launch_template()?
        .launch_template_specification()?;
    Some(format!(
        "{}:{}",
        template.launch_template_id()?,
        template.version()?
    ))
}

pub(super) fn rebalances_zones(group: &AutoScalingGroup) -> bool {
    !group
        .suspended_processes()
        .iter()
        .any(|process| process.process_name() == Some(ZONE_REBALANCING))
}

/// Returns how the groups of a cluster differ from what every group has, one sentence each.
pub(crate) async fn drift(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<Vec<String>> {
    if !has_groups(aws, anchor, max_age).await? {
        return Ok(Vec::new());
    }
    let (groups, templates, target_groups) = tokio::try_join!(
        aws.auto_scaling_groups(max_age),
        aws.launch_templates(max_age),
        aws.target_groups(max_age)
    )?;
    let mut drift = Vec::new();
    let mut names = BTreeSet::new();
    for group in groups
        .iter()
        .filter(|group| place_of_group(anchor, group).is_some())
    {
        let name = group.auto_scaling_group_name().unwrap_or_default();
        names.insert(name);
        let is_target_group = |arn: &String| {
            target_groups
                .iter()
                .any(|group| group.target_group_arn() == Some(arn))
        };
        let is_spot =
            describe(anchor, group, &BTreeMap::new()).is_some_and(|group| group.spot.is_some());
        let problems = [
            (is_being_deleted(group), "is being deleted"),
            (
                !templates
                    .iter()
                    .any(|template| template.launch_template_name() == Some(name)),
                "has lost its launch template",
            ),
            (
                template_of(group).as_ref() != group_tags::read(group).get(group_tags::TEMPLATE),
                "uses another launch template",
            ),
            (rebalances_zones(group), "does not suspend `AZRebalance`"),
            (
                is_spot && group.capacity_rebalance() != Some(true),
                "has no capacity rebalancing",
            ),
            (
                !group.target_group_arns().iter().all(is_target_group),
                "has a target group that no longer exists",
            ),
        ];
        drift.extend(
            problems
                .iter()
                .filter(|(applies, _)| *applies)
                .map(|(_, text)| format!("Auto Scaling group `{name}` {text}")),
        );
    }
    let own = templates.iter().filter(|it| {
        place(
            anchor,
            it.launch_template_name(),
            &tags::from_ec2(it.tags()),
        )
        .is_some()
    });
    let unused = own
        .filter_map(LaunchTemplate::launch_template_name)
        .filter(|name| !names.contains(name));
    drift.extend(unused.map(|name| format!("launch template `{name}` has no Auto Scaling group")));
    Ok(drift)
}
