//! What the kinds of policies have in common. `kubernetes` and `cilium` parse them.

use std::collections::BTreeSet;

use ipnet::IpNet;
use serde_json::Value;

use super::ports::Protocol;
use super::problem::{Problem, items};
use super::selector::Selector;
use crate::secrets::decoys::MASK;

pub(super) const SECRET_VALUES: &str = "values from Secrets";

/// A policy, or one of its `specs`.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Spec {
    pub(super) subject: Selector,
    pub(super) ingress: Rules,
    pub(super) egress: Rules,
}

impl Spec {
    /// Represents a policy of which nothing is known, except that it selects no more than
    /// `subject`.
    pub(super) fn unsupported(subject: Selector, feature: &'static str) -> Self {
        let rules = Rules {
            unsupported: [feature].into(),
            ..Rules::default()
        };
        Spec {
            subject,
            ingress: rules.clone(),
            egress: rules,
        }
    }

    pub(super) fn rules(&self) -> impl Iterator<Item = &Rule> {
        self.ingress.rules.iter().chain(&self.egress.rules)
    }
}

/// The rules for one direction.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Rules {
    pub(super) denies_by_default: bool,
    pub(super) rules: Vec<Rule>,
    /// Features that are not evaluated.
    pub(super) unsupported: BTreeSet<&'static str>,
}

impl Rules {
    /// Returns a part of a rule, or records why it is left out.
    pub(super) fn supported<T>(&mut self, part: Result<T, Problem>) -> Result<Option<T>, Problem> {
        match part {
            Ok(part) => Ok(Some(part)),
            Err(Problem::Unsupported(feature)) => {
                self.unsupported.insert(feature);
                Ok(None)
            }
            Err(invalid) => Err(invalid),
        }
    }

    /// Estimates the steps to evaluate one connection.
    pub(super) fn cost(&self) -> usize {
        let of_peer = |peer: &Peer| match peer {
            Peer::Pods(selector) | Peer::Labels(selector) => 1 + selector.0.len(),
            Peer::Block { except, .. } => 1 + except.len(),
            Peer::All | Peer::Cluster => 1,
        };
        1 + self
            .rules
            .iter()
            .map(|rule| 1 + rule.ports.len() + rule.peers.iter().map(of_peer).sum::<usize>())
            .sum::<usize>()
    }
}

/// Matches nothing if it has no peers or no ports.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Rule {
    pub(super) is_deny: bool,
    pub(super) peers: Vec<Peer>,
    pub(super) ports: Vec<Port>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Peer {
    All,
    /// Everything but IP addresses outside of the cluster.
    Cluster,
    Pods(Selector),
    /// Anything with these labels.
    Labels(Selector),
    /// Only matches IP addresses outside of the cluster.
    Block {
        cidr: IpNet,
        except: Vec<IpNet>,
    },
}

impl Peer {
    /// Parses an object with `cidr` and `except`.
    pub(super) fn block(block: &Value) -> Result<Self, Problem> {
        let cidr = parse_cidr(&block["cidr"])?;
        let except = items(&block["except"])?
            .iter()
            .map(parse_cidr)
            .collect::<Result<Vec<_>, _>>()?;
        if except.iter().any(|except| !cidr.contains(except)) {
            return Err(Problem::Invalid(
                "a CIDR block does not contain its exception",
            ));
        }
        Ok(Peer::Block { cidr, except })
    }
}

pub(super) fn parse_cidr(cidr: &Value) -> Result<IpNet, Problem> {
    let text = cidr.as_str().unwrap_or_default();
    let cidr = text
        .parse::<IpNet>()
        .ok()
        .or_else(|| text.parse::<std::net::IpAddr>().ok().map(IpNet::from));
    cidr.map(|cidr| cidr.trunc())
        .ok_or(Problem::Invalid("a CIDR block is malformed"))
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Port {
    /// The first and the last number.
    Range(Protocol, u16, u16),
    Named(Protocol, String),
}

impl Port {
    pub(super) fn all() -> Vec<Port> {
        Protocol::ALL
            .into_iter()
            .map(|protocol| Port::Range(protocol, 1, u16::MAX))
            .collect()
    }

    /// Parses an object with `port` and `endPort`.
    pub(super) fn parse(port: &Value, protocol: Protocol) -> Result<Self, Problem> {
        const INVALID: Problem = Problem::Invalid("a port is malformed");
        let number = |value: &Value| match value {
            Value::Null => Some(0),
            Value::String(text) => text.parse::<u16>().ok(),
            other => other.as_u64().and_then(|number| u16::try_from(number).ok()),
        };
        let last = number(&port["endPort"]).ok_or(INVALID)?;
        match (number(&port["port"]), port["port"].as_str()) {
            (Some(0), _) => Ok(Port::Range(protocol, 1, u16::MAX)),
            (Some(first), _) => Ok(Port::Range(protocol, first, last.max(first))),
            (None, Some(name)) if is_port_name(name) && last == 0 => {
                Ok(Port::Named(protocol, name.to_ascii_lowercase()))
            }
            (None, Some(name)) if is_port_name(name) => {
                Err(Problem::Unsupported("named ports with endPort"))
            }
            _ => Err(INVALID),
        }
    }
}

fn is_port_name(name: &str) -> bool {
    let is_word = |word: &str| !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric());
    name.len() <= 15
        && name.split('-').all(is_word)
        && name.contains(|c: char| c.is_ascii_alphabetic())
}

/// Returns a value, unless a part of it is masked.
pub(super) fn without_secrets(value: &Value) -> Result<&Value, Problem> {
    if has_secret(value) {
        Err(Problem::Unsupported(SECRET_VALUES))
    } else {
        Ok(value)
    }
}

pub(super) fn has_secret(value: &Value) -> bool {
    match value {
        Value::String(text) => text.starts_with(MASK),
        Value::Array(items) => items.iter().any(has_secret),
        Value::Object(map) => map.values().any(has_secret),
        _ => false,
    }
}
