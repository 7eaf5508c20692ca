//! Which kinds are namespaced.

use std::collections::HashMap;

use crate::kubernetes::object::Object;

/// The cluster-scoped kinds of Kubernetes and of common extensions. All other kinds of these groups
/// are namespaced.
const CLUSTER_SCOPED: &[(&str, &[&str])] = &[
    (
        "",
        &["ComponentStatus", "Namespace", "Node", "PersistentVolume"],
    ),
    (
        "admissionregistration.k8s.io",
        &[
            "MutatingAdmissionPolicy",
            "MutatingAdmissionPolicyBinding",
            "MutatingWebhookConfiguration",
            "ValidatingAdmissionPolicy",
            "ValidatingAdmissionPolicyBinding",
            "ValidatingWebhookConfiguration",
        ],
    ),
    ("apiextensions.k8s.io", &["CustomResourceDefinition"]),
    ("apiregistration.k8s.io", &["APIService"]),
    (
        "authentication.k8s.io",
        &["SelfSubjectReview", "TokenReview"],
    ),
    (
        "authorization.k8s.io",
        &[
            "SelfSubjectAccessReview",
            "SelfSubjectRulesReview",
            "SubjectAccessReview",
        ],
    ),
    ("cert-manager.io", &["ClusterIssuer"]),
    (
        "certificates.k8s.io",
        &["CertificateSigningRequest", "ClusterTrustBundle"],
    ),
    ("coordination.k8s.io", &[]),
    ("discovery.k8s.io", &[]),
    (
        "flowcontrol.apiserver.k8s.io",
        &["FlowSchema", "PriorityLevelConfiguration"],
    ),
    ("fluxcd.controlplane.io", &[]),
    ("gateway.networking.k8s.io", &["GatewayClass"]),
    ("monitoring.coreos.com", &[]),
    (
        "networking.k8s.io",
        &["IPAddress", "IngressClass", "ServiceCIDR"],
    ),
    ("node.k8s.io", &["RuntimeClass"]),
    ("policy", &["PodSecurityPolicy"]),
    (
        "rbac.authorization.k8s.io",
        &["ClusterRole", "ClusterRoleBinding"],
    ),
    (
        "resource.k8s.io",
        &["DeviceClass", "DeviceTaintRule", "ResourceSlice"],
    ),
    ("scheduling.k8s.io", &["PriorityClass"]),
    (
        "snapshot.storage.k8s.io",
        &["VolumeSnapshotClass", "VolumeSnapshotContent"],
    ),
    (
        "storage.k8s.io",
        &[
            "CSIDriver",
            "CSINode",
            "StorageClass",
            "VolumeAttachment",
            "VolumeAttributesClass",
        ],
    ),
];

/// Cluster-scoped kinds of projects whose other kinds are namespaced.
const CLUSTER_SCOPED_CUSTOM: &[(&str, &[&str])] = &[
    (
        "cilium.io",
        &[
            "CiliumBGPAdvertisement",
            "CiliumBGPClusterConfig",
            "CiliumBGPNodeConfig",
            "CiliumBGPNodeConfigOverride",
            "CiliumBGPPeerConfig",
            "CiliumBGPPeeringPolicy",
            "CiliumCIDRGroup",
            "CiliumClusterwideEnvoyConfig",
            "CiliumClusterwideNetworkPolicy",
            "CiliumEgressGatewayPolicy",
            "CiliumExternalWorkload",
            "CiliumIdentity",
            "CiliumL2AnnouncementPolicy",
            "CiliumLoadBalancerIPPool",
            "CiliumNode",
            "CiliumPodIPPool",
        ],
    ),
    ("karpenter.k8s.aws", &["EC2NodeClass"]),
    ("karpenter.sh", &["NodeClaim", "NodePool"]),
    (
        "pkg.crossplane.io",
        &[
            "Configuration",
            "DeploymentRuntimeConfig",
            "Function",
            "Provider",
        ],
    ),
    ("templates.gatekeeper.sh", &["ConstraintTemplate"]),
    ("trust.cert-manager.io", &["Bundle"]),
];

/// Where objects of a kind exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    Cluster,
    Namespace,
    /// A custom kind without a definition. Most of these are namespaced.
    Unknown,
}

