//! A failover of apps alone, on a home whose DNS has no health checks.

use std::time::Duration;

use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use super::{FailoverArgs, commit_step, rewrite};
use crate::clients::git::{BRANCH, Branch};
use crate::clients::inventory::{Cluster, Fleet};
use crate::clients::provider::Provider;
use crate::deployment::dns_record::{DnsRecord, Rewrite};
use crate::health::smoke::{self, Target};
use crate::output::Report;
use crate::procedures::{Plan, resumable};

#[derive(Serialize)]
struct Outcome {
    environment: String,
    dns: Vec<Rewrite>,
}

pub(super) async fn run(args: &FailoverArgs, fleet: &Fleet, cluster: &Cluster) -> Result<Status> {
    let (environment, to) = (&args.environment, &args.to);
    let records = DnsRecord::all(cluster);
    let Some(first) = records.first() else {
        return Err(without_records(fleet, cluster)?);
    };
    let warning = match check_apps(args, first).await {
        Ok(warning) => warning,
        Err(error) if args.allow_unready => Some(error.problem().to_owned()),
        Err(error) => {
            return Err(
                error.next("Nothing was changed. To fail over anyway, pass `--allow-unready`.")
            );
        }
    };
    let steps = records
        .iter()
        .map(|it| format!("Point {} to {to}", it.fqdn()));
    let plan = Plan {
        title: format!("Send the clients of {environment} to {to}. No data moves with them."),
        steps: steps.chain(commit_step(cluster)).collect(),
        warnings: warning.into_iter().collect(),
    };
    if !args.common.approve(&plan).await? {
        return Ok(Status::Success);
    }
    let outcome = Outcome {
        environment: environment.clone(),
        dns: rewrite(&records).await,
    };
    args.common.output.print(&outcome)?;
    let commit = async {
        if !cluster.is_in_git() {
            return Ok(());
        }
        Branch::fetch(&fleet.root, BRANCH)
            .await?
            .activate(cluster)
            .await
    };
    let context = format!("{} is not the active region in Git", cluster.name);
    commit
        .await
        .map_err(|error| resumable(error.context(context)))?;
    Ok(if outcome.has_moved() {
        Status::Success
    } else {
        Status::Findings
    })
}

/// Says why no record can point to a cluster.
fn without_records(fleet: &Fleet, cluster: &Cluster) -> Result<Error> {
    let (name, environment, region) = (&cluster.name, &cluster.environment, &cluster.region);
    let has_hosts = cluster.apps.values().any(|app| !app.hosts.is_empty());
    Ok(if fleet.environment(environment)?.len() == 1 {
        Error::new(format!("{environment} has only the region {region}")).next(format!(
            "To fail over, first add a region with `flux inferadb init {environment} --region REGION`."
        ))
    } else if has_hosts {
        Error::new(format!(
            "the hosts of {name} are outside of the environment's `domain`"
        ))
        .next("Change their records at your DNS provider.")
    } else {
        Error::new(format!("{name} serves no host")).next(format!(
            "Add `{region}` to the `regions` of your apps, and apply the change."
        ))
    })
}

/// Tests the apps at the address to which the record will point. Returns a warning if the gateway
/// does not admit this machine.
async fn check_apps(args: &FailoverArgs, record: &DnsRecord<'_>) -> Result<Option<String>> {
    let name = &record.cluster.name;
    let mut options = args.target.clone();
    if options.connect_to.is_none() {
        let address = record.address(&Provider::locate()?).await?;
        let address = address.and_then(|it| it.to_string().parse().ok());
        let missing = || Error::new(format!("{name} has no ingress load balancer"));
        options.connect_to = Some(address.ok_or_else(missing)?);
    }
    let target = Target::with_apps(record.cluster, &options).await?;
    let outcome = smoke::run_until_it_passes(&target, Duration::ZERO).await?;
    if outcome.is_refused() {
        return Ok(Some(format!(
            "{name} refuses this machine, so its apps were not tested."
        )));
    }
    outcome.failure().map_or(Ok(None), Err)
}

impl Outcome {
    fn has_moved(&self) -> bool {
        self.dns.iter().all(|it| it.instruction().is_none())
    }
}

impl Report for Outcome {
    fn text(&self) -> String {
        if self.has_moved() {
            "Clients follow as soon as their resolvers ask for the records again.\n".to_owned()
        } else {
            String::new()
        }
    }
}
