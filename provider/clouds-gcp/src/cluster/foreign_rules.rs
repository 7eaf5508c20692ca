//! Foreign firewall rules that let traffic reach the nodes. An apply disables those that target the
//! nodes. A rule without targets is only reported, because other instances may depend on it.

use clouds::ResourceKind::Cluster;
use clouds::{MachineRole, Result};
use google_cloud_compute_v1::model::Firewall;
use google_cloud_compute_v1::model::firewall::Direction;

use super::firewall::Rules;
use crate::anchors::{self, Anchor};
use crate::client::Gcp;
use crate::compute::Location::Global;
use crate::compute::{CACHED, Kind, change, path_of};
use crate::identity::account;
use crate::machines::template::role_tag;

fn opens_network(cloud: &Gcp, cluster: &Anchor, rule: &Firewall) -> bool {
    rule.network.as_deref().map(path_of) == Some(&cluster.data.network.path(cloud))
        && rule.direction != Some(Direction::Egress)
        && rule.disabled != Some(true)
        && !rule.allowed.is_empty()
}

fn targets_nodes(cloud: &Gcp, cluster: &Anchor, rule: &Firewall) -> bool {
    let id = &cluster.data.id;
    let has_role = |role| {
        rule.target_tags.contains(&role_tag(id, role))
            || account::recorded(cloud, cluster).is_some_and(|state| {
                rule.target_service_accounts
                    .contains(&state.identity(role).name)
            })
    };
    rule.target_tags.contains(id)
        || has_role(MachineRole::ControlPlane)
        || has_role(MachineRole::Worker)
}

/// Returns the names of the rules that open all instances of the network.
pub(super) async fn shared(cloud: &Gcp, cluster: &Anchor) -> Result<Vec<String>> {
    let mut rules = cloud.compute.list::<Firewall>(&Global, CACHED).await?;
    rules.retain(|rule| {
        opens_network(cloud, cluster, rule)
            && rule.target_tags.is_empty()
            && rule.target_service_accounts.is_empty()
    });
    // An own rule that has lost its targets is drift, which the apply repairs.
    if !rules.is_empty() {
        let own = Rules { cloud, cluster }.expected().await?;
        rules.retain(|rule| !is_among(rule, &own));
    }
    Ok(rules.iter().map(|rule| rule.name().to_owned()).collect())
}

fn is_among(rule: &Firewall, expected: &[(Firewall, bool)]) -> bool {
    let mut expected = expected.iter();
    expected.any(|(own, _)| (own.name(), own.owner()) == (rule.name(), rule.owner()))
}

async fn list(cloud: &Gcp, cluster: &Anchor) -> Result<Vec<Firewall>> {
    let mut rules = cloud.compute.list::<Firewall>(&Global, CACHED).await?;
    rules.retain(|rule| opens_network(cloud, cluster, rule) && targets_nodes(cloud, cluster, rule));
    // Each cluster repairs its own rules. Disabling one would cut off its nodes.
    for cluster in &anchors::list(cloud, Cluster, CACHED).await? {
        if rules
            .iter()
            .any(|rule| rule.name().starts_with(&cluster.data.id))
        {
            let own = Rules { cloud, cluster }.expected().await?;
            rules.retain(|rule| !is_among(rule, &own));
        }
    }
    Ok(rules)
}

pub(super) async fn drift(cloud: &Gcp, cluster: &Anchor) -> Result<Vec<String>> {
    let rules = list(cloud, cluster).await?;
    Ok(rules
        .iter()
        .map(|rule| {
            format!(
                "the foreign firewall rule `{}` opens the nodes, so the apply disables it",
                rule.name()
            )
        })
        .collect())
}

pub(super) async fn disable(cloud: &Gcp, cluster: &Anchor) -> Result<()> {
    for rule in list(cloud, cluster).await? {
        let name = rule.name();
        let body = rule.clone().set_disabled(true);
        change!(
            cloud.compute,
            "compute.firewalls.update",
            name,
            Firewalls.update().set_firewall(name).set_body(body)
        )?;
    }
    Ok(())
}
