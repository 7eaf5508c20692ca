//! `patch::diff` returns patches that turn one config into another and contain no secrets.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests panic and print"
)]

mod random_patch;

use std::sync::LazyLock;

use random_patch::Fields;
use talos::config::{ClusterInput, MachineConfig, NodeInput, Role, generate};
use talos::patch::{apply_all, diff};
use talos::secrets::SecretsBundle;
use talos::version::{KubernetesVersion, TalosVersion};
use test_support::machinery::Machinery;
use test_support::random::Random;

/// Shared by all tests, because generating the RSA key takes seconds.
static BUNDLE: LazyLock<SecretsBundle> = LazyLock::new(|| SecretsBundle::generate().unwrap());

fn version(minor: u16) -> TalosVersion {
    TalosVersion::parse(&format!("v1.{minor}.0")).unwrap()
}

fn input(contract: u16, talos: u16) -> ClusterInput {
    let talos_version = version(talos);
    ClusterInput {
        cluster_name: "prod-nyc1".to_owned(),
        endpoint: "https://api.example.com:6443".to_owned(),
        contract: version(contract),
        kubernetes_version: KubernetesVersion::parse(&format!(
            "1.{}.2",
            talos_version.kubernetes_minors().1
        ))
        .unwrap(),
        talos_version,
        pod_cidrs: vec!["10.244.0.0/16".parse().unwrap()],
        service_cidrs: vec!["10.96.0.0/12".parse().unwrap()],
        cert_sans: vec!["api.example.com".to_owned(), "lb.example.com".to_owned()],
        schedule_on_control_planes: false,
        service_account_issuer: None,
        previous_service_account_issuer: None,
        original_endpoint: None,
        external_cloud_provider: false,
    }
}

fn node(role: Role) -> NodeInput<'static> {
    let mut node = NodeInput::new(role);
    node.labels.insert(
        "topology.kubernetes.io/zone".to_owned(),
        "us-east-1a".to_owned(),
    );
    node.annotations
        .insert("inferadb.com/note".to_owned(), "x".to_owned());
    if role == Role::Worker {
        node.taints = vec!["dedicated=database:NoSchedule".to_owned()];
    }
    node
}

/// Random patches can result in configs that no node can have. These are left out.
fn is_valid(config: &MachineConfig, version: &TalosVersion) -> bool {
    let text = config.to_yaml();
    MachineConfig::parse(text, version).is_ok()
        && text.lines().any(|line| line == "version: v1alpha1")
}

/// Applies patches to a config, and returns the diff between both configs.
fn recover(contract: u16, role: Role, patches: &[&str]) -> Vec<String> {
    let input = input(contract, contract);
    let start = generate(&BUNDLE, &input, &node(role)).unwrap();
    let end = apply_all(&start, patches, &input.talos_version).expect("valid patches");
    let patches = diff(&start, &end, &input.talos_version).unwrap();
    let result = apply_all(
        &start,
        &patches.iter().map(|text| text.as_str()).collect::<Vec<_>>(),
        &input.talos_version,
    )
    .unwrap();
    assert!(result.is_equivalent(&end, &input.talos_version));
    patches.iter().map(|text| text.to_string()).collect()
}

