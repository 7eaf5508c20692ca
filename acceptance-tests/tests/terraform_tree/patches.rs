//! The patches under `terraform/talos`, applied with the provider's parser and with Talos' own
//! library.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use talos::config::{ClusterInput, MachineConfig, NodeInput, Role, generate};
use talos::patch::Patch;
use talos::secrets::SecretsBundle;
use talos::validate::validate;
use talos::version::{KubernetesVersion, TalosVersion};
use test_support::machinery::Machinery;
use test_support::versions::KUBERNETES;

use crate::generated::preferred_version;
use crate::page::{table, without_backticks};
use crate::tree::{TreeCopy, directories, files, read, read_yaml};

const ENVIRONMENTS: [&str; 4] = ["dev", "trial", "staging", "production"];

/// Patches for clusters that were created with Talos v1.14 or later.
const SINCE: &str = "since-v1.14/";
/// The same patches for older clusters.
const UNTIL: &str = "until-v1.13/";

/// Settings that both forms of a patch have, by their location in each form.
const SETTINGS: [(&str, &str, &str); 6] = [
    (
        "common/kubelet.yaml",
        "/machine/kubelet/extraConfig",
        "/config",
    ),
    (
        "production/kubelet.yaml",
        "/machine/kubelet/extraConfig",
        "/config",
    ),
    (
        "production/kubelet.yaml",
        "/machine/kubelet/extraArgs",
        "/extraArgs",
    ),
    (
        "production/audit.yaml",
        "/cluster/apiServer/auditPolicy",
        "/configuration",
    ),
    (
        "staging/audit.yaml",
        "/cluster/apiServer/auditPolicy",
        "/configuration",
    ),
    (
        "production/pod-security.yaml",
        "/cluster/apiServer/admissionControl/0/configuration",
        "/configuration",
    ),
];

/// A row of the table in `terraform/talos/README.md`.
struct DocumentedPatch {
    /// Relative to `terraform/talos/patches`. If the patch has two forms, the newer one.
    path: String,
    nodes: String,
    environments: String,
}

impl DocumentedPatch {
    /// Returns the path of the form for clusters that were created with this minor version of
    /// Talos.
    fn path_for(&self, contract: u16) -> String {
        if contract < 14 {
            self.path.replace(SINCE, UNTIL)
        } else {
            self.path.clone()
        }
    }

    fn text(&self, contract: u16) -> String {
        read(&format!(
            "terraform/talos/patches/{}",
            self.path_for(contract)
        ))
    }

    fn applies_to(&self, environment: &str) -> bool {
        self.environments == "all"
            || self
                .environments
                .split(", ")
                .any(|name| name == environment)
    }

    fn is_for(&self, role: Role) -> bool {
        role == Role::ControlPlane || self.nodes == "all"
    }
}

fn documented_patches() -> Vec<DocumentedPatch> {
    let path = |cell: &str| {
        cell.split_once("](patches/")
            .unwrap()
            .1
            .trim_end_matches(')')
            .to_owned()
    };
    let rows = table(
        &read("terraform/talos/README.md"),
        &["patch", "nodes", "profiles"],
    );
    rows.into_iter()
        .map(|row| DocumentedPatch {
            path: path(&row[0]),
            nodes: row[1].clone(),
            environments: row[2].clone(),
        })
        .collect()
}

fn talconfig() -> Json {
    read_yaml("terraform/talos/talconfig.yaml")
}

fn talos(minor: u16) -> TalosVersion {
    TalosVersion::parse(&format!("v1.{minor}.0")).unwrap()
}

/// Generates a machine config with Talos' library.
fn machine_config(machinery: &mut Machinery, secrets: &Json, contract: u16, role: Role) -> String {
    let request = json!({
        "op": "generate", "contract": format!("v1.{contract}"), "secrets": secrets, "cluster": "c", "endpoint": "https://api.example.com:6443",
        "kubernetes": KUBERNETES, "role": role.as_str(), "disk": "/dev/xvda", "image": "ghcr.io/siderolabs/installer:v1",
    });
    machinery.request(&request).unwrap()["config"]
        .as_str()
        .unwrap()
        .to_owned()
}

