//! What must hold before `apply` changes anything.

use std::collections::BTreeMap;
use std::time::Duration;

use inferadb_environment::cluster_file::ClusterFile;
use inferadb_environment::settings::Order;
use inferadb_environment::{KeyChange, Step};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use tokio::time::Instant;

use super::baseline::Baseline;
use super::health;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::Kubernetes;
use crate::database::hold;
use crate::deployment::preview::{Preview, RegionChanges};
use crate::deployment::{Deployment, RegionPlan};
use crate::output::duration::before;
use crate::phases::{Phase, agent_image};
use crate::secrets::secret_store::GitStore;

const LOST_REGION_TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the steps. An apply that was interrupted and then reverted can have left the secrets
/// encrypted for other people, which the deployed values do not show.
pub(super) async fn steps(deployment: &Deployment, only: Option<&str>) -> Result<Vec<Step>> {
    let mut steps = deployment.environment.steps(only);
    let store = GitStore::new(&deployment.fleet.root, deployment.name());
    if deployment.environment.secrets_folder().is_some()
        && !steps.contains(&Step::ChangeRecipients)
        && store.change_of_recipients().await?.is_some()
    {
        steps.insert(0, Step::ChangeRecipients);
    }
    Ok(steps)
}

/// Fails if a database shrinks before it has its hold. Terraform runs before Flux gets a release,
/// so the provider would delete nodes that still have data.
pub(super) async fn check_holder(deployment: &Deployment, cluster: &Cluster) -> Result<()> {
    let mut changes = deployment.environment.changes(&cluster.region).into_iter();
    let Some(change) = changes.find(KeyChange::shrinks_database) else {
        return Ok(());
    };
    if !cluster.has_database() || hold::exists(&Kubernetes::connect(cluster).await?).await? {
        return Ok(());
    }
    let problem = format!("the database does not hold its nodes yet ({change})");
    Err(Error::new(problem)
        .context(&cluster.name)
        .next("Nothing was changed. Undo the smaller `count`, and apply the other changes first."))
}

/// Fails if a cluster gets an image of the database's agent that does not exist.
pub(super) async fn check_agents(
    deployment: &Deployment,
    clusters: &[&Cluster],
    preview: &Preview,
) -> Result<()> {
    let mut changed = clusters.to_vec();
    changed.retain(|cluster| {
        let regions = preview
            .regions
            .iter()
            .filter(|it| it.cluster == cluster.name);
        let mut changes = regions.flat_map(|region| &region.keys);
        deployment.environment.has_other_release(&cluster.region)
            || changes
                .any(|change| ["agent_repository", "components"].contains(&change.key().as_str()))
    });
    agent_image::check(deployment, &changed).await
}

pub(super) fn is_created(steps: &[Step], cluster: &Cluster) -> bool {
    steps.contains(&Step::Create(cluster.region.clone()))
}

/// Returns whether Flux in a cluster must be moved to another repository.
pub(super) fn changes_source(deployment: &Deployment, cluster: &Cluster) -> bool {
    let environment = &deployment.environment;
    let mut changes = environment.changes(&cluster.region).into_iter();
    changes.any(|change| change.has_order(Order::Source))
        || !environment.overlap(&cluster.region).git_url.is_empty()
}

/// Returns the phases of `bootstrap` whose checks the steps need, and the clusters to check. An
/// ordinary change needs none, and so no access to the secrets.
pub(super) fn phases<'a>(
    deployment: &Deployment,
    steps: &[Step],
    clusters: &[&'a Cluster],
) -> (Vec<Phase>, Vec<&'a Cluster>) {
    let changes_images = clusters.iter().any(|cluster| {
        let mut changes = deployment.environment.changes(&cluster.region).into_iter();
        changes.any(|it| it.has_order(Order::Repository) || it.has_order(Order::Signatures))
    });
    let creates = clusters.iter().any(|cluster| is_created(steps, cluster));
    let stores = steps.contains(&Step::StoreSecrets) || steps.contains(&Step::ChangeRecipients);
    let mut installed = clusters.to_vec();
    installed.retain(|it| is_created(steps, it) || changes_source(deployment, it));
    let phases = [
        (Phase::Secrets, stores),
        (Phase::Infrastructure, creates),
        (Phase::Flux, !installed.is_empty()),
        (Phase::Ready, creates || changes_images),
    ];
    let needed = phases.into_iter().filter(|(_, is_needed)| *is_needed);
    (needed.map(|(phase, _)| phase).collect(), installed)
}

