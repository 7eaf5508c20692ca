//! The host firewall (`buildIngressChain` in `controllers/network/nftables_chain_config.go` of
//! Talos). It keeps established connections.

use std::net::IpAddr;

use ipnet::IpNet;
use serde_json::{Map, Value};

use super::MachineConfig;

type Rule = Map<String, Value>;

impl MachineConfig {
    /// Whether a node accepts a new TCP connection.
    pub(crate) fn admits(&self, client: IpAddr, port: u16) -> bool {
        let action = self
            .document("NetworkDefaultActionConfig")
            .and_then(|it| it.get("ingress"));
        let mut rules = self
            .documents_of("NetworkRuleConfig")
            .filter(|rule| has_port(rule, port));
        if action.and_then(Value::as_str) == Some("block") {
            rules.any(|rule| has_client(rule, client))
        } else {
            rules.all(|rule| has_client(rule, client))
        }
    }
}

fn items(list: Option<&Value>) -> impl Iterator<Item = &Value> {
    list.and_then(Value::as_array).into_iter().flatten()
}

fn has_port(rule: &Rule, port: u16) -> bool {
    let contains = |range: &Value| {
        let text = range
            .as_str()
            .map_or_else(|| range.to_string(), str::to_owned);
        let (first, last) = text.split_once('-').unwrap_or((&text, &text));
        first.parse().is_ok_and(|first: u16| first <= port)
            && last.parse().is_ok_and(|last: u16| port <= last)
    };
    rule.get("portSelector").is_some_and(|selector| {
        selector["protocol"] == "tcp" && items(selector.get("ports")).any(contains)
    })
}

fn has_client(rule: &Rule, client: IpAddr) -> bool {
    let is_in = |field: &str| {
        items(rule.get("ingress"))
            .filter_map(|entry| entry[field].as_str()?.parse::<IpNet>().ok())
            .any(|block| block.contains(&client))
    };
    is_in("subnet") && !is_in("except")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_limits_its_ports_and_the_default_action_all_others() {
        let admits = |action: &str, client: [u8; 4], port| {
            let text = format!(
                "kind: NetworkDefaultActionConfig\ningress: {action}\n---\n\
                 kind: NetworkRuleConfig\nname: a\n\
                 portSelector: {{protocol: tcp, ports: [443, 50000-50001]}}\n\
                 ingress: [{{subnet: 10.0.0.0/8, except: 10.1.0.0/16}}]\n"
            );
            let config = MachineConfig::parse(text.as_bytes()).expect("a config");
            config.admits(client.into(), port)
        };
        for action in ["accept", "block"] {
            assert!(admits(action, [10, 0, 0, 1], 443) && admits(action, [10, 0, 0, 1], 50_001));
            assert!(!admits(action, [10, 1, 0, 1], 443) && !admits(action, [11, 0, 0, 1], 443));
            assert_eq!(admits(action, [10, 0, 0, 1], 80), action == "accept");
        }
    }
}
