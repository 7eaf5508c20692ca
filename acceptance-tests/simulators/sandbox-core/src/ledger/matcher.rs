//! Conditions that select calls.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::{Call, Plane};

/// Selects calls. All conditions must match. The default matches every call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Matcher {
    /// Sequence number.
    pub number: Option<u64>,
    /// API.
    pub plane: Option<Plane>,
    /// Service.
    pub service: Option<String>,
    /// Action.
    pub action: Option<String>,
    /// Parameters. Other values than strings are compared as JSON text.
    pub detail: BTreeMap<String, String>,
    /// Number of matching calls to skip.
    pub skip: u32,
}

/// Selects the call of a hook: a [`Matcher`], or a function.
pub trait Trigger: Send + 'static {
    /// Gets each executed call, until it returns true.
    fn fires(&mut self, call: &Call) -> bool;
}

impl Trigger for Matcher {
    fn fires(&mut self, call: &Call) -> bool {
        self.take(call)
    }
}

impl<F: FnMut(&Call) -> bool + Send + 'static> Trigger for F {
    fn fires(&mut self, call: &Call) -> bool {
        self(call)
    }
}

impl Matcher {
    /// Matches every call.
    pub fn any() -> Self {
        Self::default()
    }

    /// Matches a single call.
    pub fn number(number: u64) -> Self {
        Self {
            number: Some(number),
            ..Self::default()
        }
    }

    /// Matches all calls of an API.
    pub fn plane(plane: Plane) -> Self {
        Self {
            plane: Some(plane),
            ..Self::default()
        }
    }

    /// Matches an action of any service.
    pub fn action(action: impl Into<String>) -> Self {
        Self {
            action: Some(action.into()),
            ..Self::default()
        }
    }

    /// Matches an action of a cloud service.
    pub fn cloud(service: impl Into<String>, action: impl Into<String>) -> Self {
        Self {
            plane: Some(Plane::Cloud),
            service: Some(service.into()),
            action: Some(action.into()),
            ..Self::default()
        }
    }

    /// Matches a method of the Talos API on any node.
    pub fn talos(method: impl Into<String>) -> Self {
        Self {
            plane: Some(Plane::Talos),
            action: Some(method.into()),
            ..Self::default()
        }
    }

    /// Matches something that any node does by itself: `boot`, `install` or `restore`.
    pub fn node(action: impl Into<String>) -> Self {
        Self {
            plane: Some(Plane::Node),
            action: Some(action.into()),
            ..Self::default()
        }
    }

    /// Restricts the matcher to a service or node.
    #[must_use]
    pub fn on(mut self, service: impl Into<String>) -> Self {
        self.service = Some(service.into());
        self
    }

    /// Restricts the matcher to calls with a parameter.
    #[must_use]
    pub fn with(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.detail.insert(key.into(), value.into());
        self
    }

    /// Skips the first matching calls.
    #[must_use]
    pub fn after(mut self, count: u32) -> Self {
        self.skip = count;
        self
    }

    /// Whether the call matches, without regard to `skip`.
    pub fn matches(&self, call: &Call) -> bool {
        self.number.is_none_or(|number| number == call.number)
            && self.plane.is_none_or(|plane| plane == call.plane)
            && self
                .service
                .as_ref()
                .is_none_or(|service| *service == call.service)
            && self
                .action
                .as_ref()
                .is_none_or(|action| *action == call.action)
            && self
                .detail
                .iter()
                .all(|(key, expected)| match call.detail.get(key) {
                    Some(Json::String(value)) => value == expected,
                    Some(other) => {
                        let text = other.to_string();
                        text == *expected
                    }
                    None => false,
                })
    }

    /// Whether the call matches. Counts skipped calls.
    pub(super) fn take(&mut self, call: &Call) -> bool {
        if !self.matches(call) {
            return false;
        }
        if self.skip > 0 {
            self.skip -= 1;
            return false;
        }
        true
    }
}
