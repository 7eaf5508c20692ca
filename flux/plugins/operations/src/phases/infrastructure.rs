//! The phases `account` and `infrastructure`.

use futures_util::future::join_all;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_error;

use super::delegation;
use super::run::{Phase, Run};
use crate::clients::inventory::Cluster;
use crate::deployment::{AccountPlan, Deployment, HomePlan, Planned, Plans, Purpose, RegionPlan};
use crate::output::progress::Step;

pub(crate) async fn plan<'a>(run: &Run<'a>) -> Result<Plans<'a>> {
    let clusters = if run.includes(Phase::Infrastructure) {
        run.clusters.as_slice()
    } else {
        &[]
    };
    let purpose = if run.options.dry_run {
        Purpose::Show
    } else {
        Purpose::Apply
    };
    let plans = Plans::new(
        run.deployment,
        run.includes(Phase::Account),
        clusters,
        purpose,
    )
    .await?;
    let is_ready = plans
        .regions
        .iter()
        .all(|(_, plan)| matches!(plan, RegionPlan::Ready(_)));
    if !is_ready && !run.includes(Phase::Account) {
        return Err(
            Error::new("the state bucket does not exist").next("Run the command without `--only`.")
        );
    }
    Ok(plans)
}

/// Applies the plan of the account's root module, or that of a home without one.
pub(crate) async fn apply_account(
    deployment: &Deployment,
    account: Option<AccountPlan>,
    home: Option<HomePlan>,
) -> Result<()> {
    if let Some(home) = home {
        Box::pin(home.apply(deployment)).await?;
    }
    let Some(account) = account else {
        return Ok(());
    };
    let account = Box::pin(account.forget_lost(deployment)).await?;
    let applied = account.planned.apply("the account", None).await;
    applied.map_err(|error| {
        error.context("cannot change the account, which needs an administrator's credentials")
    })?;
    if let Some((state, remote)) = account.local_state.zip(deployment.account_root()?) {
        let step = Step::start("Moving the account's state into its bucket");
        remote.init(true).await?;
        remote.push_state(&state, &step).await?;
        deployment.workspace.delete_copy().await?;
    }
    deployment.copy_account_state().await?;
    deployment.complete_account().await
}

/// Creates new regions at the same time, and changes existing ones in turn.
pub(crate) async fn apply(run: &Run<'_>, regions: Vec<(&Cluster, RegionPlan)>) -> Result<()> {
    let deployment = run.deployment;
    let zone = deployment.zone().await?;
    let delegated = deployment.domain().zip(zone);
    match (&delegated, regions.first()) {
        (Some((domain, zone)), _) => Box::pin(delegation::announce(run, domain, zone)).await?,
        (None, Some((_, RegionPlan::NeedsZone))) => {
            return Err(Error::new("the environment's DNS zone does not exist")
                .next("Run the command without `--only`."));
        }
        (None, _) => {}
    }
    let limit = run.options.max_disruption;
    let mut creations = Vec::new();
    // One plan at a time, because `terraform init` does not lock its cache of providers.
    for (cluster, plan) in regions {
        let planned = match plan {
            RegionPlan::Ready(planned) => *planned,
            RegionPlan::NeedsZone | RegionPlan::NeedsBucket(_) => {
                plan_creation(run, cluster).await?
            }
        };
        let mut changes = planned.plan.changes.iter();
        let only_creates = changes.all(|change| change.action() == "create");
        let apply = Box::pin(planned.apply(&cluster.name, limit));
        if only_creates {
            creations.push(apply);
        } else {
            apply.await?;
        }
    }
    // A failure does not interrupt the other regions, whose Terraform would keep running.
    let results = join_all(creations).await;
    let mut errors = results.into_iter().filter_map(Result::err);
    if let Some(first) = errors.next() {
        errors.for_each(|other| print_error(&other.to_string()));
        return Err(first);
    }
    Box::pin(deployment.complete_regions()).await?;
    match delegated {
        Some((domain, zone)) => Box::pin(delegation::wait(run, domain, &zone)).await,
        None => Ok(()),
    }
}

/// Plans a new region. Fails if the plan does more than create, because the user has approved
/// nothing else.
async fn plan_creation(run: &Run<'_>, cluster: &Cluster) -> Result<Planned> {
    let step = Step::start(format!("Planning {}", cluster.name));
    let terraform = run.deployment.region_root(cluster)?;
    let planned = Planned::new(terraform, Purpose::Apply, run.deployment.adoption(), &step).await?;
    match planned
        .plan
        .changes
        .iter()
        .find(|change| change.action() != "create")
    {
        Some(change) => Err(Error::new(format!(
            "the plan would now {} `{}`",
            change.action(),
            change.address
        ))
        .next("Run the command again to see the new plan.")),
        None => Ok(planned),
    }
}
