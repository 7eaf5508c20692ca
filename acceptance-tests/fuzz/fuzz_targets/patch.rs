//! Machine config patches: parses one, applies it to a generated config, and checks the result as
//! a plan does. The length of the input selects the Talos version and the node's role.

#![no_main]
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a panic reports a finding"
)]

mod mutation;
#[path = "../../../provider/talos/tests/random_patch/mod.rs"]
mod random_patch;

use std::hint::black_box;
use std::sync::LazyLock;

use random_patch::Fields;
use serde_json::{Value as Json, json};
use talos::config::{ClusterInput, MachineConfig, NodeInput, Role, generate};
use talos::patch::{Patch, diff};
use talos::reboot::requires_reboot;
use talos::secrets::SecretsBundle;
use talos::validate::{forbidden_on_workers, removed_by_kubernetes, reserved_arguments, validate};
use talos::version::{KubernetesVersion, TalosVersion};
use talos::yaml;
use test_support::random::Random;

libfuzzer_sys::fuzz_target!(|text: &str| check(text, &NODES[text.len() % NODES.len()]));

libfuzzer_sys::fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    mutation::mutate(data, size, max_size, seed, extend)
});

static SECRETS: LazyLock<SecretsBundle> = LazyLock::new(|| SecretsBundle::placeholder().unwrap());

/// The oldest version has one document, so it accepts JSON patches. v1.13 is the last one that has
/// Kubernetes' settings in the main document.
static NODES: LazyLock<Vec<Node>> = LazyLock::new(|| {
    [TalosVersion::OLDEST_MINOR, 13, TalosVersion::NEWEST_MINOR]
        .into_iter()
        .flat_map(|minor| [Role::ControlPlane, Role::Worker].map(|role| Node::new(minor, role)))
        .collect()
});

struct Node {
    cluster: ClusterInput,
    role: Role,
    unpatched: MachineConfig,
    fields: Fields,
}

impl Node {
    fn new(minor: u16, role: Role) -> Self {
        let version = TalosVersion::parse(&format!("v1.{minor}.0")).unwrap();
        let (_, kubernetes) = version.kubernetes_minors();
        let cluster = ClusterInput {
            cluster_name: "prod".to_owned(),
            endpoint: "https://api.example.com:6443".to_owned(),
            talos_version: version.clone(),
            contract: version,
            kubernetes_version: KubernetesVersion::parse(&format!("1.{kubernetes}.0")).unwrap(),
            pod_cidrs: vec!["10.244.0.0/16".parse().unwrap()],
            service_cidrs: vec!["10.96.0.0/12".parse().unwrap()],
            cert_sans: vec!["lb.example.com".to_owned()],
            schedule_on_control_planes: false,
            service_account_issuer: None,
            previous_service_account_issuer: None,
            original_endpoint: None,
            external_cloud_provider: true,
        };
        Self {
            unpatched: generate(&SECRETS, &cluster, &NodeInput::new(role)).unwrap(),
            fields: Fields::new(minor),
            cluster,
            role,
        }
    }
}

fn check(text: &str, node: &Node) {
    let version = &node.cluster.talos_version;
    let problems = Patch::problems(text, version);
    let patch = match Patch::parse(text, version) {
        Ok(patch) => patch,
        Err(error) => return assert!(error.line > 0 && problems.contains(&error), "{error}"),
    };
    assert_eq!(problems, []);
    black_box(patch.sets_credential_providers());
    let input = NodeInput {
        patches: &[patch],
        ..NodeInput::new(node.role)
    };
    match generate(&SECRETS, &node.cluster, &input) {
        Ok(config) => check_config(&config, node),
        Err(error) => assert_ne!(error.to_string(), ""),
    }
}

fn check_config(config: &MachineConfig, node: &Node) {
    let version = &node.cluster.talos_version;
    black_box(reserved_arguments(config, version));
    black_box(removed_by_kubernetes(config));
    black_box(forbidden_on_workers(config));
    if !validate(config, version).is_empty() {
        return;
    }
    // A refresh reads the config back from the node, and must find no drift.
    let read = MachineConfig::parse(config.to_yaml(), version).unwrap();
    assert!(
        read.is_equivalent(config, version),
        "{}\nis read as\n{}",
        config.to_yaml(),
        read.to_yaml()
    );
    black_box(read.detect_inputs());
    black_box(read.node_mask());
    black_box(requires_reboot(&node.unpatched, config, version));
    // An import recovers the patches. That is slow, so only some inputs get there.
    if config.to_yaml().len().is_multiple_of(8) {
        black_box(diff(&node.unpatched, &read, version).is_ok());
    }
}

/// Returns a new document or JSON operation, alone or after those of the input.
fn extend(input: &[u8], random: &mut Random) -> Option<Vec<u8>> {
    let input = str::from_utf8(input).ok()?;
    let is_json_patch = input.starts_with("- ");
    let (index, mut text) = if random.chance(if is_json_patch { 90 } else { 5 }) {
        // The nodes of the oldest version.
        let index = random.below(2);
        let earlier = if is_json_patch { input.trim_end() } else { "" };
        let text = format!("{earlier}\n- {}\n", operation(&NODES[index], random));
        (index, text.trim_start().to_owned())
    } else {
        let index = random.below(NODES.len());
        let document = mutation::vary(&NODES[index].fields.patch(random), random);
        if random.chance(20) {
            (index, format!("{input}\n---\n{document}"))
        } else {
            (index, document)
        }
    };
    while text.len() % NODES.len() != index {
        text.push('\n');
    }
    Some(text.into_bytes())
}

fn operation(node: &Node, random: &mut Random) -> Json {
    let document = yaml::parse(node.unpatched.to_yaml()).unwrap().remove(0);
    json!({
        "op": random.choose(&["add", "remove", "replace", "move", "copy", "test"]),
        "path": pointer(&document, random),
        "from": pointer(&document, random),
        "value": random.choose(&[json!(null), json!("a"), json!(true), json!(["a"]), json!({})]),
    })
}

/// Returns a JSON pointer to something that exists, or to the end of a list.
fn pointer(node: &yaml::Node, random: &mut Random) -> String {
    let (part, child) = match &node.value {
        yaml::Value::Map(entries) if !entries.is_empty() => {
            let entry = random.pick(entries);
            (entry.key.as_str(), Some(&entry.value))
        }
        yaml::Value::List(items) if random.chance(50) => ("0", items.first()),
        yaml::Value::List(_) => ("-", None),
        _ => return String::new(),
    };
    let rest = child.filter(|_| random.chance(80));
    format!(
        "/{part}{}",
        rest.map_or(String::new(), |child| pointer(child, random))
    )
}
