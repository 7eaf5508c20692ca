//! Targets of target groups.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::identity;
use std::time::Duration;

use aws_sdk_elasticloadbalancingv2::types::{
    TargetDescription, TargetHealthDescription, TargetHealthStateEnum,
};
use clouds::{Error, Result, TargetHealth};
use futures_util::future::try_join_all;

use crate::call::{Api, Call, Poll};
use crate::client::Aws;
use crate::failure::Failure;

/// Timeout for draining: the deregistration delay, plus time for AWS to notice.
const DRAIN_TIMEOUT: Duration = Duration::from_mins(2);

/// Makes these machines the only targets of each group.
pub(crate) async fn set_targets(aws: &Aws, groups: &[String], machines: &[String]) -> Result<()> {
    try_join_all(
        groups
            .iter()
            .map(|group| set_group_targets(aws, group, None, machines)),
    )
    .await?;
    Ok(())
}

/// Registers these machines in each group, and deregisters the others of `own`.
pub(crate) async fn set_own_targets(
    aws: &Aws,
    groups: &[String],
    own: &[String],
    machines: &[String],
) -> Result<()> {
    try_join_all(
        groups
            .iter()
            .map(|group| set_group_targets(aws, group, Some(own), machines)),
    )
    .await?;
    Ok(())
}

/// Returns the machines that all groups have and do not drain.
pub(crate) async fn registered(
    aws: &Aws,
    groups: &[String],
) -> Result<BTreeMap<String, TargetHealth>> {
    let groups = try_join_all(groups.iter().map(|group| registered_in(aws, group))).await?;
    let in_all = groups.into_iter().reduce(|first, second| {
        let in_both = first
            .into_iter()
            .filter_map(|(id, health)| match second.get(&id)? {
                TargetHealth::Healthy => Some((id, health)),
                TargetHealth::Unhealthy => Some((id, TargetHealth::Unhealthy)),
            });
        in_both.collect()
    });
    Ok(in_all.unwrap_or_default())
}

async fn registered_in(aws: &Aws, group: &str) -> Result<BTreeMap<String, TargetHealth>> {
    let targets = match describe(aws, group, identity).await {
        Err(failure) if failure.is(&["TargetGroupNotFound"]) => return Ok(BTreeMap::new()),
        targets => targets?,
    };
    let health = |target: &TargetHealthDescription| match target
        .target_health()
        .and_then(|health| health.state())
    {
        Some(TargetHealthStateEnum::Healthy) => TargetHealth::Healthy,
        _ => TargetHealth::Unhealthy,
    };
    Ok(targets
        .iter()
        .filter(|target| !is_draining(target))
        .filter_map(|target| Some((target_id(target)?.to_owned(), health(target))))
        .collect())
}

/// Sets the targets of one group. Without `own`, the caller owns all of them.
async fn set_group_targets(
    aws: &Aws,
    group: &str,
    own: Option<&[String]>,
    machines: &[String],
) -> Result<()> {
    let client = &aws.clients().elb;
    let object = format!("the targets of `{group}`");
    let health = describe(aws, group, Call::retry_not_found).await?;
    let desired: BTreeSet<&str> = machines.iter().map(String::as_str).collect();
    let is_own =
        |id: &str| desired.contains(id) || own.is_none_or(|own| own.iter().any(|own| own == id));
    let health: Vec<&TargetHealthDescription> = health
        .iter()
        .filter(|target| target_id(target).is_some_and(is_own))
        .collect();
    let actual: BTreeSet<&str> = health
        .iter()
        .copied()
        .filter(|target| !is_draining(target))
        .filter_map(target_id)
        .collect();
    let targets = |ids: Vec<&str>| -> Vec<TargetDescription> {
        ids.into_iter()
            .map(|id| TargetDescription::builder().id(id).build())
            .collect()
    };
    let missing = targets(desired.difference(&actual).copied().collect());
    let surplus = targets(actual.difference(&desired).copied().collect());
    if !missing.is_empty() {
        aws.call(
            Api::Elb,
            "elasticloadbalancing:RegisterTargets",
            object.as_str(),
        )
        // ELB rejects a machine that has just started.
        .retry_not_found()
        .retry_codes(&["InvalidTarget"])
        .send(|| {
            client
                .register_targets()
                .target_group_arn(group)
                .set_targets(Some(missing.clone()))
                .send()
        })
        .await?;
    }
    if !surplus.is_empty() {
        let deleted = aws
            .call(
                Api::Elb,
                "elasticloadbalancing:DeregisterTargets",
                object.as_str(),
            )
            .send(|| {
                client
                    .deregister_targets()
                    .target_group_arn(group)
                    .set_targets(Some(surplus.clone()))
                    .send()
            })
            .await;
        match deleted {
            Err(failure) if !failure.is(&["InvalidTarget"]) => return Err(Error::from(failure)),
            _ => {}
        }
    }
    // Also wait for targets that an earlier attempt has deregistered, because the caller may
    // terminate all of them next.
    let deregistered: BTreeSet<&str> = health
        .iter()
        .copied()
        .filter_map(target_id)
        .filter(|id| !desired.contains(id))
        .collect();
    if deregistered.is_empty() {
        Ok(())
    } else {
        wait_drained(aws, group, &deregistered).await
    }
}

/// Returns all targets of a group, including those that drain. `retries` adjusts the call.
async fn describe<'a>(
    aws: &'a Aws,
    group: &str,
    retries: fn(Call<'a>) -> Call<'a>,
) -> std::result::Result<Vec<TargetHealthDescription>, Failure> {
    let client = &aws.clients().elb;
    let call = aws.call(
        Api::Elb,
        "elasticloadbalancing:DescribeTargetHealth",
        format!("the targets of `{group}`"),
    );
    let response = retries(call)
        .send(|| {
            client
                .describe_target_health()
                .target_group_arn(group)
                .send()
        })
        .await?;
    Ok(response.target_health_descriptions.unwrap_or_default())
}

fn target_id(target: &TargetHealthDescription) -> Option<&str> {
    target.target()?.id()
}

fn is_draining(target: &TargetHealthDescription) -> bool {
    target.target_health().and_then(|health| health.state())
        == Some(&TargetHealthStateEnum::Draining)
}

/// Waits until deregistered targets are drained. Until then, the load balancer still sends them
/// traffic.
async fn wait_drained(aws: &Aws, group: &str, deregistered: &BTreeSet<&str>) -> Result<()> {
    let mut poll = Poll::frequent(DRAIN_TIMEOUT, Duration::from_secs(5));
    loop {
        let targets = describe(aws, group, identity).await?;
        let mut ids = targets.iter().filter_map(target_id);
        if !ids.any(|id| deregistered.contains(id)) {
            return Ok(());
        }
        if !poll.pause().await {
            tracing::warn!(group, "targets are still draining; continuing");
            return Ok(());
        }
    }
}
