//! Label selectors in JSON, as `LabelSelectorAsSelector` of k8s.io/apimachinery reads them.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use kube::core::{Selector, SelectorExt as _};
use serde_json::Value;

/// Returns whether a selector matches a mapping of labels, or `None` if the selector is invalid. An
/// absent selector matches nothing, and an empty one matches everything.
pub fn selects(selector: &Value, labels: &Value) -> Option<bool> {
    if selector.is_null() {
        return Some(false);
    }
    // Go reads a label whose value is null as an empty string.
    let mut selector = selector.clone();
    if let Some(Value::Object(required)) = selector.get_mut("matchLabels") {
        for value in required.values_mut().filter(|value| value.is_null()) {
            *value = "".into();
        }
    }
    let labels = labels.as_object().into_iter().flatten();
    let labels =
        labels.map(|(key, value)| (key.clone(), value.as_str().unwrap_or_default().to_owned()));

    let selector: LabelSelector = serde_json::from_value(selector).ok()?;
    let is_valid = selector
        .match_expressions
        .iter()
        .flatten()
        .all(has_right_values);
    let selector = Selector::try_from(selector).ok().filter(|_| is_valid)?;
    Some(selector.matches(&labels.collect()))
}

/// `kube` accepts `NotIn` with an empty list and `Exists` with values, and Kubernetes does not.
fn has_right_values(requirement: &LabelSelectorRequirement) -> bool {
    let has_values = requirement.values.iter().flatten().next().is_some();
    has_values == matches!(requirement.operator.as_str(), "In" | "NotIn")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn tells_absent_empty_and_invalid_selectors_apart() {
        let term = |operator: &str, values: &[&str]| json!({ "matchExpressions": [{ "key": "app", "operator": operator, "values": values }] });
        for (selector, expected) in [
            (Value::Null, Some(false)),
            (json!({}), Some(true)),
            (json!({ "matchLabels": { "app": null } }), Some(false)),
            (term("In", &["web"]), Some(true)),
            (term("DoesNotExist", &[]), Some(false)),
            (term("NotIn", &[]), None),
            (term("Exists", &["web"]), None),
            (term("Absent", &[]), None),
        ] {
            let labels = json!({ "app": "web" });
            assert_eq!(selects(&selector, &labels), expected, "{selector}");
        }
    }
}
