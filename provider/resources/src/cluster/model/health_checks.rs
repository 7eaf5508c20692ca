//! The block `health_check`.

use talos::kubernetes::{self, Expectation};
use tf_provider::{Model, Set, Value};

type Validation = Result<(), String>;

/// Kubernetes objects that must be healthy before a node goes down.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct HealthCheck {
    /// API version of the objects, such as `longhorn.io/v1beta2`.
    #[attr(required)]
    api_version: Value<String>,
    /// Kind of the objects, such as `Volume`.
    #[attr(required)]
    kind: Value<String>,
    /// Namespace of the objects. Defaults to all namespaces.
    #[attr(optional)]
    namespace: Value<String>,
    /// Name of the object. Defaults to all objects of the kind.
    #[attr(optional)]
    name: Value<String>,
    /// Type of a condition that must be `True`, such as `Ready`. Set either this or `field`.
    #[attr(optional)]
    condition: Value<String>,
    /// Path of a field of the status that must have one of `values`, such as `status.robustness`.
    #[attr(optional, validate = status_field)]
    field: Value<String>,
    /// Allowed values of `field`.
    #[attr(optional)]
    values: Value<Set<String>>,
}

impl HealthCheck {
    fn validate_expectation(&self) -> Validation {
        if self.condition.is_unknown() || self.field.is_unknown() || self.values.is_unknown() {
            return Ok(());
        }
        let has_values = self
            .values
            .known()
            .is_some_and(|it| it.iter().next().is_some());
        match (self.condition.is_known(), self.field.is_known(), has_values) {
            (true, false, false) | (false, true, true) => Ok(()),
            _ => Err("Set either `condition`, or both `field` and `values`.".to_owned()),
        }
    }

    /// Returns `None` if a value is unknown.
    pub(crate) fn parse(&self) -> Option<kubernetes::HealthCheck> {
        let optional =
            |value: &Value<String>| (!value.is_unknown()).then(|| value.known().cloned());
        let expectation = match optional(&self.condition)? {
            Some(condition) => Expectation::Condition(condition),
            None => Expectation::Field {
                path: self.field.known()?.clone(),
                values: self
                    .values
                    .known()?
                    .iter()
                    .map(|it| it.known().cloned())
                    .collect::<Option<_>>()?,
            },
        };
        Some(kubernetes::HealthCheck {
            api_version: self.api_version.known()?.clone(),
            kind: self.kind.known()?.clone(),
            namespace: optional(&self.namespace)?,
            name: optional(&self.name)?,
            expectation,
        })
    }
}

pub(super) fn validate(checks: &[HealthCheck]) -> Validation {
    checks
        .iter()
        .try_for_each(HealthCheck::validate_expectation)
}

/// Errors show the value of the field, so it must not be one that can hold secrets.
fn status_field(path: &str) -> Validation {
    if path.starts_with("status.") && !path.contains(['[', '{', ' ']) {
        Ok(())
    } else {
        Err("Use names below `status`, separated by dots, such as `status.ceph.health`.".to_owned())
    }
}
