//! The plan as the user sees it, and the result of the command.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use super::checks::Checked;
use super::infrastructure::{InfrastructurePlan, Plans};
use super::{Phase, Run};
use crate::output::{Report, Table, count};
use crate::smoke;
use crate::terraform::{Disruption, Plan, Rollout};

/// What the phases will do.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Summary {
    environment: String,
    account: Option<String>,
    #[serde(skip)]
    place: String,
    clusters: Vec<String>,
    changes: Vec<ResourceChange>,
    /// Whether the infrastructure can only be planned later, when the DNS zone exists.
    awaits_zone: bool,
    new_secrets: Vec<&'static str>,
    installs_flux: Vec<String>,
    /// The costs of the whole environment in US dollars, by item.
    monthly_costs: Vec<Cost>,
    unpriced_machine_types: Vec<String>,
    #[serde(skip)]
    monthly_limit: Option<f64>,
}

#[derive(Serialize)]
struct ResourceChange {
    phase: &'static str,
    action: String,
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    rollout: Option<Rollout>,
}

#[derive(Serialize)]
struct Cost {
    item: String,
    quantity: f64,
    dollars: f64,
}

impl Summary {
    pub(super) fn new(run: &Run<'_>, checked: &Checked, plans: &Plans) -> Result<Self> {
        let deployment = run.deployment;
        let changes = |phase, plan: Option<&Plan>| {
            let changes = plan.into_iter().flat_map(|plan| &plan.changes);
            changes
                .map(|it| ResourceChange {
                    phase,
                    action: it.action().to_owned(),
                    address: it.address.clone(),
                    rollout: it.rollout(),
                })
                .collect::<Vec<_>>()
        };
        let mut all = changes(
            "account",
            plans.account.as_ref().map(|account| &account.plan),
        );
        all.extend(changes("infrastructure", plans.infrastructure.plan()));
        let is_billed = !deployment.is_on_docker() && run.includes(Phase::Infrastructure);
        let estimate = is_billed
            .then(|| deployment.environment.estimate(&deployment.values))
            .transpose()?;
        let items = estimate
            .iter()
            .flat_map(|estimate| &estimate.items)
            .filter(|item| item.monthly() > 0.0);
        Ok(Self {
            environment: deployment.name().to_owned(),
            account: deployment.values.text("account").map(str::to_owned),
            place: deployment.place(&run.clusters),
            clusters: run
                .clusters
                .iter()
                .map(|cluster| cluster.name.clone())
                .collect(),
            changes: all,
            awaits_zone: matches!(plans.infrastructure, InfrastructurePlan::NeedsZone),
            new_secrets: checked.secrets.new_keys(),
            installs_flux: checked.without_flux.clone(),
            monthly_costs: items
                .map(|it| Cost {
                    item: it.name.replace('`', ""),
                    quantity: it.quantity,
                    dollars: it.monthly(),
                })
                .collect(),
            unpriced_machine_types: estimate
                .map(|estimate| estimate.unpriced)
                .unwrap_or_default(),
            monthly_limit: deployment
                .environment
                .size(&deployment.values)
                .monthly_limit,
        })
    }

    pub(super) fn has_changes(&self) -> bool {
        !(self.changes.is_empty() && self.new_secrets.is_empty() && self.installs_flux.is_empty())
            || self.awaits_zone
    }

    pub(super) fn deletions(&self) -> Vec<&str> {
        let deletions = self
            .changes
            .iter()
            .filter(|change| matches!(change.action.as_str(), "delete" | "replace"));
        deletions.map(|change| change.address.as_str()).collect()
    }

