//! Firewall rules of a cluster's nodes, by network tag. A network denies all other inbound traffic.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use clouds::{FirewallRules, MachineRole, PortRange, Result};
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::Firewall;
use google_cloud_compute_v1::model::firewall::Allowed;
use ipnet::Ipv4Net;

use crate::anchors::Anchor;
use crate::balancer::{API_PORTS, INGRESS_PORTS, Port};
use crate::client::Gcp;
use crate::compute::Location::Global;
use crate::compute::{CACHED, FRESH, Kind, change, drift, is_like};
use crate::machines::template::role_tag;

/// Google's health checks, and the proxies of public load balancers.
const FRONT_ENDS: [&str; 2] = ["35.191.0.0/16", "130.211.0.0/22"];

/// Google's default.
const PRIORITY: i32 = 1000;

pub(super) struct Rules<'a> {
    pub(super) cloud: &'a Gcp,
    pub(super) cluster: &'a Anchor,
}

fn tcp(ports: &[Port]) -> [Allowed; 1] {
    [Allowed::new()
        .set_ip_protocol("tcp")
        .set_ports(ports.iter().map(|port| port.target.to_string()))]
}

/// Compares two rules. Unlike `is_like` alone, it also notices lists that only the actual rule has.
fn is_same(actual: &Firewall, desired: &Firewall) -> bool {
    let lengths = |rule: &Firewall| {
        [
            rule.source_ranges.len(),
            rule.source_tags.len(),
            rule.source_service_accounts.len(),
            rule.destination_ranges.len(),
            rule.allowed.iter().map(|allowed| allowed.ports.len()).sum(),
        ]
    };
    is_like(actual, desired) && lengths(actual) == lengths(desired)
}

fn source_cidrs(rule: &Firewall) -> BTreeSet<Ipv4Net> {
    let parse = |range: &String| {
        range
            .parse()
            .or_else(|_| range.parse::<Ipv4Addr>().map(Ipv4Net::from))
            .ok()
    };
    rule.source_ranges
        .iter()
        .filter_map(parse)
        .map(|cidr| cidr.trunc())
        .collect()
}

