//! The fields of live objects that the resource reads.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use talos::kubernetes::Kind;

/// The resource's user in the audit log, and the manager of the fields that it applies.
pub(super) const MANAGER: &str = "inferadb-flux";
/// The manager of generated values, so that they can share a Secret with those of `secrets_wo`.
pub(super) const KEYS_MANAGER: &str = "inferadb-flux-keys";
pub(super) const FLUX_NAMESPACE: &str = "flux-system";
/// The name of the root Kustomization, of the source that follows the branch, and of the Secret
/// with Git's credentials.
pub(super) const ROOT: &str = "flux-system";
/// The annotation with which `flux reconcile` asks for a reconciliation.
pub(super) const REQUEST: &str = "reconcile.fluxcd.io/requestedAt";

pub(super) const CLAIM: Kind<'_> = kind("v1", "PersistentVolumeClaim");
pub(super) const CONFIG_MAP: Kind<'_> = kind("v1", "ConfigMap");
pub(super) const DEPLOYMENT: Kind<'_> = kind("apps/v1", "Deployment");
pub(super) const GIT_SOURCE: Kind<'_> = kind("source.toolkit.fluxcd.io/v1", "GitRepository");
pub(super) const HELM_RELEASE: Kind<'_> = kind("helm.toolkit.fluxcd.io/v2", "HelmRelease");
pub(super) const KUSTOMIZATION: Kind<'_> = kind("kustomize.toolkit.fluxcd.io/v1", "Kustomization");
pub(super) const NAMESPACE: Kind<'_> = kind("v1", "Namespace");
pub(super) const OCI_SOURCE: Kind<'_> = kind("source.toolkit.fluxcd.io/v1", "OCIRepository");
pub(super) const SECRET: Kind<'_> = kind("v1", "Secret");

const fn kind(api_version: &'static str, name: &'static str) -> Kind<'static> {
    Kind { api_version, name }
}

/// Names an object. The namespace is empty if its kind has none.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Id {
    pub(super) kind: String,
    pub(super) namespace: String,
    pub(super) name: String,
}

impl Id {
    pub(super) fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            kind: kind.to_owned(),
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }

    /// Returns an object in Flux' own namespace.
    pub(super) fn of_flux(kind: Kind<'_>, name: &str) -> Self {
        Self::new(kind.name, FLUX_NAMESPACE, name)
    }

    /// Returns `NAMESPACE/NAME`.
    pub(super) fn key(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.namespace.as_str() {
            "" => write!(f, "{} `{}`", self.kind, self.name),
            _ => write!(f, "{} `{}`", self.kind, self.key()),
        }
    }
}

pub(super) type Objects = BTreeMap<Id, Object>;

/// A live object, without the data of a Secret.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Object {
    pub(super) metadata: Metadata,
    pub(super) spec: Json,
    pub(super) status: Status,
}

/// A live ConfigMap.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct ConfigMap {
    pub(super) metadata: Metadata,
    pub(super) data: BTreeMap<String, String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Metadata {
    pub(super) namespace: String,
    pub(super) name: String,
    pub(super) generation: i64,
    pub(super) annotations: BTreeMap<String, String>,
    pub(super) owner_references: Vec<Owner>,
    managed_fields: Vec<FieldManager>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Owner {
    pub(super) api_version: String,
    pub(super) kind: String,
    pub(super) name: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct FieldManager {
    manager: String,
    operation: String,
    subresource: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Status {
    conditions: Vec<Condition>,
    /// Of a source.
    pub(super) artifact: Option<Artifact>,
    /// Of a Kustomization.
    pub(super) last_applied_revision: String,
    pub(super) last_handled_reconcile_at: String,
    inventory: Inventory,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Condition {
    r#type: String,
    pub(super) status: String,
    pub(super) reason: String,
    pub(super) message: String,
    observed_generation: i64,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Artifact {
    pub(super) revision: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Inventory {
    entries: Vec<InventoryEntry>,
}

#[derive(Debug, Deserialize)]
struct InventoryEntry {
    id: String,
}

impl Object {
    pub(super) fn annotation(&self, name: &str) -> Option<&str> {
        self.metadata.annotations.get(name).map(String::as_str)
    }

    /// Returns a condition, unless it is about an earlier generation.
    pub(super) fn condition(&self, name: &str) -> Option<&Condition> {
        self.status.conditions.iter().find(|condition| {
            condition.r#type == name && condition.observed_generation == self.metadata.generation
        })
    }

    /// Returns whether a condition holds for the current generation.
    pub(super) fn is(&self, name: &str) -> bool {
        self.condition(name)
            .is_some_and(|condition| condition.status == "True")
    }

    pub(super) fn is_suspended(&self) -> bool {
        self.spec["suspend"] == true
    }

    /// Returns whether this resource has applied the object, and no other tool has. An edit with
    /// `kubectl edit` or `flux suspend` is drift, and does not make the object someone else's.
    pub(super) fn is_ours(&self) -> bool {
        let managers = self.metadata.managed_fields.iter();
        let mut appliers = managers
            .filter(|fields| fields.operation == "Apply" && fields.subresource.is_empty())
            .peekable();
        appliers.peek().is_some() && appliers.all(|fields| fields.manager == MANAGER)
    }

    /// Returns what a Kustomization or a HelmRelease has applied.
    pub(super) fn inventory(&self) -> impl Iterator<Item = Id> {
        // An entry is `NAMESPACE_NAME_GROUP_KIND`, with `__` for a colon in the name.
        self.status.inventory.entries.iter().filter_map(|entry| {
            let (namespace, rest) = entry.id.split_once('_')?;
            let (rest, kind) = rest.rsplit_once('_')?;
            let (name, _group) = rest.rsplit_once('_')?;
            Some(Id::new(kind, namespace, &name.replace("__", ":")))
        })
    }

    /// Returns the source of a Kustomization.
    pub(super) fn source(&self) -> Option<Id> {
        let source = &self.spec["sourceRef"];
        let namespace = source["namespace"].as_str();
        Some(Id::new(
            source["kind"].as_str()?,
            namespace.unwrap_or(&self.metadata.namespace),
            source["name"].as_str()?,
        ))
    }
}
