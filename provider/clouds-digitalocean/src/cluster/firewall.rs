//! The firewall of a cluster's Droplets. It blocks what no rule allows, in both directions and on
//! both interfaces.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::{Error, FirewallRules, PortRange, Result};
use http::Method;
use ipnet::Ipv4Net;
use serde::Serialize;
use serde_json::{Value as Json, json};

use crate::anchors::Anchor;
use crate::api::types::{Firewall, FirewallRule, Resource};
use crate::api::{Api, CACHED, Difference, FRESH};
use crate::load_balancer::Balancer;
use crate::{naming, tags};

const PROTOCOLS: [&str; 3] = ["tcp", "udp", "icmp"];
/// The value for all ports. The API returns `0` instead, but refuses that in requests
/// (digitalocean/api-v2#171).
const ALL_PORTS: &str = "all";
const FULL_RANGE: &str = "1-65535";
const TALOS_API_PORT: &str = "50000";
const ADDRESSES: &str = "addresses";

/// One peer that a rule allows.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Permission {
    protocol: String,
    ports: String,
    kind: String,
    peer: String,
}

type Permissions = BTreeSet<Permission>;

fn permission(protocol: &str, ports: &str, kind: &str, peer: &str) -> Permission {
    // A single address and its CIDR block mean the same.
    let suffix = if kind == ADDRESSES && peer.parse::<std::net::Ipv4Addr>().is_ok() {
        "/32"
    } else {
        ""
    };
    let ports = if ["", "0", FULL_RANGE].contains(&ports) {
        ALL_PORTS
    } else {
        ports
    };
    Permission {
        protocol: protocol.to_owned(),
        ports: ports.to_owned(),
        kind: kind.to_owned(),
        peer: format!("{peer}{suffix}"),
    }
}

fn from_rules(rules: &[FirewallRule]) -> Permissions {
    let mut permissions = Permissions::new();
    for rule in rules {
        for (kind, peers) in &rule.peers {
            let peers = peers.as_array().into_iter().flatten().map(|peer| {
                peer.as_str()
                    .map_or_else(|| peer.to_string(), str::to_owned)
            });
            permissions
                .extend(peers.map(|peer| permission(&rule.protocol, &rule.ports, kind, &peer)));
        }
    }
    permissions
}

/// Returns one rule for each port, because a firewall can have only 50.
fn to_rules(permissions: &Permissions, direction: &str) -> Vec<Json> {
    let mut rules: BTreeMap<_, BTreeMap<_, Vec<_>>> = BTreeMap::new();
    for Permission {
        protocol,
        ports,
        kind,
        peer,
    } in permissions
    {
        rules
            .entry((protocol, ports))
            .or_default()
            .entry(kind)
            .or_default()
            .push(peer);
    }
    rules
        .into_iter()
        .map(|((protocol, ports), peers)| match protocol.as_str() {
            "icmp" => json!({ "protocol": protocol, direction: peers }),
            _ => json!({ "protocol": protocol, "ports": ports, direction: peers }),
        })
        .collect()
}

fn outbound() -> Permissions {
    PROTOCOLS
        .map(|protocol| permission(protocol, ALL_PORTS, ADDRESSES, "0.0.0.0/0"))
        .into()
}

/// What differs between the firewalls of clusters.
#[derive(Default)]
pub(super) struct Access {
    pub(super) talos_api_cidrs: Vec<Ipv4Net>,
    pub(super) rules: FirewallRules,
    pub(super) allows_ingress: bool,
}

/// Finds the firewall of a cluster. A renamed one still selects the nodes, and lets them reach each
/// other.
pub(super) async fn find(
    api: &Api,
    cluster_id: &str,
    max_age: Duration,
) -> Result<Option<Firewall>> {
    let name = naming::object(cluster_id);
    let tag = naming::tag(cluster_id);
    let between_nodes = permission("tcp", ALL_PORTS, "tags", &tag);
    let resemblance = |firewall: &&Firewall| {
        let connects_nodes = firewall.tags == [tag.as_str()]
            && from_rules(&firewall.inbound_rules).contains(&between_nodes);
        (firewall.name == name, connects_nodes)
    };
    let all = api.list::<Firewall>(max_age).await?;
    Ok(all
        .iter()
        .max_by_key(resemblance)
        .filter(|best| resemblance(best) != (false, false))
        .cloned())
}

/// The firewall as it is, and the load balancers that its rules can name.
pub(super) struct NodeFirewall {
    name: String,
    tag: String,
    existing: Option<Firewall>,
    from_api: Permissions,
    from_ingress: Permissions,
}

impl NodeFirewall {
    pub(super) async fn read(api: &Api, cluster: &Anchor, max_age: Duration) -> Result<Self> {
        let name = naming::object(&cluster.data.id);
        Ok(Self {
            existing: find(api, &cluster.data.id, max_age).await?,
            from_api: from_balancer(api, Balancer::api(&cluster.vpc, &cluster.data.id)).await?,
            from_ingress: from_balancer(api, Balancer::ingress(&cluster.vpc)).await?,
            tag: naming::tag(&cluster.data.id),
            name,
        })
    }

