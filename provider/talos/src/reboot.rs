//! Decides whether a config change requires a reboot.
//!
//! Up to v1.13, Talos refuses to make some changes without a reboot (`CanApplyImmediate` of its
//! runtime). Others it accepts, but they take effect only at the next boot, because services read
//! them when they start. Since v1.14, it accepts every change. The Talos documentation lists those
//! that wait for a boot in "Edit Machine Configuration", section "Changes which might need a
//! reboot".

use crate::config::{Documents, MachineConfig};
use crate::value::{ConfigValue, Map};
use crate::version::TalosVersion;

/// Fields of `machine` that take effect without a reboot, with the first minor version for which
/// this is true. Exceptions within `kernel` and `registries` are below.
const MACHINE_FIELDS: [(&str, u16); 20] = [
    ("ca", 8),
    ("acceptedCAs", 8),
    ("time", 8),
    ("certSANs", 8),
    ("install", 8),
    ("network", 8),
    ("sysfs", 8),
    ("sysctls", 8),
    ("logging", 8),
    ("controlPlane", 8),
    ("kubelet", 8),
    ("kernel", 8),
    ("registries", 8),
    ("pods", 8),
    ("seccompProfiles", 8),
    ("nodeAnnotations", 8),
    ("nodeLabels", 8),
    ("nodeTaints", 8),
    ("udev", 14),
    ("baseRuntimeSpecOverrides", 14),
];

/// Fields of `machine.features` that take effect without a reboot, with the first minor version for
/// which this is true.
const FEATURES: [(&str, u16); 5] = [
    ("kubernetesTalosAPIAccess", 8),
    ("kubePrism", 8),
    ("hostDNS", 8),
    ("imageCache", 9),
    ("nodeAddressSortAlgorithm", 9),
];

/// Since this minor version, Talos restarts containerd when its config changes, such as the
/// credentials for registries.
const RESTARTS_CONTAINERD: u16 = 14;

/// The kind of document that configures a volume of Talos, which also exists without the document.
const SYSTEM_VOLUME: &str = "VolumeConfig";

/// Kinds of documents for volumes, with the fields that Talos reads only when it opens the volume:
/// at boot, or when the volume is new.
const VOLUMES: [(&str, &[&str]); 4] = [
    (SYSTEM_VOLUME, &["provisioning", "encryption", "mount"]),
    ("UserVolumeConfig", &["provisioning", "encryption"]),
    ("RawVolumeConfig", &["provisioning", "encryption"]),
    ("SwapVolumeConfig", &["provisioning", "encryption"]),
];

/// Returns whether a node must reboot before the whole change from `old` to `new` takes effect.
pub fn requires_reboot(old: &MachineConfig, new: &MachineConfig, version: &TalosVersion) -> bool {
    let old = &old.meaning(version);
    let new = &new.meaning(version);
    changes_machine(old, new, version)
        || changes_services(old, new)
        || changes_volumes(old, new)
        || changes_volumes(new, old)
        || (version.minor() < RESTARTS_CONTAINERD
            && !registry_credentials(old).is_equivalent(&registry_credentials(new)))
}

/// Returns whether the main documents differ in more than the fields that take effect without a
/// reboot.
fn changes_machine(old: &Documents, new: &Documents, version: &TalosVersion) -> bool {
    let (Some(old), Some(new)) = (old.main(), new.main()) else {
        return true;
    };
    // If only one of them has `features`, every feature counts as changed.
    let both_have_features = [old, new]
        .iter()
        .all(|document| document.at(&["machine", "features"]).is_some());
    let remaining = |document| without_live_fields(document, version, both_have_features);
    !remaining(old).is_equivalent(&remaining(new))
}

/// Returns the document without the fields that take effect without a reboot.
fn without_live_fields(
    document: &ConfigValue,
    version: &TalosVersion,
    both_have_features: bool,
) -> ConfigValue {
    let mut remaining = document.clone();
    let Some(top) = remaining.as_map_mut() else {
        return remaining;
    };
    top.remove("debug");
    top.remove("cluster");
    let remove = |map: &mut Map, fields: &[(&str, u16)]| {
        for (field, _) in fields
            .iter()
            .filter(|(_, first_minor)| version.minor() >= *first_minor)
        {
            map.remove(field);
        }
    };
    if let Some(machine) = top.get_mut("machine").and_then(ConfigValue::as_map_mut) {
        remove(machine, &MACHINE_FIELDS);
        if let (true, Some(features)) = (
            both_have_features,
            machine
                .get_mut("features")
                .and_then(ConfigValue::as_map_mut),
        ) {
            remove(features, &FEATURES);
        }
    }
    remaining
}

