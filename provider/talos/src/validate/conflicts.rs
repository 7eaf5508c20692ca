//! Finds settings that are in the main document although another document already configures them.
//!
//! This happens with patches that were written for configs of another contract.

use crate::value::ConfigValue;

use super::Validator;

/// Kinds of documents, and the settings that cannot be combined with them.
const CONFLICTS: &[(&str, &[&str])] = &[
    (
        "HostnameConfig",
        &[
            "machine.network.hostname",
            "machine.features.stableHostname",
        ],
    ),
    (
        "ResolverConfig",
        &[
            "machine.network.nameservers",
            "machine.network.searchDomains",
            "machine.network.disableSearchDomain",
        ],
    ),
    ("KubeSpanConfig", &["machine.network.kubespan"]),
    (
        "KubeAPIServerConfig",
        &[
            "cluster.apiServer",
            "cluster.controlPlane.localAPIServerPort",
        ],
    ),
    (
        "KubeAdmissionControlConfig",
        &["cluster.apiServer.admissionControl"],
    ),
    ("KubeAuditPolicyConfig", &["cluster.apiServer.auditPolicy"]),
    ("KubeAPIServerCAConfig", &["cluster.ca"]),
    ("KubeAggregatorCAConfig", &["cluster.aggregatorCA"]),
    (
        "KubeClusterConfig",
        &["cluster.clusterName", "cluster.controlPlane.endpoint"],
    ),
    (
        "KubeControllerManagerConfig",
        &[
            "cluster.controllerManager",
            "machine.controlPlane.controllerManager",
        ],
    ),
    ("KubeCoreDNSConfig", &["cluster.coreDNS"]),
    ("KubeletConfig", &["machine.kubelet"]),
    ("KubeCredentialProviderConfig", &["machine.kubelet"]),
    ("KubePrismConfig", &["machine.features.kubePrism"]),
    ("KubeNetworkConfig", &["cluster.network"]),
    ("KubeFlannelCNIConfig", &["cluster.network"]),
    (
        "KubeNodeConfig",
        &[
            "cluster.allowSchedulingOnControlPlanes",
            "machine.kubelet.nodeIP",
            "machine.kubelet.registerWithFQDN",
            "machine.kubelet.skipNodeRegistration",
            "machine.nodeLabels",
            "machine.nodeAnnotations",
            "machine.nodeTaints",
        ],
    ),
    ("KubeProxyConfig", &["cluster.proxy"]),
    (
        "KubeSchedulerConfig",
        &["cluster.scheduler", "machine.controlPlane.scheduler"],
    ),
    ("KubeServiceAccountConfig", &["cluster.serviceAccount"]),
    (
        "KubeTalosAPIAccessConfig",
        &["machine.features.kubernetesTalosAPIAccess"],
    ),
    (
        "KubeEtcdEncryptionConfig",
        &[
            "cluster.secretboxEncryptionSecret",
            "cluster.aescbcEncryptionSecret",
        ],
    ),
    ("DiscoveryIdentityConfig", &["cluster.id", "cluster.secret"]),
    ("DiscoveryServiceConfig", &["cluster.discovery"]),
    ("UnattendedInstallConfig", &["machine.install"]),
];

/// Kinds of documents that only control-plane nodes can have.
const CONTROL_PLANE_ONLY: [&str; 14] = [
    "KubeAPIServerConfig",
    "KubeAdmissionControlConfig",
    "KubeAggregatorCAConfig",
    "KubeAuditPolicyConfig",
    "KubeAuthenticationConfig",
    "KubeAuthorizerConfig",
    "KubeControllerManagerConfig",
    "KubeCoreDNSConfig",
    "KubeEtcdEncryptionConfig",
    "KubeFlannelCNIConfig",
    "KubeProxyConfig",
    "KubeSchedulerConfig",
    "KubeServiceAccountConfig",
    "KubeTalosAPIAccessConfig",
];

impl Validator<'_> {
    /// Names the form that the config contract generates, because the other is from a patch.
    fn conflict(&mut self, kind: &str, path: &str) {
        let is_generated = self.documents.get("KubeClusterConfig").is_some()
            || (kind == "HostnameConfig" && path == "machine.network.hostname");
        let message = if is_generated {
            format!(
                "the machine config has the document `{kind}` for this. Patch that document \
                 instead, or create the cluster with an earlier `config_contract`."
            )
        } else {
            format!(
                "Talos does not accept this field together with the document `{kind}`. With the \
                 cluster's `config_contract`, patch the field instead of the document."
            )
        };
        self.add(path, message);
    }

    pub(super) fn conflicts(&mut self) {
        let documents = self.documents;
        let Some(main) = documents.main() else { return };
        for (kind, paths) in CONFLICTS {
            if documents.get(kind).is_none() {
                continue;
            }
            for path in *paths {
                let keys: Vec<_> = path.split('.').collect();
                if main.at(&keys).is_some_and(is_conflicting) {
                    self.conflict(kind, path);
                }
            }
        }
        let resolver = documents.get("ResolverConfig");
        if resolver.is_some_and(|resolver| resolver.at(&["hostDNS"]).is_some())
            && main.at(&["machine", "features", "hostDNS"]).is_some()
        {
            self.conflict("ResolverConfig", "machine.features.hostDNS");
        }
        if self.is_control_plane() {
            return;
        }
        for kind in CONTROL_PLANE_ONLY {
            if documents.get(kind).is_some() {
                self.add(kind, "only control-plane nodes can have this document");
            }
        }
    }
}

/// Returns whether Talos reports a conflict for this value. It ignores zero values such as `false`,
/// but not an empty mapping.
fn is_conflicting(value: &ConfigValue) -> bool {
    match value {
        ConfigValue::Null | ConfigValue::Bool(false) => false,
        ConfigValue::Text(text) => !text.is_empty(),
        ConfigValue::Number(number) => number != "0",
        ConfigValue::List(list) => !list.is_empty(),
        ConfigValue::Bool(true) | ConfigValue::Map(_) => true,
    }
}
