//! Out-of-band changes to a load balancer, its listeners and its target groups.

use std::collections::BTreeSet;

use aws_sdk_elasticloadbalancingv2::types::LoadBalancer;
use clouds::Result;

use super::listeners;
use super::target_groups::{self, Port};
use crate::call::Api;
use crate::client::Aws;
use crate::failure::ignore_not_found;
use crate::inventory::CACHED;

/// Cross-zone load balancing. Without it, the address in a zone that has no healthy target refuses
/// connections.
pub(super) const CROSS_ZONE: (&str, &str) = ("load_balancing.cross_zone.enabled", "true");

async fn crosses_zones(aws: &Aws, arn: &str) -> Result<bool> {
    let request = aws
        .clients()
        .elb
        .describe_load_balancer_attributes()
        .load_balancer_arn(arn);
    let call = aws.call(
        Api::Elb,
        "elasticloadbalancing:DescribeLoadBalancerAttributes",
        format!("`{arn}`"),
    );
    let response = ignore_not_found(call.send(|| request.clone().send()).await)?;
    Ok(response.is_some_and(|response| {
        response
            .attributes()
            .iter()
            .any(|it| it.key().zip(it.value()) == Some(CROSS_ZONE))
    }))
}

/// Returns the out-of-band changes to a load balancer. `target_groups` has the ARNs of the target
/// groups that exist.
pub(crate) async fn drift(
    aws: &Aws,
    balancer: &LoadBalancer,
    security_groups: &[String],
    ports: &[Port],
    target_groups: &[String],
) -> Result<Vec<String>> {
    let arn = balancer.load_balancer_arn().unwrap_or_default();
    let (crosses_zones, mut listeners, groups) = tokio::try_join!(
        crosses_zones(aws, arn),
        listeners::list(aws, arn),
        aws.target_groups(CACHED)
    )?;
    let mut drift = Vec::new();
    if !crosses_zones {
        drift.push(format!("`{arn}` does not balance across zones"));
    }
    if BTreeSet::from_iter(balancer.security_groups()) != BTreeSet::from_iter(security_groups) {
        drift.push(format!("`{arn}` has other security groups"));
    }
    let has_all_ports = listeners.len() == ports.len();
    for group in groups.iter() {
        let own = group
            .target_group_arn
            .as_ref()
            .filter(|arn| target_groups.contains(arn));
        let port = ports
            .iter()
            .find(|port| group.port == Some(port.target.into()));
        let (Some(arn), Some(port)) = (own, port) else {
            continue;
        };
        listeners.retain(|listener| !listeners::forwards(listener, *port, arn));
        if !target_groups::is_intact(aws, group, *port).await? {
            drift.push(format!("`{arn}` has other settings"));
        }
    }
    if !has_all_ports || !listeners.is_empty() {
        drift.push(format!("`{arn}` has other listeners"));
    }
    Ok(drift)
}
