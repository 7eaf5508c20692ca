//! Arguments of etcd, the kubelet and the control plane's components. With an unknown one, a
//! component exits as soon as it starts.

use std::collections::BTreeMap;

use serde_json::Value;

use super::MachineConfig;
use crate::nodes::versions;

/// Returns whether `--help` of a program lists a flag. The lists are those of Kubernetes v1.36, of
/// the kubelet v1.34 and of etcd v3.6.
fn has_flag(program: &str, flag: &str) -> bool {
    let flags = match program {
        "etcd" => include_str!("flags/etcd.txt"),
        "kubelet" => include_str!("flags/kubelet.txt"),
        "kube-apiserver" => include_str!("flags/kube-apiserver.txt"),
        "kube-controller-manager" => include_str!("flags/kube-controller-manager.txt"),
        _ => include_str!("flags/kube-scheduler.txt"),
    };
    flags.split_whitespace().any(|known| known == flag)
}

/// The start of what etcd prints after an unknown flag.
const ETCD_USAGE: &str = "Usage:\n\n  etcd [flags]\n    Start an etcd server.\n\n  etcd --version\n    Show the version of etcd.\n";

/// Arguments that Talos sets, and that settings can change. This list and the next are parts of
/// `control_plane_final.go` of Talos v1.14.
const DEFAULTS: &[(&str, &str)] = &[("profiling", "false"), ("tls-min-version", "VersionTLS13")];
/// Arguments of the API server that settings cannot change.
const RESERVED: &[&str] = &["etcd-servers", "tls-min-version"];

/// Feature gates of v1.35 and later.
const FEATURE_GATES: &[&str] = &[
    "AllAlpha",
    "AllBeta",
    "GracefulNodeShutdown",
    "InPlacePodVerticalScaling",
    "UserNamespacesSupport",
];

/// Flags and feature gates that were removed, with the last minor version that has them
/// (Kubernetes' changelogs of v1.33 to v1.36).
const REMOVED_FLAGS: &[(&str, &str, u32)] = &[("kube-apiserver", "cloud-config", 32)];
const REMOVED_FEATURE_GATES: &[(&str, u32)] = &[
    ("AppArmor", 32),
    ("SizeMemoryBackedVolumes", 34),
    ("HonorPVReclaimPolicy", 35),
];

impl MachineConfig {
    /// Returns what etcd logs before it exits because of its arguments, or `None` if it accepts
    /// them.
    pub(crate) fn etcd_error(&self) -> Option<String> {
        let unknown = self
            .at(&["cluster", "etcd", "extraArgs"])?
            .as_object()?
            .keys()
            .find(|name| !has_flag("etcd", name))?;
        Some(format!(
            "flag provided but not defined: -{unknown}\n{ETCD_USAGE}"
        ))
    }

    /// Returns what the kubelet logs before it exits because of its arguments, or `None` if it
    /// accepts them.
    pub(crate) fn kubelet_error(&self) -> Option<String> {
        let unknown = self
            .kubelet_arguments()
            .into_keys()
            .find(|name| !has_flag("kubelet", name))?;
        Some(format!(
            "\"command failed\" err=\"failed to parse kubelet flag: unknown flag: --{unknown}\"\n"
        ))
    }

    /// Returns the settings of a component, such as `kube-apiserver`, that are part of its static
    /// pod.
    pub(crate) fn component_settings(&self, component: &str) -> Value {
        let (key, kind) = match component {
            "kube-apiserver" => ("apiServer", "KubeAPIServerConfig"),
            "kube-controller-manager" => ("controllerManager", "KubeControllerManagerConfig"),
            "kube-proxy" => ("proxy", "KubeProxyConfig"),
            _ => ("scheduler", "KubeSchedulerConfig"),
        };
        let mut settings = self
            .document(kind)
            .cloned()
            .map(Value::Object)
            .or_else(|| self.at(&["cluster", key]).cloned());
        if let Some(settings) = settings.as_mut().and_then(Value::as_object_mut) {
            // The names in the certificate are another resource.
            settings.retain(|key, _| {
                !["certSANs", "certExtraSANs", "apiVersion", "kind"].contains(&key.as_str())
            });
        }
        settings.unwrap_or_default()
    }

    /// Returns the arguments of a component: Talos' defaults, changed by the settings. `None` if
    /// Talos rejects one.
    pub(crate) fn merged_arguments(&self, component: &str) -> Option<Vec<String>> {
        let settings = self.component_settings(component);
        let mut arguments: BTreeMap<&str, String> = DEFAULTS
            .iter()
            .map(|(name, value)| (*name, (*value).to_owned()))
            .collect();
        for (name, value) in settings
            .get("extraArgs")
            .and_then(Value::as_object)
            .into_iter()
            .flatten()
        {
            if component == "kube-apiserver" && RESERVED.contains(&name.as_str()) {
                return None;
            }
            arguments.insert(
                name,
                value
                    .as_str()
                    .map_or_else(|| value.to_string(), str::to_owned),
            );
        }
        if component == "kube-apiserver" {
            arguments.insert("api-audiences", self.api_audiences().join(","));
            arguments.insert(
                "service-account-issuer",
                self.service_account_issuers().join(","),
            );
        }
        Some(
            arguments
                .into_iter()
                .map(|(name, value)| format!("--{name}={value}"))
                .collect(),
        )
    }

    /// Returns what a component logs before it exits because of its arguments, or `None` if it
    /// accepts them.
    pub(crate) fn argument_error(&self, component: &str) -> Option<String> {
        // Nodes have only IPv4 addresses (`cmd/kube-apiserver/app/options/validation.go` of
        // Kubernetes).
        let services = self.service_subnet();
        if component == "kube-apiserver" && services.contains(':') {
            return Some(format!(
                "Error: service IP family {services:?} must match public address family\n"
            ));
        }
        let minor = versions::minor(&self.component_version(component));
        let is_known_gate = |gate: &str| {
            let removed = REMOVED_FEATURE_GATES
                .iter()
                .any(|(name, last)| *name == gate && minor <= *last);
            removed || FEATURE_GATES.contains(&gate)
        };
        let is_known_flag = |flag: &str| {
            let removed = REMOVED_FLAGS
                .iter()
                .any(|(owner, name, last)| (*owner, *name) == (component, flag) && minor <= *last);
            removed || has_flag(component, flag)
        };
        let settings = self.component_settings(component);
        let arguments = settings.get("extraArgs").and_then(Value::as_object)?;
        arguments.iter().find_map(|(name, value)| {
            if !is_known_flag(name) {
                return Some(format!("Error: unknown flag: --{name}\n"));
            }
            let gates = value.as_str().filter(|_| name == "feature-gates")?;
            let unknown = gates
                .split(',')
                .find(|gate| !is_known_gate(gate.split('=').next().unwrap_or_default()))?;
            let gate = unknown.split('=').next().unwrap_or_default();
            Some(format!(
                "Error: invalid argument \"{gates}\" for \"--feature-gates\" flag: unrecognized \
                 feature gate: {gate}\n"
            ))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_component_starts_with_its_own_flags_only() {
        let error = |flag: &str| {
            let text = format!("kind: KubeAPIServerConfig\nextraArgs: {{{flag}: a}}\n");
            let config = MachineConfig::parse(text.as_bytes()).expect("a config");
            config.argument_error("kube-apiserver")
        };
        assert_eq!(error("audit-log-path"), None);
        assert!(error("audit-log").is_some() && error("leader-elect").is_some());
    }
}
