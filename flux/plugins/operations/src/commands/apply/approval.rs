//! Decides whether a plan may be applied without a question.

use std::path::Path;

use inferadb_terminal::error::{Error, Result};

use crate::deployment::preview::Preview;

pub(super) async fn read(file: &Path) -> Result<Preview> {
    let invalid = |cause: String| {
        Error::file("read", file, cause).next("Pass a file from `flux inferadb plan --out FILE`.")
    };
    let text = tokio::fs::read(file)
        .await
        .map_err(|error| invalid(error.to_string()))?;
    let text = user_files::decode(&text).map_err(|error| invalid(error.to_string()))?;
    serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))
}

/// Fails if the plan does anything that the approved one has not shown. It may do less, so that an
/// apply can resume after some regions.
pub(super) fn check_covered(plan: &Preview, approved: &Preview) -> Result<()> {
    match difference(plan, approved) {
        None => Ok(()),
        Some(difference) => Err(Error::new(format!(
            "the approved plan no longer holds: {difference}"
        ))
        .next("Nothing was changed. Plan again, and approve the new plan.")),
    }
}

fn difference(plan: &Preview, approved: &Preview) -> Option<String> {
    if plan.environment != approved.environment {
        return Some(format!("it is for {}", approved.environment));
    }
    if plan.inputs != approved.inputs {
        return Some("the environment's files have changed".to_owned());
    }
    for region in plan.regions.iter().filter(|region| region.has_changes()) {
        let name = &region.cluster;
        let Some(shown) = approved.regions.iter().find(|shown| shown.cluster == *name) else {
            return Some(format!("it does not include {name}"));
        };
        if shown.is_standby != region.is_standby {
            return Some(format!("{name} has another role"));
        }
        if let Some(change) = region.keys.iter().find(|it| !shown.keys.contains(it)) {
            return Some(format!(
                "it does not show this change of `{}` in {name}",
                change.key()
            ));
        }
    }
    plan.roots().find_map(|(name, changes)| {
        let shown = approved.roots().find(|(other, _)| *other == name);
        let new = changes.beyond(shown.map(|(_, shown)| shown))?;
        Some(format!(
            "it does not show this {} of `{}` in {name}",
            new.action, new.address
        ))
    })
}

/// Fails for a plan that a person must read first.
pub(super) fn check_unattended(plan: &Preview) -> Result<()> {
    let risk = match &plan.flux {
        _ if plan.roots().any(|(_, changes)| changes.deletes()) => "deletes or replaces resources",
        _ if plan.is_forced => "changes a key that cannot change",
        Some(flux) if flux.fails => "has objects that are predicted to fail",
        Some(flux) if flux.may_lose_data() => "deletes objects that may hold data",
        Some(flux) if !flux.complete => "has objects that were not compared",
        _ => return Ok(()),
    };
    Err(Error::new(format!("the plan {risk}")).next(
        "Nothing was changed. Run `apply` without `--yes`, or approve the change with \
             `--plan`.",
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    fn plan_with(pointer: &str, value: Json) -> Preview {
        let attribute = json!({ "path": "count", "before": 1, "after": 2 });
        let change = json!({ "action": "update", "address": "a", "attributes": [attribute], "rollout": null });
        let mut plan = json!({
            "environment": "qa", "base": "main", "inputs": "1", "notes": [], "account": null,
            "isOffline": false, "atMerge": [],
            "regions": [{
                "cluster": "qa-fra1", "isStandby": true, "hasCommit": true,
                "keys": [{ "path": ["release"], "before": "1", "after": "2" }],
                "terraform": { "resources": [change], "warnings": [] },
            }],
            "flux": {
                "changed": true, "complete": true, "fails": false,
                "clusters": [{ "objects": [{ "mayLoseData": false }] }],
            },
        });
        *plan.pointer_mut(pointer).unwrap() = value;
        serde_json::from_value(plan).unwrap()
    }

    #[test]
    fn an_approval_covers_less_but_nothing_else() {
        let approved = plan_with("/base", json!("other"));
        let change = |field: &str| format!("/regions/0/terraform/resources/0/{field}");
        for (pointer, value, is_covered) in [
            ("/regions/0/keys", json!([]), true),
            ("/regions/0/terraform/resources", json!([]), true),
            ("/environment", json!("production"), false),
            ("/inputs", json!("2"), false),
            ("/account", json!(approved.regions[0].terraform), false),
            ("/regions/0/cluster", json!("qa-lon1"), false),
            ("/regions/0/isStandby", json!(false), false),
            ("/regions/0/keys/0/before", json!("0"), false),
            (&change("action"), json!("replace"), false),
            (&change("attributes/0/before"), json!(5), false),
            (&change("rollout"), json!({ "status": "unknown" }), false),
        ] {
            let verdict = check_covered(&plan_with(pointer, value), &approved);
            assert_eq!(verdict.is_ok(), is_covered, "{pointer}");
        }
    }

    #[test]
    fn what_can_lose_data_needs_a_person() {
        assert!(check_unattended(&plan_with("/base", json!("main"))).is_ok());
        for (pointer, value) in [
            ("/regions/0/terraform/resources/0/action", json!("delete")),
            ("/regions/0/terraform/resources/0/action", json!("replace")),
            ("/flux/fails", json!(true)),
            ("/flux/complete", json!(false)),
            ("/flux/clusters/0/objects/0/mayLoseData", json!(true)),
        ] {
            assert!(
                check_unattended(&plan_with(pointer, value)).is_err(),
                "{pointer}"
            );
        }
    }
}
