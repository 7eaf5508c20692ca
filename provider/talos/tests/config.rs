//! Settings of generated configs that `talosctl gen config` does not have, and patches.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests panic and print"
)]

use std::sync::LazyLock;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use talos::config::{
    ClusterInput, EXCLUDE_FROM_LOAD_BALANCERS, GenerateError, MachineConfig, NodeInput, Role,
    generate,
};
use talos::patch::Patch;
use talos::reboot::requires_reboot;
use talos::secrets::SecretsBundle;
use talos::validate::validate;
use talos::version::{KubernetesVersion, TalosVersion};
use test_support::versions::TALOS;

static BUNDLE: LazyLock<SecretsBundle> = LazyLock::new(|| SecretsBundle::generate().unwrap());

fn version(text: &str) -> TalosVersion {
    TalosVersion::parse(text).unwrap()
}

fn cluster(contract: &str) -> ClusterInput {
    ClusterInput {
        cluster_name: "prod".to_owned(),
        endpoint: "https://api.example.com:6443".to_owned(),
        talos_version: version(TALOS),
        contract: version(contract),
        kubernetes_version: KubernetesVersion::parse("1.35.4").unwrap(),
        pod_cidrs: vec!["10.200.0.0/16".parse().unwrap()],
        service_cidrs: vec!["10.100.0.0/16".parse().unwrap()],
        cert_sans: vec!["lb.example.com".to_owned()],
        schedule_on_control_planes: false,
        service_account_issuer: None,
        previous_service_account_issuer: None,
        original_endpoint: None,
        external_cloud_provider: true,
    }
}

fn generate_valid(contract: &str, node: &NodeInput<'_>) -> MachineConfig {
    let config = generate(&BUNDLE, &cluster(contract), node).unwrap();
    assert_eq!(validate(&config, &version(TALOS)), []);
    config
}

#[test]
fn workers_register_with_their_taints() {
    let mut node = NodeInput::new(Role::Worker);
    node.labels
        .insert("inferadb.com/pool".to_owned(), "yes".to_owned());
    node.annotations
        .insert("inferadb.com/x".to_owned(), "1.30".to_owned());
    node.taints = vec![
        "dedicated=database:NoSchedule".to_owned(),
        "spot:PreferNoSchedule".to_owned(),
    ];
    for contract in ["v1.8.0", "v1.13.0", "v1.14.0"] {
        let yaml = generate_valid(contract, &node).to_yaml().to_owned();
        assert!(
            yaml.contains(
                "register-with-taints: \"dedicated=database:NoSchedule,spot:PreferNoSchedule\""
            ) || yaml.contains(
                "register-with-taints: dedicated=database:NoSchedule,spot:PreferNoSchedule"
            ),
            "{contract}"
        );
        assert!(
            !yaml.contains("nodeTaints") && !yaml.contains("taints:\n"),
            "{contract}"
        );
        assert!(
            yaml.contains("inferadb.com/pool: \"yes\"")
                && yaml.contains("inferadb.com/x: \"1.30\""),
            "{contract}"
        );
        assert!(yaml.contains("externalCloudProvider:\n"), "{contract}");
    }
}

#[test]
fn large_patches_take_less_than_a_cpu_minute() {
    // With a quadratic step, this takes many CPU minutes, and the kernel ends it with SIGXCPU.
    let limit = Rlimit {
        current: Some(60),
        ..getrlimit(Resource::Cpu)
    };
    setrlimit(Resource::Cpu, limit).unwrap();
    let labels: String = (0..50_000)
        .map(|number| format!("    example.com/label-{number}: x\n"))
        .collect();
    let patches = [Patch::parse(
        &format!("machine:\n  nodeLabels:\n{labels}"),
        &version(TALOS),
    )
    .unwrap()];
    let config = generate_valid(
        "v1.13.0",
        &NodeInput {
            patches: &patches,
            ..NodeInput::new(Role::Worker)
        },
    );
    assert!(config.is_equivalent(&config.clone(), &version(TALOS)));
    assert_eq!(
        MachineConfig::parse(config.to_yaml(), &version(TALOS))
            .unwrap()
            .fingerprint(),
        config.fingerprint()
    );
}

