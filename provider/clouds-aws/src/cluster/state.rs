//! The actual state of a cluster, and how it differs from what every cluster has.

use std::time::Duration;

use clouds::{AnchorResource, ClusterState, Machine, MachineStatus, ResourceKind, Result};

use super::api::{KUBERNETES_API_PORT, PORTS, TALOS_API_PORT, balancer_name, target_group_names};
use super::firewall::{extra_rules, is_ingress};
use super::instances;
use crate::client::Aws;
use crate::inventory::CACHED;
use crate::security_group;
use crate::{anchors, integration, load_balancer, naming, tags, token_issuer};

/// Looks up an anchor by its ID, and returns the state of its cluster.
pub(crate) async fn read(aws: &Aws, id: &str, max_age: Duration) -> Result<Option<ClusterState>> {
    let Some(anchor) = anchors::find(aws, ResourceKind::Cluster, id, max_age).await? else {
        return Ok(None);
    };
    let (mut state, integration_drift) = tokio::try_join!(
        describe(aws, &anchor, max_age),
        integration::drift(aws, &anchor, max_age)
    )?;
    state.drift.extend(integration_drift);
    state
        .drift
        .extend(super::groups::drift(aws, &anchor, max_age).await?);
    Ok(Some(state))
}

/// Returns the name of the API load balancer. Unlike [`describe`], it lists no instances.
pub(crate) async fn api_address(aws: &Aws, anchor: &AnchorResource) -> Result<Option<String>> {
    let name = balancer_name(anchor);
    let balancer = load_balancer::by_name(aws, anchors::vpc_id(anchor), &name, CACHED).await?;
    Ok(balancer.and_then(|balancer| balancer.dns_name))
}

/// Returns the state of a cluster whose anchor is known.
pub(crate) async fn describe(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<ClusterState> {
    let name = balancer_name(anchor);
    let target_group_names = target_group_names(anchor);
    let (groups, balancer, existing, instances) = tokio::try_join!(
        aws.security_groups(max_age),
        load_balancer::by_name(aws, anchors::vpc_id(anchor), &name, max_age),
        load_balancer::target_groups_by_name(
            aws,
            anchors::vpc_id(anchor),
            &target_group_names,
            max_age
        ),
        instances::of_cluster(aws, &anchor.id, &anchor.scope, &anchor.name, max_age),
    )?;
    let nodes = groups
        .iter()
        .find(|group| group.group_id() == Some(anchor.id.as_str()));
    let vpc = nodes.and_then(|group| group.vpc_id());
    let api_name = naming::api_security_group(&anchor.scope, &anchor.name);
    let api = groups
        .iter()
        .find(|group| group.vpc_id() == vpc && group.group_name() == Some(api_name.as_str()));
    let api_id = api.and_then(|group| group.group_id()).unwrap_or_default();

    let mut drift = Vec::new();
    if api.is_none() {
        drift.push("the security group of the API load balancer is missing".to_owned());
    }
    if balancer.is_none() {
        drift.push("the API load balancer is missing".to_owned());
    }
    if existing
        .iter()
        .filter(|group| !group.load_balancer_arns().is_empty())
        .count()
        < PORTS.len()
    {
        drift.push("the API load balancer has no listener or target group for a port".to_owned());
    }
    let talos = api.map_or_default(|group| security_group::allowed_cidrs(group, TALOS_API_PORT));
    Ok(ClusterState {
        anchor_id: anchor.id.clone(),
        api_firewall_id: api_id.to_owned(),
        api_load_balancer_id: balancer
            .as_ref()
            .map_or_default(load_balancer::arn_of)
            .to_owned(),
        public_api: balancer.as_ref().map(load_balancer::is_public),
        api_address: balancer
            .as_ref()
            .and_then(|b| b.dns_name())
            .unwrap_or_default()
            .to_owned(),
        internal_api_address: None,
        talos_api_address: None,
        node_cidr: None,
        host_memory_mib: None,
        api_target_group_ids: existing
            .iter()
            .filter_map(|group| group.target_group_arn())
            .map(str::to_owned)
            .collect(),
        kubernetes_api_allowed_cidrs: api
            .map_or_default(|group| security_group::allowed_cidrs(group, KUBERNETES_API_PORT)),
        talos_api_allowed_cidrs: talos,
        firewall_rules: nodes.map_or_default(extra_rules),
        allows_ingress: nodes.is_some_and(|nodes| {
            security_group::rules(nodes)
                .iter()
                .any(|it| is_ingress(&it.rule, None))
        }),
        token_issuer: token_issuer::recorded(aws, anchor).await?,
        integration: integration::recorded(anchor),
        tags: tags::user_tags(&anchor.tags),
        drift,
        copies: instances
            .copies
            .iter()
            .filter(|copy| copy.status != MachineStatus::Terminated)
            .map(Machine::as_copy)
            .collect(),
        shared_rules: Vec::new(),
    })
}
