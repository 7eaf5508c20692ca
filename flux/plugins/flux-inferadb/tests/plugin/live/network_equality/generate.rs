//! Generates namespaces, workloads and policies from few names, so that they often match each
//! other.

use serde_json::{Value, json};
use test_support::random::Random;

pub(crate) const NAMESPACES: [&str; 3] = ["a", "b", "c"];
pub(crate) const SERVICE_ACCOUNT: &str = "io.cilium.k8s.policy.serviceaccount";
/// The name of each peer outside of the cluster, and an address that is in none of the smaller
/// blocks.
pub(crate) const ADDRESSES: [(&str, &str); 4] = [
    ("internet", "203.0.113.1"),
    ("10.0.0.0/8", "10.9.0.1"),
    ("10.1.0.0/16", "10.1.9.1"),
    ("10.1.2.0/24", "10.1.2.1"),
];
/// Each contains the next.
const BLOCKS: [&str; 4] = ["0.0.0.0/0", "10.0.0.0/8", "10.1.0.0/16", "10.1.2.0/24"];
/// Cilium ignores the last one.
const POD_KEYS: [&str; 5] = [
    "app",
    "app",
    "tier",
    "app.kubernetes.io/name",
    "kubernetes.io/role",
];
const VALUES: [&str; 2] = ["x", "y"];

#[derive(Clone)]
pub(crate) struct State {
    /// Namespaces and policies.
    pub(crate) objects: Vec<Value>,
    /// As endpoints of the oracle.
    pub(crate) pods: Vec<Value>,
}

impl State {
    pub(crate) fn manifests(&self) -> String {
        let deployments = self.pods.iter().map(|pod| {
            let name = pod["name"].as_str().unwrap().split_once('/').unwrap().1;
            let spec =
                json!({"serviceAccountName": pod["serviceAccount"], "containers": [{"name": "main", "ports": pod["ports"]}]});
            json!({
                "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": pod["namespace"]},
                "spec": {"template": {"metadata": {"labels": pod["labels"]}, "spec": spec}},
            })
        });
        self.objects
            .iter()
            .cloned()
            .chain(deployments)
            .map(|object| format!("---\n{object}\n"))
            .collect()
    }
}

/// Returns a cluster before and after some of its objects were replaced.
pub(crate) fn change(random: &mut Random) -> [State; 2] {
    let before = state(random);
    let other = state(random);
    let mut after = before.clone();
    let pairs = after
        .objects
        .iter_mut()
        .zip(other.objects)
        .chain(after.pods.iter_mut().zip(other.pods));
    for (object, replacement) in pairs {
        if random.below(3) == 0 {
            *object = replacement;
        }
    }
    let mut states = [before, after];
    for state in &mut states {
        state.objects.retain(|object| !object.is_null());
    }
    states
}

fn state(random: &mut Random) -> State {
    let namespace = |name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels(random, &["team"])}});
    let mut objects = NAMESPACES.map(namespace).to_vec();
    // Makes each block a peer of its own.
    let spec = json!({"endpointSelector": {"matchLabels": {"app": "blocks"}}, "egress": [{"toCIDR": BLOCKS}]});
    objects.push(json!({"apiVersion": "cilium.io/v2", "kind": "CiliumNetworkPolicy", "metadata": {"name": "blocks", "namespace": "a"}, "spec": spec}));
    objects.extend((0..6).map(|index| {
        if random.below(3) == 0 {
            Value::Null
        } else {
            policy(random, index)
        }
    }));
    State {
        objects,
        pods: (0..5).map(|index| pod(random, index)).collect(),
    }
}

fn some(
    random: &mut Random,
    counts: &[usize],
    mut item: impl FnMut(&mut Random) -> Value,
) -> Value {
    (0..random.choose(counts)).map(|_| item(random)).collect()
}

fn labels(random: &mut Random, keys: &[&str]) -> Value {
    let mut labels = json!({});
    for key in keys {
        if random.below(3) > 0 {
            labels[*key] = json!(random.choose(&VALUES));
        }
    }
    labels
}