fn recovers_random_patches(cases: u64) {
    let mut compared = 0;
    let mut skipped = 0;
    let mut two_patches = 0;
    let mut failures = Vec::new();
    for minor in 8..=14 {
        let fields = Fields::new(minor);
        for (contract, role) in [
            (8, Role::ControlPlane),
            (minor, Role::ControlPlane),
            (minor, Role::Worker),
        ] {
            let input = input(contract, minor);
            let start = generate(&BUNDLE, &input, &node(role)).unwrap();
            for seed in 0..=cases {
                let mut random = Random::new(seed);
                // Few random patches replace a list, so the last case does.
                let patches = match seed {
                    _ if seed == cases => ["{$patch: delete}", "[other.example.com]"]
                        .map(|list| format!("machine:\n  certSANs: {list}\n")),
                    _ => [fields.patch(&mut random), fields.patch(&mut random)],
                };
                let Some(end) = apply_all(&start, &patches, &input.talos_version) else {
                    skipped += 1;
                    continue;
                };
                let case = format!(
                    "v1.{minor}, contract v1.{contract}, {role:?}, seed {seed}\n{}\n{}",
                    patches[0], patches[1]
                );
                if !is_valid(&end, &input.talos_version) {
                    skipped += 1;
                    continue;
                }
                // The reverse direction tests deletions and replacements.
                for (from, to, direction) in [(&start, &end, "forward"), (&end, &start, "reverse")]
                {
                    let Ok(recovered) = diff(from, to, &input.talos_version) else {
                        failures.push(format!("{case}\n{direction}: no patch found"));
                        continue;
                    };
                    let texts: Vec<&str> = recovered.iter().map(|text| text.as_str()).collect();
                    let result = apply_all(from, &texts, &input.talos_version);
                    if !result.is_some_and(|result| result.is_equivalent(to, &input.talos_version))
                    {
                        failures.push(format!("{case}\n{direction}: wrong result: {texts:#?}"));
                    }
                    if direction == "forward" && texts.iter().any(|text| BUNDLE.appears_in(text)) {
                        failures.push(format!("{case}\nthe patch contains a secret"));
                    }
                    two_patches += usize::from(recovered.len() > 1);
                    compared += 1;
                }
            }
        }
    }
    println!("{compared} compared, {two_patches} took two patches, {skipped} skipped");
    failures.truncate(20);
    assert!(
        failures.is_empty(),
        "{} failures:\n{}",
        failures.len(),
        failures.join("\n\n")
    );
    assert!(
        compared > 10 * cases && two_patches > 20,
        "{compared} compared, {two_patches} took two patches"
    );
}

test_support::random_tests!(recovers_random_patches, 100);

/// Talos' own library gets the same result.
fn talos_applies_the_patches_with_the_same_result(cases: u64) {
    let mut failures = Vec::new();
    for mut machinery in Machinery::all() {
        let minor = machinery.minor();
        let fields = Fields::new(minor);
        let input = input(minor, minor);
        let talos = &input.talos_version;
        let start = generate(&BUNDLE, &input, &node(Role::ControlPlane)).unwrap();
        let mut compared = 0;
        for seed in 0..cases {
            let mut random = Random::new(seed);
            let patches = [fields.patch(&mut random), fields.patch(&mut random)];
            let Some(end) = apply_all(&start, &patches, talos).filter(|end| is_valid(end, talos))
            else {
                continue;
            };
            let Ok(recovered) = diff(&start, &end, talos) else {
                continue;
            };
            let texts: Vec<&str> = recovered.iter().map(|text| text.as_str()).collect();
            // The library panics with some types, and cannot read everything that it writes.
            let theirs = match machinery
                .patch(start.to_yaml(), &texts)
                .map(|config| MachineConfig::parse(&config, talos))
            {
                Ok(Ok(theirs)) => theirs,
                // An open bug: our schema has one list of file systems for all versions.
                Err(error)
                    if minor == 13
                        && error.contains("btrfs does not belong to FilesystemType values") =>
                {
                    continue;
                }
                Err(error) if !error.starts_with("panic: ") => {
                    failures.push(format!("seed {seed}: {error}\n{texts:#?}"));
                    continue;
                }
                _ => continue,
            };
            let Ok(Ok(ours)) = machinery
                .patch(end.to_yaml(), &[])
                .map(|config| MachineConfig::parse(&config, talos))
            else {
                continue;
            };
            if !theirs.is_equivalent(&ours, talos) {
                failures.push(format!(
                    "seed {seed}: wrong result:\n{}\n{}\n{texts:#?}",
                    patches[0], patches[1]
                ));
            }
            compared += 1;
        }
        println!("Talos {}: {compared} compared", machinery.version);
        assert!(compared > cases / 5, "{compared} compared");
    }
    failures.truncate(10);
    assert!(
        failures.is_empty(),
        "{} failures:\n{}",
        failures.len(),
        failures.join("\n\n")
    );
}

test_support::random_tests!(
    #[ignore = "needs machinery"]
    talos_applies_the_patches_with_the_same_result,
    150
);