    pub(super) fn access(&self) -> Access {
        let Some(existing) = &self.existing else {
            return Access::default();
        };
        let inbound = from_rules(&existing.inbound_rules);
        let talos_api = inbound.iter().filter(|one| {
            one.protocol == "tcp" && one.ports == TALOS_API_PORT && one.kind == ADDRESSES
        });
        let mut talos_api_cidrs: Vec<Ipv4Net> =
            talos_api.filter_map(|one| one.peer.parse().ok()).collect();
        talos_api_cidrs.sort();
        let mut rules = FirewallRules::new();
        for one in inbound.iter().filter(|one| one.kind == ADDRESSES) {
            let ports = PortRange::parse(&one.protocol, &one.ports.replace(ALL_PORTS, FULL_RANGE));
            if let (Some(ports), Ok(cidr)) = (ports, one.peer.parse::<Ipv4Net>()) {
                rules.entry(ports).or_default().insert(cidr.trunc());
            }
        }
        Access {
            talos_api_cidrs,
            rules,
            allows_ingress: !inbound.is_disjoint(&self.from_ingress),
        }
    }

    fn inbound(&self, access: &Access) -> Permissions {
        let mut inbound = self.from_api.clone();
        for (ports, cidrs) in &access.rules {
            let allow = |cidr: &Ipv4Net| {
                permission(
                    ports.protocol(),
                    &ports.to_string(),
                    ADDRESSES,
                    &cidr.to_string(),
                )
            };
            inbound.extend(cidrs.iter().map(allow));
        }
        inbound
            .extend(PROTOCOLS.map(|protocol| permission(protocol, ALL_PORTS, "tags", &self.tag)));
        inbound.extend(
            access
                .talos_api_cidrs
                .iter()
                .map(|cidr| permission("tcp", TALOS_API_PORT, ADDRESSES, &cidr.to_string())),
        );
        inbound.extend(
            self.from_ingress
                .iter()
                .filter(|_| access.allows_ingress)
                .cloned(),
        );
        inbound
    }

    fn matches(&self, firewall: &Firewall, access: &Access) -> bool {
        self.differences(firewall, access).is_empty()
    }

    fn differences(&self, firewall: &Firewall, access: &Access) -> Vec<Difference> {
        // Without the rules that both sides have.
        let rules = |field, sent: Permissions, reported: &[FirewallRule]| {
            let reported = from_rules(reported);
            Difference::of(field, &(&sent - &reported), &(&reported - &sent))
        };
        let differences = [
            Difference::of("name", &self.name, &firewall.name),
            Difference::of("tags", std::slice::from_ref(&self.tag), &firewall.tags),
            rules(
                "inbound_rules",
                self.inbound(access),
                &firewall.inbound_rules,
            ),
            rules("outbound_rules", outbound(), &firewall.outbound_rules),
        ];
        differences.into_iter().flatten().collect()
    }

    pub(super) fn drift(&self) -> Option<&'static str> {
        match &self.existing {
            None => Some("the firewall of the nodes is missing"),
            Some(existing) if existing.status == "failed" => {
                Some("DigitalOcean could not apply the firewall of the nodes")
            }
            Some(existing) => (!self.matches(existing, &self.access()))
                .then_some("the firewall of the nodes has other rules"),
        }
    }
}

async fn from_balancer(api: &Api, balancer: Balancer<'_>) -> Result<Permissions> {
    let Some(existing) = balancer.find(api, CACHED).await? else {
        return Ok(Permissions::new());
    };
    Ok(balancer
        .ports
        .map(|(_, port)| permission("tcp", &port.to_string(), "load_balancer_uids", &existing.id))
        .into())
}

/// Creates or updates the firewall, and waits until its rules apply.
pub(super) async fn apply(
    api: &Api,
    cluster: &Anchor,
    change: impl FnOnce(&mut Access),
) -> Result<()> {
    let current = NodeFirewall::read(api, cluster, FRESH).await?;
    let mut access = current.access();
    change(&mut access);
    if current
        .existing
        .as_ref()
        .is_some_and(|existing| existing.status != "failed" && current.matches(existing, &access))
    {
        return Ok(());
    }
    let body = json!({
        "name": current.name,
        // These select the Droplets, so the user's tags must not be here.
        "tags": [tags::ensure(api, &current.tag).await?],
        "inbound_rules": to_rules(&current.inbound(&access), "sources"),
        "outbound_rules": to_rules(&outbound(), "destinations"),
    });
    let firewall = match &current.existing {
        Some(existing) => api
            .update(Method::PUT, existing, &body)
            .await
            .map(|()| existing.clone())?,
        None => {
            api.create(&current.name, &body, |other: &Firewall| {
                other.name == current.name
            })
            .await?
        }
    };
    let differences = |firewall: &Firewall| current.differences(firewall, &access);
    let is_idle = |firewall: &Firewall| firewall.status != "waiting";
    let firewall = api
        .settle(&firewall, "applied", is_idle, differences)
        .await?;
    if firewall.status == "failed" {
        let message = "its status is `failed`. Apply again".to_owned();
        return Err(Error::Failed {
            operation: Firewall::UPDATE,
            object: format!("firewall `{}`", firewall.name),
            message,
        });
    }
    Difference::check(&firewall, &differences(&firewall))
}
