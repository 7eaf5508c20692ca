//! Documents that configure Kubernetes, one for each component. Before contract v1.14, most of this
//! is in the main document.

use crate::value::{ConfigValue, Map, value};

use super::context::{Context, cidr_blocks, string_map};
use super::load_balancers::CONTROL_PLANE_LABEL;

pub(super) const DNS_DOMAIN: &str = "cluster.local";
pub(super) const KUBE_PRISM_PORT: i64 = 7445;
const FLANNEL_PORT: i64 = 4789;

/// Generates the documents of every node.
pub(super) fn for_all_nodes(context: &Context<'_>) -> Vec<ConfigValue> {
    let cluster = context.cluster;
    let bundle = context.bundle;
    let ca = if context.is_control_plane {
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeAPIServerCAConfig",
            "issuingCA": { "cert": bundle.kubernetes.crt.as_str(), "key": bundle.kubernetes.key.as_str() },
        })
    } else {
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeAPIServerCAConfig",
            "acceptedCAs": [bundle.kubernetes.crt.as_str()],
        })
    };
    let arguments = &context.kubelet_arguments;
    vec![
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeClusterConfig",
            "clusterName": cluster.cluster_name.as_str(), "endpoint": cluster.endpoint.as_str(),
        }),
        node(context),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeletConfig",
            "image": context.kubelet_image(),
            "extraArgs"?: (!arguments.is_empty()).then(|| arguments.clone()),
            "defaultRuntimeSeccompProfileEnabled": true,
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeNetworkConfig",
            "dnsDomain": DNS_DOMAIN,
            "podSubnets": cidr_blocks(&cluster.pod_cidrs),
            "serviceSubnets": cidr_blocks(&cluster.service_cidrs),
        }),
        ca,
        value!({ "apiVersion": "v1alpha1", "kind": "KubePrismConfig", "port": KUBE_PRISM_PORT }),
    ]
}

fn node(context: &Context<'_>) -> ConfigValue {
    let mut labels = Map::new();
    if context.is_control_plane {
        labels.insert(CONTROL_PLANE_LABEL, "".into());
    }
    for (key, value) in context.labels().iter() {
        labels.insert(key, value.clone());
    }
    let mut taints = Map::new();
    if context.is_control_plane {
        if !context.cluster.schedule_on_control_planes {
            taints.insert(CONTROL_PLANE_LABEL, "NoSchedule".into());
        }
        for (key, value) in context.taints().iter() {
            taints.insert(key, value.clone());
        }
    }
    let annotations = &context.node.annotations;
    value!({
        "apiVersion": "v1alpha1", "kind": "KubeNodeConfig",
        "labels"?: (!labels.is_empty()).then_some(labels),
        "annotations"?: (!annotations.is_empty()).then(|| string_map(annotations)),
        "taints"?: (!taints.is_empty()).then_some(taints),
    })
}

/// Generates the additional documents of control-plane nodes.
pub(super) fn for_control_plane(context: &Context<'_>) -> Vec<ConfigValue> {
    let cluster = context.cluster;
    let bundle = context.bundle;
    let probes = ["/livez", "/readyz", "/healthz"].map(|path| value!({ "path": path }));
    // etcd stores the name of the key with each secret, so a different name makes the secrets of
    // older clusters unreadable.
    let secretbox = value!({
        "secretbox": { "keys": [value!({ "name": "key2", "secret": bundle.secretbox_key.as_str() })] },
    });
    vec![
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeAggregatorCAConfig",
            "issuingCA": { "cert": bundle.aggregator.crt.as_str(), "key": bundle.aggregator.key.as_str() },
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeAdmissionControlConfig",
            "name": "PodSecurity", "configuration": pod_security(),
        }),
        value!({ "apiVersion": "v1alpha1", "kind": "KubeAuditPolicyConfig", "configuration": audit_policy() }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeAuthenticationConfig",
            "configuration": {
                "anonymous": { "conditions": ConfigValue::List(probes.to_vec()), "enabled": true },
                "jwt": [],
            },
        }),
        value!({ "apiVersion": "v1alpha1", "kind": "KubeAuthorizerConfig", "name": "node", "type": "Node" }),
        value!({ "apiVersion": "v1alpha1", "kind": "KubeAuthorizerConfig", "name": "rbac", "type": "RBAC" }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeEtcdEncryptionConfig",
            "config": { "resources": [value!({ "providers": [secretbox], "resources": ["secrets"] })] },
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeServiceAccountConfig",
            "issuer": {
                "privateKey": bundle.service_account_key.as_str(),
                "issuerURL": cluster.service_account_issuer.as_deref().unwrap_or(token_endpoint(cluster)),
            },
            // The audience of tokens for the API server stays the same for every issuer.
            "accepted"?: cluster.service_account_issuer.is_some().then(|| value!({ "audiences": audiences(cluster) })),
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeAPIServerConfig",
            "image": context.image("kube-apiserver"),
            "certExtraSANs": context.api_server_sans(),
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeControllerManagerConfig",
            "image": context.image("kube-controller-manager"),
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeSchedulerConfig",
            "image": context.image("kube-scheduler"),
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeProxyConfig",
            "image": context.image("kube-proxy"),
        }),
        value!({
            "apiVersion": "v1alpha1", "kind": "KubeFlannelCNIConfig",
            "backendType": "vxlan", "backendPort": FLANNEL_PORT,
        }),
        value!({ "apiVersion": "v1alpha1", "kind": "KubeCoreDNSConfig", "enabled": true }),
    ]
}

/// Returns the audiences of tokens for the API server. They include the previous issuer, because
/// its tokens have the issuer's URL as their default audience.
fn audiences(cluster: &super::ClusterInput) -> ConfigValue {
    let previous = cluster
        .previous_service_account_issuer
        .iter()
        .filter(|issuer| **issuer != *token_endpoint(cluster));
    ConfigValue::List(
        std::iter::once(token_endpoint(cluster))
            .chain(previous)
            .map(|audience| audience.as_str().into())
            .collect(),
    )
}

fn token_endpoint(cluster: &super::ClusterInput) -> &String {
    cluster
        .original_endpoint
        .as_ref()
        .unwrap_or(&cluster.endpoint)
}

/// Returns the default pod security admission: enforces `baseline` except in `kube-system`.
pub(super) fn pod_security() -> ConfigValue {
    value!({
        "apiVersion": "pod-security.admission.config.k8s.io/v1alpha1",
        "defaults": {
            "audit": "restricted", "audit-version": "latest",
            "enforce": "baseline", "enforce-version": "latest",
            "warn": "restricted", "warn-version": "latest",
        },
        "exemptions": { "namespaces": ["kube-system"], "runtimeClasses": [], "usernames": [] },
        "kind": "PodSecurityConfiguration",
    })
}

/// Returns the default audit policy: logs metadata, without request and response bodies.
pub(super) fn audit_policy() -> ConfigValue {
    value!({
        "apiVersion": "audit.k8s.io/v1",
        "kind": "Policy",
        "rules": [value!({ "level": "Metadata" })],
    })
}
