//! Security group rules for connections from clients to load balancers, and from load balancers to
//! instances.

use std::collections::HashMap;
use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use sandbox_core::xml::Element;

use super::load_balancers::LoadBalancer;

/// A rule for TCP ports.
#[derive(Clone, Debug, Default)]
struct Rule {
    from: u16,
    to: u16,
    cidr_blocks: Vec<Ipv4Net>,
    groups: Vec<String>,
}

/// A security group.
#[derive(Clone, Debug, Default)]
struct Group {
    ingress: Vec<Rule>,
    egress: Vec<Rule>,
}

/// All security groups by ID.
#[derive(Clone, Debug, Default)]
pub(crate) struct Firewall(HashMap<String, Group>);

/// Parses a rule. Returns `None` for protocols other than TCP.
fn rule(item: &Element) -> Option<Rule> {
    let (from, to) = match item.text_of("ipProtocol") {
        "-1" => (0, u16::MAX),
        "tcp" | "6" => (
            item.text_of("fromPort").parse().ok()?,
            item.text_of("toPort").parse().ok()?,
        ),
        _ => return None,
    };
    let cidr_blocks = item.child("ipRanges").map(|set| {
        set.elements()
            .filter_map(|range| range.text_of("cidrIp").parse().ok())
            .collect()
    });
    let groups = item.child("groups").map(|set| {
        set.elements()
            .map(|pair| pair.text_of("groupId").to_owned())
            .collect()
    });
    Some(Rule {
        from,
        to,
        cidr_blocks: cidr_blocks.unwrap_or_default(),
        groups: groups.unwrap_or_default(),
    })
}

impl Rule {
    fn allows(&self, port: u16, cidr_blocks: &[Ipv4Net], groups: &[String]) -> bool {
        (self.from..=self.to).contains(&port)
            && (cidr_blocks
                .iter()
                .any(|peer| self.cidr_blocks.iter().any(|own| own.contains(peer)))
                || groups.iter().any(|peer| self.groups.contains(peer)))
    }
}

impl Firewall {
    /// Updates the security groups in a response to `DescribeSecurityGroups`.
    pub(crate) fn update(&mut self, response: &Element) {
        for item in response
            .child("securityGroupInfo")
            .into_iter()
            .flat_map(Element::elements)
        {
            let rules = |name: &str| {
                item.child(name)
                    .map_or_default(|set| set.elements().filter_map(rule).collect())
            };
            let group = Group {
                ingress: rules("ipPermissions"),
                egress: rules("ipPermissionsEgress"),
            };
            self.0.insert(item.text_of("groupId").to_owned(), group);
        }
    }

    fn ingress(
        &self,
        groups: &[String],
        port: u16,
        cidr_blocks: &[Ipv4Net],
        peers: &[String],
    ) -> bool {
        groups
            .iter()
            .filter_map(|id| self.0.get(id))
            .flat_map(|group| &group.ingress)
            .any(|rule| rule.allows(port, cidr_blocks, peers))
    }

    fn egress(
        &self,
        groups: &[String],
        port: u16,
        cidr_blocks: &[Ipv4Net],
        peers: &[String],
    ) -> bool {
        groups
            .iter()
            .filter_map(|id| self.0.get(id))
            .flat_map(|group| &group.egress)
            .any(|rule| rule.allows(port, cidr_blocks, peers))
    }

    /// Whether a client can connect to a load balancer. Without security groups, everybody can.
    pub(crate) fn allows_client(
        &self,
        load_balancer: &LoadBalancer,
        client: Ipv4Addr,
        port: u16,
    ) -> bool {
        !load_balancer.created_with_groups
            || self.ingress(&load_balancer.groups, port, &[client.into()], &[])
    }

    /// Whether a load balancer can connect to an instance. `client` is the source address of the
    /// connection if the load balancer preserves it. `None` means the load balancer's own address,
    /// as in health checks.
    pub(crate) fn allows_load_balancer(
        &self,
        load_balancer: &LoadBalancer,
        target: Ipv4Addr,
        target_groups: &[String],
        port: u16,
        client: Option<Ipv4Addr>,
    ) -> bool {
        let out = !load_balancer.created_with_groups
            || self.egress(&load_balancer.groups, port, &[target.into()], target_groups);
        let sender: Vec<Ipv4Net> = client.map_or_else(
            || load_balancer.cidr_blocks.clone(),
            |client| vec![client.into()],
        );
        out && self.ingress(target_groups, port, &sender, &load_balancer.groups)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(range: &str, group: &str) -> Rule {
        Rule {
            from: 6443,
            to: 6443,
            cidr_blocks: range.parse().into_iter().collect(),
            groups: vec![group.to_owned()],
        }
    }

    fn firewall(ingress: Rule) -> Firewall {
        Firewall(HashMap::from([(
            "sg-own".to_owned(),
            Group {
                ingress: vec![ingress],
                egress: Vec::new(),
            },
        )]))
    }

    fn allows(firewall: &Firewall, port: u16, peer: &str, groups: &[&str]) -> bool {
        let groups: Vec<String> = groups.iter().map(|group| (*group).to_owned()).collect();
        firewall.ingress(
            &["sg-own".to_owned()],
            port,
            &[peer.parse().expect("range")],
            &groups,
        )
    }

    #[test]
    fn rules_allow_their_cidr_blocks_and_ports_only() {
        let firewall = firewall(rule("10.0.0.0/8", "sg-none"));
        assert!(allows(&firewall, 6443, "10.1.2.3/32", &[]));
        assert!(!allows(&firewall, 6444, "10.1.2.3/32", &[]));
        assert!(!allows(&firewall, 6443, "11.1.2.3/32", &[]));
    }

    #[test]
    fn rules_allow_members_of_referenced_groups() {
        let firewall = firewall(rule("", "sg-peer"));
        assert!(allows(&firewall, 6443, "10.1.2.3/32", &["sg-peer"]));
        assert!(!allows(&firewall, 6443, "10.1.2.3/32", &["sg-other"]));
    }
}