/// The scopes of custom resources, by group and kind.
#[derive(Default)]
pub(crate) struct Scopes(HashMap<(String, String), Scope>);

impl Scopes {
    /// Reads the CustomResourceDefinitions among some objects.
    pub(crate) fn from_definitions<'o>(objects: impl IntoIterator<Item = &'o Object>) -> Self {
        let definitions = objects
            .into_iter()
            .filter(|object| object.is("apiextensions.k8s.io", "CustomResourceDefinition"));
        let scope = |definition: &Object| {
            let spec = &definition.0["spec"];
            let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_owned();
            let scope = if spec["scope"] == "Cluster" {
                Scope::Cluster
            } else {
                Scope::Namespace
            };
            ((text(&spec["group"]), text(&spec["names"]["kind"])), scope)
        };
        Scopes(definitions.map(scope).collect())
    }

    /// Returns the scope of an object's kind. Without a definition, the name of a custom kind
    /// decides.
    pub(crate) fn of(&self, object: &Object) -> Scope {
        let group = object.group();
        let kind = object.kind();
        if let Some(scope) = self.0.get(&(group.to_owned(), kind.to_owned())) {
            return *scope;
        }
        let find = |scopes: &[(&str, &'static [&'static str])]| {
            scopes
                .iter()
                .find(|(one, _)| *one == group)
                .map(|(_, kinds)| *kinds)
        };
        if let Some(kinds) = find(CLUSTER_SCOPED) {
            return if kinds.contains(&kind) {
                Scope::Cluster
            } else {
                Scope::Namespace
            };
        }
        if !group.contains('.') || group.ends_with(".fluxcd.io") {
            return Scope::Namespace;
        }
        // `ClusterIssuer`, but not the `Cluster` of a database or of the Cluster API.
        let is_for_cluster = ["Cluster", "Global"].iter().any(|prefix| {
            kind.strip_prefix(prefix)
                .is_some_and(|rest| rest.starts_with(|next: char| next.is_ascii_uppercase()))
        });
        let is_known = find(CLUSTER_SCOPED_CUSTOM).is_some_and(|kinds| kinds.contains(&kind));
        if is_known || (is_for_cluster && !group.ends_with("cluster.x-k8s.io")) {
            Scope::Cluster
        } else {
            Scope::Unknown
        }
    }

    /// Returns whether an object's kind is namespaced. The definitions in `chart` take precedence.
    pub(crate) fn is_namespaced(&self, object: &Object, chart: &Scopes) -> bool {
        let key = (object.group().to_owned(), object.kind().to_owned());
        let scopes = if chart.0.contains_key(&key) {
            chart
        } else {
            self
        };
        scopes.of(object) != Scope::Cluster
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn guesses_the_scope_of_custom_kinds() {
        for (api_version, kind, scope) in [
            ("v1", "ConfigMap", Scope::Namespace),
            ("v1", "Namespace", Scope::Cluster),
            ("apps/v1", "Deployment", Scope::Namespace),
            ("storage.k8s.io/v1", "StorageClass", Scope::Cluster),
            ("cert-manager.io/v1", "ClusterIssuer", Scope::Cluster),
            ("cert-manager.io/v1", "Certificate", Scope::Namespace),
            ("discovery.k8s.io/v1", "EndpointSlice", Scope::Namespace),
            ("fluxcd.controlplane.io/v1", "ResourceSet", Scope::Namespace),
            (
                "source.extensions.fluxcd.io/v1beta1",
                "ArtifactGenerator",
                Scope::Namespace,
            ),
            ("postgresql.cnpg.io/v1", "Cluster", Scope::Unknown),
            ("cluster.x-k8s.io/v1beta2", "ClusterClass", Scope::Unknown),
            ("cilium.io/v2", "CiliumLoadBalancerIPPool", Scope::Cluster),
            ("cilium.io/v2", "CiliumNetworkPolicy", Scope::Unknown),
        ] {
            let object = Object(json!({"apiVersion": api_version, "kind": kind}));
            assert_eq!(Scopes::default().of(&object), scope, "{kind}");
        }
    }
}
