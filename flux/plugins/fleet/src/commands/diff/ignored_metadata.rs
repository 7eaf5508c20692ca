//! Labels and annotations that are not compared.

use serde_json::Value;

/// Charts and kustomize change these in many objects at once, without an effect on the cluster.
const DEFAULT: [&str; 6] = [
    "helm.sh/chart",
    "checksum/config",
    "app.kubernetes.io/version",
    "chart",
    "config.kubernetes.io/origin",
    "alpha.config.kubernetes.io/transformations",
];

/// Keys of labels and annotations.
pub(super) struct IgnoredMetadata(Vec<String>);

impl IgnoredMetadata {
    /// Uses the defaults if there are no keys. A single empty key ignores nothing.
    pub(super) fn new(keys: &[String]) -> Self {
        if keys.is_empty() {
            return IgnoredMetadata(DEFAULT.map(str::to_owned).to_vec());
        }
        IgnoredMetadata(keys.iter().filter(|key| !key.is_empty()).cloned().collect())
    }

    /// Removes the keys from an object and from templates in it.
    pub(super) fn remove_from(&self, value: &mut Value) {
        match value {
            Value::Object(map) => {
                if let Some(metadata) = map.get_mut("metadata").and_then(Value::as_object_mut) {
                    for field in ["labels", "annotations"] {
                        if let Some(keys) = metadata.get_mut(field).and_then(Value::as_object_mut) {
                            keys.retain(|key, _| !self.0.contains(key));
                            if keys.is_empty() {
                                metadata.remove(field);
                            }
                        }
                    }
                }
                map.values_mut().for_each(|value| self.remove_from(value));
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.remove_from(item)),
            _ => {}
        }
    }
}
