//! Fields that patches must not change: the identity of the cluster, and settings that
//! [`super::ClusterInput`] controls.

use crate::value::ConfigValue;

use super::documents::Documents;

/// The kind of a document; `None` for the main document.
type Kind = Option<&'static str>;

/// The node's role, and the identity and secrets of the cluster.
const IDENTITY: &[(Kind, &[&str])] = &[
    (None, &["machine", "type"]),
    (None, &["machine", "token"]),
    (None, &["machine", "ca"]),
    (None, &["cluster", "id"]),
    (None, &["cluster", "secret"]),
    (None, &["cluster", "token"]),
    (None, &["cluster", "clusterName"]),
    (None, &["cluster", "controlPlane", "endpoint"]),
    (None, &["cluster", "ca"]),
    (None, &["cluster", "aggregatorCA"]),
    (None, &["cluster", "serviceAccount"]),
    (None, &["cluster", "etcd", "ca"]),
    (None, &["cluster", "secretboxEncryptionSecret"]),
    (Some("DiscoveryIdentityConfig"), &["clusterID"]),
    (Some("DiscoveryIdentityConfig"), &["clusterSecret"]),
    (Some("KubeClusterConfig"), &["clusterName"]),
    (Some("KubeClusterConfig"), &["endpoint"]),
    (Some("KubeAPIServerCAConfig"), &["issuingCA"]),
    (Some("KubeAggregatorCAConfig"), &["issuingCA"]),
    (Some("KubeServiceAccountConfig"), &["issuer", "privateKey"]),
];

/// The CA of Kubernetes on workers, since contract v1.14. A patch can add others, but must keep it.
const ACCEPTED_CAS: (Kind, &[&str]) = (Some("KubeAPIServerCAConfig"), &["acceptedCAs"]);

/// The document with the keys for secrets in etcd, since contract v1.14.
const ENCRYPTION: &str = "KubeEtcdEncryptionConfig";

/// CIDR blocks. A patch can add one of the other IP family, after the existing one: the first
/// decides the primary IP family, and the API server exits unless its node has an address of that
/// family.
const CIDR_BLOCKS: &[(Kind, &[&str])] = &[
    (None, &["cluster", "network", "podSubnets"]),
    (None, &["cluster", "network", "serviceSubnets"]),
    (Some("KubeNetworkConfig"), &["podSubnets"]),
    (Some("KubeNetworkConfig"), &["serviceSubnets"]),
];

/// Kubernetes images. A patch can change the registry, but not the version.
const IMAGES: &[(Kind, &[&str])] = &[
    (None, &["machine", "kubelet", "image"]),
    (None, &["cluster", "apiServer", "image"]),
    (None, &["cluster", "controllerManager", "image"]),
    (None, &["cluster", "scheduler", "image"]),
    (None, &["cluster", "proxy", "image"]),
    (Some("KubeletConfig"), &["image"]),
    (Some("KubeAPIServerConfig"), &["image"]),
    (Some("KubeControllerManagerConfig"), &["image"]),
    (Some("KubeSchedulerConfig"), &["image"]),
    (Some("KubeProxyConfig"), &["image"]),
];

/// A patch that changes an immutable field. Never contains values, because most are secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ImmutableFieldError {
    /// The node's role, or the identity or a secret of the cluster.
    #[error(
        "a patch changes or removes `{0}`, which only the provider sets. Remove the field from \
         the patch."
    )]
    Identity(String),
    /// A key that encrypts secrets in etcd.
    #[error(
        "a patch changes or removes a key in `{0}` that the cluster's secrets are encrypted \
         with. Keep it in the list, and add only other keys."
    )]
    EncryptionKey(String),
    /// A CIDR block of the cluster.
    #[error(
        "a patch removes the cluster's CIDR block from `{0}`. Keep it in the list, and add only \
         CIDR blocks of the other IP family."
    )]
    CidrBlock(String),
    /// The order of the CIDR blocks.
    #[error(
        "a patch puts another CIDR block before the cluster's in `{0}`. The first one must have \
         the IP family of the nodes' addresses. Move the cluster's CIDR block to the start of the \
         list."
    )]
    CidrOrder(String),
    /// A Kubernetes image.
    #[error(
        "a patch changes the version of `{0}` or removes it. Use an image with the tag `{1}`, \
         the cluster's Kubernetes version."
    )]
    Image(String, String),
}

