//! Checks of objects that users define, like those of `kubectl wait`.

use std::collections::BTreeSet;

use kube::Api;
use kube::api::{DynamicObject, ListParams, TypeMeta};
use kube::core::GroupVersionKind;
use kube::discovery::{self, Scope};
use serde_json::Value;

use super::{Error, KubernetesClient};

/// Objects, and what must hold for each of them.
#[derive(Clone, Debug)]
pub struct HealthCheck {
    /// Their `apiVersion`.
    pub api_version: String,
    /// Their kind.
    pub kind: String,
    /// Their namespace, or `None` for all.
    pub namespace: Option<String>,
    /// The name, or `None` for all.
    pub name: Option<String>,
    /// What must hold.
    pub expectation: Expectation,
}

/// What must hold for a healthy object.
#[derive(Clone, Debug)]
pub enum Expectation {
    /// The condition of this type is `True`.
    Condition(String),
    /// A field has one of some values.
    Field {
        /// The names from the top of the object, separated by dots.
        path: String,
        /// The allowed values.
        values: BTreeSet<String>,
    },
}

impl HealthCheck {
    /// Returns a text that is equal for checks of the same field or condition of the same objects.
    pub(crate) fn key(&self) -> String {
        let (Expectation::Condition(subject) | Expectation::Field { path: subject, .. }) =
            &self.expectation;
        let [namespace, name] =
            [&self.namespace, &self.name].map(|part| part.as_deref().unwrap_or("*"));
        format!(
            "{} {} {namespace}/{name} {subject}",
            self.api_version, self.kind
        )
    }
}

impl KubernetesClient {
    /// Returns why a check fails, or `None` if it passes. It also fails if it selects no object,
    /// because a misspelled name would otherwise protect nothing.
    pub async fn health_problem(&self, check: &HealthCheck) -> Result<Option<String>, Error> {
        let kind = &check.kind;
        let types = TypeMeta {
            api_version: check.api_version.clone(),
            kind: kind.clone(),
        };
        let types =
            GroupVersionKind::try_from(&types).map_err(|error| Error::Setup(error.to_string()))?;
        let (resource, capabilities) = self
            .request(
                || format!("find the API of {kind}"),
                discovery::pinned_kind(self.connection(), &types),
            )
            .await?;
        let connection = self.connection().clone();
        let api: Api<DynamicObject> = match &check.namespace {
            Some(namespace) if capabilities.scope == Scope::Namespaced => {
                Api::namespaced_with(connection, namespace, &resource)
            }
            _ => Api::all_with(connection, &resource),
        };
        let parameters = ListParams {
            field_selector: check.name.as_ref().map(|it| format!("metadata.name={it}")),
            ..ListParams::default()
        };
        let objects = self
            .list(|| format!("list {kind}"), &api, parameters)
            .await?;
        if objects.is_empty() {
            return Ok(Some(format!("no {kind} matches the check")));
        }
        Ok(objects.iter().find_map(|object| {
            let problem = check.expectation.problem(object)?;
            let names = [&object.metadata.namespace, &object.metadata.name];
            let names: Vec<_> = names.into_iter().filter_map(Option::as_deref).collect();
            Some(format!("{kind} `{}`: {problem}", names.join("/")))
        }))
    }
}

impl Expectation {
    fn problem(&self, object: &DynamicObject) -> Option<String> {
        match self {
            Self::Condition(name) => {
                let status = &object.data["status"];
                let mut conditions = status["conditions"].as_array().into_iter().flatten();
                let condition = conditions.find(|it| it["type"] == *name);
                let Some(condition) = condition.filter(|it| it["status"] == "True") else {
                    return Some(format!("the condition `{name}` is not `True`"));
                };
                let observed = condition["observedGeneration"]
                    .as_i64()
                    .or(status["observedGeneration"].as_i64())?;
                (Some(observed) < object.metadata.generation)
                    .then(|| format!("the condition `{name}` is about an earlier generation"))
            }
            Self::Field { path, values } => {
                let value = match path
                    .split('.')
                    .fold(&object.data, |value, name| &value[name])
                {
                    Value::Null => return Some(format!("`{path}` is not set")),
                    Value::String(text) => text.clone(),
                    other => other.to_string(),
                };
                (!values.contains(&value)).then(|| format!("`{path}` is `{value}`"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn problem(expectation: &Expectation, status: &Value) -> Option<String> {
        let object = json!({ "metadata": { "name": "a", "generation": 2 }, "status": status });
        expectation.problem(&serde_json::from_value(object).unwrap())
    }

    #[test]
    fn a_condition_must_be_true_and_current() {
        let ready = Expectation::Condition("Ready".to_owned());
        for (condition, passes) in [
            (json!({ "type": "Ready", "status": "True" }), true),
            (
                json!({ "type": "Ready", "status": "True", "observedGeneration": 2 }),
                true,
            ),
            (
                json!({ "type": "Ready", "status": "True", "observedGeneration": 1 }),
                false,
            ),
            (json!({ "type": "Ready", "status": "Unknown" }), false),
            (json!({ "type": "Degraded", "status": "True" }), false),
        ] {
            let problem = problem(&ready, &json!({ "conditions": [condition] }));
            assert_eq!(problem.is_none(), passes, "{condition}");
        }
    }

    #[test]
    fn a_field_must_have_an_allowed_value() {
        let expectation = Expectation::Field {
            path: "status.ceph.health".to_owned(),
            values: ["HEALTH_OK", "3"].map(str::to_owned).into(),
        };
        let with = |health| problem(&expectation, &json!({ "ceph": { "health": health } }));
        assert_eq!(with(json!("HEALTH_OK")), None);
        assert_eq!(with(json!(3)), None);
        assert_eq!(
            with(json!("HEALTH_WARN")).unwrap(),
            "`status.ceph.health` is `HEALTH_WARN`"
        );
        assert!(problem(&expectation, &json!({ "ceph": "text" })).is_some());
    }
}