#[test]
fn readme_lists_all_patches() {
    let mut existing: BTreeSet<String> = BTreeSet::new();
    let mut add = |directory: &str| {
        existing.extend(
            files(&format!("terraform/talos/patches/{directory}"))
                .into_iter()
                .map(|file| format!("{directory}/{file}")),
        );
    };
    for directory in directories("terraform/talos/patches") {
        add(&directory);
        for subdirectory in directories(&format!("terraform/talos/patches/{directory}")) {
            add(&format!("{directory}/{subdirectory}"));
        }
    }
    let documented = documented_patches();
    assert_eq!(
        documented
            .iter()
            .flat_map(|patch| [patch.path_for(13), patch.path_for(14)])
            .collect::<BTreeSet<_>>(),
        existing
    );
}

#[test]
fn both_forms_of_a_patch_have_the_same_settings() {
    for (path, until, since) in SETTINGS {
        let setting = |form: &str, pointer: &str| -> Json {
            let patch = read_yaml(&format!("terraform/talos/patches/{form}{path}"));
            patch
                .pointer(pointer)
                .unwrap_or_else(|| panic!("{form}{path} has no {pointer}"))
                .clone()
        };
        assert_eq!(setting(UNTIL, until), setting(SINCE, since), "{path}");
    }
}

/// Each contract, with all versions of Talos to which its clusters can be upgraded.
#[test]
fn patches_are_valid_for_all_clusters() {
    let bundle = SecretsBundle::generate().unwrap();
    for contract in TalosVersion::OLDEST_MINOR..=TalosVersion::NEWEST_MINOR {
        for minor in contract..=TalosVersion::NEWEST_MINOR {
            let version = talos(minor);
            let cluster = ClusterInput {
                cluster_name: "c".to_owned(),
                endpoint: "https://api.example.com:6443".to_owned(),
                talos_version: version.clone(),
                contract: talos(contract),
                kubernetes_version: KubernetesVersion::parse(&format!(
                    "1.{}.0",
                    version.kubernetes_minors().1
                ))
                .unwrap(),
                pod_cidrs: vec!["10.244.0.0/16".parse().unwrap()],
                service_cidrs: vec!["10.96.0.0/12".parse().unwrap()],
                cert_sans: Vec::new(),
                schedule_on_control_planes: false,
                service_account_issuer: None,
                previous_service_account_issuer: None,
                original_endpoint: None,
                external_cloud_provider: false,
            };
            for (environment, role) in ENVIRONMENTS
                .into_iter()
                .flat_map(|it| [(it, Role::ControlPlane), (it, Role::Worker)])
            {
                let patches = documented_patches()
                    .into_iter()
                    .filter(|patch| patch.is_for(role) && patch.applies_to(environment));
                let patches: Vec<Patch> = patches
                    .map(|patch| Patch::parse(&patch.text(contract), &version).unwrap())
                    .collect();
                let config = generate(
                    &bundle,
                    &cluster,
                    &NodeInput {
                        patches: &patches,
                        ..NodeInput::new(role)
                    },
                )
                .unwrap();
                let violations = validate(&config, &version);
                assert_eq!(
                    violations,
                    [],
                    "{environment}, {role:?}, created with v1.{contract}, running v1.{minor}"
                );
            }
        }
    }
}

