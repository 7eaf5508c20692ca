//! Detaches instances and attaches them again, and deletes groups.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::{AnchorResource, ClusterRef, Group, Replacement, ResourceKind, Result};
use futures_util::future::try_join_all;

use super::{group_tags, is_refused_with, state, template};
use crate::call::{Api, DELETE_TIMEOUT, Poll};
use crate::client::Aws;
use crate::cluster::machines;
use crate::inventory::FRESH;
use crate::tags::Tags;
use crate::{anchors, tags};

/// Tags instances and detaches them, as kops does for a rolling update (`detachInstance` in
/// `upup/pkg/fi/cloudup/awsup/aws_cloud.go`).
pub(super) async fn detach(
    aws: &Aws,
    group: &str,
    ids: &[String],
    replacement: Replacement,
) -> Result<()> {
    // Only the tag shows the next apply that it must terminate an instance.
    try_join_all(
        ids.iter()
            .map(|id| machines::tag(aws, id, group_tags::DETACHED, id)),
    )
    .await?;
    let client = &aws.clients().autoscaling;
    // One by one, because a request fails as a whole if one of its instances was interrupted.
    for id in ids {
        let detached = aws
            .call(
                Api::AutoScaling,
                "autoscaling:DetachInstances",
                format!("instance `{id}` of Auto Scaling group `{group}`"),
            )
            .send(|| {
                let request = client
                    .detach_instances()
                    .auto_scaling_group_name(group)
                    .instance_ids(id);
                request
                    .should_decrement_desired_capacity(replacement == Replacement::None)
                    .send()
            })
            .await;
        match detached {
            // The caller reads the group again. The autoscaler may have shrunk it in the meantime.
            Err(failure)
                if is_refused_with(
                    &failure,
                    &["not part of", "not in InService", "min size", "min-size="],
                ) =>
            {
                tracing::info!(
                    instance = id,
                    message = failure.message,
                    "cannot detach the instance"
                );
            }
            other => drop(other?),
        }
    }
    Ok(())
}

pub(super) async fn attach(aws: &Aws, group: &Group, id: &str) -> Result<()> {
    let client = &aws.clients().autoscaling;
    let object = format!("instance `{id}` of Auto Scaling group `{}`", group.id);
    // The desired capacity grows, and must not exceed the maximum.
    if group.desired >= group.size.max {
        let max = i32::try_from(group.desired + 1).unwrap_or(i32::MAX);
        aws.call(
            Api::AutoScaling,
            "autoscaling:UpdateAutoScalingGroup",
            object.as_str(),
        )
        .retry_codes(&["ScalingActivityInProgress"])
        .send(|| {
            client
                .update_auto_scaling_group()
                .auto_scaling_group_name(&group.id)
                .max_size(max)
                .send()
        })
        .await?;
    }
    aws.call(Api::AutoScaling, "autoscaling:AttachInstances", object)
        .send(|| {
            client
                .attach_instances()
                .auto_scaling_group_name(&group.id)
                .instance_ids(id)
                .send()
        })
        .await?;
    // Reset the tag. Otherwise, an apply would terminate the instance if someone else detached it
    // later.
    machines::tag(aws, id, group_tags::DETACHED, "no").await
}

pub(super) async fn close(aws: &Aws, group: &Group) -> Result<()> {
    if group.is_autoscaled {
        group_tags::update(
            aws,
            &group.id,
            &Tags::new(),
            &[group_tags::AUTOSCALER_ENABLED.to_owned()],
        )
        .await?;
    }
    if group.size.min > 0 {
        let client = &aws.clients().autoscaling;
        aws.call(
            Api::AutoScaling,
            "autoscaling:UpdateAutoScalingGroup",
            format!("Auto Scaling group `{}`", group.id),
        )
        .retry_codes(&["ScalingActivityInProgress"])
        .send(|| {
            client
                .update_auto_scaling_group()
                .auto_scaling_group_name(&group.id)
                .min_size(0)
                .send()
        })
        .await?;
    }
    Ok(())
}

pub(super) async fn delete_except(
    aws: &Aws,
    cluster: &ClusterRef,
    kept: &BTreeSet<(String, String)>,
) -> Result<()> {
    let Some(anchor) = anchors::find(aws, ResourceKind::Cluster, &cluster.anchor_id, FRESH).await?
    else {
        return Ok(());
    };
    if !state::has_groups(aws, &anchor, FRESH).await? {
        return Ok(());
    }
    delete_groups(aws, &anchor, kept).await?;
    if kept.is_empty() {
        anchors::update_tags(
            aws,
            ResourceKind::Cluster,
            &anchor.id,
            &Tags::new(),
            &[group_tags::HAS_GROUPS],
        )
        .await?;
    }
    Ok(())
}

/// Deletes all groups of a cluster, and terminates the instances that were detached from them.
pub(crate) async fn delete_all(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    if !state::has_groups(aws, anchor, FRESH).await? {
        return Ok(());
    }
    delete_groups(aws, anchor, &BTreeSet::new()).await?;
    machines::terminate(aws, &state::instance_ids(aws, anchor).await?).await
}

/// Deletes groups with their instances and waits for that. Then deletes their launch templates.
async fn delete_groups(
    aws: &Aws,
    anchor: &AnchorResource,
    kept: &BTreeSet<(String, String)>,
) -> Result<()> {
    let is_surplus =
        |place: Option<(String, String)>| place.is_some_and(|place| !kept.contains(&place));
    let mut poll = Poll::new(DELETE_TIMEOUT, Duration::from_secs(5));
    loop {
        let all = aws.auto_scaling_groups(FRESH).await?;
        let surplus: Vec<_> = all
            .iter()
            .filter(|group| is_surplus(state::place_of_group(anchor, group)))
            .collect();
        let Some(first) = surplus.first() else { break };
        let names = surplus
            .iter()
            .filter(|group| !state::is_being_deleted(group))
            .filter_map(|group| group.auto_scaling_group_name());
        try_join_all(
            names
                .map(|name| delete_group(aws, name))
                .collect::<Vec<_>>(),
        )
        .await?;
        let object = format!(
            "Auto Scaling group `{}`",
            first.auto_scaling_group_name().unwrap_or_default()
        );
        poll.pause_or_timeout(&object, "deleted").await?;
    }
    for template in aws.launch_templates(FRESH).await?.iter() {
        if is_surplus(state::place(
            anchor,
            template.launch_template_name(),
            &tags::from_ec2(template.tags()),
        )) {
            template::delete(aws, template.launch_template_name().unwrap_or_default()).await?;
        }
    }
    Ok(())
}

/// Starts to delete a group. With force, no termination hook delays its instances.
async fn delete_group(aws: &Aws, name: &str) -> Result<()> {
    let client = &aws.clients().autoscaling;
    let deleted = aws
        .call(
            Api::AutoScaling,
            "autoscaling:DeleteAutoScalingGroup",
            format!("Auto Scaling group `{name}`"),
        )
        .send(|| {
            client
                .delete_auto_scaling_group()
                .auto_scaling_group_name(name)
                .force_delete(true)
                .send()
        })
        .await;
    match deleted {
        Err(failure) if is_refused_with(&failure, &["not found"]) => Ok(()),
        // The caller tries again.
        Err(failure) if failure.is(&["ResourceInUse", "ScalingActivityInProgress"]) => Ok(()),
        other => Ok(other.map(drop)?),
    }
}
