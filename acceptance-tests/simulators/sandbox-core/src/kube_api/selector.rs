//! `labelSelector` and `fieldSelector`.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::error::StatusError;
use super::store::Resource;

/// Selects the objects of a list or watch.
#[derive(Clone, Debug, Default)]
pub(super) struct Selector {
    labels: Vec<LabelRule>,
    fields: Vec<FieldRule>,
}

#[derive(Clone, Debug)]
struct LabelRule {
    key: String,
    /// Empty for any value.
    values: Vec<String>,
    negated: bool,
}

#[derive(Clone, Debug)]
struct FieldRule {
    path: &'static [&'static str],
    value: String,
    negated: bool,
}

impl Selector {
    pub(super) fn parse(
        resource: Resource,
        labels: Option<&str>,
        fields: Option<&str>,
    ) -> Result<Self, StatusError> {
        let labels = split(labels.unwrap_or_default())
            .into_iter()
            .map(label_rule)
            .collect::<Result<_, _>>()?;
        let fields = split(fields.unwrap_or_default())
            .into_iter()
            .map(|rule| field_rule(resource, rule))
            .collect::<Result<_, _>>()?;
        Ok(Self { labels, fields })
    }

    pub(super) fn matches(&self, object: &Json) -> bool {
        let labels = &object["metadata"]["labels"];
        self.labels.iter().all(|rule| {
            let value = labels[&rule.key].as_str();
            let result = value.is_some_and(|value| {
                rule.values.is_empty() || rule.values.iter().any(|expected| expected == value)
            });
            result != rule.negated
        }) && self.fields.iter().all(|rule| {
            let value = rule.path.iter().fold(object, |object, step| &object[step]);
            let text = match value {
                Json::Null if rule.path.last() == Some(&"unschedulable") => "false".to_owned(),
                Json::Null => String::new(),
                Json::String(text) => text.clone(),
                other => other.to_string(),
            };
            (text == rule.value) != rule.negated
        })
    }
}

/// Whether an object has all these labels.
pub(super) fn has_labels(object: &Json, expected: &BTreeMap<String, String>) -> bool {
    expected
        .iter()
        .all(|(key, value)| object["metadata"]["labels"][key].as_str() == Some(value))
}

/// Splits at commas outside of parentheses.
fn split(text: &str) -> Vec<&str> {
    let mut depth = 0_u32;
    text.split(|character| {
        match character {
            '(' => depth += 1,
            ')' => depth = depth.saturating_sub(1),
            _ => {}
        }
        character == ',' && depth == 0
    })
    .map(str::trim)
    .filter(|rule| !rule.is_empty())
    .collect()
}

fn label_rule(text: &str) -> Result<LabelRule, StatusError> {
    let rule = |key: &str, values: Vec<String>, negated| LabelRule {
        key: key.trim().to_owned(),
        values,
        negated,
    };
    if let Some((key, negated, value)) = equation(text) {
        return Ok(rule(key, vec![value.to_owned()], negated));
    }
    if let Some((head, list)) = text.split_once('(') {
        let values = list
            .trim_end()
            .trim_end_matches(')')
            .split(',')
            .map(|value| value.trim().to_owned())
            .collect();
        return match head.trim().rsplit_once(' ') {
            Some((key, "in")) => Ok(rule(key, values, false)),
            Some((key, "notin")) => Ok(rule(key, values, true)),
            _ => Err(StatusError::bad_request(format!(
                "unable to parse requirement: {text}"
            ))),
        };
    }
    Ok(match text.strip_prefix('!') {
        Some(key) => rule(key, Vec::new(), true),
        None => rule(text, Vec::new(), false),
    })
}

fn field_rule(resource: Resource, rule: &str) -> Result<FieldRule, StatusError> {
    let Some((field, negated, value)) = equation(rule) else {
        return Err(StatusError::bad_request(format!(
            "invalid selector: '{rule}'; can't understand '{rule}'"
        )));
    };
    let path: &'static [&'static str] = match (resource, field) {
        (_, "metadata.name") => &["metadata", "name"],
        (Resource::Pods | Resource::Budgets, "metadata.namespace") => &["metadata", "namespace"],
        (Resource::Nodes, "spec.unschedulable") => &["spec", "unschedulable"],
        (Resource::Pods, "spec.hostNetwork") => &["spec", "hostNetwork"],
        (Resource::Pods, "spec.nodeName") => &["spec", "nodeName"],
        (Resource::Pods | Resource::Namespaces, "status.phase") => &["status", "phase"],
        _ => {
            return Err(StatusError::bad_request(format!(
                "field label not supported: {field}"
            )));
        }
    };
    Ok(FieldRule {
        path,
        value: value.to_owned(),
        negated,
    })
}

fn equation(rule: &str) -> Option<(&str, bool, &str)> {
    let (key, negated, value) = if let Some((key, value)) = rule.split_once("!=") {
        (key, true, value)
    } else if let Some((key, value)) = rule.split_once("==") {
        (key, false, value)
    } else {
        let (key, value) = rule.split_once('=')?;
        (key, false, value)
    };
    Some((key.trim(), negated, value.trim()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn matches(labels: &str, fields: &str) -> bool {
        let pod = json!({ "metadata": { "name": "web", "labels": { "app": "web", "tier": "front" } }, "spec": { "nodeName": "n1" } });
        Selector::parse(Resource::Pods, Some(labels), Some(fields))
            .is_ok_and(|selector| selector.matches(&pod))
    }

    #[test]
    fn all_conditions_of_both_selectors_must_match() {
        assert!(matches(
            "app=web,tier in (front, back),!old",
            "spec.nodeName=n1,metadata.name!=db"
        ));
        assert!(matches("", ""));
        for labels in ["app=db", "app!=web", "app notin (web)", "old", "!app"] {
            assert!(!matches(labels, ""), "{labels}");
        }
        assert!(!matches("app", "spec.nodeName=n2"));
        assert!(
            !matches("", "spec.hostNetwork=true"),
            "an unknown field is refused"
        );
    }
}
