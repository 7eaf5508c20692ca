//! Cloud Armor policies, which limit the clients of public load balancers. Firewall rules see only
//! Google's proxies.
//!
//! A policy costs money, so a port that is open to everyone has none.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use clouds::Result;
use google_cloud_compute_v1::model::{
    BackendService, SecurityPolicy, SecurityPolicyReference, SecurityPolicyRule,
    SecurityPolicyRuleMatcher, SecurityPolicyRuleMatcherConfig,
};
use ipnet::Ipv4Net;

use super::parts::{Balancer, Port};
use crate::compute::{Compute, Kind, Location, change, is_like, last_segment};
use crate::failure::if_exists;

const RANGES_PER_RULE: usize = 10;
/// Priority of the provider's first rule. It leaves room for the user's own rules that deny.
const FIRST_PRIORITY: i32 = 1000;
// Descriptions of the rules.
const CLIENTS: &str = "allowed CIDR blocks";
const NODES: &str = "public addresses of nodes";

fn rule(priority: i32, action: &str, ranges: &[String]) -> SecurityPolicyRule {
    let config = SecurityPolicyRuleMatcherConfig::new().set_src_ip_ranges(ranges);
    let matcher = SecurityPolicyRuleMatcher::new()
        .set_versioned_expr("SRC_IPS_V1")
        .set_config(config);
    SecurityPolicyRule::new()
        .set_priority(priority)
        .set_action(action)
        .set_match(matcher)
        .set_preview(false)
}

/// TCP proxies take `deny` without a status (`gcloud compute security-policies rules create`).
fn default_rule() -> SecurityPolicyRule {
    rule(i32::MAX, "deny", &["*".to_owned()])
}

/// Returns whom a rule allows. What is not a list of IPv4 ranges counts as everyone.
fn allowed_by(rule: &SecurityPolicyRule) -> Vec<Ipv4Net> {
    if rule.preview == Some(true)
        || rule
            .action
            .as_ref()
            .is_some_and(|action| action.starts_with("deny"))
    {
        return Vec::new();
    }
    let parse = |range: &String| {
        range
            .parse()
            .or_else(|_| range.parse::<Ipv4Addr>().map(Ipv4Net::from))
            .unwrap_or_default()
    };
    let config = rule
        .r#match
        .as_ref()
        .and_then(|matcher| matcher.config.as_ref());
    config.map_or_else(
        || vec![Ipv4Net::default()],
        |config| config.src_ip_ranges.iter().map(parse).collect(),
    )
}

/// Returns whether one of the provider's rules was changed so that it allows no one. If it stayed,
/// it would count as the user's rule, and hide the rule that replaces it.
fn is_inverted(rule: &SecurityPolicyRule) -> bool {
    matches!(rule.description.as_deref(), Some(CLIENTS | NODES)) && allowed_by(rule).is_empty()
}

/// Returns the rules for nodes if `purpose` is [`NODES`], and all other rules otherwise.
fn rules<'p>(policy: &'p SecurityPolicy, purpose: &str) -> Vec<&'p SecurityPolicyRule> {
    policy
        .rules
        .iter()
        .filter(|rule| (rule.description.as_deref() == Some(NODES)) == (purpose == NODES))
        .collect()
}

/// Adds rules before it removes any, so that no client that stays allowed is refused in between.
async fn set_rules(
    compute: &Compute,
    policy: &SecurityPolicy,
    purpose: &str,
    desired: &[Ipv4Net],
) -> Result<()> {
    let name = policy.name();
    let call = "compute.securityPolicies.update";
    let mut missing: BTreeSet<Ipv4Net> = desired.iter().copied().collect();
    let mut outdated: Vec<i32> = Vec::new();
    for rule in rules(policy, purpose) {
        let allowed = allowed_by(rule);
        if !is_inverted(rule) && allowed.iter().all(|cidr| desired.contains(cidr)) {
            missing.retain(|cidr| !allowed.contains(cidr));
        } else {
            outdated.extend(rule.priority.filter(|priority| *priority != i32::MAX));
        }
    }
    let missing: Vec<String> = missing.iter().map(Ipv4Net::to_string).collect();
    let mut priority = FIRST_PRIORITY;
    for ranges in missing.chunks(RANGES_PER_RULE) {
        while policy
            .rules
            .iter()
            .any(|rule| rule.priority == Some(priority))
        {
            priority += 1;
        }
        let new = rule(priority, "allow", ranges).set_description(purpose);
        let added = change!(compute, call, name, without_id SecurityPolicies.add_rule().set_security_policy(name).set_body(new.clone()));
        // These methods take no request ID, so they fail if they are repeated after a lost
        // response.
        if added.is_err()
            && !rule_at(compute, name, priority)
                .await?
                .is_some_and(|rule| is_like(&rule, &new))
        {
            return added;
        }
        priority += 1;
    }
    for priority in outdated {
        let removed = change!(
            compute, call, name, without_id SecurityPolicies.remove_rule().set_security_policy(name).set_priority(priority)
        );
        if removed.is_err() && rule_at(compute, name, priority).await?.is_some() {
            return removed;
        }
    }
    Ok(())
}

