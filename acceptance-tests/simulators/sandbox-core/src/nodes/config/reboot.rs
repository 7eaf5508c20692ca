//! Which config changes require a reboot.

use std::collections::BTreeMap;

use serde_json::Value;

use super::MachineConfig;

/// Fields of `machine` that Talos changes without a reboot.
const MACHINE: &[&str] = &[
    "ca",
    "acceptedCAs",
    "time",
    "certSANs",
    "install",
    "network",
    "sysfs",
    "sysctls",
    "logging",
    "controlPlane",
    "kubelet",
    "kernel",
    "registries",
    "pods",
    "seccompProfiles",
    "nodeAnnotations",
    "nodeLabels",
    "nodeTaints",
];
/// Fields of `machine.features` that Talos changes without a reboot.
const FEATURES: &[&str] = &[
    "kubernetesTalosAPIAccess",
    "kubePrism",
    "hostDNS",
    "imageCache",
    "nodeAddressSortAlgorithm",
];

impl MachineConfig {
    /// Whether changing to the new config requires a reboot (`CanApplyImmediate` of v1.8.0 and
    /// v1.13.9, which only compare the main document).
    pub(crate) fn requires_reboot_for(&self, new: &Self) -> bool {
        self.fixed_fields() != new.fixed_fields()
    }

    /// Returns the main document without the fields that Talos changes at runtime.
    fn fixed_fields(&self) -> Value {
        let mut document = self.main_document().cloned().unwrap_or_default();
        document.remove("debug");
        document.remove("cluster");
        if let Some(Value::Object(machine)) = document.get_mut("machine") {
            for key in MACHINE {
                machine.remove(*key);
            }
            if let Some(Value::Object(features)) = machine.get_mut("features") {
                for key in FEATURES {
                    features.remove(*key);
                }
            }
        }
        without_empty(&Value::Object(document))
    }
}

/// Removes empty values: Go structs do not distinguish them from missing ones.
fn without_empty(value: &Value) -> Value {
    match value {
        Value::Object(map) => {
            let kept: BTreeMap<&String, Value> = map
                .iter()
                .map(|(key, value)| (key, without_empty(value)))
                .filter(|(_, value)| {
                    !matches!(value, Value::Null | Value::Bool(false))
                        && value.as_str() != Some("")
                        && value.as_array().is_none_or(|list| !list.is_empty())
                        && value.as_object().is_none_or(|map| !map.is_empty())
                })
                .collect();
            Value::Object(
                kept.into_iter()
                    .map(|(key, value)| (key.clone(), value))
                    .collect(),
            )
        }
        Value::Array(list) => Value::Array(list.iter().map(without_empty).collect()),
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_some_fields_require_a_reboot() {
        let config = |text: &str| MachineConfig::parse(text.as_bytes()).expect("a config");
        let old = config("machine:\n  type: worker\n  install:\n    disk: /dev/sda\n");
        assert!(!old.requires_reboot_for(&config(
            "machine:\n  type: worker\n  install:\n    disk: /dev/sdb\n  udev: {}\n"
        )));
        let labels =
            config("debug: true\nmachine:\n  type: worker\n  nodeLabels: {a: b}\ncluster: {}\n");
        assert!(!old.requires_reboot_for(&labels));
        assert!(old.requires_reboot_for(&config("machine:\n  type: worker\n  env: {a: b}\n")));
        assert!(old.requires_reboot_for(&config("machine:\n  type: controlplane\n")));
    }
}
