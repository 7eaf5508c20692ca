//! Compares the access that `flux inferadb diff` reports with Cilium's policy engine
//! (`network-oracle`), on generated policies. Each case is a cluster whose objects are replaced.
//! `SEED=7` generates other cases.

mod generate;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use test_support::random::{Random, seed};

use crate::diff::INCOMPLETE_OBJECTS;
use crate::repo::Repo;
use generate::{ADDRESSES, NAMESPACES, SERVICE_ACCOUNT, State};

const CASES: u64 = 300;
/// The generated ports, their neighbors, and one that no rule names.
const PORTS: [u64; 10] = [53, 79, 80, 81, 443, 7999, 8000, 8080, 8081, 9000];
const PROTOCOLS: [&str; 2] = ["TCP", "UDP"];

const AMBIGUOUS: &str = "not evaluated: one label with and without `any:` in ";

/// The effect, source, destination, protocol and port.
type Change = (String, String, String, String, u64);

/// A line of the output: the effect, source, destination and ports.
type Line<'o> = [&'o str; 4];

#[test]
#[ignore = "needs kustomize, network-oracle"]
fn opens_and_closes_what_cilium_does() {
    let seed = seed(1);
    let generate = |case| {
        (
            format!("case-{case:03}"),
            generate::change(&mut Random::new((seed << 32) + case)),
        )
    };
    let cases: BTreeMap<String, [State; 2]> = (0..CASES).map(generate).collect();
    let output = diff(&cases);
    let lines = parse(&output);
    let mut requests = Vec::new();
    for (name, states) in &cases {
        requests.extend(
            states
                .iter()
                .map(|state| request(state, lines.get(name.as_str()).map_or(&[], Vec::as_slice))),
        );
    }
    let answers = test_support::oracle::ask("network-oracle", &requests);
    let mut compared = 0;
    let mut undecided = 0;
    let mut failures = Vec::new();
    for (index, (name, states)) in cases.iter().enumerate() {
        // Cilium's own answer changes from run to run, so the plugin must say that it has none.
        if states
            .iter()
            .flat_map(|state| &state.objects)
            .any(is_ambiguous)
            && has_ambiguity_note(&output, name)
        {
            undecided += 1;
            continue;
        }
        assert!(!has_ambiguity_note(&output, name), "{name}, seed {seed}");
        let endpoints = requests[2 * index]["endpoints"].as_array().unwrap();
        let is_known = |name: &str| endpoints.iter().any(|endpoint| endpoint["name"] == name);
        let known = lines
            .get(name.as_str())
            .into_iter()
            .flatten()
            .filter(|[_, from, to, _]| is_known(from) && is_known(to));
        let ours: BTreeSet<Change> = known.flat_map(expand).collect();
        let theirs = changes(&answers[2 * index], &answers[2 * index + 1]);
        compared += theirs.len();
        if ours != theirs {
            let extra: Vec<_> = ours.difference(&theirs).take(5).collect();
            let missing: Vec<_> = theirs.difference(&ours).take(5).collect();
            let [before, after] = states.each_ref().map(State::manifests);
            failures.push(format!(
                "{name}, seed {seed}\nonly ours: {extra:?}\nonly Cilium's: {missing:?}\nbefore:\n\
                 {before}after:\n{after}"
            ));
        }
    }
    let shortest = failures.iter().min_by_key(|failure| failure.len());
    assert!(
        shortest.is_none(),
        "{} of {CASES} cases differ, such as {}",
        failures.len(),
        shortest.unwrap()
    );
    assert!(
        lines.len() > cases.len() / 2 && compared > 50_000,
        "too few changes: {compared} in {} cases",
        lines.len()
    );
    assert!(
        (1..cases.len() / 10).contains(&undecided),
        "{undecided} cases have a label with and without `any:`"
    );
    println!(
        "{compared} opened or closed ports in {} of {CASES} cases, seed {seed}",
        lines.len()
    );
}

/// Whether a selector has a label with and without `any:`, with different values.
fn is_ambiguous(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(is_ambiguous),
        Value::Object(map) => map.iter().any(|(key, item)| {
            map.get(&format!("any:{key}"))
                .is_some_and(|twin| twin != item)
                || is_ambiguous(item)
        }),
        _ => false,
    }
}

fn has_ambiguity_note(output: &str, cluster: &str) -> bool {
    let lines = output
        .lines()
        .skip_while(|line| line.strip_prefix("cluster ") != Some(cluster))
        .skip(1);
    lines
        .take_while(|line| line.starts_with(' '))
        .any(|line| line.contains(AMBIGUOUS))
}

