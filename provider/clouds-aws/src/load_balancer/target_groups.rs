//! Target groups of load balancers.

use std::collections::BTreeMap;
use std::time::Duration;

use aws_sdk_elasticloadbalancingv2::types::{
    ProtocolEnum, TargetGroup, TargetGroupAttribute, TargetTypeEnum,
};
use clouds::{AnchorResource, Result};
use futures_util::future::try_join_all;

use super::ownership::Named;
use crate::call::Api;
use crate::client::Aws;
use crate::failure::{ignore_not_found, is_gone};
use crate::inventory::FRESH;
use crate::naming;
use crate::tags::{self, Tags};

/// Seconds between health checks.
const CHECK_INTERVAL: i32 = 10;
/// Timeout of a health check in seconds.
const CHECK_TIMEOUT: i32 = 5;
/// Number of consecutive results that change a target's status.
const CHECK_THRESHOLD: i32 = 2;
/// Seconds that connections to a deregistered target may last. The default of 300 would delay every
/// replacement.
const DEREGISTRATION_DELAY: &str = "30";
/// Attribute that starts each connection with a PROXY protocol header, also those of health checks.
const PROXY_PROTOCOL: &str = "proxy_protocol_v2.enabled";

/// A port of the load balancer and the port of its targets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Port {
    pub(crate) listener: u16,
    pub(crate) target: u16,
    /// Port that health checks connect to. Defaults to `target`.
    pub(crate) health_check: Option<u16>,
    /// Whether targets get the address of the client in a PROXY protocol header.
    pub(crate) proxy_protocol: bool,
}

impl Port {
    fn health_check_port(self) -> String {
        self.health_check
            .map_or_else(|| "traffic-port".to_owned(), |port| port.to_string())
    }

    fn attributes(self) -> [(&'static str, &'static str); 3] {
        [
            // Otherwise, a node could not reach itself through the load balancer.
            ("preserve_client_ip.enabled", "false"),
            ("deregistration_delay.timeout_seconds", DEREGISTRATION_DELAY),
            (
                PROXY_PROTOCOL,
                if self.proxy_protocol { "true" } else { "false" },
            ),
        ]
    }
}

fn has_health_check(group: &TargetGroup, port: Port) -> bool {
    group.health_check_port == Some(port.health_check_port())
        && group.health_check_protocol == Some(ProtocolEnum::Tcp)
        && group.health_check_interval_seconds == Some(CHECK_INTERVAL)
        && group.health_check_timeout_seconds == Some(CHECK_TIMEOUT)
        && group.healthy_threshold_count == Some(CHECK_THRESHOLD)
        && group.unhealthy_threshold_count == Some(CHECK_THRESHOLD)
}

/// Returns whether a target group has what [`ensure_target_group`] sets.
pub(super) async fn is_intact(aws: &Aws, group: &TargetGroup, port: Port) -> Result<bool> {
    let actual = attributes(aws, group.target_group_arn().unwrap_or_default())
        .await?
        .unwrap_or_default();
    let has_attribute =
        |(key, value): (&str, &str)| actual.get(key).is_some_and(|actual| actual == value);
    Ok(has_health_check(group, port) && port.attributes().into_iter().all(has_attribute))
}

/// Returns the name of the target group for a port. `prefix` makes it readable.
pub(crate) fn target_group_name(prefix: &str, port: Port, anchor: &AnchorResource) -> String {
    naming::load_balancer(prefix, &port.target.to_string(), &anchor.id)
}

/// Returns the provider's target group with this name in the VPC.
pub(crate) async fn target_group_by_name(
    aws: &Aws,
    vpc: &str,
    name: &str,
    max_age: Duration,
) -> Result<Option<TargetGroup>> {
    Ok(named(aws, vpc, name, max_age).await?.own())
}

/// Returns those of these target groups that exist, in the same order.
pub(crate) async fn target_groups_by_name(
    aws: &Aws,
    vpc: &str,
    names: &[String],
    max_age: Duration,
) -> Result<Vec<TargetGroup>> {
    let groups = try_join_all(
        names
            .iter()
            .map(|name| target_group_by_name(aws, vpc, name, max_age)),
    )
    .await?;
    Ok(groups.into_iter().flatten().collect())
}

async fn named(aws: &Aws, vpc: &str, name: &str, max_age: Duration) -> Result<Named<TargetGroup>> {
    let all = aws.target_groups(max_age).await?;
    let Some(group) = all
        .iter()
        .find(|group| group.target_group_name() == Some(name))
    else {
        return Ok(Named::Nothing);
    };
    Named::check(
        aws,
        group.clone(),
        group.target_group_arn().unwrap_or_default(),
        group.vpc_id().filter(|id| *id == vpc),
        max_age,
    )
    .await
}