/// Returns whether settings differ that Talos accepts at any time, but that its services read only
/// when they start.
fn changes_services(old: &Documents, new: &Documents) -> bool {
    let modules = kernel_modules(new);
    // Talos does not restart etcd by itself, because that would disrupt the control plane.
    !is_equivalent(old.cluster(&["etcd"]), new.cluster(&["etcd"]))
        || !is_equivalent(environment(old), environment(new))
        || isolates_workloads(old) != isolates_workloads(new)
        // Talos loads a new kernel module at once, but it never unloads one, nor changes the
        // parameters of one that is loaded.
        || !kernel_modules(old).iter().all(|module| modules.contains(module))
}

/// Returns the environment variables of the services. Those in `machine.env` count as a change of
/// the main document.
fn environment(documents: &Documents) -> Option<&ConfigValue> {
    documents.get("EnvironmentConfig")?.at(&["variables"])
}

/// Returns whether containerd, the kubelet and all pods run in Linux namespaces of their own, which
/// Talos creates at boot.
fn isolates_workloads(documents: &Documents) -> bool {
    let profile = documents.get("SecurityProfileConfig");
    profile.and_then(|profile| profile.at(&["workloadIsolation"])?.as_bool()) == Some(true)
}

/// Returns the names and parameters of the kernel modules.
fn kernel_modules(documents: &Documents) -> Vec<(Option<&str>, &[ConfigValue])> {
    let in_main_document = documents
        .machine(&["kernel", "modules"])
        .and_then(ConfigValue::as_list)
        .unwrap_or_default();
    let modules = in_main_document
        .iter()
        .chain(documents.get_all("KernelModuleConfig"));
    modules
        .map(|module| {
            let parameters = module
                .at(&["parameters"])
                .and_then(ConfigValue::as_list)
                .unwrap_or_default();
            (module.text_at(&["name"]), parameters)
        })
        .collect()
}

/// Returns whether an existing volume of `one` has other settings in `other`.
fn changes_volumes(one: &Documents, other: &Documents) -> bool {
    VOLUMES.iter().any(|(kind, fields)| {
        one.get_all(kind).any(|volume| {
            let counterpart = other
                .get_all(kind)
                .find(|other| other.text_at(&["name"]) == volume.text_at(&["name"]));
            let is_existing = counterpart.is_some() || *kind == SYSTEM_VOLUME;
            let differs = |field: &&str| {
                !is_equivalent(
                    volume.at(&[field]),
                    counterpart.and_then(|other| other.at(&[field])),
                )
            };
            is_existing && fields.iter().any(differs)
        })
    })
}

/// Returns the credentials for registries by host.
fn registry_credentials(documents: &Documents) -> ConfigValue {
    let in_main_document = documents
        .machine(&["registries", "config"])
        .and_then(ConfigValue::as_map);
    let in_main_document = in_main_document.into_iter().flat_map(Map::iter);
    let in_main_document = in_main_document
        .filter_map(|(host, config)| Some((host.to_owned(), config.at(&["auth"])?.clone())));
    let separate = documents.get_all("RegistryAuthConfig");
    let separate = separate
        .filter_map(|document| Some((document.text_at(&["name"])?.to_owned(), document.clone())));
    ConfigValue::Map(in_main_document.chain(separate).collect())
}

