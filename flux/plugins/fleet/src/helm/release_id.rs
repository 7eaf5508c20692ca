//! Which Helm release a HelmRelease manages.

use std::fmt;

use sha2::{Digest as _, Sha256};

use super::names::MAX_RELEASE_NAME;
use crate::kubernetes::object::Object;

/// What Helm looks up a release by.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ReleaseId {
    /// The `kubeConfig` of another cluster, with its namespace.
    cluster: Option<String>,
    pub(crate) storage_namespace: String,
    pub(crate) name: String,
}

impl ReleaseId {
    pub(crate) fn of(release: &Object) -> Self {
        let spec = &release.0["spec"];
        let config = Some(&spec["kubeConfig"]).filter(|config| config.is_object());
        let storage = spec["storageNamespace"]
            .as_str()
            .filter(|text| !text.is_empty());
        ReleaseId {
            cluster: config.map(|config| format!("{} {config}", release.namespace())),
            storage_namespace: storage.unwrap_or(release.namespace()).to_owned(),
            name: release_name(release),
        }
    }
}

impl fmt::Display for ReleaseId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/{}", self.storage_namespace, self.name)
    }
}

/// Returns `spec.releaseName`, or the name that helm-controller generates.
pub(super) fn release_name(release: &Object) -> String {
    let spec = &release.0["spec"];
    let text = |field: &str| spec[field].as_str().filter(|text| !text.is_empty());
    let name = match (text("releaseName"), text("targetNamespace")) {
        (Some(name), _) => name.to_owned(),
        (None, Some(namespace)) => format!("{namespace}-{}", release.name()),
        (None, None) => release.name().to_owned(),
    };
    if name.len() <= MAX_RELEASE_NAME {
        return name;
    }
    let hash = hex::encode(Sha256::digest(name.as_bytes()));
    format!(
        "{}-{}",
        name.get(..MAX_RELEASE_NAME - 13).unwrap_or(&name),
        &hash[..12]
    )
}

pub(crate) fn release_namespace(release: &Object) -> String {
    let target = release.0["spec"]["targetNamespace"]
        .as_str()
        .filter(|namespace| !namespace.is_empty());
    target.unwrap_or(release.namespace()).to_owned()
}