fn diff(cases: &BTreeMap<String, [State; 2]>) -> String {
    let repo = Repo::new(&[]);
    for side in [0, 1] {
        for (name, states) in cases {
            repo.write(
                &format!("clusters/{name}/all.yaml"),
                &states[side].manifests(),
            );
        }
        repo.commit();
    }
    let ran = repo.run(&["diff", "HEAD~", "HEAD", "--connections", INCOMPLETE_OBJECTS]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    ran.out
}

/// Returns the connections of each cluster.
fn parse(output: &str) -> BTreeMap<&str, Vec<Line<'_>>> {
    let mut clusters = BTreeMap::<&str, Vec<Line<'_>>>::new();
    let mut cluster = "";
    for line in output.lines() {
        if let Some(name) = line.strip_prefix("cluster ") {
            cluster = name;
        } else if line.starts_with("  opens ") || line.starts_with("  closes ") {
            let (effect, rest) = line.trim_start().split_once(' ').unwrap();
            let (from, rest) = rest.trim_start().split_once(" → ").unwrap();
            let (to, ports) = rest.split_once("  ").unwrap();
            clusters
                .entry(cluster)
                .or_default()
                .push([effect, from, to, ports]);
        } else if let Some(note) = line.strip_prefix("  network: ") {
            assert!(
                note.contains("named ports in ") || note.contains(AMBIGUOUS),
                "{cluster}: {note}"
            );
        }
    }
    clusters
}

fn expand(&[effect, from, to, ports]: &Line<'_>) -> Vec<Change> {
    let all = PROTOCOLS
        .into_iter()
        .flat_map(|protocol| PORTS.map(|port| (protocol, port)));
    let listed = all.filter(|(protocol, port)| includes(ports, protocol, *port));
    listed
        .map(|(protocol, port)| {
            (
                effect.to_owned(),
                from.to_owned(),
                to.to_owned(),
                protocol.to_owned(),
                port,
            )
        })
        .collect()
}

/// Reads a text such as `all ports except TCP 80, 8000-8080; UDP any`.
fn includes(ports: &str, protocol: &str, port: u64) -> bool {
    if let Some(rest) = ports.strip_prefix("all ports") {
        return !includes(rest.trim_start_matches(" except "), protocol, port);
    }
    let is_listed = |list: &str| {
        let mut ranges = list
            .split(", ")
            .map(|item| item.split_once('-').unwrap_or((item, item)));
        ranges.any(|(first, last)| {
            first
                .parse::<u64>()
                .is_ok_and(|first| (first..=last.parse().unwrap()).contains(&port))
        })
    };
    ports
        .split("; ")
        .filter_map(|part| part.strip_prefix(protocol))
        .any(|list| match list.strip_prefix(" any") {
            Some(rest) => !is_listed(rest.trim_start_matches(" except ")),
            None => is_listed(list.trim_start()),
        })
}

/// Has an endpoint for each workload and peer, and for the stand-ins in the output.
fn request(state: &State, lines: &[Line<'_>]) -> Value {
    let mut endpoints = state.pods.clone();
    let entities = [
        ("API server", "kube-apiserver"),
        ("own node", "host"),
        ("other nodes", "remote-node"),
    ];
    endpoints.extend(entities.map(|(name, entity)| json!({"name": name, "entity": entity})));
    endpoints.extend(ADDRESSES.map(|(name, address)| json!({"name": name, "address": address})));
    endpoints.extend(NAMESPACES.map(
        |namespace| json!({"name": format!("other pods in {namespace}"), "namespace": namespace}),
    ));
    endpoints.push(json!({"name": "other pods in other namespaces", "namespace": "unknown"}));
    let names: BTreeSet<&str> = lines
        .iter()
        .flat_map(|[_, from, to, _]| [*from, *to])
        .collect();
    for name in names {
        let Some((namespace, labels)) = name
            .split_once("/{")
            .filter(|(namespace, _)| NAMESPACES.contains(namespace))
        else {
            continue;
        };
        let mut labels: BTreeMap<&str, &str> = labels
            .trim_end_matches('}')
            .split(',')
            .map(|pair| pair.split_once('=').unwrap())
            .collect();
        let account = labels.remove(SERVICE_ACCOUNT).unwrap_or("default");
        endpoints.push(json!({"name": name, "namespace": namespace, "labels": labels, "serviceAccount": account}));
    }
    let scan: Vec<Value> = PROTOCOLS
        .iter()
        .flat_map(|protocol| PORTS.map(|port| json!({"port": port, "protocol": protocol})))
        .collect();
    json!({"objects": state.objects, "endpoints": endpoints, "scan": scan})
}

fn changes(before: &Value, after: &Value) -> BTreeSet<Change> {
    let [before, after] = [before, after].map(|answer| {
        assert!(answer["error"].is_null(), "{answer}");
        let connections = answer["open"].as_array().into_iter().flatten().map(|one| {
            (
                ["from", "to", "protocol"].map(|key| one[key].as_str().unwrap()),
                one["port"].as_u64().unwrap(),
            )
        });
        connections.collect::<BTreeSet<_>>()
    });
    let changed = after
        .difference(&before)
        .map(|one| ("opens", one))
        .chain(before.difference(&after).map(|one| ("closes", one)));
    let changes = changed.map(|(effect, &([from, to, protocol], port))| {
        (effect.into(), from.into(), to.into(), protocol.into(), port)
    });
    changes.collect()
}