async fn rule_at(
    compute: &Compute,
    policy: &str,
    priority: i32,
) -> Result<Option<SecurityPolicyRule>> {
    let policy = SecurityPolicy::get(compute, &Location::Global, policy).await?;
    Ok(policy
        .rules
        .into_iter()
        .find(|rule| rule.priority == Some(priority)))
}

impl Balancer<'_> {
    /// Allows only these CIDR blocks and nodes to reach a port.
    pub(super) async fn restrict(
        &self,
        port: Port,
        cidrs: &[Ipv4Net],
        nodes: &[Ipv4Addr],
    ) -> Result<()> {
        let compute = &self.cloud.compute;
        let name = &self.name_of(port);
        let is_attached = last_segment(
            BackendService::get(compute, &self.at, name)
                .await?
                .security_policy
                .as_ref(),
        ) == name;
        if cidrs == [Ipv4Net::default()] {
            if is_attached {
                self.attach(name, None).await?;
            }
            return compute
                .delete_own::<SecurityPolicy>(&self.at, &self.owner, name)
                .await;
        }
        let policy = SecurityPolicy::new()
            .set_name(name)
            .set_description(&self.owner)
            .set_type("CLOUD_ARMOR");
        compute
            .ensure(&self.at, &policy.set_rules([default_rule()]))
            .await?;
        self.set_nodes(port, nodes).await?;
        let policy = SecurityPolicy::get(compute, &self.at, name).await?;
        set_rules(compute, &policy, CLIENTS, cidrs).await?;
        if !policy
            .rules
            .iter()
            .any(|rule| is_like(rule, &default_rule()))
        {
            change!(
                compute, "compute.securityPolicies.update", name,
                without_id SecurityPolicies.patch_rule().set_security_policy(name).set_priority(i32::MAX).set_body(default_rule())
            )?;
        }
        if is_attached {
            Ok(())
        } else {
            self.attach(name, Some(self.path::<SecurityPolicy>(port)))
                .await
        }
    }

    /// Sets the policy of a backend service. That takes its own call, because an insert ignores the
    /// field.
    async fn attach(&self, service: &str, policy: Option<String>) -> Result<()> {
        let call = "compute.backendServices.setSecurityPolicy";
        let body = SecurityPolicyReference::new().set_or_clear_security_policy(policy);
        change!(
            self.cloud.compute,
            call,
            service,
            BackendServices
                .set_security_policy()
                .set_backend_service(service)
                .set_body(body)
        )
    }

    /// Sets the addresses that may reach a restricted port besides the user's CIDR blocks.
    pub(crate) async fn set_nodes(&self, port: Port, nodes: &[Ipv4Addr]) -> Result<()> {
        if !self.is_public() {
            return Ok(());
        }
        let policy = if_exists(
            SecurityPolicy::get(&self.cloud.compute, &self.at, &self.name_of(port)).await,
        )?;
        let Some(policy) = policy.filter(|policy| policy.owner() == self.owner) else {
            return Ok(());
        };
        let cidrs: Vec<Ipv4Net> = nodes.iter().copied().map(Ipv4Net::from).collect();
        set_rules(&self.cloud.compute, &policy, NODES, &cidrs).await
    }

    /// Returns the CIDR blocks that can reach a port, and whether the rules for nodes have exactly
    /// these addresses.
    pub(super) async fn allowed(
        &self,
        port: Port,
        nodes: &[Ipv4Addr],
    ) -> Result<(Vec<Ipv4Net>, bool)> {
        if !self.is_public() {
            return Ok((
                self.anchor
                    .data
                    .internal_cidrs
                    .get(&port.listener)
                    .cloned()
                    .unwrap_or_default(),
                true,
            ));
        }
        let attached = self
            .find::<BackendService>(port)
            .await?
            .and_then(|service| service.security_policy);
        let policy = if last_segment(attached.as_ref()) == self.name_of(port) {
            self.find(port).await?
        } else {
            None
        };
        let Some(policy) = policy else {
            return Ok((vec![Ipv4Net::default()], true));
        };
        let allowed = |purpose| {
            rules(&policy, purpose)
                .into_iter()
                .flat_map(allowed_by)
                .collect::<BTreeSet<_>>()
        };
        Ok((
            allowed(CLIENTS).into_iter().collect(),
            !policy.rules.iter().any(is_inverted)
                && policy
                    .rules
                    .iter()
                    .any(|rule| is_like(rule, &default_rule()))
                && allowed(NODES) == nodes.iter().copied().map(Ipv4Net::from).collect(),
        ))
    }
}
