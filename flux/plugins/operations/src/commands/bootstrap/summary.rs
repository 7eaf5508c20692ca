//! The plan as the user sees it, and the result of the command.

use std::fmt::Write as _;

use inferadb_environment::{Environment, Estimate};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use provider_requests::Disruption;
use serde::Serialize;

use crate::deployment::Plans;
use crate::deployment::preview::{RootChanges, budget_warning, check_rollouts};
use crate::health::smoke;
use crate::output::{Report, Table, count};
use crate::phases::Checked;
use crate::phases::{Phase, Run};

/// What the phases will do.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Summary {
    environment: String,
    account: Option<String>,
    #[serde(skip)]
    place: String,
    clusters: Vec<String>,
    /// The files that `--push` commits.
    pushes: Option<Vec<String>>,
    /// Without the root modules that stay as they are.
    changes: Vec<Root>,
    /// Whether the infrastructure can only be planned later, when the DNS zone exists.
    awaits_zone: bool,
    dns_warnings: Vec<String>,
    new_secrets: Vec<String>,
    installs_flux: Vec<String>,
    /// The costs of the whole environment in US dollars, by item.
    monthly_costs: Vec<Cost>,
    /// `None` if a price is missing.
    monthly_total: Option<f64>,
    unpriced_machine_types: Vec<String>,
    #[serde(skip)]
    monthly_limit: Option<f64>,
}

#[derive(Serialize)]
struct Root {
    /// `account`, or the name of a cluster.
    name: String,
    #[serde(flatten)]
    changes: RootChanges,
}

#[derive(Serialize)]
struct Cost {
    item: String,
    quantity: f64,
    dollars: f64,
}

impl Summary {
    pub(super) async fn new(run: &Run<'_>, checked: &Checked, plans: &Plans<'_>) -> Result<Self> {
        let deployment = run.deployment;
        let account = RootChanges::of_account(plans).map(|changes| ("account", changes));
        let regions = plans.regions.iter().filter_map(|(cluster, plan)| {
            Some((cluster.name.as_str(), RootChanges::of(plan.plan()?)))
        });
        let mut roots = Vec::new();
        for (name, changes) in account.into_iter().chain(regions) {
            changes
                .warnings
                .iter()
                .for_each(|warning| print_warning(warning));
            if !changes.is_empty() {
                roots.push(Root {
                    name: name.to_owned(),
                    changes,
                });
            }
        }
        let estimate = if !deployment.is_on_docker() && run.includes(Phase::Infrastructure) {
            Some(deployment.read(Environment::estimate).await?)
        } else {
            None
        };
        let items = estimate
            .iter()
            .flat_map(|estimate| &estimate.items)
            .filter(|item| item.monthly() > 0.0);
        Ok(Self {
            environment: deployment.name().to_owned(),
            account: deployment.account_id().map(str::to_owned),
            place: deployment.place(&run.clusters),
            clusters: run
                .clusters
                .iter()
                .map(|cluster| cluster.name.clone())
                .collect(),
            pushes: checked.git.unpushed.clone(),
            changes: roots,
            awaits_zone: plans.regions.iter().any(|(_, plan)| plan.plan().is_none()),
            dns_warnings: checked.dns_warnings.clone(),
            new_secrets: checked.secrets.new_keys(),
            installs_flux: checked.without_flux.clone(),
            monthly_costs: items
                .map(|it| Cost {
                    item: it.name.replace('`', ""),
                    quantity: it.quantity,
                    dollars: it.monthly(),
                })
                .collect(),
            monthly_total: estimate.as_ref().and_then(Estimate::total),
            unpriced_machine_types: estimate.map_or_default(|estimate| estimate.unpriced),
            monthly_limit: deployment.monthly_limit(),
        })
    }

    pub(super) fn has_changes(&self) -> bool {
        !(self.changes.is_empty() && self.new_secrets.is_empty() && self.installs_flux.is_empty())
            || self.awaits_zone
            || self.pushes.is_some()
    }

    pub(super) fn deletes(&self) -> bool {
        self.changes.iter().any(|root| root.changes.deletes())
    }

    pub(super) fn check_rollouts(&self, limit: Option<Disruption>) -> Result<()> {
        // `bootstrap` starts with the active region, and checks nothing between regions, so a bad
        // change would break all of them.
        if self
            .changes
            .iter()
            .filter_map(|root| root.changes.rollout())
            .count()
            > 1
        {
            return Err(
                Error::new("the plan changes the nodes of several running clusters").next(format!(
                    "Nothing was changed. Run `flux inferadb apply {}`, or name one region.",
                    self.environment
                )),
            );
        }
        let roots = self
            .changes
            .iter()
            .map(|root| (root.name.as_str(), &root.changes));
        check_rollouts(roots, limit)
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
        if let Some(files) = &self.pushes {
            table.row(&[
                "  git",
                &format!("commit {}, and push", count(files.len(), "file")),
            ]);
        }
        if !self.new_secrets.is_empty() {
            table.row(&[
                "  secrets",
                &format!("create {}", self.new_secrets.join(", ")),
            ]);
        }
        for Root { name, changes } in &self.changes {
            let mut label = format!("  {name}");
            for line in changes.lines() {
                table.row(&[std::mem::take(&mut label), line]);
            }
        }
        if self.awaits_zone {
            table.row(&[
                "  infrastructure",
                "create everything, after the new DNS zone",
            ]);
        }
        if !self.installs_flux.is_empty() {
            table.row(&[
                "  flux",
                &format!("install in {}", self.installs_flux.join(" and ")),
            ]);
        }
        let mut text = format!("Plan for {clusters} {place}:\n{}", table.text());
        if let Some(total) = self.monthly_total {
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
                    .and_then(|limit| budget_warning(&self.environment, total, limit))
                    .map(|warning| warning + "\n"),
            );
        }
        for name in &self.unpriced_machine_types {
            let _ = writeln!(
                text,
                "The cost is not known: no price is known for nodes of type {name}."
            );
        }
        text.extend(self.dns_warnings.iter().map(|it| format!("\n! {it}\n")));
        text
    }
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
