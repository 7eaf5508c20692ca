//! The changes that await `apply`. `bootstrap` only takes them for clusters that do not exist.

use inferadb_environment::KeyChange;
use inferadb_environment::settings::Order;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_note;

use crate::clients::inventory::Cluster;
use crate::clients::process::blocking;
use crate::clients::terraform::Change;
use crate::deployment::{Deployment, RegionPlan};
use crate::phases::{Phase, Run, checks};

/// Writes the pending changes into the folders of the clusters that do not exist yet, and returns
/// whether there were any. Fails if the run would deploy a change in a cluster that Flux runs.
pub(super) async fn catch_up(run: &Run<'_>) -> Result<bool> {
    let deployment = run.deployment;
    deployment.environment.check_changes()?;
    let mut environment = deployment.environment.clone();
    let mut has_changed = false;
    for cluster in &run.clusters {
        let changes = environment.changes(&cluster.region);
        let is_deployed_by_run = |change: &&KeyChange| {
            run.includes(Phase::Infrastructure)
                || (run.includes(Phase::Flux) && change.has_order(Order::Source))
                || (run.includes(Phase::Secrets) && change.has_order(Order::Recipients))
        };
        let Some(change) = changes.iter().find(is_deployed_by_run) else {
            continue;
        };
        checks::credentials(run, &[cluster]).await?;
        if !deployment
            .account(cluster)
            .await?
            .has_cluster(&cluster.name)
        {
            environment.start_over(&cluster.region);
            has_changed = true;
        } else if checks::running_flux(cluster).await.is_some() {
            return Err(awaits_apply(
                cluster,
                &format!("the change of `{}`", change.key()),
            ));
        }
    }
    if !has_changed || run.options.dry_run {
        return Ok(false);
    }
    let root = deployment.fleet.root.clone();
    let written = blocking(move || Ok(environment.write(&root)?)).await?;
    print_note(&format!("updated {}", written.join(", ")));
    Ok(true)
}

/// Fails if a plan gives new values to a cluster that Flux runs. `bootstrap` would start with the
/// active region, and check nothing in between.
pub(super) async fn check_plans(plans: &[(&Cluster, RegionPlan)]) -> Result<()> {
    for (cluster, plan) in plans {
        let mut changes = plan.plan().into_iter().flat_map(|plan| &plan.changes);
        if changes.any(Change::deploys_keys) && checks::running_flux(cluster).await.is_some() {
            return Err(awaits_apply(cluster, "a change of the environment's file"));
        }
    }
    Ok(())
}

fn awaits_apply(cluster: &Cluster, change: &str) -> Error {
    Error::new(format!(
        "{} runs, and {change} awaits `apply`",
        cluster.name
    ))
    .next(format!(
        "Nothing was changed. Run `flux inferadb apply {}`.",
        cluster.environment
    ))
}

/// Says what is left, such as telling the other regions about a new one.
pub(super) fn advise(deployment: &Deployment) {
    let environment = &deployment.environment;
    if environment.has_pending_changes() {
        print_note(&format!(
            "not all of `{}` is deployed yet. Run `flux inferadb apply {}`.",
            environment.file(),
            environment.name()
        ));
    }
}