#[test]
fn workers_have_no_ca_keys() {
    for contract in ["v1.8.0", "v1.14.0"] {
        let worker = generate_valid(contract, &NodeInput::new(Role::Worker));
        let control_plane = generate_valid(contract, &NodeInput::new(Role::ControlPlane));
        // All nodes have the tokens and the discovery secret.
        let keys: Vec<_> = BUNDLE
            .secret_strings()
            .into_iter()
            .filter(|text| text.len() > 100 || text.starts_with("-----"))
            .collect();
        let count = |config: &MachineConfig| {
            keys.iter()
                .filter(|key| config.to_yaml().contains(key.as_str()))
                .count()
        };
        assert_eq!(count(&worker), 0, "{contract}");
        assert!(count(&control_plane) > 0, "{contract}");
        assert!(SecretsBundle::from_machine_config(worker.to_yaml().as_bytes()).is_err());
        assert!(
            SecretsBundle::from_machine_config(control_plane.to_yaml().as_bytes()).unwrap()
                == *BUNDLE
        );
    }
}

#[test]
fn recovers_secrets_from_a_gzipped_config() {
    use std::io::Write;

    let config = generate_valid("v1.13.0", &NodeInput::new(Role::ControlPlane));
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
    gzip.write_all(config.to_yaml().as_bytes()).unwrap();
    let compressed = gzip.finish().unwrap();
    assert!(
        compressed.len() < 16 * 1024,
        "{} bytes do not fit EC2's user data",
        compressed.len()
    );
    assert!(SecretsBundle::from_machine_config(&compressed).unwrap() == *BUNDLE);
    assert!(SecretsBundle::from_machine_config(&compressed[..compressed.len() / 2]).is_err());
    assert!(SecretsBundle::from_machine_config(b"machine: {}\n").is_err());
    assert!(SecretsBundle::from_machine_config(b"\xff\xfe").is_err());
}

#[test]
fn fingerprints_ignore_the_order_of_keys() {
    let node = NodeInput::new(Role::Worker);
    let config = generate_valid("v1.13.0", &node);
    let again = generate_valid("v1.13.0", &node);
    assert_eq!(config.fingerprint(), again.fingerprint());
    let parsed = MachineConfig::parse(config.to_yaml(), &version(TALOS)).unwrap();
    assert_eq!(parsed.fingerprint(), config.fingerprint());
    let read = |text| {
        MachineConfig::parse(text, &version(TALOS))
            .unwrap()
            .fingerprint()
    };
    assert_eq!(
        read("machine: {token: x, sysctls: {a: '1', b: '2'}}\n"),
        read("machine: {sysctls: {b: '2', a: '1'}, token: x}\n")
    );
    assert_ne!(read("machine: {token: x}\n"), read("machine: {token: y}\n"));
}

#[test]
fn detects_whether_a_config_installs_a_cni() {
    let parse = |text: &str, version: &TalosVersion| Patch::parse(text, version).unwrap();
    let talos = version(TALOS);
    let without = parse("cluster: {network: {cni: {name: none}}}\n", &talos);
    let cilium = parse(
        "cluster:\n  inlineManifests:\n    - name: cilium\n      contents: |\n        kind: DaemonSet\n        path: /opt/cni/bin\n",
        &talos,
    );
    let no_flannel = parse(
        "apiVersion: v1alpha1\nkind: KubeFlannelCNIConfig\n$patch: delete\n",
        &talos,
    );
    let installs_cni = |contract: &str, patches: &[Patch]| {
        let node = NodeInput {
            patches,
            ..NodeInput::new(Role::ControlPlane)
        };
        generate_valid(contract, &node).installs_cni()
    };
    assert!(installs_cni("v1.8.0", &[]));
    assert!(!installs_cni("v1.8.0", std::slice::from_ref(&without)));
    assert!(installs_cni("v1.8.0", &[without.clone(), cilium]));
    let extra = |name: &str| {
        parse(
            &format!("cluster: {{extraManifests: ['https://example.com/{name}.yaml']}}\n"),
            &talos,
        )
    };
    assert!(installs_cni("v1.8.0", &[without.clone(), extra("calico")]));
    assert!(!installs_cni("v1.8.0", &[without, extra("gateway-api")]));
    assert!(installs_cni("v1.14.0", &[]));
    assert!(!installs_cni("v1.14.0", std::slice::from_ref(&no_flannel)));
    let external = |name: &str| {
        let url = format!("https://example.com/{name}.yaml");
        parse(
            &format!(
                "apiVersion: v1alpha1\nkind: KubeExternalManifestConfig\nname: {name}\n\
                 url: {url}\n"
            ),
            &talos,
        )
    };
    assert!(installs_cni(
        "v1.14.0",
        &[no_flannel.clone(), external("calico")]
    ));
    assert!(!installs_cni(
        "v1.14.0",
        &[no_flannel, external("gateway-api")]
    ));
}

