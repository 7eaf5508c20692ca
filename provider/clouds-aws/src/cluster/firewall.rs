//! Inbound rules of the nodes and of the API load balancer.
//!
//! Allowed to reach the nodes:
//! - nodes of the same cluster: everything
//! - the API load balancer: ports 6443 and 50000. Client addresses are not preserved, so its
//!   security group is the source.
//! - `talos_api_allowed_cidrs`: port 50000, because upgrades and resets must address a specific
//!   node
//! - the region's ingress load balancer: its two node ports
//! - `firewall_rules`, and the load balancers of Services ([`service_rules`])
//!
//! Allowed to reach the API load balancer: the CIDR blocks for each API, and the nodes. If it has a
//! public address, nodes connect from their own public addresses or those of NAT gateways
//! ([`nodes_to_api`]).

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use aws_sdk_ec2::types::SecurityGroup;
use clouds::{
    AnchorResource, ClusterSpec, ClusterState, Error, FirewallRules, PortRange, RegionState,
    ResourceKind, Result,
};
use ipnet::Ipv4Net;

use super::api::{KUBERNETES_API_PORT, PORTS, TALOS_API_PORT, balancer_name};
use super::nodes_to_api::{self, Others};
use super::{machines, service_rules};
use crate::client::Aws;
use crate::inventory::FRESH;
use crate::security_group::{self, ExistingRule, Rule, Source};
use crate::{anchors, load_balancer, naming};

/// Node ports behind the ingress load balancer.
pub(super) const INGRESS_NODE_PORTS: [u16; 2] = [30080, 30443];
// The plan counts the rules with this number.
const _: () = assert!(clouds::aws::NODE_RULES == 1 + PORTS.len() + INGRESS_NODE_PORTS.len());

/// Returns the rules for the API load balancer, except for those of public addresses of nodes.
pub(crate) fn api_rules(spec: &ClusterSpec, nodes: &str) -> BTreeSet<Rule> {
    // A load balancer without a public address sees the private ones of the nodes, which a rule for
    // their group matches.
    let from_nodes = (!spec.public_api).then(|| Rule::group(KUBERNETES_API_PORT, nodes));
    Rule::from_cidrs(KUBERNETES_API_PORT, &spec.kubernetes_api_allowed_cidrs)
        .chain(Rule::from_cidrs(
            TALOS_API_PORT,
            &spec.talos_api_allowed_cidrs,
        ))
        .chain(from_nodes)
        .collect()
}

/// Returns the rules for the nodes, without those for ingress.
pub(crate) fn node_rules(spec: &ClusterSpec, nodes: &str, api: &str) -> BTreeSet<Rule> {
    let mut rules: BTreeSet<Rule> =
        Rule::from_cidrs(TALOS_API_PORT, &spec.talos_api_allowed_cidrs).collect();
    rules.insert(Rule::all_from_group(nodes));
    for (ports, cidrs) in &spec.firewall_rules {
        rules.extend(cidrs.iter().map(|cidr| Rule::range(*ports, *cidr)));
    }
    rules.extend(PORTS.iter().map(|port| Rule::group(port.target, api)));
    rules
}

/// Returns the rules of the nodes that `firewall_rules` can express, except those of Services.
pub(super) fn extra_rules(nodes: &SecurityGroup) -> FirewallRules {
    let mut rules = FirewallRules::new();
    for existing in security_group::rules(nodes) {
        if let Rule {
            protocol,
            ports: Some((first, last)),
            source: Source::Cidr(cidr),
        } = &existing.rule
            && let Ok(ports) = PortRange::new(protocol, (*first).into(), (*last).into())
            && !service_rules::is_for_node_ports(&existing)
        {
            rules.entry(ports).or_default().insert(*cidr);
        }
    }
    rules
}

