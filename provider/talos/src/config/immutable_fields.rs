//! Fields that patches must not change: the identity of the cluster, and settings that
//! [`super::ClusterInput`] controls.

use crate::value::ConfigValue;

use super::components::Component;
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
    Component::ALL
        .into_iter()
        .try_for_each(|component| check_image(component, before, after))
}

/// A patch can change the registry of an image, and move it to the other form of the component's
/// settings, but cannot change its version.
fn check_image(
    component: Component,
    before: &Documents,
    after: &Documents,
) -> Result<(), ImmutableFieldError> {
    let images = |documents| -> Vec<(String, &str)> {
        let forms = component.forms(documents);
        forms
            .filter_map(|(prefix, settings)| {
                Some((prefix + "image", settings.text_at(&["image"])?))
            })
            .collect()
    };
    let Some((generated, Some(version))) =
        images(before).pop().map(|(path, image)| (path, tag(image)))
    else {
        return Ok(());
    };
    let patched = images(after);
    // Some CNIs replace kube-proxy.
    let removed = (patched.is_empty() && component != Component::Proxy).then_some(generated);
    let changed = patched
        .into_iter()
        .find(|(_, image)| tag(image) != Some(version));
    match removed.or(changed.map(|(path, _)| path)) {
        Some(path) => Err(ImmutableFieldError::Image(path, version.to_owned())),
        None => Ok(()),
    }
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
