//! Objects of any kind. Most kinds that the commands read are custom resources, of which they need
//! few fields.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_go_compat::labels::selects;
use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;
use serde_json::{Value, json};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use super::kinds::Kind;
use crate::output::duration::parse_time;

/// An object. It has no `Debug`, because it can be a Secret. Fields are selected by JSON pointers,
/// such as `/spec/replicas`.
#[derive(Clone, Deserialize)]
#[serde(transparent)]
pub struct Object(pub Value);

/// An entry of `status.conditions`.
#[derive(Clone, Copy, Debug)]
pub struct Condition<'a> {
    /// `None` for the status `Unknown`.
    pub status: Option<bool>,
    /// The cause, in one word.
    pub reason: &'a str,
    /// The cause, for people.
    pub message: &'a str,
}

impl Object {
    /// Creates an object in a namespace.
    pub fn new(kind: Kind, namespace: &str, name: &str, spec: Value) -> Self {
        let mut object = json!({ "apiVersion": kind.api_version, "kind": kind.name, "metadata": { "namespace": namespace, "name": name } });
        object["spec"] = spec;
        Self(object)
    }

    /// Returns the name.
    pub fn name(&self) -> &str {
        self.text("/metadata/name").unwrap_or_default()
    }

    /// Returns the namespace.
    pub fn namespace(&self) -> Option<&str> {
        self.text("/metadata/namespace")
    }

    /// Returns `NAMESPACE/NAME`, or the name of an object without a namespace.
    pub fn qualified_name(&self) -> String {
        self.namespace().map_or_else(
            || self.name().to_owned(),
            |namespace| format!("{namespace}/{}", self.name()),
        )
    }

    /// Returns the value of a label.
    pub fn label(&self, key: &str) -> Option<&str> {
        self.0.pointer("/metadata/labels")?.get(key)?.as_str()
    }

    /// Returns a string.
    pub fn text(&self, pointer: &str) -> Option<&str> {
        self.0.pointer(pointer)?.as_str()
    }

    /// Returns a string without which the caller cannot do the right thing.
    pub fn required(&self, pointer: &str) -> Result<&str> {
        self.text(pointer).ok_or_else(|| {
            Error::new(format!(
                "`{}` has no text at `{pointer}`",
                self.qualified_name()
            ))
        })
    }

    /// Returns a whole number.
    pub fn number(&self, pointer: &str) -> Option<u64> {
        self.0.pointer(pointer)?.as_u64()
    }

    /// Returns a time.
    pub fn time(&self, pointer: &str) -> Option<OffsetDateTime> {
        parse_time(self.text(pointer)?)
    }

    /// Whether a field is `true`.
    pub fn is(&self, pointer: &str) -> bool {
        self.0.pointer(pointer) == Some(&Value::Bool(true))
    }

    /// Returns the items of a list, or none if it is missing.
    pub fn items(&self, pointer: &str) -> &[Value] {
        self.0
            .pointer(pointer)
            .and_then(Value::as_array)
            .map_or(&[], Vec::as_slice)
    }

    /// Returns the condition of a type, such as `Ready`.
    pub fn condition(&self, name: &str) -> Option<Condition<'_>> {
        let condition = self
            .items("/status/conditions")
            .iter()
            .find(|condition| condition["type"] == name)?;
        let text = |key: &str| condition[key].as_str().unwrap_or_default();
        let status = text("status").to_lowercase().parse().ok();
        Some(Condition {
            status,
            reason: text("reason"),
            message: text("message"),
        })
    }

    /// Whether the condition `Ready` is true, and the controller has seen the current `spec`.
    pub fn is_ready(&self) -> bool {
        self.is_observed()
            && self
                .condition("Ready")
                .is_some_and(|ready| ready.status == Some(true))
    }

    /// Whether the status is that of the current `spec`, as far as the kind says so.
    pub fn is_observed(&self) -> bool {
        self.0
            .pointer("/status/observedGeneration")
            .is_none_or(|seen| seen.as_u64() >= self.number("/metadata/generation"))
    }

    /// Whether this workload selects a pod.
    pub fn selects(&self, pod: &Object) -> bool {
        self.namespace() == pod.namespace()
            && selects(&self.0["spec"]["selector"], &pod.0["metadata"]["labels"]) == Some(true)
    }

    /// Returns a decoded value of a Secret.
    pub fn secret_value(&self, key: &str) -> Option<Zeroizing<Vec<u8>>> {
        STANDARD
            .decode(self.0.get("data")?.get(key)?.as_str()?)
            .ok()
            .map(Zeroizing::new)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_workload_selects_by_labels_and_expressions() {
        let canary = json!({ "key": "track", "operator": "NotIn", "values": ["canary"] });
        let selector = json!({ "matchLabels": { "app": "web" }, "matchExpressions": [canary] });
        let workload = Object(json!({ "spec": { "selector": selector } }));
        for (track, is_selected) in [("stable", true), ("canary", false)] {
            let pod = Object(json!({ "metadata": { "labels": { "app": "web", "track": track } } }));
            assert_eq!(workload.selects(&pod), is_selected, "{track}");
        }
    }
}
