//! The attribute `firewall_rules`.

use clouds::{FirewallRules, PortRange};
use tf_provider::{Object, Value};

use crate::cidr;
use crate::values::list_value;

/// An inbound rule of the nodes.
#[derive(Object, Clone, Debug, PartialEq)]
pub(crate) struct FirewallRule {
    /// `tcp` or `udp`.
    protocol: Value<String>,
    /// First port.
    from_port: Value<i64>,
    /// Last port.
    to_port: Value<i64>,
    /// IPv4 CIDR blocks allowed to reach the ports.
    cidr_blocks: Value<Vec<Value<String>>>,
}

type Attribute = Value<Vec<Value<FirewallRule>>>;

/// Why there are no rules to compare.
enum Unusable {
    Unknown,
    Invalid(String),
}

fn required<T>(value: &Value<T>) -> Result<&T, Unusable> {
    match value {
        Value::Known(value) => Ok(value),
        Value::Unknown(_) => Err(Unusable::Unknown),
        Value::Null => Err(Unusable::Invalid(
            "A rule has a null value. Set `protocol`, `from_port`, `to_port` and `cidr_blocks`."
                .to_owned(),
        )),
    }
}

fn add(rule: &Value<FirewallRule>, rules: &mut FirewallRules) -> Result<(), Unusable> {
    let rule = required(rule)?;
    let protocol = required(&rule.protocol)?;
    let ports = PortRange::new(
        protocol,
        *required(&rule.from_port)?,
        *required(&rule.to_port)?,
    )
    .map_err(Unusable::Invalid)?;
    for text in required(&rule.cidr_blocks)? {
        let text = required(text)?;
        let block = cidr::parse(text).map_err(Unusable::Invalid)?;
        rules.entry(ports).or_default().insert(block);
    }
    Ok(())
}

pub(super) fn validate(rules: &[Value<FirewallRule>]) -> Result<(), String> {
    for rule in rules {
        if let Err(Unusable::Invalid(problem)) = add(rule, &mut FirewallRules::new()) {
            return Err(problem);
        }
    }
    Ok(())
}

/// Returns the rules in a validated attribute, or `None` if a value is unknown.
pub(crate) fn firewall_rules(attribute: &Attribute) -> Option<FirewallRules> {
    let mut rules = FirewallRules::new();
    for rule in attribute.known().into_iter().flatten() {
        add(rule, &mut rules).ok()?;
    }
    (!attribute.is_unknown()).then_some(rules)
}

/// Returns the attribute with these rules, which is null if there are none.
pub(crate) fn firewall_rules_value(rules: &FirewallRules) -> Attribute {
    if rules.is_empty() {
        return Value::Null;
    }
    let rules = rules.iter().map(|(ports, blocks)| FirewallRule {
        protocol: ports.protocol().into(),
        from_port: i64::from(ports.first()).into(),
        to_port: i64::from(ports.last()).into(),
        cidr_blocks: list_value(&Vec::from_iter(blocks)),
    });
    Value::Known(rules.map(Value::Known).collect())
}
