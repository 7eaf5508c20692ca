//! What a plan does to the nodes of a cluster, from its attribute `rollout`.

use provider_requests::Disruption;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// Reports use camel case. The aliases are the provider's names.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(
    tag = "status",
    rename_all = "lowercase",
    rename_all_fields = "camelCase"
)]
pub(crate) enum Rollout {
    /// The plan role cannot read the nodes, so its plans are `assumed`. The apply plans again with
    /// its own role, and compares the steps with the approved ones.
    #[serde(alias = "assumed")]
    Planned {
        disruption: Disruption,
        steps: Vec<String>,
        #[serde(alias = "rebooted_nodes")]
        rebooted_nodes: Vec<String>,
        #[serde(alias = "deleted_nodes")]
        deleted_nodes: Vec<String>,
        #[serde(alias = "rolled_pools")]
        rolled_pools: Vec<String>,
        #[serde(alias = "interrupts_api")]
        interrupts_api: bool,
        irreversible: bool,
    },
    Refused {
        steps: Vec<String>,
    },
    Unknown,
}

impl Rollout {
    /// Reads the attribute before and after an update. If its number stays the same, its steps are
    /// those of an earlier update.
    pub(super) fn of_update(before: &Json, after: &Json) -> Option<Self> {
        (after["number"].is_null() || before["number"] != after["number"])
            .then(|| Self::deserialize(after).unwrap_or(Self::Unknown))
            .filter(|rollout| !matches!(rollout, Self::Planned { steps, .. } if steps.is_empty()))
    }

    pub(crate) fn lines(&self) -> Vec<&str> {
        match self {
            Self::Planned { steps, .. } | Self::Refused { steps } => {
                steps.iter().map(String::as_str).collect()
            }
            Self::Unknown => vec!["The steps are known only during the apply."],
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_assumed_plan_equals_a_checked_one_with_the_same_steps() {
        let read = |status: &str, steps: &[&str]| {
            let after = json!({
                "status": status, "steps": steps, "disruption": "none", "rebooted_nodes": [],
                "deleted_nodes": [], "rolled_pools": [], "interrupts_api": false, "irreversible": false,
            });
            Rollout::of_update(&Json::Null, &after)
        };
        assert_eq!(read("assumed", &["Update"]), read("planned", &["Update"]));
        assert_eq!(read("assumed", &[]), None);
    }

    #[test]
    fn what_is_not_understood_is_unknown() {
        let before =
            json!({ "number": 1, "status": "refused", "steps": ["No quorum"], "disruption": null });
        assert_eq!(Rollout::of_update(&before, &before), None);
        assert_eq!(
            Rollout::of_update(&Json::Null, &before).unwrap().lines(),
            ["No quorum"]
        );
        for after in [Json::Null, json!({ "status": "planned" })] {
            assert_eq!(Rollout::of_update(&before, &after), Some(Rollout::Unknown));
        }
    }
}