    /// Stops before any resource changes if the provider would refuse the update of a cluster.
    pub(super) fn check_rollouts(&self, limit: Option<Disruption>) -> Result<()> {
        for ResourceChange {
            address, rollout, ..
        } in &self.changes
        {
            match rollout {
                Some(Rollout::Refused { .. }) => {
                    return Err(
                        Error::new(format!("the provider refuses to update `{address}`"))
                            .next("Nothing was changed. Follow the warning above."),
                    );
                }
                Some(Rollout::Planned { disruption, .. })
                    if limit.is_some_and(|limit| limit < *disruption) =>
                {
                    let level = disruption.as_str();
                    let next = format!(
                        "Nothing was changed. To allow it, add `--max-disruption {level}`."
                    );
                    return Err(
                        Error::new(format!("the plan disrupts nodes of `{address}`")).next(next),
                    );
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn add_resources(&self, phase: &str, table: &mut Table) {
        let mut actions = BTreeMap::<&str, Vec<&ResourceChange>>::new();
        for change in self.changes.iter().filter(|change| change.phase == phase) {
            actions.entry(&change.action).or_default().push(change);
        }
        let label = format!("  {phase}");
        for (action, changes) in actions {
            if action == "create" {
                table.row(&[
                    &label,
                    &format!("create {}", count(changes.len(), "resource")),
                ]);
                continue;
            }
            for change in changes {
                table.row(&[&label, &format!("{action} {}", change.address)]);
                for line in change.rollout.iter().flat_map(Rollout::lines) {
                    table.row(&["", &format!("  {line}")]);
                }
            }
        }
    }
}

impl Report for Summary {
    fn text(&self) -> String {
        let clusters = self.clusters.join(" and ");
        let place = &self.place;
        if !self.has_changes() {
            return format!("No changes for {clusters} {place}.\n");
        }
        let mut table = Table::default();
        self.add_resources("account", &mut table);
        if !self.new_secrets.is_empty() {
            table.row(&[
                "  secrets",
                &format!("create {}", self.new_secrets.join(", ")),
            ]);
        }
        self.add_resources("infrastructure", &mut table);
        if self.awaits_zone {
            table.row(&[
                "  infrastructure",
                "create everything, once you have delegated the new DNS zone",
            ]);
        }
        if !self.installs_flux.is_empty() {
            table.row(&[
                "  flux",
                &format!("install in {}", self.installs_flux.join(" and ")),
            ]);
        }
        let mut text = format!("Plan for {clusters} {place}:\n{}", table.text());
        if !self.monthly_costs.is_empty() {
            let total: f64 = self.monthly_costs.iter().map(|cost| cost.dollars).sum();
            let _ = writeln!(
                text,
                "\nAt list prices, {} costs about ${total} a month:",
                self.environment
            );
            // The total includes the small items, which only JSON lists.
            let (large, small): (Vec<&Cost>, Vec<&Cost>) = self
                .monthly_costs
                .iter()
                .partition(|cost| cost.dollars >= total / 50.0);
            let lines = large.iter().map(
                |Cost {
                     item,
                     quantity,
                     dollars,
                 }| (*dollars, format!("{quantity:.0} × {item}")),
            );
            let rest = (
                small.iter().map(|cost| cost.dollars).sum(),
                "everything else".to_owned(),
            );
            for (dollars, item) in lines.chain((!small.is_empty()).then_some(rest)) {
                let _ = writeln!(text, "  {:>6}  {item}", format!("${dollars}"));
            }
            text.extend(
                self.monthly_limit
                    .and_then(|limit| budget_warning(&self.environment, total, limit)),
            );
        }
        for name in &self.unpriced_machine_types {
            let _ = writeln!(
                text,
                "This excludes the nodes of type {name}. Add its price to terraform/prices.yaml."
            );
        }
        text
    }
}

/// The committed budgets fit the committed regions, on AWS.
fn budget_warning(environment: &str, total: f64, limit: f64) -> Option<String> {
    (total > limit * 0.8).then(|| {
        format!(
            "The budget of ${limit} alerts at 80%. Raise `monthly_limit` in terraform.tfvars \
             above {}, and run `flux inferadb init {environment}`.\n",
            (total * 1.25).ceil()
        )
    })
}

/// What the command has done.
#[derive(Serialize)]
pub(super) struct Outcome {
    plan: Summary,
    pub(super) smoke: Vec<smoke::Outcome>,
}

impl Outcome {
    pub(super) fn new(plan: Summary) -> Self {
        Self {
            plan,
            smoke: Vec::new(),
        }
    }
}

impl Report for Outcome {
    fn text(&self) -> String {
        self.smoke.iter().map(Report::text).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::budget_warning;

    #[test]
    fn warns_if_the_expected_costs_would_trigger_the_budget() {
        assert_eq!(budget_warning("staging", 879.0, 1100.0), None);
        assert!(
            budget_warning("staging", 900.0, 1100.0)
                .unwrap()
                .contains("above 1125,")
        );
    }
}
