//! Inbound rules of security groups, in every form that EC2 has.

use std::collections::BTreeSet;
use std::fmt;

use aws_sdk_ec2::types::{
    IpPermission, IpRange, Ipv6Range, PrefixListId, SecurityGroup, UserIdGroupPair,
};
use clouds::PortRange;
use ipnet::Ipv4Net;

const ALL_PROTOCOLS: &str = "-1";

/// Allowed source of a rule.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Cidr(Ipv4Net),
    Group(String),
    Ipv6(String),
    PrefixList(String),
}

/// An inbound rule.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rule {
    pub(crate) protocol: String,
    /// First and last port, or type and code of ICMP.
    pub(crate) ports: Option<(i32, i32)>,
    pub(crate) source: Source,
}

impl Rule {
    fn tcp(port: u16, source: Source) -> Self {
        Self {
            protocol: "tcp".to_owned(),
            ports: Some((port.into(), port.into())),
            source,
        }
    }

    /// Returns a rule per CIDR block for a TCP port.
    pub(crate) fn from_cidrs(port: u16, cidrs: &[Ipv4Net]) -> impl Iterator<Item = Self> + '_ {
        cidrs
            .iter()
            .map(move |range| Self::tcp(port, Source::Cidr(range.trunc())))
    }

    /// Returns a rule for a TCP port and the members of a group.
    pub(crate) fn group(port: u16, group: &str) -> Self {
        Self::tcp(port, Source::Group(group.to_owned()))
    }

    /// Returns a rule that allows all traffic from the members of a group.
    pub(crate) fn all_from_group(group: &str) -> Self {
        Self {
            protocol: ALL_PROTOCOLS.to_owned(),
            ports: None,
            source: Source::Group(group.to_owned()),
        }
    }

    pub(crate) fn range(ports: PortRange, cidr: Ipv4Net) -> Self {
        Self {
            protocol: ports.protocol().to_owned(),
            ports: Some((ports.first().into(), ports.last().into())),
            source: Source::Cidr(cidr),
        }
    }

    /// Returns the port of a rule for one TCP port.
    pub(crate) fn port(&self) -> Option<u16> {
        let (port, _) = self
            .ports
            .filter(|(first, last)| self.protocol == "tcp" && first == last)?;
        port.try_into().ok()
    }

    pub(crate) fn permission(&self, description: Option<&str>) -> IpPermission {
        let (first, last) = self.ports.unzip();
        let permission = IpPermission::builder()
            .ip_protocol(&self.protocol)
            .set_from_port(first)
            .set_to_port(last);
        let description = description.map(str::to_owned);
        let permission = match &self.source {
            Source::Cidr(range) => permission.ip_ranges(
                IpRange::builder()
                    .cidr_ip(range.to_string())
                    .set_description(description)
                    .build(),
            ),
            Source::Group(id) => permission.user_id_group_pairs(
                UserIdGroupPair::builder()
                    .group_id(id)
                    .set_description(description)
                    .build(),
            ),
            Source::Ipv6(range) => permission.ipv6_ranges(
                Ipv6Range::builder()
                    .cidr_ipv6(range)
                    .set_description(description)
                    .build(),
            ),
            Source::PrefixList(id) => permission.prefix_list_ids(
                PrefixListId::builder()
                    .prefix_list_id(id)
                    .set_description(description)
                    .build(),
            ),
        };
        permission.build()
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.protocol.as_str(), self.ports) {
            (ALL_PROTOCOLS, _) => write!(f, "all traffic"),
            (protocol, None) => write!(f, "protocol {protocol}"),
            (protocol, Some((first, last))) if first == last => write!(f, "{protocol} {first}"),
            (protocol, Some((first, last))) => write!(f, "{protocol} {first}-{last}"),
        }?;
        match &self.source {
            Source::Cidr(range) => write!(f, " from {range}"),
            Source::Group(source) | Source::Ipv6(source) | Source::PrefixList(source) => {
                write!(f, " from {source}")
            }
        }
    }
}

/// A rule that a group has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExistingRule {
    pub(crate) rule: Rule,
    pub(crate) description: Option<String>,
}

/// Returns all inbound rules of a group.
pub(crate) fn rules(group: &SecurityGroup) -> Vec<ExistingRule> {
    let mut all = Vec::new();
    for permission in group.ip_permissions() {
        let protocol = permission.ip_protocol().unwrap_or(ALL_PROTOCOLS);
        let ports = permission
            .from_port()
            .zip(permission.to_port())
            .filter(|_| protocol != ALL_PROTOCOLS);
        let mut add = |source: Option<Source>, description: Option<&str>| {
            all.extend(source.map(|source| ExistingRule {
                rule: Rule {
                    protocol: protocol.to_owned(),
                    ports,
                    source,
                },
                description: description.map(str::to_owned),
            }));
        };
        for range in permission.ip_ranges() {
            let cidr = range
                .cidr_ip()
                .and_then(|cidr| cidr.parse::<Ipv4Net>().ok());
            add(
                cidr.map(|cidr| Source::Cidr(cidr.trunc())),
                range.description(),
            );
        }
        for pair in permission.user_id_group_pairs() {
            add(pair.group_id.clone().map(Source::Group), pair.description());
        }
        for range in permission.ipv6_ranges() {
            add(
                range.cidr_ipv6.clone().map(Source::Ipv6),
                range.description(),
            );
        }
        for list in permission.prefix_list_ids() {
            add(
                list.prefix_list_id.clone().map(Source::PrefixList),
                list.description(),
            );
        }
    }
    all
}

/// Compares the rules of a group with the desired ones. Those in `tolerated` may exist or not.
pub(crate) fn drift(
    group: &SecurityGroup,
    desired: &BTreeSet<Rule>,
    tolerated: &BTreeSet<Rule>,
) -> Vec<String> {
    let id = group.group_id().unwrap_or_default();
    let actual: BTreeSet<Rule> = rules(group)
        .into_iter()
        .map(|existing| existing.rule)
        .collect();
    let foreign = actual
        .difference(desired)
        .filter(|rule| !tolerated.contains(rule))
        .map(|rule| format!("security group `{id}` also allows {rule}"));
    let missing = desired
        .difference(&actual)
        .map(|rule| format!("security group `{id}` does not allow {rule}"));
    foreign.chain(missing).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_survive_a_round_trip() {
        let all = [
            Rule::range(
                PortRange::parse("udp", "10-20").unwrap(),
                Ipv4Net::default(),
            ),
            Rule::group(50000, "sg-1"),
            Rule::all_from_group("sg-2"),
            Rule::tcp(22, Source::Ipv6("::/0".to_owned())),
            Rule::tcp(22, Source::PrefixList("pl-1".to_owned())),
        ];
        for rule in all {
            let group = SecurityGroup::builder()
                .ip_permissions(rule.permission(Some("a")))
                .build();
            assert_eq!(
                rules(&group),
                [ExistingRule {
                    rule,
                    description: Some("a".to_owned())
                }]
            );
        }
    }
}