#[test]
#[ignore = "needs machinery"]
fn provider_applies_patches_like_talos() {
    for mut machinery in Machinery::all() {
        let version = TalosVersion::parse(&machinery.version).unwrap();
        let secrets = machinery.secrets();
        for contract in TalosVersion::OLDEST_MINOR..=version.minor() {
            for role in [Role::ControlPlane, Role::Worker] {
                let config = machine_config(&mut machinery, &secrets, contract, role);
                for patch in documented_patches()
                    .into_iter()
                    .filter(|patch| patch.is_for(role))
                {
                    let path = patch.path_for(contract);
                    let text = patch.text(contract);
                    let expected = machinery.patch(&config, &[&text]).unwrap();
                    machinery.load(&expected).unwrap_or_else(|error| {
                        panic!("{path} on contract v1.{contract}: {error}")
                    });
                    let parsed = MachineConfig::parse(&config, &version).unwrap();
                    let patched = Patch::parse(&text, &version)
                        .unwrap()
                        .apply_to(&parsed)
                        .unwrap();
                    let actual = machinery.patch(patched.to_yaml(), &[]).unwrap();
                    assert!(
                        actual == expected,
                        "{path} on contract v1.{contract}:\n{actual}\n{expected}"
                    );
                }
            }
        }
    }
}

#[test]
#[ignore = "needs machinery"]
fn patches_for_older_clusters_are_refused_by_new_ones() {
    let mut machinery = Machinery::newest();
    let version = TalosVersion::parse(&machinery.version).unwrap();
    let secrets = machinery.secrets();
    let config = machine_config(&mut machinery, &secrets, 14, Role::ControlPlane);
    for patch in documented_patches()
        .into_iter()
        .filter(|patch| patch.path.starts_with(SINCE))
    {
        let patched = machinery.patch(&config, &[&patch.text(13)]).unwrap();
        assert!(machinery.load(&patched).is_err(), "{}", patch.path_for(13));
        assert_ne!(
            validate(&MachineConfig::parse(&patched, &version).unwrap(), &version),
            [],
            "{}",
            patch.path_for(13)
        );
    }
}

#[test]
#[ignore = "needs machinery"]
fn patches_of_an_environment_can_be_combined() {
    for mut machinery in Machinery::all() {
        let contract = machinery.minor();
        let secrets = machinery.secrets();
        for environment in ENVIRONMENTS {
            for role in [Role::ControlPlane, Role::Worker] {
                let patches = documented_patches()
                    .into_iter()
                    .filter(|patch| patch.is_for(role) && patch.applies_to(environment));
                let patches: Vec<String> = patches.map(|patch| patch.text(contract)).collect();
                let texts: Vec<&str> = patches.iter().map(String::as_str).collect();
                let config = machine_config(&mut machinery, &secrets, contract, role);
                let config = machinery.patch(&config, &texts).unwrap();
                machinery
                    .load(&config)
                    .unwrap_or_else(|error| panic!("{environment}, {role:?}: {error}"));
            }
        }
    }
}

#[tokio::test]
#[ignore = "needs terraform"]
async fn profiles_use_the_documented_patches() {
    let tree = TreeCopy::offline();
    let module = "modules/talos-patches";
    let cilium = format!(
        "apiVersion: inferadb.com/v1alpha1\nkind: Cilium\nversion: {}\n",
        preferred_version("cilium").trim_start_matches('v')
    );
    for profile in ENVIRONMENTS {
        for (contract, variant) in [(13, UNTIL), (14, SINCE)] {
            let variant = format!("-var=variant={}", variant.trim_end_matches('/'));
            tree.apply(module, &[&format!("-var=profile={profile}"), &variant])
                .await
                .succeeds();
            for (output, nodes) in [("all_nodes", "all"), ("control_plane", "control plane")] {
                let actual: BTreeSet<String> =
                    serde_json::from_value(tree.output(module, output).await).unwrap();
                let expected: BTreeSet<String> = documented_patches()
                    .iter()
                    .filter(|patch| patch.nodes == nodes && patch.applies_to(profile))
                    .map(|patch| match patch.path.as_str() {
                        "common/cilium.yaml" => cilium.clone(),
                        _ => patch.text(contract),
                    })
                    .collect();
                assert_eq!(actual, expected, "{profile}, {variant}");
            }
        }
    }
}