/// Compares a config before and after its patches were applied.
pub(super) fn check(before: &Documents, after: &Documents) -> Result<(), ImmutableFieldError> {
    for (kind, path) in IDENTITY {
        if let Some(old) = at(before, *kind, path)
            && at(after, *kind, path).is_none_or(|new| !new.is_equivalent(old))
        {
            return Err(ImmutableFieldError::Identity(location(*kind, path)));
        }
    }
    if !encryption_keys(before).iter().all(|old| {
        encryption_keys(after)
            .iter()
            .any(|new| new.is_equivalent(old))
    }) {
        return Err(ImmutableFieldError::EncryptionKey(location(
            Some(ENCRYPTION),
            &["config"],
        )));
    }
    if !keeps_elements(before, after, ACCEPTED_CAS) {
        return Err(ImmutableFieldError::Identity(location(
            ACCEPTED_CAS.0,
            ACCEPTED_CAS.1,
        )));
    }
    for (kind, path) in CIDR_BLOCKS {
        if !keeps_elements(before, after, (*kind, path)) {
            return Err(ImmutableFieldError::CidrBlock(location(*kind, path)));
        }
        let first = |documents| at(documents, *kind, path)?.as_list()?.first()?.as_text();
        if first(before).is_some() && first(after) != first(before) {
            return Err(ImmutableFieldError::CidrOrder(location(*kind, path)));
        }
    }
    for (kind, path) in IMAGES {
        let tag = |documents| {
            at(documents, *kind, path)
                .and_then(ConfigValue::as_text)
                .and_then(tag)
        };
        if let Some(old) = tag(before)
            && tag(after) != Some(old)
            && !(is_removable(path, *kind) && at(after, *kind, path).is_none())
        {
            return Err(ImmutableFieldError::Image(
                location(*kind, path),
                old.to_owned(),
            ));
        }
    }
    Ok(())
}

/// Returns whether a list still has all its elements.
fn keeps_elements(before: &Documents, after: &Documents, (kind, path): (Kind, &[&str])) -> bool {
    let elements = |documents| {
        at(documents, kind, path)
            .and_then(ConfigValue::as_list)
            .unwrap_or_default()
    };
    elements(before)
        .iter()
        .all(|old| elements(after).iter().any(|new| new.is_equivalent(old)))
}

/// Returns the keys with which the API server encrypts secrets in etcd. A patch can add others, but
/// the API server needs the existing ones to read the secrets.
fn encryption_keys(documents: &Documents) -> Vec<&ConfigValue> {
    let Some(document) = documents.get(ENCRYPTION) else {
        return Vec::new();
    };
    let resources = list(document, &["config", "resources"]).iter();
    let providers = resources.flat_map(|resource| list(resource, &["providers"]));
    providers
        .flat_map(|provider| list(provider, &["secretbox", "keys"]))
        .collect()
}

fn list<'v>(value: &'v ConfigValue, path: &[&str]) -> &'v [ConfigValue] {
    value
        .at(path)
        .and_then(ConfigValue::as_list)
        .unwrap_or_default()
}

/// Returns whether a patch may remove this image. Only that of kube-proxy, which some CNIs replace.
fn is_removable(path: &[&str], kind: Kind) -> bool {
    path.contains(&"proxy") || kind == Some("KubeProxyConfig")
}

fn at<'d>(documents: &'d Documents, kind: Kind, path: &[&str]) -> Option<&'d ConfigValue> {
    match kind {
        None => documents.main()?.at(path),
        Some(kind) => documents.get(kind)?.at(path),
    }
}

fn location(kind: Kind, path: &[&str]) -> String {
    let path = path.join(".");
    kind.map_or_else(|| path.clone(), |kind| format!("{kind}: {path}"))
}

/// Returns `v1.35.4` for `ghcr.io/siderolabs/kubelet:v1.35.4@sha256:…`.
fn tag(image: &str) -> Option<&str> {
    let image = image.split_once('@').map_or(image, |(image, _)| image);
    let (_, tag) = image.rsplit_once(':')?;
    (!tag.contains('/')).then_some(tag)
}
