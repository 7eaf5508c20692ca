//! The attribute `rollout`: the steps of an update, for reviewers and policies.

use provider_requests::Disruption;
use tf_provider::{Object, Value};

/// What an update does to the nodes.
#[derive(Object, Clone, Default, PartialEq)]
pub(crate) struct Rollout {
    /// Increases with each update that has steps or is refused. If it stays, the plan has no steps.
    pub(crate) number: Value<i64>,
    /// `planned`, `assumed`, `refused` or `unknown`.
    pub(crate) status: Value<String>,
    /// `none`, `reboot` or `replace`.
    pub(crate) disruption: Value<String>,
    /// The steps in order, or the reason for the refusal.
    pub(crate) steps: Value<Vec<Value<String>>>,
    /// Names of the nodes that reboot.
    pub(crate) rebooted_nodes: Value<Vec<Value<String>>>,
    /// Names of the nodes that are deleted or replaced.
    pub(crate) deleted_nodes: Value<Vec<Value<String>>>,
    /// Names of the spot and autoscaling pools that can lose nodes.
    pub(crate) rolled_pools: Value<Vec<Value<String>>>,
    /// Paths of the settings that machine configs get.
    pub(crate) added_paths: Value<Vec<Value<String>>>,
    /// Paths of the settings that get another value.
    pub(crate) changed_paths: Value<Vec<Value<String>>>,
    /// Paths of the settings that machine configs lose.
    pub(crate) removed_paths: Value<Vec<Value<String>>>,
    /// Whether the Kubernetes API is down during a step.
    pub(crate) interrupts_api: Value<bool>,
    /// Whether a step cannot be undone.
    pub(crate) irreversible: Value<bool>,
}

impl Rollout {
    /// Returns the value without steps that follows `prior`.
    pub(crate) fn empty(prior: &Value<Self>) -> Self {
        Self {
            number: Self::number_of(prior).into(),
            status: "planned".into(),
            disruption: Disruption::None.as_str().into(),
            steps: Vec::new().into(),
            rebooted_nodes: Vec::new().into(),
            deleted_nodes: Vec::new().into(),
            rolled_pools: Vec::new().into(),
            added_paths: Vec::new().into(),
            changed_paths: Vec::new().into(),
            removed_paths: Vec::new().into(),
            interrupts_api: false.into(),
            irreversible: false.into(),
        }
    }

    /// Returns the value for an update that only repeats the final check of the last one.
    pub(crate) fn final_check(prior: &Value<Self>) -> Self {
        let number = Self::next_number(prior);
        let step = format!(
            "Rollout {number}, step 1. Wait until the cluster is as healthy as before its last update"
        );
        Self {
            number: number.into(),
            steps: vec![step.as_str().into()].into(),
            ..Self::empty(prior)
        }
    }

    /// Says whether the plan of an update has read the nodes. Without steps, all else stays as the
    /// last update has left it, so that the plan does not list those steps as removed.
    pub(crate) fn set_assumed(&mut self, is_assumed: bool) {
        if is_assumed {
            self.status = "assumed".into();
        } else if self.status.as_str() == Some("assumed") {
            self.status = "planned".into();
        }
    }

    /// Returns the value for an update whose steps no plan knew.
    pub(crate) fn unknown(prior: &Value<Self>) -> Self {
        Self {
            number: Self::next_number(prior).into(),
            status: "unknown".into(),
            ..Self::default()
        }
    }

    /// Returns the value for an update that the apply will refuse.
    pub(crate) fn refused(prior: &Value<Self>, reason: &str) -> Self {
        Self {
            status: "refused".into(),
            steps: vec![reason.into()].into(),
            ..Self::unknown(prior)
        }
    }

    pub(crate) fn next_number(prior: &Value<Self>) -> i64 {
        Self::number_of(prior).saturating_add(1)
    }

    fn number_of(value: &Value<Self>) -> i64 {
        value
            .known()
            .and_then(|rollout| rollout.number.known().copied())
            .unwrap_or(0)
    }
}
