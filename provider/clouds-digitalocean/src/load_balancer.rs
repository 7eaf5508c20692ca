//! Load balancers. Their targets are the Droplets with a tag, so several clusters can share one
//! without changing it.

use std::net::Ipv4Addr;
use std::time::Duration;

use clouds::{BalancerSizing, Error, Result};
use http::Method;
use ipnet::Ipv4Net;
use serde_json::{Value as Json, json};

use crate::api::types::{AccessLists, ForwardingRule, HealthCheck, LoadBalancer, Resource, Vpc};
use crate::api::{Api, Difference, FRESH};
use crate::{naming, tags};

const CHECK_INTERVAL_SECONDS: u64 = 3;
const THRESHOLD: u64 = 2;
/// How long a new target that accepts connections takes to pass its health checks.
pub(crate) const TIME_TO_HEALTHY: Duration =
    Duration::from_secs(CHECK_INTERVAL_SECONDS * THRESHOLD + 1);
const IDLE_TIMEOUT: &str = "http_idle_timeout_seconds";
/// The API describes the timeout only for HTTP, so a load balancer for TCP may keep this default.
const DEFAULT_IDLE_TIMEOUT: u32 = 60;
const EVERYONE: &str = "cidr:0.0.0.0/0";

/// The load balancer of a region or of a cluster, which need not exist.
pub(crate) struct Balancer<'a> {
    vpc: &'a Vpc,
    anchor_id: &'a str,
    purpose: &'static str,
    /// Pairs of the load balancer's port and the targets' port. Only the first pair has a health
    /// check.
    pub(crate) ports: [(u16, u16); 2],
    proxy_protocol: bool,
    /// The size and the idle timeout. With `None`, the load balancer has the default timeout and
    /// keeps its size.
    sizing: Option<BalancerSizing>,
}

impl<'a> Balancer<'a> {
    pub(crate) fn ingress(vpc: &'a Vpc) -> Self {
        Self {
            vpc,
            anchor_id: &vpc.id,
            purpose: "ingress",
            ports: [(443, 30443), (80, 30080)],
            proxy_protocol: false,
            sizing: None,
        }
    }

    pub(crate) fn api(vpc: &'a Vpc, cluster_id: &'a str) -> Self {
        Self {
            vpc,
            anchor_id: cluster_id,
            purpose: "api",
            ports: [(6443, 6443), (50000, 50000)],
            proxy_protocol: false,
            sizing: None,
        }
    }

    /// Sets whether it sends version 1 of the PROXY protocol.
    pub(crate) fn with_proxy_protocol(self, proxy_protocol: bool) -> Self {
        Self {
            proxy_protocol,
            ..self
        }
    }

    pub(crate) fn with_sizing(self, sizing: BalancerSizing) -> Self {
        Self {
            sizing: Some(sizing),
            ..self
        }
    }

    fn idle_timeout(&self) -> u32 {
        self.sizing.unwrap_or_default().idle_timeout_seconds
    }

    fn name(&self) -> String {
        format!("{}-{}", naming::object(self.anchor_id), self.purpose)
    }

    pub(crate) fn target_tag(&self) -> String {
        format!("{}:{}", naming::tag(self.anchor_id), self.purpose)
    }

    /// Returns whether this is the existing load balancer. Either its name or its tag is enough, so
    /// that an out-of-band change of one does not replace it and lose its address.
    fn is(&self, existing: &LoadBalancer) -> bool {
        existing.vpc_uuid == self.vpc.id
            && (existing.name == self.name()
                || (existing.tag == self.target_tag() && self.has_rules(existing)))
    }

    pub(crate) async fn find(&self, api: &Api, max_age: Duration) -> Result<Option<LoadBalancer>> {
        let mut existing = api.filter(max_age, |existing| self.is(existing)).await?;
        if existing.len() > 1 {
            let ids: Vec<String> = existing
                .iter()
                .map(|one| format!("`{}` ({})", one.id, one.ip))
                .collect();
            let message = format!(
                "there are {}. Delete those whose address is not in the state",
                clouds::list(&ids)
            );
            return Err(Error::Conflict {
                object: format!("load balancer `{}`", self.name()),
                message,
            });
        }
        Ok(existing.pop())
    }

    fn rules(&self) -> [ForwardingRule; 2] {
        self.ports.map(|(entry_port, target_port)| ForwardingRule {
            entry_protocol: "tcp".to_owned(),
            entry_port,
            target_protocol: "tcp".to_owned(),
            target_port,
        })
    }

    fn has_rules(&self, existing: &LoadBalancer) -> bool {
        existing.forwarding_rules.len() == self.ports.len()
            && self
                .rules()
                .iter()
                .all(|rule| existing.forwarding_rules.contains(rule))
    }

    fn health_check(&self) -> HealthCheck {
        HealthCheck {
            protocol: "tcp".to_owned(),
            port: self.ports[0].1,
            check_interval_seconds: CHECK_INTERVAL_SECONDS,
            response_timeout_seconds: CHECK_INTERVAL_SECONDS,
            healthy_threshold: THRESHOLD,
            unhealthy_threshold: THRESHOLD,
        }
    }

    /// Returns whether it has these settings, except for its allow list.
    pub(crate) fn is_intact(&self, existing: &LoadBalancer) -> bool {
        self.differences(existing, &existing.firewall).is_empty()
            && existing.firewall.deny.iter().all(|entry| entry == EVERYONE)
    }

