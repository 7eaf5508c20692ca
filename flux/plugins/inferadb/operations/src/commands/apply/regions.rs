//! The steps for each region: Terraform, then the release, then the checks.

use std::collections::BTreeMap;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;

use super::baseline::Baseline;
use super::health::{self, Health};
use crate::deployment::{Planned, RegionPlan, advance_release};
use crate::git::{Branch, Draft};
use crate::inventory::Cluster;
use crate::preview::{Preview, RegionChanges, inputs_digest};
use crate::procedures::check_role;
use crate::progress::Step;
use crate::terraform::Disruption;

/// Applies an approved plan, one region at a time.
pub(super) struct Progression<'a> {
    pub(super) health: Health<'a>,
    pub(super) preview: &'a Preview,
    /// The baselines that earlier runs have left, by cluster.
    pub(super) unfinished: BTreeMap<String, Baseline>,
    pub(super) accepts_problems: bool,
}

pub(super) enum Verdict {
    Unchanged,
    Passed,
    Worse(Error),
}

/// Fails unless all clusters exist and the plan keeps them. A new cluster also needs secrets,
/// quotas and Flux, which only `bootstrap` provides.
pub(super) fn existing(plans: Vec<(&Cluster, RegionPlan)>) -> Result<Vec<(&Cluster, Planned)>> {
    let mut regions = Vec::new();
    for (cluster, plan) in plans {
        match plan {
            RegionPlan::Ready(planned) if planned.plan.keeps_cluster() => {
                regions.push((cluster, *planned));
            }
            _ => {
                let Cluster {
                    name,
                    environment,
                    region,
                    ..
                } = cluster;
                return Err(
                    Error::new(format!("the plan creates or replaces the cluster {name}")).next(
                        format!(
                            "Nothing was changed. If you want that, run `flux inferadb bootstrap \
                     {environment} {region}`."
                        ),
                    ),
                );
            }
        }
    }
    Ok(regions)
}

/// Returns the baselines that unfinished runs have left. Fails if another region would change while
/// one may still be broken. The new baseline would treat that damage as normal, and the other
/// region may be the last one that works.
pub(super) async fn unfinished(
    clusters: &[&Cluster],
    preview: &Preview,
) -> Result<BTreeMap<String, Baseline>> {
    let mut baselines = BTreeMap::new();
    for cluster in clusters {
        let Cluster {
            name,
            environment,
            region,
            ..
        } = cluster;
        let is_other = |other: &&RegionChanges| other.cluster != *name;
        let regions = || preview.regions.iter();
        match health::unfinished(cluster).await {
            Ok(Some(_))
                if regions()
                    .take_while(is_other)
                    .any(RegionChanges::has_changes) =>
            {
                return Err(Error::new(format!("an earlier apply has not finished in {name}")).next(format!("Nothing was changed. First run `flux inferadb apply {environment} {region}`.")));
            }
            Ok(baseline) => baselines.extend(baseline.map(|baseline| (name.clone(), baseline))),
            Err(error) if regions().filter(is_other).any(RegionChanges::has_changes) => {
                return Err(error.context(format!("cannot check {name}")).next(format!("To change a region anyway, name it: `flux inferadb apply {environment} REGION`.")));
            }
            Err(error) => print_warning(&format!("cannot check {name}: {}", error.problem())),
        }
    }
    Ok(baselines)
}

impl Progression<'_> {
    pub(super) async fn apply(
        &mut self,
        cluster: &Cluster,
        planned: Planned,
        changes: &RegionChanges,
        limit: Option<Disruption>,
    ) -> Result<Verdict> {
        let unfinished = self.unfinished.remove(&cluster.name);
        if unfinished.is_none() && !changes.has_changes() {
            // Terraform's outputs can change although no resource does, so the plan is still
            // applied.
            planned.apply(&cluster.name, limit).await?;
            return Ok(Verdict::Unchanged);
        }
        let mut branch = self.health.deployment.fetch_branch().await?;
        self.check_unchanged(&branch.files).await?;
        check_role(cluster).await?;
        let baseline = match unfinished.filter(|_| !self.accepts_problems) {
            Some(baseline) => baseline,
            None => Box::pin(self.health.record(cluster, changes.release.is_some())).await?,
        };
        planned.apply(&cluster.name, limit).await?;
        if let Some(release) = &changes.release {
            branch = self.advance(cluster, &release.to).await?;
        }
        Ok(match Box::pin(self.health.verify(cluster, &baseline, &branch.commit)).await {
            Ok(()) => Verdict::Passed,
            Err(error) => Verdict::Worse(error.context(format!("after the change of {}", cluster.name)).next(
                "No later region was changed. Correct or revert the change, and run the command \
                 again. If the problem has another cause, add `--accept-problems`.",
            )),
        })
    }

    /// Fails if the branch no longer has the approved files. A region can take hours, and a revert
    /// or a failover during that time ends the approval.
    async fn check_unchanged(&self, files: &Draft) -> Result<()> {
        let Preview {
            environment,
            inputs,
            base,
            ..
        } = self.preview;
        if inputs_digest(files, environment).await? == *inputs {
            return Ok(());
        }
        Err(Error::new(format!(
            "{environment} has changed on {base} since the plan"
        ))
        .next("Run `git pull`, and then this command again."))
    }

    async fn advance(&self, cluster: &Cluster, release: &str) -> Result<Branch> {
        let mut branch = self.health.deployment.fetch_branch().await?;
        let message = format!("Move {} to release {release}", cluster.name);
        let proposal = format!("release/{}", cluster.name);
        let edit = async |files: &Draft| {
            self.check_unchanged(files).await?;
            files.edit(advance_release(cluster)).await
        };
        if branch.change(&message, Some(&proposal), edit).await? {
            let checkout = self.health.deployment.checkout();
            Step::done(&checkout.follow(&branch.commit, &message).await);
        }
        Ok(branch)
    }
}
