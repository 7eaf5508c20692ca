//! Evaluates the rules of Talos' firewall for new TCP connections, as `buildIngressChain` in
//! `controllers/network/nftables_chain_config.go` does.

use std::net::Ipv4Addr;

use ipnet::Ipv4Net;

use super::MachineConfig;
use crate::schema::formats::port_range;
use crate::value::ConfigValue;

/// The clients of one `NetworkRuleConfig`.
struct Rule {
    subnets: Vec<Ipv4Net>,
    exceptions: Vec<Ipv4Net>,
}

/// Which IPv4 clients may connect to a port.
pub struct PortAccess {
    blocks_by_default: bool,
    rules: Vec<Rule>,
}

impl PortAccess {
    /// Returns whether a client may connect.
    pub fn admits(&self, client: Ipv4Addr) -> bool {
        let has = |blocks: &[Ipv4Net]| blocks.iter().any(|block| block.contains(&client));
        let matches = |rule: &Rule| has(&rule.subnets) && !has(&rule.exceptions);
        if self.blocks_by_default {
            self.rules.iter().any(matches)
        } else {
            self.rules.iter().all(matches)
        }
    }

    /// Returns whether any address of a network may connect.
    pub fn admits_part_of(&self, network: Ipv4Net) -> bool {
        // Only where a subnet begins or an exception ends can an admitted range begin.
        let starts = self.rules.iter().flat_map(|rule| {
            let after = |block: &Ipv4Net| u32::from(block.broadcast()).checked_add(1);
            let ends = rule.exceptions.iter().filter_map(after).map(Ipv4Addr::from);
            rule.subnets.iter().map(Ipv4Net::network).chain(ends)
        });
        starts
            .chain([network.network()])
            .any(|client| network.contains(&client) && self.admits(client))
    }
}

impl MachineConfig {
    /// Returns whether the config has rules for the firewall, or blocks by default.
    pub fn has_firewall(&self) -> bool {
        self.blocks_by_default() || self.documents.get("NetworkRuleConfig").is_some()
    }

    /// Returns whether the nodes reach each other through KubeSpan, which no rule applies to.
    pub fn has_kubespan(&self) -> bool {
        let in_main_document = self.documents.machine(&["network", "kubespan"]);
        let mut sections = in_main_document
            .into_iter()
            .chain(self.documents.get("KubeSpanConfig"));
        sections.any(|it| it.at(&["enabled"]).and_then(ConfigValue::as_bool) == Some(true))
    }

    /// Returns who may connect to a TCP port.
    pub fn access_to(&self, port: u16) -> PortAccess {
        let has_port = |rule: &&ConfigValue| {
            let protocol = rule.text_at(&["portSelector", "protocol"]);
            let mut ranges = items(rule, &["portSelector", "ports"]).filter_map(|it| match it {
                ConfigValue::Text(text) => port_range(text),
                ConfigValue::Number(number) => port_range(number),
                _ => None,
            });
            protocol.is_some_and(|it| it.eq_ignore_ascii_case("tcp"))
                && ranges.any(|(first, last)| (first..=last).contains(&port))
        };
        let blocks = |rule: &ConfigValue, field: &str| {
            items(rule, &["ingress"])
                .filter_map(|entry| entry.text_at(&[field])?.parse().ok())
                .collect()
        };
        let rules = self.documents.get_all("NetworkRuleConfig").filter(has_port);
        PortAccess {
            blocks_by_default: self.blocks_by_default(),
            rules: rules
                .map(|rule| Rule {
                    subnets: blocks(rule, "subnet"),
                    exceptions: blocks(rule, "except"),
                })
                .collect(),
        }
    }

    fn blocks_by_default(&self) -> bool {
        let document = self.documents.get("NetworkDefaultActionConfig");
        let action = document.and_then(|it| it.text_at(&["ingress"]));
        action.is_some_and(|it| it.eq_ignore_ascii_case("block"))
    }
}

fn items<'v>(value: &'v ConfigValue, path: &[&str]) -> std::slice::Iter<'v, ConfigValue> {
    let list = value.at(path).and_then(ConfigValue::as_list);
    list.unwrap_or_default().iter()
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::version::TalosVersion;

    #[test]
    fn a_rule_limits_its_ports_and_the_default_action_all_others() {
        for action in ["accept", "block"] {
            let text = format!(
                "{{apiVersion: v1alpha1, kind: NetworkDefaultActionConfig, ingress: {action}}}\n---\n\
                 {{apiVersion: v1alpha1, kind: NetworkRuleConfig, name: a, \
                 portSelector: {{protocol: tcp, ports: [443, 2379-2380]}}, \
                 ingress: [{{subnet: 10.0.0.0/8, except: 10.1.0.0/17}}]}}\n---\n\
                 {{apiVersion: v1alpha1, kind: NetworkRuleConfig, name: b, \
                 portSelector: {{protocol: udp, ports: [80]}}, ingress: [{{subnet: 0.0.0.0/0}}]}}\n"
            );
            let version = TalosVersion::parse(TALOS).unwrap();
            let config = MachineConfig::parse(&text, &version).unwrap();
            let admits = |port, network: &str| {
                config
                    .access_to(port)
                    .admits_part_of(network.parse().unwrap())
            };
            for port in [443, 2380] {
                for network in ["10.0.0.1/32", "10.1.0.0/16", "0.0.0.0/0"] {
                    assert!(admits(port, network), "{action}, {port}, {network}");
                }
                assert!(!admits(port, "10.1.0.0/20") && !admits(port, "11.0.0.0/8"));
            }
            assert_eq!(admits(80, "0.0.0.0/0"), action == "accept");
        }
    }
}
