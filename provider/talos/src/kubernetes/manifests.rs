//! The objects that Talos installs in Kubernetes: applying them, and the progress of their
//! rollouts.

use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use kube::{
    Api,
    api::{DynamicObject, ObjectMeta, Patch, PatchParams},
    core::GroupVersionKind,
    discovery::{self, Scope},
};
use serde_json::{Value, json};

use super::{Error, KubernetesClient};

/// The field manager of Talos and `talosctl` (`pkg/machinery/constants` of Talos).
const FIELD_MANAGER: &str = "talos";

/// Since v1.13, Talos marks the objects of its inventory with this annotation.
/// `talosctl upgrade-k8s` prunes them by the inventory.
const INVENTORY_ANNOTATION: &str = "config.k8s.io/owning-inventory";
const INVENTORY: &str = "talos-bootstrap-manifests-inventory";

/// How tools that need not use server-side apply mark their objects. Flux' HelmReleases are Helm
/// releases.
const OWNER_ANNOTATIONS: [(&str, &str); 2] = [
    ("meta.helm.sh/release-name", "Helm"),
    ("argocd.argoproj.io/tracking-id", "Argo CD"),
];

/// The result of applying an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applied {
    /// The object is as Talos wants it.
    Done,
    /// Nothing was changed, because this field manager applies the object, such as Flux'
    /// `kustomize-controller`.
    ManagedBy(String),
}

impl KubernetesClient {
    /// Applies an object as `talosctl upgrade-k8s` does. Keeps objects that another tool manages.
    pub async fn apply_manifest(
        &self,
        manifest: &DynamicObject,
        in_inventory: bool,
    ) -> Result<Applied, Error> {
        let types = manifest.types.clone().unwrap_or_default();
        let name = manifest.metadata.name.as_deref().unwrap_or_default();
        let call = |verb: &str| format!("{verb} {} {name}", types.kind);
        let kind =
            GroupVersionKind::try_from(&types).map_err(|error| Error::Setup(error.to_string()))?;
        let (resource, capabilities) = self
            .request(
                || call("find the API of"),
                discovery::pinned_kind(self.connection(), &kind),
            )
            .await?;
        let connection = self.connection().clone();
        let api: Api<DynamicObject> = match &manifest.metadata.namespace {
            Some(namespace) if capabilities.scope == Scope::Namespaced => {
                Api::namespaced_with(connection, namespace, &resource)
            }
            _ => Api::all_with(connection, &resource),
        };
        if let Some(existing) = self.request(|| call("get"), api.get_opt(name)).await? {
            if let Some(manager) = other_manager(&existing.metadata) {
                return Ok(Applied::ManagedBy(manager));
            }
            if let Some(claim) = claim_created_fields(&existing.metadata) {
                let (parameters, claim) = (PatchParams::default(), Patch::Merge(claim));
                let claimed = api.patch(name, &parameters, &claim);
                self.request(|| call("claim"), claimed).await?;
            }
        }
        let mut manifest = manifest.clone();
        if in_inventory {
            let annotations = manifest.metadata.annotations.get_or_insert_default();
            annotations.insert(INVENTORY_ANNOTATION.to_owned(), INVENTORY.to_owned());
        }
        // Older versions of Talos have created the objects without server-side apply, as another
        // manager of the same fields.
        let parameters = PatchParams::apply(FIELD_MANAGER).force();
        self.request(
            || call("apply"),
            api.patch(name, &parameters, &Patch::Apply(&manifest)),
        )
        .await?;
        Ok(Applied::Done)
    }

    /// Returns how far the rollout of a manifest is, as a status for the user. `None` if it is
    /// complete, or if the object has no pods or does not exist.
    pub(crate) async fn rollout_progress(
        &self,
        manifest: &DynamicObject,
    ) -> Result<Option<String>, Error> {
        let kind = kind_of(manifest);
        let name = manifest.metadata.name.as_deref().unwrap_or_default();
        let namespace = manifest.metadata.namespace.as_deref().unwrap_or_default();
        let call = || format!("get {kind} {name}");
        Ok(match kind {
            "DaemonSet" => {
                let api = self.api::<DaemonSet>(namespace);
                let object = self.request(call, api.get_opt(name)).await?;
                object.and_then(|object| daemon_set_progress(name, object))
            }
            "Deployment" => {
                let api = self.api::<Deployment>(namespace);
                let object = self.request(call, api.get_opt(name)).await?;
                object.and_then(|object| deployment_progress(name, object))
            }
            _ => None,
        })
    }
}

