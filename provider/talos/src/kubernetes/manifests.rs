//! The objects that Talos installs in Kubernetes: applying them, and the progress of a kube-proxy
//! update.

use k8s_openapi::api::apps::v1::DaemonSet;
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams},
    core::GroupVersionKind,
    discovery::{self, Scope},
};

use super::{Error, KubernetesClient};

/// The field manager of Talos and `talosctl` (`pkg/machinery/constants` of Talos).
const FIELD_MANAGER: &str = "talos";

/// Since v1.13, Talos marks the objects of its inventory with this annotation.
/// `talosctl upgrade-k8s` prunes them by the inventory.
const INVENTORY_ANNOTATION: &str = "config.k8s.io/owning-inventory";
const INVENTORY: &str = "talos-bootstrap-manifests-inventory";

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
    /// Applies an object as `talosctl upgrade-k8s` does. Keeps objects that another tool manages
    /// with server-side apply.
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
        if let Some(existing) = self.request(|| call("get"), api.get_opt(name)).await?
            && let Some(manager) = other_manager(&existing)
        {
            return Ok(Applied::ManagedBy(manager));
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

    /// Returns how many nodes run the current version of kube-proxy, as a status for the user.
    /// `None` if all do, or if there is no kube-proxy.
    pub async fn kube_proxy_progress(&self) -> Result<Option<String>, Error> {
        let api = self.api::<DaemonSet>("kube-system");
        let Some(daemon_set) = self
            .request(
                || "get DaemonSet kube-proxy".to_owned(),
                api.get_opt("kube-proxy"),
            )
            .await?
        else {
            return Ok(None);
        };
        let status = daemon_set.status.unwrap_or_default();
        if status.observed_generation != daemon_set.metadata.generation {
            return Ok(Some(
                "Kubernetes has not processed the new kube-proxy yet".to_owned(),
            ));
        }
        let desired = status.desired_number_scheduled;
        let updated = status.updated_number_scheduled.unwrap_or_default();
        let running = updated.min(status.number_available.unwrap_or_default());
        Ok((running < desired)
            .then(|| format!("{running} of {desired} nodes run the new kube-proxy")))
    }
}

/// Returns another manager that has applied fields of an object. Edits with `kubectl edit` do not
/// count.
fn other_manager(object: &DynamicObject) -> Option<String> {
    let mut managers = object.metadata.managed_fields.iter().flatten();
    let is_other = |operation: Option<&str>, manager: &str| {
        operation == Some("Apply") && manager != FIELD_MANAGER
    };
    managers.find_map(|fields| {
        fields
            .manager
            .clone()
            .filter(|manager| is_other(fields.operation.as_deref(), manager))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn recognizes_objects_that_flux_applies() {
        let manager = |operation: &str, manager: &str| {
            let fields = json!([{ "manager": "talos", "operation": "Update" }, { "manager": manager, "operation": operation }]);
            let object = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "x", "managedFields": fields } });
            other_manager(&serde_json::from_value(object).unwrap())
        };
        assert_eq!(
            manager("Apply", "kustomize-controller").as_deref(),
            Some("kustomize-controller")
        );
        assert_eq!(manager("Apply", "talos"), None);
        assert_eq!(manager("Update", "kubectl-edit"), None);
    }
}