#[test]
fn removes_inline_manifests() {
    let talos = version(TALOS);
    let old = "cluster:\n  inlineManifests:\n    - {name: a, contents: 'kind: A'}\n    - {name: b, contents: 'kind: B'}\n";
    let new =
        "apiVersion: v1alpha1\nkind: KubeInlineManifestConfig\nname: c\nmanifest: 'kind: C'\n";
    for (contract, patch) in [("v1.8.0", old), ("v1.14.0", new)] {
        let patches = [Patch::parse(patch, &talos).unwrap()];
        let node = NodeInput {
            patches: &patches,
            ..NodeInput::new(Role::ControlPlane)
        };
        let config = generate_valid(contract, &node);
        let without = config.without_inline_manifests();
        assert_eq!(
            without.fingerprint(),
            generate_valid(contract, &NodeInput::new(Role::ControlPlane)).fingerprint()
        );
    }
}

#[test]
fn rejects_incompatible_versions_and_invalid_taints() {
    let node = NodeInput::new(Role::Worker);
    let mut input = cluster("v1.14.0");
    input.talos_version = version("v1.13.9");
    assert!(matches!(
        generate(&BUNDLE, &input, &node),
        Err(GenerateError::Contract { .. })
    ));
    input.contract = version("v1.8.0");
    input.kubernetes_version = KubernetesVersion::parse("1.30.0").unwrap();
    assert!(matches!(
        generate(&BUNDLE, &input, &node),
        Err(GenerateError::Version(_))
    ));
    for taint in [
        "",
        "a",
        "a=b",
        "a:Never",
        "a b:NoSchedule",
        "a=b c:NoSchedule",
        ":NoSchedule",
    ] {
        let node = NodeInput {
            taints: vec![taint.to_owned()],
            ..NodeInput::new(Role::Worker)
        };
        assert!(
            matches!(
                generate(&BUNDLE, &cluster("v1.13.0"), &node),
                Err(GenerateError::Taint { .. })
            ),
            "{taint}"
        );
    }
}

/// Generates a config with a patch.
fn patched(contract: &str, role: Role, patch: &str) -> Result<MachineConfig, String> {
    let patches = [Patch::parse(patch, &version(TALOS)).unwrap()];
    generate(
        &BUNDLE,
        &cluster(contract),
        &NodeInput {
            patches: &patches,
            ..NodeInput::new(role)
        },
    )
    .map_err(|error| error.to_string())
}