    fn differences(&self, existing: &LoadBalancer, lists: &AccessLists) -> Vec<Difference> {
        let rules = Difference::of(
            "forwarding_rules",
            &self.rules()[..],
            &existing.forwarding_rules,
        );
        let proxy_protocol = &existing.enable_proxy_protocol;
        let size = self.sizing.map_or(existing.size_unit, |it| it.size_unit);
        let timeout = existing.http_idle_timeout_seconds;
        // No attribute sets the timeout of a cluster's load balancer, so drift could never be ended.
        let is_tolerated = self.sizing.is_none() && timeout == DEFAULT_IDLE_TIMEOUT;
        let differences = [
            Difference::of("name", &self.name(), &existing.name),
            Difference::of("tag", &self.target_tag(), &existing.tag),
            rules.filter(|_| !self.has_rules(existing)),
            Difference::of("health_check", &self.health_check(), &existing.health_check),
            Difference::of(
                "enable_proxy_protocol",
                &self.proxy_protocol,
                proxy_protocol,
            ),
            Difference::of("size_unit", &size, &existing.size_unit),
            Difference::of(IDLE_TIMEOUT, &self.idle_timeout(), &timeout).filter(|_| !is_tolerated),
            Difference::of("firewall", lists, &existing.firewall),
        ];
        differences.into_iter().flatten().collect()
    }

    fn body(&self, lists: &AccessLists) -> Json {
        json!({
            "name": self.name(),
            "region": self.vpc.region,
            "vpc_uuid": self.vpc.id,
            // `REGIONAL_NETWORK` cannot map ports, and needs a route on the nodes that Talos does
            // not add.
            "type": "REGIONAL",
            "tag": self.target_tag(),
            "forwarding_rules": self.rules(),
            "health_check": self.health_check(),
            "enable_proxy_protocol": self.proxy_protocol,
            "firewall": lists,
            "size_unit": self.sizing.unwrap_or_default().size_unit,
            IDLE_TIMEOUT: self.idle_timeout(),
        })
    }

    /// Creates or updates it, and waits until it is active. Only its idle timeout may then differ.
    pub(crate) async fn apply(&self, api: &Api, lists: &AccessLists) -> Result<LoadBalancer> {
        let mut existing = if let Some(existing) = self.find(api, FRESH).await? {
            existing
        } else {
            tags::ensure(api, &self.target_tag()).await?;
            api.create(&self.name(), &self.body(lists), |other| self.is(other))
                .await?
        };
        if !is_active(&existing) {
            existing = self.wait(api, &existing, |_| Vec::new()).await?;
        }
        let differences = |existing: &LoadBalancer| self.differences(existing, lists);
        if differences(&existing).is_empty() {
            return Ok(existing);
        }
        // An update resets what it leaves out.
        let mut body = self.body(lists);
        if existing.size_unit > 0 && self.sizing.is_none() {
            body["size_unit"] = existing.size_unit.into();
        }
        if !existing.project_id.is_empty() {
            body["project_id"] = existing.project_id.as_str().into();
        }
        tags::ensure(api, &self.target_tag()).await?;
        api.update(Method::PUT, &existing, &body).await?;
        let updated = self.wait(api, &existing, differences).await?;
        let mut remaining = differences(&updated);
        remaining.retain(|it| it.field != IDLE_TIMEOUT);
        Difference::check(&updated, &remaining).map(|()| updated)
    }

    async fn wait(
        &self,
        api: &Api,
        existing: &LoadBalancer,
        differences: impl Fn(&LoadBalancer) -> Vec<Difference>,
    ) -> Result<LoadBalancer> {
        let is_idle = |it: &LoadBalancer| it.status == "errored" || is_active(it);
        let current = api.settle(existing, "active", is_idle, differences).await?;
        if is_active(&current) {
            return Ok(current);
        }
        // A load balancer with an address has worked before, and clients may use that address. So
        // only one without an address is deleted.
        let next_step = if current.ip.is_empty() {
            self.delete(api).await?;
            "It was deleted. Apply again"
        } else {
            "Ask DigitalOcean's support to repair it, or delete it to get one with another address"
        };
        Err(Error::Failed {
            operation: LoadBalancer::CREATE,
            object: format!("load balancer `{}`", current.name),
            message: format!("its status is `errored`. {next_step}"),
        })
    }

    pub(crate) async fn delete(&self, api: &Api) -> Result<()> {
        api.delete_all(|existing| self.is(existing)).await
    }
}

fn is_active(existing: &LoadBalancer) -> bool {
    existing.status == "active" && !existing.ip.is_empty()
}

impl LoadBalancer {
    pub(crate) fn sizing(&self) -> BalancerSizing {
        BalancerSizing {
            size_unit: self.size_unit,
            idle_timeout_seconds: self.http_idle_timeout_seconds,
        }
    }
}

impl AccessLists {
    /// Allows the user's CIDR blocks and the addresses of nodes. An empty allow list would allow
    /// everyone.
    pub(crate) fn allowing(cidrs: &[Ipv4Net], nodes: &[Ipv4Addr]) -> Self {
        let mut lists = Self::default();
        if cidrs != [Ipv4Net::default()] {
            lists
                .allow
                .extend(cidrs.iter().map(|cidr| format!("cidr:{cidr}")));
            lists
                .allow
                .extend(nodes.iter().map(|address| format!("ip:{address}")));
            lists
                .deny
                .extend(lists.allow.is_empty().then(|| EVERYONE.to_owned()));
        }
        lists
    }

    /// Returns the allowed CIDR blocks, sorted.
    pub(crate) fn cidrs(&self) -> Vec<Ipv4Net> {
        if self.deny.contains(EVERYONE) {
            return Vec::new();
        }
        let mut cidrs: Vec<Ipv4Net> = self
            .allow
            .iter()
            .filter_map(|entry| entry.strip_prefix("cidr:")?.parse().ok())
            .collect();
        cidrs.extend(self.allow.is_empty().then(Ipv4Net::default));
        cidrs.sort();
        cidrs
    }
}