/// Creates the target group, or finds it. Returns its ARN.
///
/// The health check is a TCP connection, because Talos responds to an unauthenticated `/readyz`
/// with 401.
pub(crate) async fn ensure_target_group(
    aws: &Aws,
    name: &str,
    port: Port,
    vpc: &str,
    tags: &Tags,
) -> Result<String> {
    let client = &aws.clients().elb;
    let object = format!("target group `{name}`");
    let health_check_port = port.health_check_port();
    let arn = if let Some(group) = named(aws, vpc, name, FRESH).await?.own_or_free()? {
        let arn = group.target_group_arn().unwrap_or_default().to_owned();
        if !has_health_check(&group, port) {
            aws.call(
                Api::Elb,
                "elasticloadbalancing:ModifyTargetGroup",
                object.as_str(),
            )
            .send(|| {
                client
                    .modify_target_group()
                    .target_group_arn(&arn)
                    .health_check_port(&health_check_port)
                    .health_check_protocol(ProtocolEnum::Tcp)
                    .health_check_interval_seconds(CHECK_INTERVAL)
                    .health_check_timeout_seconds(CHECK_TIMEOUT)
                    .healthy_threshold_count(CHECK_THRESHOLD)
                    .unhealthy_threshold_count(CHECK_THRESHOLD)
                    .send()
            })
            .await?;
        }
        arn
    } else {
        let created = aws
            .call(
                Api::Elb,
                "elasticloadbalancing:CreateTargetGroup",
                object.as_str(),
            )
            .retry_not_found()
            .retry_codes(&["InvalidVpc", "ValidationError"])
            .send(|| {
                client
                    .create_target_group()
                    .name(name)
                    .protocol(ProtocolEnum::Tcp)
                    .port(port.target.into())
                    .vpc_id(vpc)
                    .target_type(TargetTypeEnum::Instance)
                    .health_check_protocol(ProtocolEnum::Tcp)
                    .health_check_enabled(true)
                    .health_check_port(&health_check_port)
                    .health_check_interval_seconds(CHECK_INTERVAL)
                    .health_check_timeout_seconds(CHECK_TIMEOUT)
                    .healthy_threshold_count(CHECK_THRESHOLD)
                    .unhealthy_threshold_count(CHECK_THRESHOLD)
                    .set_tags(Some(tags::elb(tags)))
                    .send()
            })
            .await?;
        created
            .target_groups()
            .first()
            .and_then(|group| group.target_group_arn())
            .unwrap_or_default()
            .to_owned()
    };
    let attributes: Vec<TargetGroupAttribute> = port
        .attributes()
        .iter()
        .map(|(key, value)| {
            TargetGroupAttribute::builder()
                .key(*key)
                .value(*value)
                .build()
        })
        .collect();
    aws.call(
        Api::Elb,
        "elasticloadbalancing:ModifyTargetGroupAttributes",
        object,
    )
    .retry_not_found()
    .send(|| {
        client
            .modify_target_group_attributes()
            .target_group_arn(&arn)
            .set_attributes(Some(attributes.clone()))
            .send()
    })
    .await?;
    Ok(arn)
}

/// Returns whether a target group sends the PROXY protocol, or `None` if it does not exist.
pub(crate) async fn sends_proxy_protocol(aws: &Aws, arn: &str) -> Result<Option<bool>> {
    let attributes = attributes(aws, arn).await?;
    Ok(attributes.map(|all| all.get(PROXY_PROTOCOL).is_some_and(|value| value == "true")))
}

async fn attributes(aws: &Aws, arn: &str) -> Result<Option<BTreeMap<String, String>>> {
    let client = &aws.clients().elb;
    let call = aws.call(
        Api::Elb,
        "elasticloadbalancing:DescribeTargetGroupAttributes",
        format!("target group `{arn}`"),
    );
    let response = ignore_not_found(
        call.send(|| {
            client
                .describe_target_group_attributes()
                .target_group_arn(arn)
                .send()
        })
        .await,
    )?;
    Ok(response.map(|response| {
        response
            .attributes
            .into_iter()
            .flatten()
            .filter_map(|attribute| attribute.key.zip(attribute.value))
            .collect()
    }))
}

/// Deletes a target group. Returns `false` while a load balancer still uses it.
pub(crate) async fn delete_target_group(aws: &Aws, arn: &str) -> Result<bool> {
    let client = &aws.clients().elb;
    let call = aws.call(
        Api::Elb,
        "elasticloadbalancing:DeleteTargetGroup",
        format!("target group `{arn}`"),
    );
    is_gone(
        call.send(|| client.delete_target_group().target_group_arn(arn).send())
            .await,
    )
}
