//! The rules that controllers add to the nodes' security group for the load balancers of Services.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use aws_sdk_ec2::types::SecurityGroup;
use clouds::{AnchorResource, Result};

use crate::client::Aws;
use crate::inventory::CACHED;
use crate::security_group::{self, ExistingRule, Rule, Source};
use crate::{naming, tags};

/// Starts of descriptions: `aws_loadbalancer.go` in kubernetes/cloud-provider-aws, and
/// `networking_manager.go` in kubernetes-sigs/aws-load-balancer-controller.
const DESCRIPTIONS: [&str; 2] = [
    "kubernetes.io/rule/nlb/",
    "elbv2.k8s.aws/targetGroupBinding",
];
/// The AWS Load Balancer Controller's tag with the ID of the cluster.
const CONTROLLER_TAG: &str = "elbv2.k8s.aws/cluster";
const NODE_PORTS: RangeInclusive<i32> = 30000..=32767;
const KUBE_PROXY_HEALTH_PORT: i32 = 10256;

/// Returns whether a rule allows only the traffic that a Service needs. Its description alone
/// proves nothing, because anyone can write one.
pub(super) fn is_for_node_ports(existing: &ExistingRule) -> bool {
    let is_needed = match (existing.rule.protocol.as_str(), existing.rule.ports) {
        // ICMP's "fragmentation needed".
        ("icmp", Some((3, 4)))
        | ("tcp", Some((KUBE_PROXY_HEALTH_PORT, KUBE_PROXY_HEALTH_PORT))) => true,
        ("tcp" | "udp", Some((first, last))) => {
            NODE_PORTS.contains(&first) && NODE_PORTS.contains(&last)
        }
        _ => false,
    };
    is_needed
        && existing
            .description
            .as_ref()
            .is_some_and(|text| DESCRIPTIONS.iter().any(|start| text.starts_with(start)))
}

/// Returns the rules for node ports, and those for the security groups of controllers.
pub(super) async fn list(
    aws: &Aws,
    anchor: &AnchorResource,
    nodes: &SecurityGroup,
) -> Result<BTreeSet<Rule>> {
    let cluster_tag = tags::kubernetes_cluster(&anchor.scope, &anchor.name);
    let cluster_id = naming::cluster_name(&anchor.scope, &anchor.name);
    let is_of_controller = |group: &SecurityGroup| {
        let tags = tags::from_ec2(group.tags());
        !tags.contains_key(tags::CLUSTER)
            && (tags.contains_key(&cluster_tag) || tags.get(CONTROLLER_TAG) == Some(&cluster_id))
    };
    let groups = aws.all_security_groups(CACHED).await?;
    let sources: Vec<Source> = groups
        .iter()
        .filter(|group| is_of_controller(group))
        .filter_map(|group| group.group_id.clone().map(Source::Group))
        .collect();
    let mut rules = security_group::rules(nodes);
    rules.retain(|existing| is_for_node_ports(existing) || sources.contains(&existing.rule.source));
    Ok(rules.into_iter().map(|existing| existing.rule).collect())
}