#[test]
fn rejects_patches_of_immutable_fields() {
    for (patch, field) in [
        (
            "machine: { token: abcdef.0123456789abcdef }",
            "machine.token",
        ),
        ("machine: { type: worker }", "machine.type"),
        (
            "cluster: { controlPlane: { endpoint: 'https://other.example.com:6443' } }",
            "cluster.controlPlane.endpoint",
        ),
        ("cluster: { clusterName: other }", "cluster.clusterName"),
        ("cluster: { id: other }", "cluster.id"),
        (
            "cluster: { network: { podSubnets: [10.201.0.0/16] } }",
            "cluster.network.podSubnets",
        ),
        (
            "machine: { kubelet: { image: 'ghcr.io/siderolabs/kubelet:v1.30.0' } }",
            "machine.kubelet.image",
        ),
        (
            "machine: { kubelet: { $patch: delete } }",
            "machine.kubelet.image",
        ),
    ] {
        let error = patched("v1.13.9", Role::ControlPlane, patch)
            .err()
            .unwrap_or_default();
        assert!(error.contains(&format!("`{field}`")), "{patch}: {error:?}");
    }
    for (kind, patch, field) in [
        ("KubeClusterConfig", "clusterName: other", "clusterName"),
        ("DiscoveryIdentityConfig", "clusterID: other", "clusterID"),
        (
            "DiscoveryIdentityConfig",
            "clusterSecret: other",
            "clusterSecret",
        ),
        ("KubeEtcdEncryptionConfig", "$patch: delete", "config"),
        (
            "KubeEtcdEncryptionConfig",
            "config: { resources: { $patch: delete } }",
            "config",
        ),
    ] {
        let document = format!("apiVersion: v1alpha1\nkind: {kind}\n{patch}\n");
        let error = patched(TALOS, Role::ControlPlane, &document)
            .err()
            .unwrap_or_default();
        assert!(
            error.contains(&format!("`{kind}: {field}`")),
            "{document}: {error:?}"
        );
    }
}

#[test]
fn patches_can_change_registries_and_add_cidr_blocks() {
    for patch in [
        "machine: { kubelet: { image: 'mirror.example.com:5000/kubelet:v1.35.4' } }",
        "cluster: { network: { podSubnets: [10.200.0.0/16, 'fd00:10:244::/56'] } }",
        "cluster: { proxy: { disabled: true } }",
    ] {
        assert_eq!(
            patched("v1.13.9", Role::ControlPlane, patch).err(),
            None,
            "{patch}"
        );
    }
}

#[test]
fn patches_configure_the_kubelet_in_both_forms() {
    let patches = [
        "{apiVersion: v1alpha1, kind: KubeletConfig, config: {maxPods: 1, podPidsLimit: 2}}",
        "{apiVersion: v1alpha1, kind: KubeCredentialProviderConfig, configuration: {kind: Mine}}",
        "machine: {kubelet: {extraConfig: {maxPods: 3}, extraArgs: {v: '4'}, extraMounts: \
         [{destination: /var/lib/longhorn, source: /var/lib/longhorn, type: bind}]}}",
        "{apiVersion: v1alpha1, kind: KubeletConfig, extraArgs: {v: '5'}}",
    ]
    .map(|text| Patch::parse(text, &version(TALOS)).unwrap());
    let node = NodeInput {
        patches: &patches,
        taints: vec!["storage:NoSchedule".to_owned()],
        ..NodeInput::new(Role::Worker)
    };
    for contract in ["v1.13.9", TALOS] {
        let config = generate_valid(contract, &node);
        let documents: Vec<serde_json::Value> =
            serde_saphyr::from_multiple(config.to_yaml()).unwrap();
        let expected = serde_json::json!({
            "image": "ghcr.io/siderolabs/kubelet:v1.35.4",
            "extraArgs": { "register-with-taints": "storage:NoSchedule", "v": "5" },
            "extraConfig": { "maxPods": 3, "podPidsLimit": 2 },
            "extraMounts": [{ "destination": "/var/lib/longhorn", "source": "/var/lib/longhorn", "type": "bind" }],
            "credentialProviderConfig": { "kind": "Mine" },
            "defaultRuntimeSeccompProfileEnabled": true,
            "disableManifestsDirectory": true,
        });
        assert_eq!(documents[0]["machine"]["kubelet"], expected, "{contract}");
    }
}