fn pod(random: &mut Random, index: usize) -> Value {
    let namespace = NAMESPACES[index % NAMESPACES.len()];
    let port = |name| json!({"name": name, "containerPort": random.choose(&[53, 80, 8080]), "protocol": random.choose(&["TCP", "TCP", "UDP"])});
    let ports = ["http", "metrics"].map(port);
    json!({
        "name": format!("{namespace}/w{index}"), "namespace": namespace, "labels": labels(random, &POD_KEYS),
        "serviceAccount": random.choose(&["default", "x"]), "ports": ports[..random.below(3)],
    })
}

fn selector(random: &mut Random, keys: &[&str], prefixes: &[&str]) -> Value {
    let mut selector = json!({});
    let mut expressions = Vec::new();
    for _ in 0..random.choose(&[0, 1, 1, 2]) {
        let name = random.choose(keys);
        let key = format!("{}{name}", random.choose(prefixes));
        let values: &[&str] = if name.ends_with("metadata.name") || name.ends_with("pod.namespace")
        {
            &NAMESPACES
        } else {
            &VALUES
        };
        // All pods have a service account, but that of a stand-in is not known.
        match random.below(if name == SERVICE_ACCOUNT { 5 } else { 7 }) {
            0..=2 => {
                selector["matchLabels"][key] = json!(random.choose(values));
                // The same label again, with any source.
                if prefixes.len() > 1 && random.one_in(15) {
                    selector["matchLabels"][format!("{}{name}", random.choose(prefixes))] = json!(random.choose(values));
                }
            }
            3 => expressions.push(
                json!({"key": key, "operator": "In", "values": some(random, &[1, 2], |random| json!(random.choose(values)))}),
            ),
            4 => expressions.push(json!({"key": key, "operator": "NotIn", "values": [random.choose(values)]})),
            _ => expressions.push(json!({"key": key, "operator": random.choose(&["Exists", "DoesNotExist"])})),
        }
    }
    if !expressions.is_empty() {
        selector["matchExpressions"] = json!(expressions);
    }
    selector
}

fn block(random: &mut Random) -> Value {
    let index = random.below(BLOCKS.len());
    let except: Vec<&str> = BLOCKS
        .into_iter()
        .skip(index + 1)
        .filter(|_| random.below(3) == 0)
        .collect();
    json!({"cidr": BLOCKS[index], "except": except})
}

fn policy(random: &mut Random, index: usize) -> Value {
    let mut policy =
        json!({"apiVersion": "cilium.io/v2", "metadata": {"name": format!("p{index}")}});
    let kind = random.choose(&[
        "NetworkPolicy",
        "NetworkPolicy",
        "CiliumNetworkPolicy",
        "CiliumNetworkPolicy",
        "CiliumClusterwideNetworkPolicy",
    ]);
    policy["kind"] = json!(kind);
    if kind != "CiliumClusterwideNetworkPolicy" {
        policy["metadata"]["namespace"] = json!(random.choose(&NAMESPACES));
    }
    if kind == "NetworkPolicy" {
        policy["apiVersion"] = json!("networking.k8s.io/v1");
        policy["spec"] = kubernetes_spec(random);
    } else {
        for key in random.choose::<&[&str]>(&[&["spec"], &["spec"], &["specs"], &["spec", "specs"]])
        {
            policy[*key] = if *key == "spec" {
                cilium_spec(random)
            } else {
                some(random, &[1, 2], cilium_spec)
            };
        }
    }
    policy
}

fn kubernetes_spec(random: &mut Random) -> Value {
    let types = random.choose::<&[&str]>(&[&[], &["Ingress"], &["Egress"], &["Ingress", "Egress"]]);
    let mut spec = json!({"podSelector": selector(random, &POD_KEYS, &[""]), "policyTypes": types});
    for (direction, peers) in [("ingress", "from"), ("egress", "to")] {
        spec[direction] = some(
            random,
            &[0, 1, 2],
            |random| json!({peers: some(random, &[0, 1, 1, 2], kubernetes_peer), "ports": some(random, &[0, 1, 2], kubernetes_port)}),
        );
    }
    spec
}