impl Rules<'_> {
    fn rule(&self, source: &str) -> Firewall {
        Firewall::new()
            .set_name(format!("{}-from-{source}", self.cluster.data.id))
            .set_description(self.cluster.owner())
            .set_network(self.cluster.data.network.path(self.cloud))
            .set_direction("INGRESS")
            .set_disabled(false)
            .set_priority(PRIORITY)
            .set_target_tags([&self.cluster.data.id])
    }

    fn nodes(&self) -> Firewall {
        self.rule("nodes")
            .set_source_tags([&self.cluster.data.id])
            .set_allowed([Allowed::new().set_ip_protocol("all")])
    }

    /// Returns the rule that lets clients reach the Talos API of each node. Upgrades and resets
    /// must address a specific node.
    fn clients(&self, cidrs: &[Ipv4Net]) -> Firewall {
        let ranges: BTreeSet<String> = cidrs.iter().map(Ipv4Net::to_string).collect();
        self.rule("clients")
            .set_source_ranges(ranges)
            .set_allowed(tcp(&API_PORTS[1..]))
    }

    /// Returns a rule for the user's `firewall_rules`.
    fn extra(&self, ports: PortRange, cidrs: &BTreeSet<Ipv4Net>) -> Firewall {
        let allowed = Allowed::new()
            .set_ip_protocol(ports.protocol())
            .set_ports([ports.to_string()]);
        self.rule(&format!("extra-{}-{ports}", ports.protocol()))
            .set_source_ranges(cidrs.iter().map(Ipv4Net::to_string))
            .set_allowed([allowed])
    }

    /// Returns the existing rules for the user's `firewall_rules`, by the ports in their names.
    /// Includes rules without sources.
    async fn existing_extras(&self, max_age: Duration) -> Result<FirewallRules> {
        let start = self.rule("extra-");
        let parse = |rule: &Firewall| {
            let (protocol, ports) = rule.name().strip_prefix(start.name())?.split_once('-')?;
            Some((PortRange::parse(protocol, ports)?, source_cidrs(rule)))
        };
        let all = self
            .cloud
            .compute
            .list::<Firewall>(&Global, max_age)
            .await?;
        Ok(all
            .iter()
            .filter(|rule| rule.owner() == start.owner())
            .filter_map(parse)
            .collect())
    }

    pub(super) async fn extras(&self) -> Result<FirewallRules> {
        let mut rules = self.existing_extras(CACHED).await?;
        rules.retain(|_, cidrs| !cidrs.is_empty());
        Ok(rules)
    }

    /// Adds rules before it deletes any, so that clients of a changed range stay connected.
    pub(super) async fn set_extras(&self, desired: &FirewallRules) -> Result<()> {
        for (ports, cidrs) in desired {
            self.set(self.extra(*ports, cidrs), true).await?;
        }
        for (ports, cidrs) in self.existing_extras(FRESH).await? {
            if !desired.contains_key(&ports) {
                self.set(self.extra(ports, &cidrs), false).await?;
            }
        }
        Ok(())
    }

    /// Returns the rules that the cluster can have, each with whether it may be missing.
    pub(super) async fn expected(&self) -> Result<Vec<(Firewall, bool)>> {
        let clients = self.clients(&self.talos_api_cidrs().await?);
        let mut rules = vec![
            (self.nodes(), false),
            (self.api(), false),
            (clients, true),
            (self.ingress(), true),
        ];
        for (ports, cidrs) in self.existing_extras(CACHED).await? {
            rules.push((self.extra(ports, &cidrs), true));
        }
        Ok(rules)
    }

    fn balancer(&self, name: &str, role: MachineRole, ports: &[Port]) -> Firewall {
        let data = &self.cluster.data;
        let proxies = data
            .network
            .private
            .then(|| data.network.proxy_cidr().to_string());
        let rule = self
            .rule(name)
            .set_source_ranges(FRONT_ENDS.into_iter().chain(proxies.as_deref()));
        rule.set_target_tags([role_tag(&data.id, role)])
            .set_allowed(tcp(ports))
    }

    fn api(&self) -> Firewall {
        self.balancer("api", MachineRole::ControlPlane, &API_PORTS)
    }

    fn ingress(&self) -> Firewall {
        self.balancer("ingress", MachineRole::Worker, &INGRESS_PORTS)
    }

    async fn set(&self, rule: Firewall, is_desired: bool) -> Result<()> {
        let compute = &self.cloud.compute;
        let name = rule.name();
        if !is_desired {
            return compute
                .delete_own::<Firewall>(&Global, rule.owner(), name)
                .await;
        }
        if is_same(&compute.ensure(&Global, &rule).await?, &rule) {
            return Ok(());
        }
        // Not a patch, because Google's crate leaves out empty lists, so that a patch cannot clear
        // one.
        change!(
            compute,
            "compute.firewalls.update",
            name,
            Firewalls.update().set_firewall(name).set_body(rule.clone())
        )
    }

    async fn find(&self, rule: &Firewall) -> Result<Option<Firewall>> {
        self.cloud
            .compute
            .find(&Global, rule.owner(), rule.name())
            .await
    }

    pub(super) async fn apply(&self, talos_api_cidrs: &[Ipv4Net]) -> Result<()> {
        // A rule without sources would allow everyone.
        let clients = self.set(self.clients(talos_api_cidrs), !talos_api_cidrs.is_empty());
        let ingress = self.set(self.ingress(), self.allows_ingress().await?);
        try_join_all([
            self.set(self.nodes(), true),
            self.set(self.api(), true),
            clients,
            ingress,
        ])
        .await
        .map(drop)
    }

    pub(super) async fn allow_ingress(&self, allow: bool) -> Result<()> {
        self.set(self.ingress(), allow).await
    }

    pub(super) async fn allows_ingress(&self) -> Result<bool> {
        Ok(self.find(&self.ingress()).await?.is_some())
    }

    /// Returns the CIDR blocks that can reach the Talos API of the nodes, sorted.
    pub(super) async fn talos_api_cidrs(&self) -> Result<Vec<Ipv4Net>> {
        let rule = self.find(&self.clients(&[])).await?;
        Ok(rule.iter().flat_map(source_cidrs).collect())
    }

    pub(super) async fn drift(&self) -> Result<Vec<String>> {
        let mut changes = Vec::new();
        for (rule, is_optional) in self.expected().await? {
            let is_intact = self
                .find(&rule)
                .await?
                .map(|actual| is_same(&actual, &rule));
            changes.extend(drift(
                "firewall rule",
                rule.name(),
                is_intact.or(is_optional.then_some(true)),
            ));
        }
        Ok(changes)
    }

    pub(super) async fn delete(&self) -> Result<()> {
        self.set_extras(&FirewallRules::new()).await?;
        try_join_all(
            [self.nodes(), self.api(), self.clients(&[]), self.ingress()]
                .map(|rule| self.set(rule, false)),
        )
        .await
        .map(drop)
    }
}