/// Updates the rules of the API load balancer. Adds missing rules for nodes before it revokes CIDR
/// blocks of the user, so that nodes stay connected.
pub(crate) async fn sync_api_rules(
    aws: &Aws,
    anchor: &AnchorResource,
    api: &SecurityGroup,
    desired: &BTreeSet<Rule>,
    cidrs: &[Ipv4Net],
) -> Result<()> {
    let addresses: Vec<Ipv4Addr> = machines::list(aws, &anchor.id, FRESH)
        .await?
        .into_iter()
        .filter_map(|machine| machine.public_ip)
        .collect();
    nodes_to_api::sync(
        aws,
        anchor,
        api,
        &node_address_rules(cidrs, &addresses),
        Others::Keep,
    )
    .await?;

    let description = |rule: &Rule| {
        if matches!(rule.source, Source::Group(_)) {
            "nodes"
        } else {
            rule_description(rule)
        }
    };
    security_group::sync(aws, api, desired, description, |_| true).await
}

/// Allows these addresses of a region's NAT gateways to reach the public API load balancers of its
/// clusters.
pub(crate) async fn allow_nat_gateways(
    aws: &Aws,
    region: &AnchorResource,
    addresses: &[Ipv4Addr],
    others: Others,
) -> Result<()> {
    for cluster in anchors::clusters(aws, FRESH)
        .await?
        .iter()
        .filter(|cluster| cluster.scope == region.scope)
    {
        let balancer =
            load_balancer::by_name(aws, anchors::vpc_id(region), &balancer_name(cluster), FRESH)
                .await?;
        let name = naming::api_security_group(&cluster.scope, &cluster.name);
        let api = security_group::by_name(aws, anchors::vpc_id(region), &name, FRESH).await?;
        let (Some(_), Some(api)) = (balancer.filter(load_balancer::is_public), api) else {
            continue;
        };
        let desired = node_address_rules(
            &security_group::allowed_cidrs(&api, KUBERNETES_API_PORT),
            addresses,
        );
        nodes_to_api::sync(aws, cluster, &api, &desired, others).await?;
    }
    Ok(())
}

/// Allows nodes to reach the API load balancer from these public addresses, and from no others.
pub(crate) async fn allow_nodes(
    aws: &Aws,
    cluster: &ClusterState,
    addresses: &[Ipv4Addr],
) -> Result<()> {
    let id = cluster.api_firewall_id.as_str();
    let api = security_group::by_id(aws, id, FRESH).await?;
    let anchor = anchors::find(aws, ResourceKind::Cluster, &cluster.anchor_id, FRESH).await?;
    let (Some(api), Some(anchor)) = (api, anchor) else {
        return Err(Error::NotFound {
            object: format!("security group `{id}` of the API load balancer"),
            message: "it was deleted during this run. Plan again".to_owned(),
        });
    };
    let desired = node_address_rules(
        &security_group::allowed_cidrs(&api, KUBERNETES_API_PORT),
        addresses,
    );
    nodes_to_api::sync(aws, &anchor, &api, &desired, Others::Revoke).await
}

/// Returns rules for the node addresses that no CIDR block of the user covers.
pub(crate) fn node_address_rules(
    allowed_cidrs: &[Ipv4Net],
    addresses: &[Ipv4Addr],
) -> BTreeSet<Rule> {
    let uncovered: Vec<Ipv4Net> = addresses
        .iter()
        .filter(|address| !allowed_cidrs.iter().any(|cidr| cidr.contains(*address)))
        .map(|a| Ipv4Net::from(*a))
        .collect();
    Rule::from_cidrs(KUBERNETES_API_PORT, &uncovered).collect()
}

/// Returns the description of a rule in EC2.
fn rule_description(rule: &Rule) -> &'static str {
    match (rule.port(), &rule.source) {
        (None, Source::Group(_)) => "within the cluster",
        (Some(KUBERNETES_API_PORT), Source::Group(_)) => "Kubernetes API by the load balancer",
        (Some(KUBERNETES_API_PORT), Source::Cidr(_)) => "Kubernetes API",
        (Some(TALOS_API_PORT), Source::Group(_)) => "Talos API by the load balancer",
        (Some(TALOS_API_PORT), Source::Cidr(_)) => "Talos API",
        (_, Source::Group(_)) => "ingress",
        _ => "firewall_rules",
    }
}