fn kubernetes_peer(random: &mut Random) -> Value {
    let pods = selector(random, &POD_KEYS, &[""]);
    let namespaces = selector(random, &["team", "kubernetes.io/metadata.name"], &[""]);
    match random.below(4) {
        0 => json!({"podSelector": pods}),
        1 => json!({"namespaceSelector": namespaces}),
        2 => json!({"podSelector": pods, "namespaceSelector": namespaces}),
        _ => json!({"ipBlock": block(random)}),
    }
}

fn kubernetes_port(random: &mut Random) -> Value {
    let mut port = match random.below(6) {
        0 => json!({}),
        1 => json!({"port": random.choose(&["http", "metrics"])}),
        2 => json!({"port": random.choose(&[80, 8000]), "endPort": 8080}),
        _ => json!({"port": random.choose(&[53, 80, 443, 8080])}),
    };
    if random.below(2) == 0 {
        port["protocol"] = json!(random.choose(&["TCP", "UDP", "SCTP"]));
    }
    port
}

fn cilium_selector(random: &mut Random) -> Value {
    let own = [
        SERVICE_ACCOUNT,
        "io.kubernetes.pod.namespace",
        "io.cilium.k8s.namespace.labels.team",
        "io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name",
    ];
    selector(
        random,
        &[POD_KEYS.as_slice(), own.as_slice()].concat(),
        &["", "k8s:", "any:"],
    )
}

fn cilium_spec(random: &mut Random) -> Value {
    let mut spec = json!({"endpointSelector": cilium_selector(random)});
    let lists = [
        ("ingress", "from"),
        ("egress", "to"),
        ("ingress", "from"),
        ("egress", "to"),
        ("ingressDeny", "from"),
        ("egressDeny", "to"),
    ];
    for _ in 0..=random.below(3) {
        let (list, prefix) = random.choose(&lists);
        spec[list] = some(random, &[1, 2], |random| cilium_rule(random, prefix));
    }
    for direction in ["ingress", "egress"] {
        if random.below(3) == 0 {
            spec["enableDefaultDeny"][direction] = json!(random.below(3) == 0);
        }
    }
    spec
}

fn cilium_rule(random: &mut Random, prefix: &str) -> Value {
    const COUNTS: [usize; 6] = [0, 1, 1, 1, 2, 2];
    let entities = [
        "all",
        "cluster",
        "world",
        "host",
        "remote-node",
        "kube-apiserver",
        "none",
    ];
    let reserved = ["reserved:host", "reserved:world", "reserved:remote-node"];
    let peers = match random.below(10) {
        0 => None,
        1..=3 => Some(("Endpoints", some(random, &COUNTS, cilium_selector))),
        4 => Some((
            "Endpoints",
            json!([{"matchLabels": {random.choose(&reserved): ""}}]),
        )),
        5..=7 => Some((
            "Entities",
            some(random, &COUNTS, |random| json!(random.choose(&entities))),
        )),
        8 => Some((
            "CIDR",
            some(random, &COUNTS, |random| json!(random.choose(&BLOCKS))),
        )),
        _ => Some(("CIDRSet", some(random, &COUNTS, block))),
    };
    let mut rule = json!({});
    if let Some((field, peers)) = peers {
        rule[format!("{prefix}{field}")] = peers;
    }
    if random.below(3) > 0 {
        rule["toPorts"] = some(
            random,
            &COUNTS,
            |random| json!({"ports": some(random, &COUNTS, cilium_port)}),
        );
    }
    rule
}

fn cilium_port(random: &mut Random) -> Value {
    let mut port = match random.below(4) {
        0 => json!({"port": random.choose(&["80", "8000"]), "endPort": 8080}),
        _ => json!({"port": random.choose(&["0", "53", "80", "443", "8080", "http", "metrics"])}),
    };
    if random.below(3) > 0 {
        port["protocol"] = json!(random.choose(&["TCP", "UDP", "ANY"]));
    }
    port
}
