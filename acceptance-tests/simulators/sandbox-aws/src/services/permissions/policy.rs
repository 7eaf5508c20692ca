//! Evaluates an identity-based policy (IAM user guide, "Policy evaluation logic" and "Condition
//! operators").

use std::collections::BTreeMap;

use serde_json::Value as Json;

use crate::wire::wildcards::glob;

/// An action on one resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Permission {
    pub(super) action: String,
    /// ARN, or `*` if the action does not support resources or the sandbox does not distinguish
    /// them.
    pub(super) resource: String,
    /// The values of condition keys.
    pub(super) context: BTreeMap<String, Vec<String>>,
}

impl Permission {
    pub(super) fn new(action: impl Into<String>) -> Self {
        Self {
            action: action.into(),
            resource: "*".to_owned(),
            context: BTreeMap::new(),
        }
    }

    pub(super) fn on_role(action: impl Into<String>, account: &str, role: &str) -> Self {
        let name = role.rsplit('/').next().unwrap_or_default();
        Self {
            resource: format!("arn:aws:iam::{account}:role/{name}"),
            ..Self::new(action)
        }
    }

    pub(super) fn linked_role(service: &str) -> Self {
        Self::new("iam:CreateServiceLinkedRole").with("iam:AWSServiceName", service)
    }

    /// Returns the value of a policy variable, such as `${aws:PrincipalAccount}`, or any other
    /// text as it is. Returns `None` for a variable that the sandbox does not know.
    fn substitute<'t>(&'t self, text: &'t str) -> Option<&'t str> {
        match text.strip_circumfix("${", '}') {
            Some(key) => self.context.get(key)?.first().map(String::as_str),
            None => Some(text),
        }
    }

    /// Adds a value to a condition key.
    pub(super) fn with(mut self, key: impl Into<String>, value: &str) -> Self {
        self.context
            .entry(key.into())
            .or_default()
            .push(value.to_owned());
        self
    }
}

/// Returns the IDs of the statements that allow a permission. There are none if another denies it,
/// or has an operator that the sandbox does not know.
pub(super) fn allowing_statements<'p>(policy: &'p Json, permission: &Permission) -> Vec<&'p str> {
    let mut allowing = Vec::new();
    for statement in policy["Statement"].as_array().into_iter().flatten() {
        match applies(statement, permission) {
            Some(false) => {}
            Some(true) if statement["Effect"] == "Allow" => {
                allowing.push(statement["Sid"].as_str().unwrap_or_default());
            }
            _ => return Vec::new(),
        }
    }
    allowing
}

fn texts(value: &Json) -> Vec<&str> {
    match value {
        Json::Array(values) => values.iter().filter_map(Json::as_str).collect(),
        value => value.as_str().into_iter().collect(),
    }
}

fn applies(statement: &Json, permission: &Permission) -> Option<bool> {
    let names = |key: &str, text: &str| {
        texts(&statement[key])
            .iter()
            .any(|pattern| glob(pattern, text))
    };
    let has_resource = match statement.get("NotResource") {
        Some(_) => !names("NotResource", &permission.resource),
        None => names("Resource", &permission.resource),
    };
    if !has_resource || !names("Action", &permission.action) {
        return Some(false);
    }
    let mut applies = true;
    for (operator, keys) in statement["Condition"].as_object().into_iter().flatten() {
        for (key, expected) in keys.as_object()? {
            // The names of condition keys ignore case, also the key of a tag in them. Values do
            // not.
            let matching = permission
                .context
                .iter()
                .filter(|(name, _)| name.eq_ignore_ascii_case(key));
            let actual: Vec<String> = matching.flat_map(|(_, values)| values.clone()).collect();
            let expected: Option<Vec<&str>> = texts(expected)
                .into_iter()
                .map(|text| permission.substitute(text))
                .collect();
            applies &= holds(operator, &expected?, &actual)?;
        }
    }
    Some(applies)
}

/// A missing key fails a comparison, and so meets a negated one.
fn holds(operator: &str, expected: &[&str], actual: &[String]) -> Option<bool> {
    let (set, operator) = operator.split_once(':').unwrap_or(("", operator));
    let (has_wildcards, is_negated) = match operator {
        "Null" => return Some(expected == [actual.is_empty().to_string()]),
        "Bool" | "StringEquals" => (false, false),
        "StringNotEquals" => (false, true),
        "StringLike" | "ArnLike" => (true, false),
        "StringNotLike" | "ArnNotLike" => (true, true),
        _ => return None,
    };
    let matches = |value: &String| {
        expected.iter().any(|text| {
            if has_wildcards {
                glob(text, value)
            } else {
                text == value
            }
        })
    };
    match set {
        "" => Some(actual.iter().any(matches) != is_negated),
        "ForAnyValue" => Some(actual.iter().any(|value| matches(value) != is_negated)),
        "ForAllValues" => Some(actual.iter().all(|value| matches(value) != is_negated)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn statements_allow_their_actions_and_resources() {
        let policy = json!({"Statement": [
            {"Effect": "Allow", "Action": ["ec2:Describe*"], "Resource": "*"},
            {"Effect": "Allow", "Action": "iam:GetRole", "Resource": "arn:aws:iam::*:role/inferadb-*"},
            {"Effect": "Deny", "Action": "iam:*", "NotResource": "arn:aws:iam::1:*"},
            {"Effect": "Deny", "Action": "s3:*", "Resource": "*",
             "Condition": {"StringNotEquals": {"s3:ResourceAccount": "${aws:PrincipalAccount}"}}},
        ]});
        let allows = |permission| !allowing_statements(&policy, &permission).is_empty();
        assert!(allows(Permission::new("ec2:DescribeVpcs")));
        assert!(!allows(Permission::new("ec2:CreateVpc")));
        assert!(allows(Permission::on_role(
            "iam:GetRole",
            "1",
            "inferadb-a"
        )));
        assert!(!allows(Permission::on_role("iam:GetRole", "1", "other")));
        assert!(!allows(Permission::on_role(
            "iam:GetRole",
            "2",
            "inferadb-a"
        )));
    }

    #[test]
    fn operators_treat_missing_keys_like_iam() {
        let [none, same, both] = [&[][..], &["a"], &["a", "b"]]
            .map(|values| values.iter().map(|&it| it.to_owned()).collect::<Vec<_>>());
        for (operator, expected, results) in [
            ("StringEquals", "a", [false, true]),
            ("StringNotEquals", "a", [true, false]),
            ("ArnNotLike", "?", [true, false]),
            ("Null", "true", [true, false]),
            ("Null", "false", [false, true]),
            ("ForAllValues:StringEquals", "b", [true, false]),
        ] {
            assert_eq!(
                [&none, &same].map(|actual| holds(operator, &[expected], actual).unwrap()),
                results,
                "{operator}"
            );
        }
        assert_eq!(holds("ForAnyValue:StringEquals", &["b"], &both), Some(true));
        assert_eq!(
            holds("ForAllValues:StringEquals", &["b"], &both),
            Some(false)
        );
        assert_eq!(holds("NumericEquals", &["1"], &same), None);
    }
}
