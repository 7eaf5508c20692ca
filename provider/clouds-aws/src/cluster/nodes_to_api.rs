//! Lets nodes reach the API load balancer from their public addresses.
//!
//! Its name resolves to public addresses, also for the nodes. A rule with a security group as
//! source only matches private addresses (EC2 user guide, "Security group rules"), so each node
//! needs a rule. They are in groups of their own, because a group can have 60 rules (VPC user
//! guide, "Amazon VPC quotas").

use std::collections::BTreeSet;

use aws_sdk_ec2::types::SecurityGroup;
use clouds::aws::{MAX_NODE_GROUPS, MAX_NODES, MAX_RULES};
use clouds::{AnchorResource, Error, Result};

use super::api::balancer_name;
use crate::client::Aws;
use crate::inventory::FRESH;
use crate::security_group::{self, ExistingRule, Rule};
use crate::{load_balancer, naming, tags};

/// Description of the rules.
const DESCRIPTION: &str = "a node by its public address";

/// What happens to the rules of other addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Others {
    Keep,
    Revoke,
}

/// Returns the groups with rules for nodes, sorted by number.
pub(crate) fn groups(
    all: &[SecurityGroup],
    anchor: &AnchorResource,
    vpc: Option<&str>,
) -> Vec<SecurityGroup> {
    let name = |number| naming::nodes_to_api_group(&anchor.scope, &anchor.name, number);
    let find = |name: String| {
        all.iter()
            .find(|group| group.vpc_id() == vpc && group.group_name() == Some(name.as_str()))
            .cloned()
    };
    (1..=MAX_NODE_GROUPS)
        .filter_map(|number| find(name(number)))
        .collect()
}

/// Adds the missing rules, in new groups if necessary, and makes the load balancer use the groups.
pub(crate) async fn sync(
    aws: &Aws,
    anchor: &AnchorResource,
    api: &SecurityGroup,
    desired: &BTreeSet<Rule>,
    others: Others,
) -> Result<()> {
    let vpc = api.vpc_id().unwrap_or_default();
    let mut groups = groups(&aws.security_groups(FRESH).await?, anchor, api.vpc_id());
    if groups.is_empty() && desired.is_empty() {
        return Ok(());
    }
    let mut rules: Vec<Vec<ExistingRule>> = groups.iter().map(security_group::rules).collect();
    if others == Others::Revoke {
        // Revoke the rules of nodes that no longer exist first, which makes room for new rules.
        for (group, rules) in groups.iter().zip(&mut rules) {
            let unwanted: Vec<&ExistingRule> = rules
                .iter()
                .filter(|existing| !desired.contains(&existing.rule))
                .collect();
            security_group::revoke(aws, group.group_id().unwrap_or_default(), &unwanted).await?;
            rules.retain(|existing| desired.contains(&existing.rule));
        }
    }
    let exists = |rule: &&Rule| {
        rules
            .iter()
            .flatten()
            .any(|existing| existing.rule == **rule)
    };
    let missing: Vec<Rule> = desired
        .iter()
        .filter(|rule| !exists(rule))
        .cloned()
        .collect();
    let used: Vec<usize> = rules.iter().map(Vec::len).collect();
    let Some(additions) = distribute(&used, missing.len()) else {
        return Err(Error::Failed {
            operation: "ec2:AuthorizeSecurityGroupIngress",
            object: format!("the API load balancer of cluster `{}`", anchor.name),
            message: format!(
                "with `kubernetes_api_allowed_cidrs`, a cluster can have at most {MAX_NODES} \
                 nodes. Use fewer nodes, or allow `0.0.0.0/0`"
            ),
        });
    };
    let mut missing = missing.into_iter();
    for (index, count) in additions.into_iter().enumerate() {
        let added: BTreeSet<Rule> = missing.by_ref().take(count).collect();
        if index == groups.len() {
            let display = format!(
                "{}-api-nodes-{}",
                naming::cluster_name(&anchor.scope, &anchor.name),
                index + 1
            );
            // Leave out the cluster's Kubernetes tag. With it, the cluster's controllers could
            // change this security group.
            let mut user_tags = tags::user_tags(&anchor.tags);
            user_tags.remove(&tags::kubernetes_cluster(&anchor.scope, &anchor.name));
            let tags = tags::of_cluster(&anchor.scope, &anchor.name, &display, &user_tags);
            let name = naming::nodes_to_api_group(&anchor.scope, &anchor.name, index + 1);
            groups.push(
                security_group::ensure(
                    aws,
                    vpc,
                    &name,
                    "Nodes that use the API load balancer",
                    &tags,
                )
                .await?,
            );
        }
        if let Some(group) = groups.get(index) {
            security_group::sync(
                aws,
                group,
                &added,
                |_| DESCRIPTION,
                security_group::revoke_none,
            )
            .await?;
        }
    }
    let ids: Vec<String> = [api]
        .into_iter()
        .chain(&groups)
        .filter_map(|group| group.group_id().map(str::to_owned))
        .collect();
    match load_balancer::by_name(aws, vpc, &balancer_name(anchor), FRESH).await? {
        Some(balancer) => load_balancer::set_security_groups(aws, &balancer, &ids).await,
        // A new load balancer gets all groups on creation.
        None => Ok(()),
    }
}

/// Distributes new rules over the groups with room, and over new groups. `used` has the number of
/// rules in each existing group. Returns the number of new rules for each group, or `None` if there
/// is not enough room.
fn distribute(used: &[usize], count: usize) -> Option<Vec<usize>> {
    let mut remaining = count;
    let mut additions = Vec::new();
    for index in 0..MAX_NODE_GROUPS {
        if remaining == 0 {
            break;
        }
        let added = MAX_RULES
            .saturating_sub(used.get(index).copied().unwrap_or_default())
            .min(remaining);
        additions.push(added);
        remaining -= added;
    }
    (remaining == 0).then_some(additions)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distributes_rules_over_groups_with_room() {
        assert_eq!(distribute(&[], 0), Some(vec![]));
        assert_eq!(distribute(&[], 5), Some(vec![5]));
        assert_eq!(distribute(&[58], 5), Some(vec![2, 3]));
        assert_eq!(distribute(&[60, 10], 60), Some(vec![0, 50, 10]));
        assert_eq!(distribute(&[], MAX_NODES), Some(vec![60, 60, 60, 60]));
        assert_eq!(distribute(&[1], MAX_NODES), None);
    }
}
