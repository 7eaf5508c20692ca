//! Compares validation with Talos' own library.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests panic and print"
)]

mod mutations;
mod random_patch;

use random_patch::Fields;
use serde_json::json;
use talos::config::MachineConfig;
use talos::patch::Patch;
use talos::validate::validate;
use talos::version::TalosVersion;
use test_support::machinery::Machinery;
use test_support::random::Random;

fn base(machinery: &mut Machinery, contract: &str, role: &str) -> String {
    let secrets = machinery.secrets();
    // All versions of the library support this Kubernetes version.
    let request = json!({
        "op": "generate", "contract": contract, "secrets": secrets, "cluster": "c",
        "endpoint": "https://api.example.com:6443", "kubernetes": "1.35.0", "role": role, "sans": ["10.0.0.1"],
    });
    machinery.request(&request).unwrap()["config"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn patched(config: &str, patch: &str, version: &TalosVersion) -> Option<MachineConfig> {
    let config = MachineConfig::parse(config, version).unwrap();
    Patch::parse(patch, version).ok()?.apply_to(&config).ok()
}

/// Roles, and a patch that makes their configs invalid.
const INVALID: &[(&str, &str)] = &[
    (
        "controlplane worker",
        "cluster: {controlPlane: {endpoint: {$patch: delete}}}",
    ),
    (
        "controlplane",
        "cluster: {controlPlane: {endpoint: 'https://api.example.com:99999'}}",
    ),
    ("controlplane", "cluster: {controlPlane: {$patch: delete}}"),
    ("controlplane", "cluster: {network: {dnsDomain: 'a b'}}"),
    ("controlplane", "cluster: {network: {cni: {name: weave}}}"),
    (
        "controlplane",
        "cluster: {network: {cni: {name: none, urls: ['https://example.com/x.yaml']}}}",
    ),
    (
        "controlplane",
        "cluster: {network: {cni: {name: custom, urls: ['x.yaml']}}}",
    ),
    (
        "controlplane",
        "cluster: {externalCloudProvider: {manifests: ['https://example.com/x.yaml']}}",
    ),
    (
        "controlplane",
        "cluster: {externalCloudProvider: {enabled: true, manifests: ['x']}}",
    ),
    (
        "controlplane",
        "cluster: {inlineManifests: [{name: a, contents: x}, {name: a, contents: y}]}",
    ),
    (
        "controlplane",
        "cluster: {inlineManifests: [{name: '', contents: x}]}",
    ),
    (
        "controlplane",
        "cluster: {discovery: {registries: {service: {endpoint: \
         'https://discovery.example.com/path'}}}}",
    ),
    ("controlplane", "cluster: {id: {$patch: delete}}"),
    (
        "controlplane",
        "cluster: {etcd: {advertisedSubnets: [nowhere]}}",
    ),
    ("controlplane", "cluster: {etcd: {ca: {$patch: delete}}}"),
    (
        "controlplane",
        "cluster: {apiServer: {resources: {requests: {disk: 1}}}}",
    ),
    ("worker", "cluster: {etcd: {subnet: 10.0.0.0/8}}"),
    ("worker", "cluster: {ca: {crt: LS0=, key: LS0=}}"),
    ("controlplane", "machine: {type: boss}"),
    ("controlplane", "machine: {type: worker}"),
    ("worker", "machine: {type: controlplane}"),
    ("controlplane worker", "machine: {ca: {$patch: delete}}"),
    ("worker", "machine: {ca: {crt: LS0=, key: LS0=}}"),
    ("controlplane", "machine: {ca: {crt: LS0=}}"),
    ("controlplane worker", "persist: false"),
    ("controlplane worker", "machine: {nodeLabels: {'a b': c}}"),
    ("controlplane worker", "machine: {nodeLabels: {a: 'b c'}}"),
    ("controlplane", "machine: {nodeTaints: {a: 'b:Never'}}"),
    ("controlplane", "machine: {nodeAnnotations: {'A/b/c': d}}"),
    (
        "controlplane",
        "machine: {nodeAnnotations: {talos.dev/owned-labels: d}}",
    ),
    (
        "controlplane",
        "machine: {kubelet: {nodeIP: {validSubnets: [x]}}}",
    ),
    (
        "controlplane worker",
        "machine: {kubelet: {extraConfig: {resolvConf: /x}}}",
    ),
    (
        "controlplane",
        "machine: {features: {hostDNS: {enabled: false}}}",
    ),
    (
        "controlplane",
        "machine: {features: {kubernetesTalosAPIAccess: {enabled: true, allowedRoles: [boss]}}}",
    ),
    (
        "worker",
        "machine: {features: {kubernetesTalosAPIAccess: {enabled: true, allowedRoles: \
         ['os:reader']}}}",
    ),
    (
        "controlplane",
        "machine: {features: {nodeAddressSortAlgorithm: v9}}",
    ),
    (
        "controlplane",
        "machine: {network: {interfaces: [{dhcp: true}]}}",
    ),
    (
        "controlplane",
        "machine: {network: {interfaces: [{interface: eth0, deviceSelector: {driver: x}}]}}",
    ),
    (
        "controlplane",
        "machine: {network: {interfaces: [{deviceSelector: {}}]}}",
    ),
    (
        "controlplane",
        "machine: {network: {interfaces: [{interface: eth0, addresses: [x]}]}}",
    ),
    (
        "controlplane",
        "machine: {network: {interfaces: [{interface: eth0, routes: [{network: 10.0.0.0}]}]}}",
    ),
    (
        "controlplane",
        "machine: {network: {interfaces: [{interface: eth0, routes: [{metric: 5}]}]}}",
    ),
    (
        "worker",
        "machine: {network: {interfaces: [{interface: eth0, vip: {ip: 10.0.0.1}}]}}",
    ),
    (
        "controlplane",
        "machine: {install: {extensions: [{image: a}, {image: a}]}}",
    ),
    (
        "controlplane",
        "machine: {logging: {destinations: [{endpoint: 'tcp://10.0.0.1:1', format: text}]}}",
    ),
    (
        "controlplane",
        "apiVersion: v1alpha1\nkind: KmsgLogConfig\nname: a\nurl: https://example.com\n",
    ),
    (
        "controlplane",
        "apiVersion: v1alpha1\nkind: UserVolumeConfig\nname: 'a b'\n",
    ),
    (
        "controlplane",
        "apiVersion: v1alpha1\nkind: RegistryMirrorConfig\nname: docker.io\n\
         endpoints: [{url: 'ftp://x'}]\n",
    ),
    (
        "controlplane",
        "apiVersion: v1alpha1\nkind: HostnameConfig\nhostname: x\n---\n\
         machine: {network: {hostname: y}}\n",
    ),
    (
        "controlplane",
        "apiVersion: v1alpha1\nkind: ResolverConfig\nnameservers: [{address: 1.1.1.1}]\n---\n\
         machine: {network: {nameservers: [8.8.8.8]}}\n",
    ),
];

#[test]
#[ignore = "needs machinery"]
fn rejects_what_talos_rejects() {
    let mut failures = Vec::new();
    for mut machinery in Machinery::all() {
        let version = TalosVersion::parse(&machinery.version).unwrap();
        let mut count = 0;
        for role in ["controlplane", "worker"] {
            let config = base(&mut machinery, "v1.8", role);
            for (roles, patch) in INVALID {
                if !roles.split(' ').any(|wanted| wanted == role) {
                    continue;
                }
                let patched =
                    patched(&config, patch, &version).unwrap_or_else(|| panic!("{patch}"));
                let theirs = machinery.load(patched.to_yaml());
                let ours = validate(&patched, &version);
                count += 1;
                if theirs.is_ok() || ours.is_empty() {
                    failures.push(format!(
                        "{} {role} {patch}\ntheirs: {:?}\nours: {ours:?}",
                        machinery.version,
                        theirs.err()
                    ));
                }
            }
        }
        println!(
            "Talos {}: {count} configs rejected by both",
            machinery.version
        );
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
#[ignore = "needs machinery"]
fn names_the_invalid_field() {
    let cases: Vec<serde_json::Value> =
        serde_saphyr::from_str(include_str!("invalid_patches.yaml")).unwrap();
    for mut machinery in Machinery::all() {
        let version = TalosVersion::parse(&machinery.version).unwrap();
        let config = base(&mut machinery, "v1.8", "worker");
        for case in &cases {
            let patched = patched(&config, &case["patch"].to_string(), &version).unwrap();
            assert!(machinery.load(patched.to_yaml()).is_err(), "{case}");
            let violations = validate(&patched, &version);
            let paths: Vec<_> = violations.iter().map(|it| it.path.as_str()).collect();
            assert_eq!(json!(paths), json!([case["path"]]));
        }
    }
}

#[test]
fn a_rule_applies_only_to_the_versions_that_have_it() {
    let text = "machine: {features: {hostDNS: {enabled: false, forwardKubeDNSToHost: true}}}";
    for (version, is_refused) in [("v1.12.0", false), ("v1.13.0", true)] {
        let version = TalosVersion::parse(version).unwrap();
        let violations = validate(&MachineConfig::parse(text, &version).unwrap(), &version);
        let has_violation = violations.iter().any(|it| it.path.ends_with("hostDNS"));
        assert_eq!(has_violation, is_refused, "{version}");
    }
}

/// Applies patches for older contracts to configs that have these settings in other documents.
#[test]
#[ignore = "needs machinery"]
fn rejects_settings_that_another_document_has() {
    let moved = [
        "machine: {kubelet: {extraArgs: {v: '4'}}}",
        "machine: {nodeLabels: {a: b}}",
        "machine: {nodeTaints: {a: ':NoSchedule'}}",
        "machine: {features: {kubePrism: {enabled: false}}}",
        "machine: {features: {hostDNS: {enabled: true}}}",
        "machine: {network: {hostname: x}}",
        "machine: {install: {disk: /dev/sda}}",
        "cluster: {network: {cni: {name: none}}}",
        "cluster: {proxy: {disabled: true}}",
        "cluster: {apiServer: {certSANs: [x]}}",
        "cluster: {controllerManager: {extraArgs: {v: '4'}}}",
        "cluster: {scheduler: {extraArgs: {v: '4'}}}",
        "cluster: {allowSchedulingOnControlPlanes: true}",
        "cluster: {discovery: {enabled: false}}",
        "cluster: {clusterName: x}",
        "cluster: {coreDNS: {disabled: true}}",
        "cluster: {secretboxEncryptionSecret: x}",
    ];
    let mut compared = 0;
    for mut machinery in Machinery::all() {
        if machinery.minor() < 14 {
            continue;
        }
        let version = TalosVersion::parse(&machinery.version).unwrap();
        let config = base(&mut machinery, "v1.14", "controlplane");
        for patch in moved {
            let patched = patched(&config, patch, &version).unwrap();
            let theirs = machinery.load(patched.to_yaml()).is_err();
            assert_eq!(!validate(&patched, &version).is_empty(), theirs, "{patch}");
            compared += 1;
        }
    }
    assert!(compared > 0, "no library of Talos v1.14 or later was found");
}

/// Since v1.14, some arguments of the API server have documents of their own.
#[test]
#[ignore = "needs machinery"]
fn rejects_the_same_api_server_arguments() {
    let arguments = [
        "anonymous-auth",
        "audit-log-maxage",
        "authentication-config",
        "authorization-config",
        "authorization-mode",
        "authorization-webhook-version",
        "oidc-issuer-url",
        "oidc-signing-algs",
        "profiling",
    ];
    let libraries: Vec<_> = Machinery::all()
        .into_iter()
        .filter(|it| it.minor() >= 14)
        .collect();
    assert!(
        !libraries.is_empty(),
        "no library of Talos v1.14 or later was found"
    );
    for mut machinery in libraries {
        let version = TalosVersion::parse(&machinery.version).unwrap();
        let config = base(&mut machinery, "v1.14", "controlplane");
        for argument in arguments {
            let patch = format!(
                "apiVersion: v1alpha1\nkind: KubeAPIServerConfig\nextraArgs: {{{argument}: x}}\n"
            );
            let patched = patched(&config, &patch, &version).unwrap();
            let theirs = machinery.load(patched.to_yaml()).is_err();
            assert_eq!(
                !validate(&patched, &version).is_empty(),
                theirs,
                "{argument}"
            );
        }
    }
}

fn accepts_what_talos_accepts(cases: u64) {
    let mut failures = Vec::new();
    for mut machinery in Machinery::all() {
        let version = TalosVersion::parse(&machinery.version).unwrap();
        let fields = Fields::new(machinery.minor());
        let mut counts = [0; 3];
        let mut contracts = vec!["v1.8"];
        if machinery.minor() >= 14 {
            contracts.push("v1.14");
        }
        for contract in contracts {
            let config = base(&mut machinery, contract, "controlplane");
            for seed in 0..cases {
                let patch = fields.patch(&mut Random::new(seed));
                let Some(patched) = patched(&config, &patch, &version) else {
                    continue;
                };
                match (
                    machinery.load(patched.to_yaml()),
                    validate(&patched, &version).as_slice(),
                ) {
                    (Ok(_), []) => counts[0] += 1,
                    (Err(_), [_, ..]) => counts[1] += 1,
                    (Err(_), []) => counts[2] += 1,
                    (Ok(_), ours) => failures.push(format!(
                        "{} {contract} seed {seed} {patch}\n{ours:?}",
                        machinery.version
                    )),
                }
            }
        }
        println!(
            "Talos {}: {} random configs accepted by both, {} rejected by both, {} rejected only \
             by the library",
            machinery.version, counts[0], counts[1], counts[2]
        );
    }
    assert!(
        failures.is_empty(),
        "{}:\n{}",
        failures.len(),
        failures.join("\n\n")
    );
}

test_support::random_tests!(
    #[ignore = "needs machinery"]
    accepts_what_talos_accepts,
    800
);
