//! The user's inbound rules for the nodes of a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use ipnet::Ipv4Net;

/// TCP ports whose clients another attribute decides. A rule for them would get around it.
const RESERVED: [(u16, &str); 2] = [
    (6443, "kubernetes_api_allowed_cidrs"),
    (50000, "talos_api_allowed_cidrs"),
];

/// The CIDR blocks that can reach each range of ports. No set is empty.
pub type FirewallRules = BTreeMap<PortRange, BTreeSet<Ipv4Net>>;

/// Ports of one protocol. Displays as `80` or `30000-32767`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PortRange {
    protocol: &'static str,
    first: u16,
    last: u16,
}

impl PortRange {
    /// Checks that a rule can have these ports. The error has sentences for the user.
    pub fn new(protocol: &str, first: i64, last: i64) -> Result<Self, String> {
        let Some(protocol) = ["tcp", "udp"].into_iter().find(|name| *name == protocol) else {
            return Err(format!(
                "Protocol `{protocol}` is not supported. Use `tcp` or `udp`."
            ));
        };
        let port = |number: i64| {
            u16::try_from(number)
                .ok()
                .filter(|port| *port > 0)
                .ok_or_else(|| format!("{number} is not a port. Use 1 to 65535."))
        };
        let first = port(first)?;
        let last = port(last)?;
        if first > last {
            return Err(format!(
                "Port {first} is greater than {last}. Swap `from_port` and `to_port`."
            ));
        }
        for (port, attribute) in RESERVED {
            if protocol == "tcp" && (first..=last).contains(&port) {
                return Err(format!(
                    "A rule includes TCP port {port}. Leave it out, and use `{attribute}`."
                ));
            }
        }
        Ok(Self {
            protocol,
            first,
            last,
        })
    }

    /// Parses the displayed form. Returns `None` if no rule of the user can have these ports.
    pub fn parse(protocol: &str, ports: &str) -> Option<Self> {
        let (first, last) = ports.split_once('-').unwrap_or((ports, ports));
        Self::new(protocol, first.parse().ok()?, last.parse().ok()?).ok()
    }

    /// Returns `tcp` or `udp`.
    pub const fn protocol(self) -> &'static str {
        self.protocol
    }

    /// Returns the lowest port.
    pub const fn first(self) -> u16 {
        self.first
    }

    /// Returns the highest port.
    pub const fn last(self) -> u16 {
        self.last
    }
}

impl fmt::Display for PortRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.first == self.last {
            write!(f, "{}", self.first)
        } else {
            write!(f, "{}-{}", self.first, self.last)
        }
    }
}
