//! Cloud Armor's security policies (discovery document, `SecurityPolicy`).

use std::collections::BTreeSet;
use std::net::IpAddr;

use sandbox_core::json::{items, number, set_defaults, text};
use serde_json::{Value as Json, json};

use super::networks::block;
use crate::wire::{Outcome, Refusal, Request, patch, require};

const DEFAULT_PRIORITY: u64 = 2_147_483_647;

fn ranges(rule: &Json) -> &[Json] {
    items(&rule["match"]["config"]["srcIpRanges"])
}

pub(super) fn policy(policy: &mut Json) -> Outcome<()> {
    let everyone = json!({ "versionedExpr": "SRC_IPS_V1", "config": { "srcIpRanges": ["*"] } });
    let rules = json!([{ "priority": DEFAULT_PRIORITY, "action": "allow", "match": everyone }]);
    set_defaults(policy, &json!({ "type": "CLOUD_ARMOR", "rules": rules }));
    let rules = items(&policy["rules"]);
    let mut priorities = BTreeSet::new();
    for rule in rules {
        require(
            priorities.insert(number(&rule["priority"])),
            "Cannot have rules with the same priorities.",
        )?;
        // Actions such as `deny(403)` are for HTTP
        // (`gcloud compute security-policies rules create --help`).
        require(
            ["allow", "deny"].contains(&text(&rule["action"])),
            "TCP proxies take the actions 'allow' and 'deny'.",
        )?;
        require(
            rule["match"]["versionedExpr"] == "SRC_IPS_V1",
            "The sandbox has only rules with 'SRC_IPS_V1'.",
        )?;
        require(
            (1..=10).contains(&ranges(rule).len()),
            "A rule must have 1 to 10 IP ranges.",
        )?;
        require(
            ranges(rule)
                .iter()
                .all(|range| range == "*" || block(range).is_some()),
            "Invalid IP range.",
        )?;
    }
    let has_default = rules
        .iter()
        .any(|rule| rule["priority"] == DEFAULT_PRIORITY && ranges(rule) == ["*"]);
    require(
        has_default,
        "Every security policy must have a default rule at priority 2147483647 with match \
         condition *.",
    )
}

pub(super) fn act(object: &mut Json, verb: &str, request: &Request) -> Outcome<()> {
    let mut rules = items(&object["rules"]).to_vec();
    let index = rules
        .iter()
        .position(|rule| request.parameter("priority").parse() == Ok(number(&rule["priority"])));
    let index = index.ok_or_else(|| Refusal::invalid("The policy has no rule with this priority."));
    match verb {
        "addRule" => rules.push(request.body.clone()),
        "patchRule" => patch(&mut rules[index?], &request.body),
        "removeRule" => drop(rules.remove(index?)),
        _ => return Err(Refusal::unsupported(verb)),
    }
    object["rules"] = rules.into();
    policy(object)
}

/// Without a policy, everyone is allowed.
pub(super) fn allows(policy: &Json, client: IpAddr) -> bool {
    let contains =
        |range: &Json| range == "*" || block(range).is_some_and(|range| range.contains(&client));
    let matching = items(&policy["rules"])
        .iter()
        .filter(|rule| rule["preview"] != true && ranges(rule).iter().any(contains));
    matching
        .min_by_key(|rule| number(&rule["priority"]))
        .is_none_or(|rule| rule["action"] == "allow")
}
