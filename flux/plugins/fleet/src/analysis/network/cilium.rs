//! Parses Cilium's own policies as Cilium does (`ParseToCiliumRule` and `RulesToPolicyEntries`).

use serde_json::Value;

use super::policy::{Peer, Port, Rule, Rules, Spec, parse_cidr, without_secrets};
use super::ports::Protocol;
use super::problem::{Problem, items, objects};
use super::selector::{
    API_SERVER, HOST, INGRESS, NAMESPACE, REMOTE_NODE, Requirement, Selector, WORLD,
};

/// The names of the fields of one direction.
struct Fields {
    allow: &'static str,
    deny: &'static str,
    /// Endpoints, entities, CIDR blocks, and CIDR blocks with exceptions.
    peers: [&'static str; 4],
    unsupported_peers: &'static [&'static str],
}

const INGRESS_FIELDS: Fields = Fields {
    allow: "ingress",
    deny: "ingressDeny",
    peers: ["fromEndpoints", "fromEntities", "fromCIDR", "fromCIDRSet"],
    unsupported_peers: &["fromNodes", "fromGroups", "fromRequires"],
};
const EGRESS_FIELDS: Fields = Fields {
    allow: "egress",
    deny: "egressDeny",
    peers: ["toEndpoints", "toEntities", "toCIDR", "toCIDRSet"],
    unsupported_peers: &["toNodes", "toGroups", "toRequires", "toServices", FQDNS],
};

pub(super) const FQDNS: &str = "toFQDNs";
const MAX_PORTS: usize = 40;

/// `namespace` is empty for a cluster-wide policy.
pub(super) fn parse(policy: &Value, namespace: &str) -> Result<Vec<Spec>, Problem> {
    let specs = std::iter::once(&policy["spec"])
        .filter(|spec| !spec.is_null())
        .chain(items(&policy["specs"])?);
    let parse = |spec| match parse_spec(spec, namespace) {
        Err(Problem::Unsupported(feature)) => Ok(Spec::unsupported(
            Selector::default().in_namespace(namespace),
            feature,
        )),
        other => other,
    };
    specs.map(parse).collect()
}

fn parse_spec(spec: &Value, namespace: &str) -> Result<Spec, Problem> {
    let ingress = parse_rules(spec, &INGRESS_FIELDS, namespace)?;
    let egress = parse_rules(spec, &EGRESS_FIELDS, namespace)?;
    if ingress.rules.is_empty() && egress.rules.is_empty() {
        return Err(Problem::Invalid("it has no rules"));
    }
    match (
        spec["endpointSelector"].is_null(),
        spec["nodeSelector"].is_null(),
    ) {
        (false, true) => {}
        (true, false) if namespace.is_empty() => {
            return Ok(Spec::unsupported(Selector::having(HOST), "nodeSelector"));
        }
        _ => {
            return Err(Problem::Invalid(
                "it needs an endpointSelector and no nodeSelector",
            ));
        }
    }
    let mut subject = without_secrets(&spec["endpointSelector"])?.clone();
    // Cilium replaces this label with the namespace of the policy.
    if let Some(labels) = subject
        .get_mut("matchLabels")
        .and_then(Value::as_object_mut)
        .filter(|_| !namespace.is_empty())
    {
        labels.remove(&format!("k8s:{NAMESPACE}"));
    }
    Ok(Spec {
        subject: Selector::parse(&subject, "")?.in_namespace(namespace),
        ingress,
        egress,
    })
}

fn parse_rules(spec: &Value, fields: &Fields, namespace: &str) -> Result<Rules, Problem> {
    let mut rules = Rules::default();
    for (key, is_deny) in [(fields.allow, false), (fields.deny, true)] {
        for rule in objects(&spec[key])? {
            let peers = parse_peers(rule, fields, namespace, &mut rules)?;
            let ports = parse_ports(rule, &mut rules)?;
            // Unlike in a NetworkPolicy, an empty rule matches nothing.
            let peers = peers.unwrap_or_else(|| {
                if ports.is_some() {
                    vec![Peer::All]
                } else {
                    Vec::new()
                }
            });
            rules.rules.push(Rule {
                is_deny,
                peers,
                ports: ports.unwrap_or_else(Port::all),
            });
        }
    }
    rules.denies_by_default = !rules.rules.is_empty()
        && without_secrets(&spec["enableDefaultDeny"])?[fields.allow] != false;
    Ok(rules)
}