#[test]
fn talconfig_uses_the_patches_of_production() {
    let talconfig = talconfig();
    let actual = |list: &Json| -> BTreeSet<String> {
        list.as_array()
            .unwrap()
            .iter()
            .map(|path| {
                path.as_str()
                    .unwrap()
                    .trim_start_matches("@./patches/")
                    .to_owned()
            })
            .collect()
    };
    let expected = |nodes: &str| -> BTreeSet<String> {
        let patches = documented_patches()
            .into_iter()
            .filter(|patch| patch.nodes == nodes && patch.applies_to("production"));
        patches.map(|patch| patch.path).collect()
    };
    assert_eq!(actual(&talconfig["patches"]), expected("all"));
    assert_eq!(
        actual(&talconfig["controlPlane"]["patches"]),
        expected("control plane")
    );
}

#[test]
fn talconfig_has_the_node_pools_of_production() {
    let talconfig = talconfig();
    let nodes = talconfig["nodes"].as_array().unwrap();
    let pool_size = |pool: &str| {
        nodes
            .iter()
            .filter(|node| node["nodeLabels"]["inferadb.com/pool"] == pool)
            .count()
    };
    let rows = table(
        &read("docs/reference/environment-parity.md"),
        &["key", "production"],
    );
    let documented = |key: &str| -> usize {
        let row = rows
            .iter()
            .find(|row| without_backticks(&row[0]) == key)
            .unwrap();
        row[1].parse().unwrap()
    };
    assert_eq!(
        nodes
            .iter()
            .filter(|node| node["controlPlane"] == true)
            .count(),
        documented("control_plane.count")
    );
    assert_eq!(
        pool_size("general"),
        documented("worker_pools.general.count")
    );
    assert_eq!(
        pool_size("database"),
        documented("worker_pools.database.count")
    );
    let is_tainted = |node: &&Json| node["patches"].to_string().contains("registerWithTaints");
    assert_eq!(
        nodes.iter().filter(is_tainted).count(),
        pool_size("database")
    );
}

#[test]
fn talenv_sets_the_variables_of_talconfig() {
    let text = read("terraform/talos/talconfig.yaml");
    let lines = text
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'));
    let used: BTreeSet<String> = lines
        .flat_map(|line| {
            line.split("${")
                .skip(1)
                .map(|rest| rest.split('}').next().unwrap().to_owned())
                .collect::<Vec<_>>()
        })
        .collect();
    let values: BTreeMap<String, String> =
        serde_saphyr::from_str(&read("terraform/talos/talenv.yaml")).unwrap();
    assert_eq!(used, values.into_keys().collect());
}

/// The keys are from talhelper's schema (`pkg/config/schemas/talconfig.json`).
#[test]
fn talconfig_has_no_unknown_keys() {
    let talconfig = talconfig();
    let keys =
        |value: &Json| -> Vec<String> { value.as_object().unwrap().keys().cloned().collect() };
    let known = [
        "allowSchedulingOnControlPlanes",
        "clusterName",
        "clusterPodNets",
        "clusterSvcNets",
        "controlPlane",
        "endpoint",
        "kubernetesVersion",
        "nodes",
        "patches",
        "talosVersion",
    ];
    assert!(
        keys(&talconfig)
            .iter()
            .all(|key| known.contains(&key.as_str())),
        "{:?}",
        keys(&talconfig)
    );
    for node in talconfig["nodes"].as_array().unwrap() {
        let known = [
            "controlPlane",
            "hostname",
            "installDisk",
            "ipAddress",
            "nodeLabels",
            "patches",
        ];
        assert!(
            keys(node).iter().all(|key| known.contains(&key.as_str())),
            "{node}"
        );
    }
}

#[test]
fn inline_patches_of_talconfig_are_valid() {
    let talconfig = talconfig();
    let version = TalosVersion::parse(talconfig["talosVersion"].as_str().unwrap()).unwrap();
    for node in talconfig["nodes"].as_array().unwrap() {
        for patch in node["patches"].as_array().into_iter().flatten() {
            assert_eq!(
                Patch::problems(patch.as_str().unwrap(), &version),
                Vec::new(),
                "{node}"
            );
        }
    }
}
