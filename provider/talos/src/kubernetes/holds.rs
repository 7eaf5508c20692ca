//! The ConfigMaps of the crate `holds`.

use std::collections::BTreeMap;

use holds::{Announcement, Hold, NAMESPACE};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::ListParams;
use serde_json::json;

use super::client::FIELD_MANAGER;
use super::{Error, KubernetesClient};

impl KubernetesClient {
    /// Returns the announcement, or `None` if it is missing or not understood.
    pub async fn announcement(&self) -> Result<Option<Announcement>, Error> {
        let api = self.api::<ConfigMap>(NAMESPACE);
        let call = || format!("get ConfigMap {}", Announcement::NAME);
        let object = self.request(call, api.get_opt(Announcement::NAME)).await?;
        let json = object.and_then(|object| object.data?.remove(Announcement::KEY));
        Ok(json.and_then(|json| Announcement::parse(&json).ok()))
    }

    /// Returns each hold by its name, or why it cannot be read.
    pub async fn holds(&self) -> Result<BTreeMap<String, Result<Hold, String>>, Error> {
        let api = self.api::<ConfigMap>(NAMESPACE);
        let labelled = ListParams::default().labels(Hold::LABEL);
        let objects = self.list(|| "list holds".to_owned(), &api, labelled);
        let entry = |object: ConfigMap| {
            let hold = match object.data.and_then(|mut data| data.remove(Hold::KEY)) {
                Some(json) => Hold::parse(&json).map_err(|error| error.to_string()),
                None => Err(format!("it has no key `{}`", Hold::KEY)),
            };
            (object.metadata.name.unwrap_or_default(), hold)
        };
        Ok(objects.await?.into_iter().map(entry).collect())
    }

    pub(crate) async fn announce(&self, announcement: &Announcement) -> Result<(), Error> {
        let object = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": { "name": Announcement::NAME, "namespace": NAMESPACE },
            "data": { Announcement::KEY: announcement.to_json() },
        });
        self.apply_object(FIELD_MANAGER, &object).await
    }
}
