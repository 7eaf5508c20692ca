//! What a store contains.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_environment::APP_SECRET;
use inferadb_terminal::error::Error;
use serde_json::{Value as Json, json};
use time::OffsetDateTime;

use crate::output::secret::Secret;

/// The value of a key: a JSON object of strings.
pub type Properties = BTreeMap<String, Secret>;

/// Identifies one value of a key.
pub struct VersionId(pub(super) String);

/// Pods use a replaced value until Flux and external-secrets have brought them the new one.
const DELIVERY_TIME: time::Duration = time::Duration::HOUR;

/// A key of the store, without its value.
#[derive(Clone, Debug)]
pub struct StoredKey {
    /// The name that an `ExternalSecret` uses, such as `engine`.
    pub key: String,
    /// When it last changed.
    pub changed: Option<OffsetDateTime>,
}

impl StoredKey {
    /// Whether pods have the current value, so that the credentials that it replaced can be revoked.
    pub(crate) fn is_delivered(&self) -> bool {
        let since = OffsetDateTime::now_utc() - DELIVERY_TIME;
        self.changed.is_some_and(|changed| changed < since)
    }
}

/// Returns the values in a form that can be serialized.
pub(crate) fn expose(properties: &Properties) -> BTreeMap<&str, &str> {
    properties
        .iter()
        .map(|(name, value)| (name.as_str(), value.expose()))
        .collect()
}

/// Returns the key with an app's variables.
pub(crate) fn key_of_app(app: &str) -> String {
    format!("apps/{app}/{APP_SECRET}")
}

/// Returns the app and the name of a key that belongs to an app.
pub(crate) fn app_of_key(key: &str) -> Option<(&str, &str)> {
    key.strip_prefix("apps/")?.split_once('/')
}

/// Returns the `metadata` of an app's Secret. A revoked password cannot wait for a canary, so Flagger
/// must not copy it.
pub(crate) fn app_metadata(app: &str, name: &str) -> Json {
    let annotations = json!({ "flagger.app/config-tracking": "disabled" });
    json!({ "name": name, "namespace": app, "annotations": annotations })
}

/// Returns a Kubernetes Secret.
pub(crate) fn manifest(metadata: &Json, properties: &Properties) -> Json {
    let encode =
        |(name, value): (&String, &Secret)| (name.clone(), STANDARD.encode(value.expose()));
    let data: Json = properties.iter().map(encode).collect();
    json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data })
}

/// The error of a write whose version is no longer the current one.
pub(super) fn changed_meanwhile(name: &str) -> Error {
    Error::new(format!("someone else has changed `{name}`")).next(
        "Their version stays. When they have finished, run the command again if you still need it.",
    )
}
