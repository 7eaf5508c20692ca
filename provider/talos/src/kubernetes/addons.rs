//! What a cluster says about the add-ons that come with it: which of them wait for an update, and
//! which Cilium runs.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DeleteParams, Patch, PatchParams};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::client::FIELD_MANAGER;
use super::manifests::other_manager;
use super::{Error, KubernetesClient};

const NAMESPACE: &str = "kube-system";

/// The ConfigMap whose keys are the outdated add-ons. It exists only while there are some.
const MARKS: &str = "inferadb-outdated-addons";

/// The DaemonSet of Cilium's agents.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct InstalledCilium {
    /// The tag of its image, such as `v1.20.6`.
    pub version: Option<String>,
    /// Whether Flux, Helm or another tool has taken it over.
    pub has_other_manager: bool,
}

impl KubernetesClient {
    /// Returns the names of the add-ons that are marked as outdated.
    pub async fn marked_addons(&self) -> Result<BTreeSet<String>, Error> {
        let api = self.api::<ConfigMap>(NAMESPACE);
        let call = || format!("get ConfigMap {MARKS}");
        let marks = self.request(call, api.get_opt(MARKS)).await?;
        let data = marks.and_then(|marks| marks.data).unwrap_or_default();
        Ok(data.into_keys().collect())
    }

    /// Marks these add-ons as outdated. Without any, removes all marks.
    pub(crate) async fn mark_addons(&self, names: &[&str]) -> Result<(), Error> {
        let api = self.api::<ConfigMap>(NAMESPACE);
        let call = || format!("write ConfigMap {MARKS}");
        if names.is_empty() {
            let parameters = DeleteParams::default();
            return match self.request(call, api.delete(MARKS, &parameters)).await {
                Err(error) if error.code() != Some(404) => Err(error),
                _ => Ok(()),
            };
        }
        let data = names.iter().map(|name| (*name, "outdated"));
        let marks = Patch::Apply(json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": { "name": MARKS, "namespace": NAMESPACE },
            "data": data.collect::<serde_json::Value>(),
        }));
        let parameters = PatchParams::apply(FIELD_MANAGER).force();
        let written = self.request(call, api.patch(MARKS, &parameters, &marks));
        written.await.map(drop)
    }

    /// Returns `None` if Cilium is not in `kube-system`.
    pub async fn installed_cilium(&self) -> Result<Option<InstalledCilium>, Error> {
        let api = self.api::<DaemonSet>(NAMESPACE);
        let call = || "get DaemonSet cilium".to_owned();
        let agents = self.request(call, api.get_opt("cilium")).await?;
        Ok(agents.map(|agents| InstalledCilium {
            has_other_manager: other_manager(&agents.metadata).is_some(),
            version: image_tag(agents),
        }))
    }
}

fn image_tag(daemon_set: DaemonSet) -> Option<String> {
    let containers = daemon_set.spec?.template.spec?.containers;
    let image = containers.into_iter().next()?.image?;
    let (_, tag) = image.split('@').next()?.rsplit_once(':')?;
    Some(tag.to_owned())
}