#[test]
fn an_image_keeps_its_version_in_the_other_form() {
    let moved = |tag: &str| {
        let patch = format!(
            "{{apiVersion: v1alpha1, kind: KubeletConfig, $patch: delete}}\n---\n\
             machine: {{kubelet: {{image: 'mirror.example.com/kubelet:{tag}'}}}}"
        );
        patched(TALOS, Role::Worker, &patch).err()
    };
    assert_eq!(moved("v1.35.4"), None);
    assert!(
        moved("v1.30.0")
            .unwrap()
            .contains("`machine.kubelet.image`")
    );
}

#[test]
fn only_a_control_plane_with_workloads_gets_traffic() {
    for contract in ["v1.13.9", TALOS] {
        for runs_workloads in [false, true] {
            let mut input = cluster(contract);
            input.schedule_on_control_planes = runs_workloads;
            let before = generate(&BUNDLE, &input, &NodeInput::new(Role::ControlPlane)).unwrap();
            let after = before.clone().with_traffic_for_workloads();
            let labels = after.detect_inputs().labels;
            assert_eq!(
                labels.contains_key(EXCLUDE_FROM_LOAD_BALANCERS),
                !runs_workloads
            );
            for talos in [contract, TALOS] {
                assert!(!requires_reboot(&before, &after, &version(talos)));
            }
        }
    }
}

#[test]
fn the_cidr_block_of_the_cluster_stays_first() {
    let pods = "podSubnets: ['fd00:10:244::/56', 10.200.0.0/16]";
    for (version, patch) in [
        ("v1.13.9", format!("cluster: {{ network: {{ {pods} }} }}")),
        (
            "v1.14.1",
            format!("apiVersion: v1alpha1\nkind: KubeNetworkConfig\n{pods}\n"),
        ),
    ] {
        let error = patched(version, Role::ControlPlane, &patch)
            .err()
            .unwrap_or_default();
        assert!(
            error.contains("to the start of the list"),
            "{patch}: {error:?}"
        );
    }
}

#[test]
fn rotates_cas_and_keeps_those_of_patches() {
    use base64::Engine;

    let talos = version(TALOS);
    let rotated = BUNDLE.with_new_cas().unwrap();
    let old = BUNDLE.ca_certificates();
    let new = rotated.ca_certificates();
    assert!(
        old.talos != new.talos
            && old.kubernetes != new.kubernetes
            && BUNDLE.fingerprint() != rotated.fingerprint()
    );
    let own = base64::engine::general_purpose::STANDARD
        .encode(BUNDLE.with_new_cas().unwrap().ca_certificates().talos);
    let patch = [Patch::parse(
        &format!("machine: {{acceptedCAs: [{{crt: {own}}}]}}"),
        &talos,
    )
    .unwrap()];
    for contract in (8..=14).map(|minor| format!("v1.{minor}.0")) {
        for (role, patches) in [
            (Role::ControlPlane, &[][..]),
            (Role::Worker, &[]),
            (Role::Worker, &patch),
        ] {
            let node = NodeInput {
                patches,
                ..NodeInput::new(role)
            };
            let original = generate_valid(&contract, &node);
            assert_eq!(
                (original.issuing_cas(), original.accepted_cas()),
                (Some(old.clone()), vec![])
            );
            let accepting = original.with_cas(&BUNDLE, std::slice::from_ref(&new));
            let swapped = accepting.with_cas(&rotated, std::slice::from_ref(&old));
            assert_eq!(validate(&swapped, &talos), []);
            assert!(!talos::reboot::requires_reboot(
                &original,
                &swapped,
                &version(&contract)
            ));
            let parsed = MachineConfig::parse(swapped.to_yaml(), &talos).unwrap();
            assert_eq!(
                (parsed.issuing_cas(), parsed.accepted_cas()),
                (Some(new.clone()), vec![old.clone()])
            );
            assert_eq!(
                swapped.with_cas(&BUNDLE, &[]).fingerprint(),
                original.fingerprint()
            );
            let generated = generate(&rotated, &cluster(&contract), &node).unwrap();
            assert_eq!(
                swapped.with_cas(&rotated, &[]).fingerprint(),
                generated.fingerprint()
            );
        }
    }
}