pub(crate) fn kind_of(manifest: &DynamicObject) -> &str {
    manifest.types.as_ref().map_or("", |types| &types.kind)
}

fn daemon_set_progress(name: &str, daemon_set: DaemonSet) -> Option<String> {
    let status = daemon_set.status.unwrap_or_default();
    if status.observed_generation != daemon_set.metadata.generation {
        return Some(format!("Kubernetes has not processed the new {name} yet"));
    }
    let desired = status.desired_number_scheduled;
    let updated = status.updated_number_scheduled.unwrap_or_default();
    let running = updated.min(status.number_available.unwrap_or_default());
    (running < desired).then(|| format!("{running} of {desired} nodes run the new {name}"))
}

/// One available pod is enough, because a cluster can have fewer nodes than replicas that avoid
/// each other.
fn deployment_progress(name: &str, deployment: Deployment) -> Option<String> {
    let status = deployment.status.unwrap_or_default();
    let pods = status.replicas.unwrap_or_default();
    let is_complete = status.observed_generation == deployment.metadata.generation
        && status.updated_replicas.unwrap_or_default() == pods
        && status.available_replicas.unwrap_or_default() >= pods.min(1);
    (!is_complete).then(|| format!("the new pods of {name} have not replaced the old ones yet"))
}

/// Returns another tool that manages an object: one that has applied fields of it, or that has
/// marked it as its own. Edits with `kubectl edit` do not count.
pub(super) fn other_manager(metadata: &ObjectMeta) -> Option<String> {
    let mut managers = metadata.managed_fields.iter().flatten();
    let applier = managers.find(|fields| {
        fields.operation.as_deref() == Some("Apply")
            && fields.manager.as_deref() != Some(FIELD_MANAGER)
    });
    let marked = || {
        let mut annotations = metadata.annotations.iter().flatten();
        annotations.find_map(|(key, _)| OWNER_ANNOTATIONS.iter().find(|(mark, _)| mark == key))
    };
    let applier = applier.and_then(|fields| fields.manager.clone());
    applier.or_else(|| marked().map(|(_, tool)| (*tool).to_owned()))
}

/// Returns the patch that makes the fields with which Talos has created an object count as applied.
///
/// A server-side apply removes only fields that an earlier apply has set. Otherwise, the object
/// would keep each setting, container and volume that its new manifest no longer has. `kubectl apply
/// --server-side` migrates its own fields in the same way.
fn claim_created_fields(metadata: &ObjectMeta) -> Option<Value> {
    let mut entries = metadata.managed_fields.clone()?;
    let mut own = entries.iter_mut().filter(|fields| {
        fields.manager.as_deref() == Some(FIELD_MANAGER) && fields.subresource.is_none()
    });
    let (Some(only), None) = (own.next(), own.next()) else {
        return None;
    };
    let before = only.operation.replace("Apply".to_owned());
    let version = &metadata.resource_version;
    (before.as_deref() == Some("Update"))
        .then(|| json!({ "metadata": { "resourceVersion": version, "managedFields": entries } }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_objects_of_a_helm_release() {
        let metadata = json!({ "annotations": { "meta.helm.sh/release-name": "cilium" } });
        let manager = other_manager(&serde_json::from_value(metadata).unwrap());
        assert_eq!(manager.as_deref(), Some("Helm"));
    }

    #[test]
    fn claims_only_the_fields_that_talos_has_created() {
        let claim = |entries: Value| {
            let metadata = json!({ "managedFields": entries });
            let patch = claim_created_fields(&serde_json::from_value(metadata).unwrap())?;
            Some(patch["metadata"]["managedFields"].clone())
        };
        let created = json!({ "manager": "talos", "operation": "Update" });
        let applied = json!({ "manager": "talos", "operation": "Apply" });
        let edited = json!({ "manager": "kubectl-edit", "operation": "Update" });
        assert_eq!(
            claim(json!([created, edited])),
            Some(json!([applied, edited]))
        );
        assert_eq!(claim(json!([applied, edited])), None);
        assert_eq!(claim(json!([created, applied])), None);
    }

    #[test]
    fn recognizes_objects_that_flux_applies() {
        let manager = |operation: &str, manager: &str| {
            let fields = json!([{ "manager": "talos", "operation": "Update" }, { "manager": manager, "operation": operation }]);
            other_manager(&serde_json::from_value(json!({ "managedFields": fields })).unwrap())
        };
        assert_eq!(
            manager("Apply", "kustomize-controller").as_deref(),
            Some("kustomize-controller")
        );
        assert_eq!(manager("Apply", "talos"), None);
        assert_eq!(manager("Update", "kubectl-edit"), None);
    }
}
