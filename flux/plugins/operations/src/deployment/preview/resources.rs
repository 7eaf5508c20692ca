//! Terraform's part of a report.

use inferadb_environment::terraform::FLUX_ADDRESS;
use inferadb_terminal::error::{Error, Result};
use provider_requests::Disruption;
use serde::{Deserialize, Serialize};

use crate::clients::terraform::{AttributeChange, Plan, Rollout};
use crate::deployment::{HomePlan, Plans};
use crate::output::{count, one_line};

const VALUE_LENGTH: usize = 80;
/// More new resources than this are only counted.
const LISTED_CREATIONS: usize = 3;

/// What a plan does to the resources of one root module.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct RootChanges {
    pub(crate) resources: Vec<ResourceChange>,
    pub(crate) warnings: Vec<String>,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct ResourceChange {
    pub(crate) action: String,
    pub(crate) address: String,
    attributes: Vec<AttributeChange>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rollout: Option<Rollout>,
}

impl RootChanges {
    pub(crate) fn of(plan: &Plan) -> Self {
        let resources = plan.changes.iter().map(|change| ResourceChange {
            action: change.action().to_owned(),
            address: change.address.clone(),
            attributes: change.attributes(),
            rollout: change.rollout(),
        });
        // Warnings without an address are about options that the plugin sets itself.
        let warnings = plan
            .warnings
            .iter()
            .filter(|(address, _)| address.is_some());
        let assumed = plan.changes.iter().filter(|change| change.is_assumed());
        let assumed = assumed.map(|change| {
            format!(
                "{}: not checked on the nodes, because these credentials cannot read the \
                 cluster's secrets. The apply can find more steps.",
                change.address
            )
        });
        Self {
            resources: resources.collect(),
            warnings: warnings
                .map(|(_, text)| text.clone())
                .chain(assumed)
                .collect(),
        }
    }

    /// Returns `None` if the plans do not include the account.
    pub(crate) fn of_account(plans: &Plans<'_>) -> Option<Self> {
        let in_terraform = plans.account.as_ref().map(|it| Self::of(&it.planned.plan));
        in_terraform.or_else(|| plans.home.as_ref().map(Self::of_home))
    }

    fn of_home(plan: &HomePlan) -> Self {
        let change = |(action, address): (&str, String)| ResourceChange {
            action: action.to_owned(),
            address,
            attributes: Vec::new(),
            rollout: None,
        };
        Self {
            resources: plan.changes().into_iter().map(change).collect(),
            warnings: plan.warnings.clone(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    /// Returns a change that an approval has not shown. The move of Flux' revision follows from the
    /// approved files, also where a commit of `apply` has only just made it necessary.
    pub(crate) fn beyond(&self, shown: Option<&Self>) -> Option<&ResourceChange> {
        let is_shown = |change| shown.is_some_and(|shown| shown.resources.contains(change));
        let mut changes = self.resources.iter();
        changes.find(|change| change.address != FLUX_ADDRESS && !is_shown(change))
    }

    pub(crate) fn creates_revision(&self) -> bool {
        let mut changes = self.resources.iter();
        changes.any(|change| change.address == FLUX_ADDRESS && change.action == "create")
    }

    pub(crate) fn deletes(&self) -> bool {
        self.resources
            .iter()
            .any(|change| matches!(change.action.as_str(), "delete" | "replace"))
    }

    pub(crate) fn rollout(&self) -> Option<&Rollout> {
        self.resources
            .iter()
            .find_map(|change| change.rollout.as_ref())
    }

    /// Describes the resources, with their details indented.
    pub(crate) fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let (created, mut listed): (Vec<_>, Vec<_>) = self
            .resources
            .iter()
            .partition(|change| change.action == "create");
        if created.len() > LISTED_CREATIONS {
            lines.push(format!("create {}", count(created.len(), "resource")));
        } else {
            listed.extend(created);
        }
        for change in listed {
            lines.push(format!("{} {}", change.action, change.address));
            for AttributeChange {
                path,
                before,
                after,
            } in &change.attributes
            {
                let before = one_line(&before.to_string(), VALUE_LENGTH);
                let after = one_line(&after.to_string(), VALUE_LENGTH);
                lines.push(format!("  {path}: {before} → {after}"));
            }
            let steps = change.rollout.iter().flat_map(Rollout::lines);
            lines.extend(steps.map(|step| format!("  {step}")));
        }
        lines
    }
}

/// Stops before any resource changes if the provider would refuse the update of a cluster.
pub(crate) fn check_rollouts<'a>(
    clusters: impl IntoIterator<Item = (&'a str, &'a RootChanges)>,
    limit: Option<Disruption>,
) -> Result<()> {
    for (cluster, changes) in clusters {
        match changes.rollout() {
            Some(Rollout::Refused { .. }) => {
                return Err(
                    Error::new(format!("the provider refuses to update {cluster}"))
                        .next("Nothing was changed. Follow the warning above."),
                );
            }
            Some(Rollout::Planned { disruption, .. })
                if limit.is_some_and(|limit| limit < *disruption) =>
            {
                let level = disruption.as_str();
                let next =
                    format!("Nothing was changed. To allow it, add `--max-disruption {level}`.");
                return Err(Error::new(format!("the plan disrupts nodes of {cluster}")).next(next));
            }
            _ => {}
        }
    }
    Ok(())
}
