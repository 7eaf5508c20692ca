//! Label selectors of Services and PodMonitors. Cilium evaluates those of policies.

use serde_json::Value;

use super::{items, text};

pub(crate) fn has_labels(labels: &Value, required: &Value) -> bool {
    required
        .as_object()
        .into_iter()
        .flatten()
        .all(|(key, value)| labels[key] == *value)
}

pub(crate) fn matches(selector: &Value, labels: &Value) -> bool {
    let holds = |expression: &Value| {
        let label = &labels[text(&expression["key"])];
        let is_listed = items(&expression["values"]).any(|value| value == label);
        match text(&expression["operator"]) {
            "In" => is_listed,
            "NotIn" => !is_listed,
            "Exists" => !label.is_null(),
            "DoesNotExist" => label.is_null(),
            operator => panic!("unknown operator `{operator}`"),
        }
    };
    has_labels(labels, &selector["matchLabels"]) && items(&selector["matchExpressions"]).all(holds)
}
