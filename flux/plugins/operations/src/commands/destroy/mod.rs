//! `flux inferadb destroy`.

mod outcome;
mod region;
mod volumes;

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_message, print_note};

use crate::clients::inventory::{Cluster, RepositoryArgs};
use crate::deployment::{Deployment, dev_registry, kept_backups};
use crate::output::progress::Step;
use crate::output::prompt;
use crate::output::{OutputArgs, count};
use crate::procedures::{LeaseArgs, Leases, Regions, Retirement};
use outcome::Outcome;
use region::Deletion;
use volumes::Volumes;

/// Delete the clusters of an environment, keep the backups, and list what remains.
///
/// Shows what will be deleted, and asks you to type the environment's name. Logs, metrics and the
/// platform's volumes are deleted too. The backups, the secrets with the master key, the state
/// buckets and the DNS zone remain for the next `bootstrap`. In a cloud, the volumes of your apps
/// remain as well. After an interruption, run the command again.
///
/// `destroy` only deletes a single region while another region serves the same or newer data. The
/// command first ends the replication to that region, and saves data that only that region has.
///
/// Exit codes: 0 for success, 1 if something remains that should be deleted, 2 if the command
/// fails or is cancelled, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Delete the trial
  flux inferadb destroy trial

  # The same without a question
  flux inferadb destroy trial --confirm trial --output json

  # Delete a standby that no longer answers
  flux inferadb destroy production lon1 --lost")]
pub struct DestroyArgs {
    /// Environment to delete, such as `trial`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Standby region to delete [default: all regions]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    /// The environment's name, as the answer to the confirmation
    #[arg(long, value_name = "ENVIRONMENT")]
    confirm: Option<String>,
    /// Also delete the backups, and the backups' replicas in the same account
    #[arg(long)]
    delete_backups: bool,
    /// Also delete the volumes of your apps
    #[arg(long)]
    delete_volumes: bool,
    /// Delete the region even if the region's database cannot be read, and may have newer data
    #[arg(long, requires = "region")]
    lost: bool,
    #[command(flatten)]
    lease: LeaseArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
}

pub(crate) async fn run(args: &DestroyArgs) -> Result<Status> {
    let deployment = Deployment::open(args.repository.root()?, &args.environment).await?;
    let name = deployment.name();
    let region = args.region.as_deref();
    let clusters = select(&deployment, region).await?;
    deployment.check_credentials(&clusters).await?;
    let regions;
    let retirement = match clusters[..] {
        [cluster] if region.is_some() && cluster.has_database() => {
            // With credentials for another account, the other regions would seem not to exist.
            deployment
                .check_credentials(&deployment.clusters()?)
                .await?;
            regions = Regions::of_deployment(&deployment).await?;
            let proposal = Retirement::propose(&regions, cluster, args.lost, args.lease).await;
            Some(
                proposal
                    .map_err(|error| error.context(format!("cannot delete {}", cluster.name)))?,
            )
        }
        _ => None,
    };
    let step = Step::start(format!("Planning the deletion of {name}"));
    let mut deletions = Vec::new();
    for cluster in &clusters {
        deletions.extend(Deletion::plan(&deployment, cluster, &step).await?);
    }
    let mut volumes = Vec::new();
    for cluster in &clusters {
        volumes.push(Box::pin(Volumes::find(&deployment, cluster, args.delete_volumes)).await?);
    }
    let at_home = deployment.leftovers(&clusters).await?;
    drop(step);

    let resources =
        at_home.objects().len() + deletions.iter().map(Deletion::resources).sum::<usize>();
    let is_on_docker = deployment.is_on_docker();
    if resources > 0
        || volumes.iter().any(Volumes::has_deletions)
        || retirement.as_ref().is_some_and(Retirement::has_changes)
        || (is_on_docker && dev_registry::has_leftovers(&deployment).await?)
    {
        print_message(&describe(&deployment, &clusters, resources, args));
        volumes
            .iter()
            .flat_map(Volumes::lines)
            .for_each(|line| print_message(&line));
        retirement.iter().for_each(Retirement::show);
        confirm(name, args.confirm.as_deref()).await?;
        if is_on_docker {
            dev_registry::delete(&deployment).await?;
        }
        let delete = async |leases: Leases<'_>| {
            leases.check().await?;
            at_home.delete_records(&deployment).await?;
            for deletion in deletions {
                Box::pin(deletion.apply(&deployment, args.delete_backups, leases)).await?;
            }
            for volumes in volumes.iter().filter(|volumes| volumes.has_deletions()) {
                leases.check().await?;
                volumes.delete(&deployment).await?;
            }
            Ok(())
        };
        match retirement {
            Some(retirement) => Box::pin(retirement.execute(delete)).await?,
            None => delete(Leases::default()).await?,
        }
        at_home.delete_keys_and_buckets(&deployment).await?;
        if is_on_docker {
            dev_registry::delete_leftovers(&deployment).await?;
        }
    } else if args.delete_backups {
        let buckets = kept_backups::list(&deployment, region).await?;
        if !buckets.is_empty() {
            print_message(&format!(
                "This deletes all backups in {}.",
                buckets.into_keys().collect::<Vec<_>>().join(" and ")
            ));
            confirm(name, args.confirm.as_deref()).await?;
        }
    }
    if args.delete_backups {
        kept_backups::delete(&deployment, region).await?;
    }
    let outcome = Outcome::read(&deployment, &clusters, &volumes, region, resources).await?;
    args.output.print(&outcome)?;
    if is_on_docker && let Some(advice) = dev_registry::cache_advice().await? {
        print_note(&advice);
    }
    Ok(if outcome.is_complete() {
        Status::Success
    } else {
        Status::Findings
    })
}