#[test]
fn recovers_a_merge_patch_as_written() {
    let cilium = "cluster:\n    network:\n        cni:\n            name: none\n    proxy:\n        disabled: true\n    inlineManifests:\n        - name: cilium\n          contents: |-\n            kind: Namespace\n            apiVersion: v1\n";
    // The same patch for both roles can be set for the whole cluster.
    for role in [Role::ControlPlane, Role::Worker] {
        let recovered = recover(13, role, &[cilium]);
        let [recovered] = recovered.as_slice() else {
            panic!("expected one patch: {recovered:#?}")
        };
        let keys = |text: &str| {
            let mut lines: Vec<String> = text.lines().map(|line| line.trim().to_owned()).collect();
            lines.sort();
            lines
        };
        assert_eq!(keys(recovered), keys(cilium), "{recovered}");
    }
}

#[test]
fn equal_configs_need_no_patch() {
    for contract in 8..=14 {
        assert_eq!(recover(contract, Role::ControlPlane, &[]), [""; 0]);
    }
}

#[test]
fn replacing_a_list_takes_two_patches() {
    let patch = "machine:\n  certSANs:\n    $patch: delete\n";
    assert_eq!(
        recover(13, Role::Worker, &[patch]),
        ["machine:\n    certSANs:\n        \"$patch\": delete\n"]
    );
    let again = "machine:\n  certSANs: [other.example.com]\n";
    let recovered = recover(13, Role::Worker, &[patch, again]);
    assert_eq!(
        recovered,
        [
            "machine:\n    certSANs:\n        \"$patch\": delete\n",
            "machine:\n    certSANs:\n        - other.example.com\n"
        ]
    );
}

#[test]
fn recovers_added_and_deleted_documents() {
    let patch = "apiVersion: v1alpha1\nkind: KmsgLogConfig\nname: remote\n\
                 url: tcp://10.0.0.1:3000/\n---\napiVersion: v1alpha1\nkind: HostnameConfig\n\
                 $patch: delete\n";
    let recovered = recover(13, Role::ControlPlane, &[patch]);
    let [recovered] = recovered.as_slice() else {
        panic!("expected one patch: {recovered:#?}")
    };
    assert!(
        recovered.contains("kind: KmsgLogConfig") && recovered.contains("\"$patch\": delete"),
        "{recovered}"
    );
}

#[test]
fn detects_the_inputs_of_a_config() {
    for contract in 8..=14 {
        let input = input(contract, contract);
        let worker = generate(&BUNDLE, &input, &node(Role::Worker))
            .unwrap()
            .detect_inputs();
        assert_eq!(
            worker.kubernetes_version.as_ref(),
            Some(&input.kubernetes_version),
            "v1.{contract}"
        );
        assert_eq!(
            (&worker.pod_cidrs, &worker.service_cidrs),
            (&input.pod_cidrs, &input.service_cidrs)
        );
        assert_eq!(
            (&worker.labels, &worker.annotations),
            (&node(Role::Worker).labels, &node(Role::Worker).annotations)
        );
        assert_eq!(worker.taints, node(Role::Worker).taints);
        let control_plane = generate(&BUNDLE, &input, &node(Role::ControlPlane))
            .unwrap()
            .detect_inputs();
        assert_eq!(control_plane.cert_sans, input.cert_sans, "v1.{contract}");
        assert_eq!(
            control_plane.kubernetes_version,
            Some(input.kubernetes_version)
        );
    }
}

#[test]
fn detects_the_version_of_most_images() {
    let input = input(13, 13);
    let config = generate(&BUNDLE, &input, &node(Role::ControlPlane)).unwrap();
    let patch = "machine:\n  kubelet:\n    image: registry.example.com:5000/kubelet:v1.31.0\n  certSANs: [only-talos.example.com]\n";
    let detected = apply_all(&config, &[patch], &input.talos_version)
        .unwrap()
        .detect_inputs();
    assert_eq!(detected.kubernetes_version, Some(input.kubernetes_version));
    assert_eq!(
        detected.cert_sans, input.cert_sans,
        "a SAN in only one of the certificates comes from a patch"
    );
}