/// Fails if a plan creates or replaces a cluster that is deployed. Its data would be gone, which a
/// person must know.
pub(super) fn check_kept(plans: &[(&Cluster, RegionPlan)], steps: &[Step]) -> Result<()> {
    for (cluster, plan) in plans {
        if matches!(plan, RegionPlan::NeedsZone) {
            return Err(Error::new("the regions cannot be planned before the DNS zone exists").next(format!(
                "Nothing was changed. Run `flux inferadb bootstrap {} --only account`, and then this command again.",
                cluster.environment
            )));
        }
        let is_kept = matches!(plan, RegionPlan::Ready(it) if it.plan.keeps_cluster());
        if !is_kept && !is_created(steps, cluster) {
            let ClusterFile {
                name,
                environment,
                region,
                ..
            } = &cluster.file;
            return Err(
                Error::new(format!("the plan creates or replaces the cluster {name}")).next(format!(
                    "Nothing was changed. If you want that, run `flux inferadb bootstrap {environment} {region}`."
                )),
            );
        }
    }
    Ok(())
}

/// Fails if a region that has left the file still has resources. Without its root module, nothing
/// could destroy them.
pub(super) async fn check_destroyed(deployment: &Deployment, steps: &[Step]) -> Result<()> {
    let name = deployment.name();
    for step in steps {
        let Step::Forget(region) = step else { continue };
        let cluster = deployment.cluster(region)?;
        let next = format!(
            "Nothing was changed. Run `flux inferadb destroy {name} {region}`, or put the region back."
        );
        let place = cluster.home_region.as_deref().unwrap_or_default();
        let account = if deployment.settings().is_lost(place) {
            let resources = deployment.resources_away_from_home(cluster).await;
            let resources = resources
                .map_err(|error| error.context(format!("cannot check {}", cluster.name)))?;
            if let Some(resource) = resources.first() {
                let page = deployment
                    .settings()
                    .release
                    .page("docs/runbooks/lost-region.md#delete-regions-on-other-clouds");
                return Err(Error::new(format!(
                    "the state of `{region}` was in {place}, but `{}` still exists in {}",
                    resource.name,
                    cluster.location()
                ))
                .next(format!(
                    "Nothing was changed. Delete the region first: {page}"
                )));
            }
            // A region that answers is not lost, whatever the file says.
            let deadline = Instant::now() + LOST_REGION_TIMEOUT;
            let Ok(account) = before(deadline, deployment.account(cluster)).await else {
                continue;
            };
            account
        } else {
            let account = deployment.account(cluster).await;
            account.map_err(|error| error.context(format!("cannot check {}", cluster.name)))?
        };
        let mut resources = account.resources.iter();
        if resources.any(|resource| resource.region == *region && !resource.is_kept) {
            return Err(Error::new(format!(
                "`{region}` is no longer in `regions`, but still exists"
            ))
            .next(next));
        }
    }
    Ok(())
}

/// What earlier runs have left unchecked.
#[derive(Default)]
pub(super) struct Unfinished<'a> {
    /// By cluster.
    pub(super) baselines: BTreeMap<String, Baseline>,
    /// The preparations that must pass their checks before another region changes.
    pub(super) preparations: Vec<(&'a Cluster, Baseline)>,
}

/// Returns the baselines that unfinished runs have left. Fails if another region would change while
/// one may still be broken. The new baseline would treat that damage as normal, and the other
/// region may be the last one that works.
pub(super) async fn unfinished<'a>(
    clusters: &[&'a Cluster],
    preview: &Preview,
    steps: &[Step],
) -> Result<Unfinished<'a>> {
    let first = steps.iter().find_map(|step| match step {
        Step::Change(region, _) => Some(region),
        _ => None,
    });
    let mut unfinished = Unfinished::default();
    for cluster in clusters {
        let ClusterFile {
            name,
            environment,
            region,
            ..
        } = &cluster.file;
        let is_other = |other: &&RegionChanges| other.cluster != *name;
        let regions = || preview.regions.iter();
        // A region that only has to clean up does so after this one has passed its checks.
        let follows_change = regions()
            .take_while(is_other)
            .any(RegionChanges::has_new_values);
        // On a protected branch, the next run finds a standby's preparation merged, but not deployed.
        let follows_step = first.is_some_and(|first| first != region);
        let next =
            format!("Nothing was changed. First run `flux inferadb apply {environment} {region}`.");
        match health::unfinished(cluster).await {
            // All regions are prepared before the first one changes, so this order is normal.
            Ok(Some(baseline)) if (follows_change || follows_step) && baseline.is_preparation => {
                unfinished.preparations.push((cluster, baseline));
            }
            Ok(Some(_)) if follows_change => {
                return Err(
                    Error::new(format!("an earlier apply has not finished in {name}")).next(next),
                );
            }
            Ok(baseline) => unfinished
                .baselines
                .extend(baseline.map(|baseline| (name.clone(), baseline))),
            Err(error) if regions().filter(is_other).any(RegionChanges::has_changes) => {
                let next = format!(
                    "To change a region anyway, name the region: `flux inferadb apply \
                     {environment} REGION`."
                );
                return Err(error.context(format!("cannot check {name}")).next(next));
            }
            Err(error) => print_warning(&format!("cannot check {name}: {}", error.problem())),
        }
    }
    Ok(unfinished)
}