/// Returns the clusters to delete, the active one last. They include that of a drill.
async fn select<'a>(deployment: &'a Deployment, region: Option<&str>) -> Result<Vec<&'a Cluster>> {
    let name = deployment.name();
    let Some(region) = region else {
        let mut clusters = deployment.fleet.environment(name)?;
        clusters.sort_by_key(|cluster| !cluster.is_standby());
        return Ok(clusters);
    };
    let cluster = deployment.cluster(region)?;
    // This checkout can be older than a failover.
    if !cluster.is_standby() || deployment.fetch_branch().await?.is_active(cluster).await? {
        return Err(
            Error::new(format!("{region} is the active region of {name}"))
                .next("Nothing was deleted. Fail over first, or delete the whole environment."),
        );
    }
    Ok(vec![cluster])
}

fn describe(
    deployment: &Deployment,
    clusters: &[&Cluster],
    resources: usize,
    args: &DestroyArgs,
) -> String {
    let names: Vec<&str> = clusters.iter().map(|it| it.name.as_str()).collect();
    let has_apps = !deployment.settings().apps.is_empty() && !deployment.is_on_docker();
    let volumes = if has_apps {
        "the platform's volumes"
    } else {
        "all volumes"
    };
    let database = if deployment.settings().has_database() {
        "the database and "
    } else {
        ""
    };
    format!(
        "This deletes {} {}: {}, with {database}{volumes}.{}",
        names.join(" and "),
        deployment.place(clusters),
        count(resources, "resource"),
        describe_backups(deployment, args)
    )
}

fn describe_backups(deployment: &Deployment, args: &DestroyArgs) -> &'static str {
    let environment = &deployment.environment;
    let regions = environment.regions().iter();
    let mut buckets = regions.flat_map(|region| environment.copied_buckets(region));
    match (buckets.next().is_some(), args.delete_backups) {
        (false, _) => " It has no backups.",
        (true, false) => " It keeps the backups and the secrets.",
        (true, true) if deployment.settings().lost_regions.is_empty() => {
            " It also deletes all backups."
        }
        (true, true) => " It also deletes all backups, except the replicas of lost regions.",
    }
}

async fn confirm(name: &str, given: Option<&str>) -> Result<()> {
    let typed = match given {
        Some(typed) => typed.to_owned(),
        None => {
            prompt::ask(
                &format!("Type `{name}` to delete it:"),
                &format!("--confirm {name}"),
            )
            .await?
        }
    };
    if typed == name {
        Ok(())
    } else {
        Err(Error::new(format!("`{typed}` is not `{name}`")).next("Nothing was deleted."))
    }
}