fn is_equivalent(one: Option<&ConfigValue>, other: Option<&ConfigValue>) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => one.is_equivalent(other),
        (one, other) => one.is_none() && other.is_none(),
    }
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;

    fn needs_reboot(version: &str, old: &str, new: &str) -> bool {
        let version = TalosVersion::parse(version).unwrap();
        let read = |text: &str| MachineConfig::parse(text, &version).unwrap();
        requires_reboot(&read(old), &read(new), &version)
    }

    const BASE: &str =
        "machine: {type: worker, features: {rbac: true}}\ncluster: {clusterName: a}\n";

    /// Returns a config with another document.
    fn with(document: &str) -> String {
        format!("{BASE}---\napiVersion: v1alpha1\n{document}\n")
    }

    #[test]
    fn live_fields_require_no_reboot() {
        for new in [
            BASE,
            "machine: {type: worker, features: {rbac: true}}\ncluster: {clusterName: b}\n\
             debug: true\n",
            "machine: {type: worker, features: {rbac: true, kubePrism: {enabled: true}}, \
             sysctls: {a: b}, install: {disk: x}}\ncluster: {clusterName: a}\n",
            &with("kind: KmsgLogConfig\nname: x\nurl: udp://10.0.0.1:1"),
        ] {
            assert!(!needs_reboot("v1.13.9", BASE, new), "{new}");
        }
    }

    #[test]
    fn other_fields_require_a_reboot() {
        for new in [
            "machine: {type: controlplane, features: {rbac: true}}\n",
            "machine: {type: worker, features: {rbac: false}}\n",
            "machine: {type: worker, features: {rbac: true}, env: {HTTP_PROXY: x}}\n",
            "machine: {type: worker, features: {rbac: true}, files: [{path: /var/x, op: create, \
             content: x, permissions: 0o644}]}\n",
            "machine: {type: worker}\n",
        ] {
            assert!(needs_reboot("v1.13.9", BASE, new), "{new}");
        }
    }

    #[test]
    fn some_fields_change_without_a_reboot_only_in_later_versions() {
        let new = "machine: {type: worker, features: {rbac: true, nodeAddressSortAlgorithm: v2}}\n";
        assert!(needs_reboot(
            "v1.9.5",
            BASE,
            new.replace("rbac: true", "rbac: false").as_str()
        ));
        assert!(!needs_reboot("v1.9.5", BASE, new));
        let new = "machine: {type: worker, features: {rbac: true}, udev: {rules: [x]}}\n";
        assert!(needs_reboot("v1.13.9", BASE, new));
        assert!(!needs_reboot("v1.14.1", BASE, new));
    }

    #[test]
    fn settings_that_services_read_when_they_start_require_a_reboot() {
        let etcd = BASE.replace(
            "clusterName: a",
            "clusterName: a, etcd: {extraArgs: {quota-backend-bytes: '1'}}",
        );
        let isolation = |enabled| {
            with(&format!(
                "kind: SecurityProfileConfig\nworkloadIsolation: {enabled}"
            ))
        };
        for (old, new) in [
            (BASE, &etcd),
            (
                BASE,
                &with("kind: EnvironmentConfig\nvariables: {HTTP_PROXY: x}"),
            ),
            (&isolation(true), &isolation(false)),
            (&isolation(true), &BASE.to_owned()),
        ] {
            assert!(needs_reboot(TALOS, old, new), "{new}");
        }
        assert!(!needs_reboot(TALOS, &isolation(false), BASE));
    }

    #[test]
    fn talos_loads_kernel_modules_but_does_not_unload_them() {
        let module = |parameter: &str| {
            with(&format!(
                "kind: KernelModuleConfig\nname: nbd\nparameters: [{parameter}]"
            ))
        };
        assert!(!needs_reboot(TALOS, BASE, &module("a=1")));
        assert!(needs_reboot(TALOS, &module("a=1"), &module("a=2")));
        assert!(needs_reboot(TALOS, &module("a=1"), BASE));
        let in_main_document = BASE.replace(
            "type: worker",
            "type: worker, kernel: {modules: [{name: nbd, parameters: [a=1]}]}",
        );
        assert!(!needs_reboot("v1.13.9", BASE, &in_main_document));
        assert!(needs_reboot("v1.13.9", &in_main_document, BASE));
    }

    #[test]
    fn only_existing_volumes_require_a_reboot() {
        let user_volume = |size: &str| {
            with(&format!(
                "kind: UserVolumeConfig\nname: data\nprovisioning: {{maxSize: {size}}}"
            ))
        };
        assert!(!needs_reboot(TALOS, BASE, &user_volume("10GiB")));
        assert!(needs_reboot(
            TALOS,
            &user_volume("10GiB"),
            &user_volume("20GiB")
        ));
        let system_volume = with("kind: VolumeConfig\nname: EPHEMERAL\nmount: {secure: false}");
        assert!(needs_reboot(TALOS, BASE, &system_volume));
        assert!(needs_reboot(TALOS, &system_volume, BASE));
    }

    #[test]
    fn registry_credentials_require_a_reboot_before_v1_14() {
        let credentials = with("kind: RegistryAuthConfig\nname: example.com\nusername: a");
        assert!(needs_reboot("v1.13.9", BASE, &credentials));
        assert!(!needs_reboot("v1.14.1", BASE, &credentials));
        let registries = |field| {
            BASE.replace(
                "type: worker",
                &format!("type: worker, registries: {{config: {{x.com: {field}}}}}"),
            )
        };
        assert!(needs_reboot(
            "v1.12.0",
            BASE,
            &registries("{auth: {username: a}}")
        ));
        assert!(!needs_reboot(
            "v1.12.0",
            BASE,
            &registries("{tls: {insecureSkipVerify: true}}")
        ));
    }
}