/// Returns `None` if the rule has no field for peers.
fn parse_peers(
    rule: &Value,
    fields: &Fields,
    namespace: &str,
    rules: &mut Rules,
) -> Result<Option<Vec<Peer>>, Problem> {
    let has_items = |key: &str| rule[key].as_array().is_some_and(|items| !items.is_empty());
    let used = fields
        .peers
        .iter()
        .chain(fields.unsupported_peers)
        .filter(|key| has_items(key) && !key.ends_with("Requires"));
    if used.count() > 1 {
        return Err(Problem::Invalid("a rule combines different kinds of peers"));
    }
    if let Some(&key) = fields.unsupported_peers.iter().find(|key| has_items(key)) {
        rules.unsupported.insert(key);
        return Ok(Some(Vec::new()));
    }
    let [endpoints, entities, cidrs, _] = fields.peers;
    let mut peers = Vec::new();
    for key in fields.peers {
        for peer in items(&rule[key])? {
            let peer = without_secrets(peer).and_then(|peer| match key {
                _ if key == endpoints => parse_endpoints(peer, namespace),
                _ if key == entities => parse_entity(peer),
                _ if key == cidrs => Ok(Peer::Block {
                    cidr: parse_cidr(peer)?,
                    except: Vec::new(),
                }),
                _ if peer["cidr"].is_null() => Err(Problem::Unsupported("CIDR groups")),
                _ => Peer::block(peer),
            });
            peers.extend(rules.supported(peer)?);
        }
    }
    // An empty list matches nothing, whatever else the rule has.
    if fields
        .peers
        .iter()
        .chain(fields.unsupported_peers.first())
        .any(|key| rule[*key].is_array() && !has_items(key))
    {
        return Ok(Some(Vec::new()));
    }
    Ok(fields
        .peers
        .iter()
        .any(|key| has_items(key))
        .then_some(peers))
}

fn parse_endpoints(selector: &Value, namespace: &str) -> Result<Peer, Problem> {
    let selector = Selector::parse(selector, "")?;
    Ok(if selector.has_reserved_key() {
        Peer::Labels(selector)
    } else if selector.0.iter().any(Requirement::is_about_namespace) {
        Peer::Pods(selector)
    } else {
        Peer::Pods(selector.in_namespace(namespace))
    })
}

fn parse_entity(entity: &Value) -> Result<Peer, Problem> {
    let label = match entity.as_str().unwrap_or_default() {
        "all" => return Ok(Peer::All),
        "cluster" | "cluster-mesh" => return Ok(Peer::Cluster),
        "world" => WORLD,
        "host" => HOST,
        "remote-node" => REMOTE_NODE,
        "kube-apiserver" => API_SERVER,
        "ingress" => INGRESS,
        "none" => "reserved:none",
        "init" | "health" | "unmanaged" => {
            return Err(Problem::Unsupported(
                "the entities init, health and unmanaged",
            ));
        }
        _ => return Err(Problem::Invalid("an entity is unknown")),
    };
    Ok(Peer::Labels(Selector::having(label)))
}

/// Returns `None` if the rule does not restrict ports.
fn parse_ports(rule: &Value, rules: &mut Rules) -> Result<Option<Vec<Port>>, Problem> {
    let groups = objects(&rule["toPorts"])?;
    let has_icmp = !items(&rule["icmps"])?.is_empty();
    if has_icmp && !groups.is_empty() {
        return Err(Problem::Invalid("a rule combines icmps and toPorts"));
    }
    rules.unsupported.extend(has_icmp.then_some("icmps"));
    rules.unsupported.extend(
        rule["authentication"]
            .is_object()
            .then_some("authentication"),
    );
    let mut ports = Vec::new();
    for group in groups {
        // These restrict requests on a port that is open.
        let has_proxy = [
            "rules",
            "terminatingTLS",
            "originatingTLS",
            "serverNames",
            "listener",
        ]
        .iter()
        .any(|key| !group[*key].is_null());
        rules.unsupported.extend(has_proxy.then_some("L7 rules"));
        let list = objects(&group["ports"])?;
        if list.len() > MAX_PORTS {
            return Err(Problem::Invalid("a rule has more than 40 ports"));
        }
        for port in list {
            ports.extend(rules.supported(parse_port(port))?.into_iter().flatten());
        }
    }
    Ok((has_icmp || !groups.is_empty()).then_some(ports))
}

fn parse_port(port: &Value) -> Result<Vec<Port>, Problem> {
    let protocols = match without_secrets(port)?["protocol"]
        .as_str()
        .unwrap_or_default()
    {
        "" | "ANY" => Protocol::ALL.to_vec(),
        name => vec![Protocol::parse(name).ok_or(Problem::Unsupported(
            "protocols other than TCP, UDP and SCTP",
        ))?],
    };
    if port["port"].is_null() {
        return Err(Problem::Invalid("a port is missing"));
    }
    protocols
        .into_iter()
        .map(|protocol| Port::parse(port, protocol))
        .collect()
}