/// Updates the rules of the nodes, except those for the load balancers of the ingress and Services.
pub(crate) async fn sync_node_rules(
    aws: &Aws,
    anchor: &AnchorResource,
    nodes: &SecurityGroup,
    desired: &BTreeSet<Rule>,
    ingress: Option<&str>,
) -> Result<()> {
    // An older list could lack the group of a new Service, whose rule would be revoked.
    aws.caches().all_security_groups.invalidate();
    let of_services = service_rules::list(aws, anchor, nodes).await?;
    let is_revocable = |existing: &ExistingRule| {
        !of_services.contains(&existing.rule) && !is_ingress(&existing.rule, ingress)
    };
    security_group::sync(aws, nodes, desired, rule_description, is_revocable).await
}

/// Returns whether the rule allows this security group, or any if `None`, to reach the ingress node
/// ports.
pub(super) fn is_ingress(rule: &Rule, group: Option<&str>) -> bool {
    rule.port()
        .is_some_and(|port| INGRESS_NODE_PORTS.contains(&port))
        && matches!(&rule.source, Source::Group(source) if group.is_none_or(|group| group == source))
}

/// Allows or denies the region's ingress load balancer to reach its node ports.
pub(crate) async fn allow_ingress(
    aws: &Aws,
    cluster: &ClusterState,
    region: &RegionState,
    allow: bool,
) -> Result<()> {
    let Some(ingress) = region
        .ingress
        .as_ref()
        .filter(|ingress| !ingress.firewall_id.is_empty())
    else {
        return Ok(());
    };
    let Some(nodes) = security_group::by_id(aws, &cluster.anchor_id, FRESH).await? else {
        if !allow {
            return Ok(());
        }
        return Err(Error::NotFound {
            object: format!("security group `{}`", cluster.anchor_id),
            message: "the cluster was deleted during this run. Plan again".to_owned(),
        });
    };
    let rules: BTreeSet<Rule> = INGRESS_NODE_PORTS
        .iter()
        .map(|port| Rule::group(*port, &ingress.firewall_id))
        .collect();
    if allow {
        security_group::sync(
            aws,
            &nodes,
            &rules,
            rule_description,
            security_group::revoke_none,
        )
        .await
    } else {
        let existing = security_group::rules(&nodes);
        let revoked: Vec<&ExistingRule> = existing
            .iter()
            .filter(|existing_rule| rules.contains(&existing_rule.rule))
            .collect();
        security_group::revoke(aws, &cluster.anchor_id, &revoked).await
    }
}

/// Returns whether the region's ingress load balancer may reach the node ports, which means that
/// the workers are its targets.
pub(crate) async fn serves_ingress(
    aws: &Aws,
    id: &str,
    region: &RegionState,
    max_age: Duration,
) -> Result<bool> {
    let Some(ingress) = &region.ingress else {
        return Ok(false);
    };
    let nodes = security_group::by_id(aws, id, max_age).await?;
    let allows_ingress = |group| {
        security_group::rules(&group)
            .iter()
            .any(|existing| is_ingress(&existing.rule, Some(&ingress.firewall_id)))
    };
    Ok(nodes.is_some_and(allows_ingress))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adds_rules_for_uncovered_nodes_only() {
        let cidrs = |texts: &[&str]| {
            texts
                .iter()
                .map(|text| text.parse().unwrap())
                .collect::<Vec<Ipv4Net>>()
        };
        let nodes = [
            "203.0.113.7".parse().unwrap(),
            "198.51.100.9".parse().unwrap(),
        ];
        assert_eq!(
            node_address_rules(&cidrs(&["0.0.0.0/0"]), &nodes),
            BTreeSet::new()
        );
        let rules: Vec<Rule> = node_address_rules(&cidrs(&["198.51.100.0/24"]), &nodes)
            .into_iter()
            .collect();
        assert_eq!(
            rules,
            Rule::from_cidrs(KUBERNETES_API_PORT, &cidrs(&["203.0.113.7/32"])).collect::<Vec<_>>()
        );
    }
}
