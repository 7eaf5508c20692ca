//! `flux inferadb secrets rotate`.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_error, print_message};
use serde::Serialize;

use super::change;
use crate::clients::inventory::{Fleet, RepositoryArgs};
use crate::clients::provider::Provider;
use crate::deployment::account;
use crate::health::smoke::{self, Outcome, Target, TargetArgs};
use crate::output::duration;
use crate::output::progress::Step;
use crate::output::prompt::confirm;
use crate::output::{OutputArgs, Report};
use crate::secrets::rotation::authority::{PHASES, Rotation};
use crate::secrets::rotation::{Consumers, Site};
use crate::secrets::secret_store::{Properties, SecretStore, VersionId};

/// Engine and control cache each other's keys for five minutes.
const SMOKE_PATIENCE: Duration = Duration::from_mins(6);
const SMOKE_PAUSE: Duration = Duration::from_secs(15);

/// Replace a secret in the store, and in all clusters of an environment.
///
/// Checks that every cluster is reachable, shows what will restart, and asks. Then stores the new
/// version, waits for external-secrets, restarts the consumers one after another, and runs `smoke`.
/// Standby regions go first. The CA of the database goes through three such phases, so that old and
/// new pods trust each other. The old key of a bucket is revoked last. Control's master key cannot
/// be rotated.
///
/// After an interruption, run the command again. The command stops if someone else changes the
/// secret.
///
/// Exit codes: 0 for success, 1 if the smoke test fails, 2 if the command fails or refuses, 3 if a
/// cluster is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Generate a new signing key for the engine
  flux inferadb secrets rotate staging engine

  # Set a value that another service has issued. The file has {\"smtp_password\": \"…\"}
  flux inferadb secrets rotate production control --values ~/smtp.json")]
pub(super) struct RotateArgs {
    /// Environment to change
    #[arg(value_name = "ENV")]
    pub(super) environment: String,
    /// Key of the store, as shown by `secrets list`
    #[arg(value_name = "KEY")]
    pub(super) key: String,
    /// JSON file with the properties to set, or `-` for standard input [default: generate new keys]
    #[arg(long, value_name = "FILE")]
    pub(super) values: Option<PathBuf>,
    /// Do not ask for approval
    #[arg(long, short)]
    yes: bool,
    /// How long each step can take
    #[arg(long, value_name = "DURATION", default_value = "20m", value_parser = duration::parse)]
    timeout: Duration,
    #[command(flatten)]
    pub(super) output: OutputArgs,
    #[command(flatten)]
    pub(super) repository: RepositoryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Rotated<'a> {
    environment: &'a str,
    key: &'a str,
    properties: Vec<String>,
    clusters: Vec<&'a str>,
    is_complete: bool,
    smoke: Vec<Outcome>,
}

impl<'a> Rotated<'a> {
    /// Returns a complete rotation without a smoke test.
    pub(super) fn new(args: &'a RotateArgs, properties: Vec<String>, sites: &[Site<'a>]) -> Self {
        let clusters = sites.iter().map(|site| site.cluster.name.as_str());
        Self {
            environment: &args.environment,
            key: &args.key,
            properties,
            clusters: clusters.collect(),
            is_complete: true,
            smoke: Vec::new(),
        }
    }
}

impl Report for Rotated<'_> {
    fn text(&self) -> String {
        let verb = if self.is_complete {
            "Rotated"
        } else {
            "Did not finish rotating"
        };
        format!(
            "{verb} {} of `{}` in {}.\n",
            self.properties.join(" and "),
            self.key,
            self.environment
        )
    }
}

pub(super) async fn run(args: &RotateArgs) -> Result<Status> {
    let entry = change::entry(&args.environment, &args.key)?;
    let fleet = Fleet::open(&args.repository)?;
    let environment = args.environment.as_str();
    let mut clusters = fleet.environment(environment)?;
    clusters.sort_by_key(|cluster| !cluster.is_standby());
    let values = change::new_values(entry, args.values.as_deref()).await?;
    let provider = Provider::locate()?;
    let store = SecretStore::new(&provider, &fleet, environment)?;

    let step = Step::start(format!("Reading {environment}"));
    account::check_environment(&provider, &clusters).await?;
    let (stored, sites) = tokio::join!(store.get_for_update(entry.key), Site::read_all(&clusters));
    let sites: Vec<Site<'_>> = sites.into_iter().collect::<Result<_>>()?;
    let (stored, mut current) = stored?.filter(|_| !sites.is_empty()).ok_or_else(|| {
        Error::new(format!(
            "found no cluster of `{environment}` with the secret `{}`",
            store.name(entry.key)
        ))
        .next(format!(
            "Check that your credentials are for its account, or run `flux inferadb \
             bootstrap {environment}`. With `vault.inferadb`, change InferaDB's keys in Vault."
        ))
    })?;
    let (properties, versions, result): (Vec<String>, _, _) = if let Some(values) = values {
        (
            values.keys().cloned().collect(),
            vec![(None, stored.into_iter().chain(values).collect())],
            None,
        )
    } else {
        let rotation = Rotation::plan(&stored)?;
        // An interrupted restart can be why the database is not healthy.
        for site in sites.iter().filter(|_| !rotation.is_resumed) {
            site.check_database().await?;
        }
        let phases = rotation
            .phases
            .into_iter()
            .map(|(phase, version)| (Some(phase), version));
        (
            entry
                .generated
                .iter()
                .map(|name| (*name).to_owned())
                .collect(),
            phases.collect(),
            Some(rotation.result),
        )
    };
    let mut targets = Vec::new();
    for site in sites.iter().filter(|site| !site.cluster.is_standby()) {
        targets.push(Target::of(site.cluster, &args.target).await?);
    }
    drop(step);

    let rollout = Rollout {
        args,
        store: &store,
        properties: &properties,
    };
    let first_phase = versions.first().and_then(|(phase, _)| *phase);
    rollout.approve(&sites, first_phase).await?;
    let mut outcomes = Vec::new();
    for (phase, version) in &versions {
        if let Some(phase) = phase {
            print_message(&format!("Phase {phase} of {PHASES}"));
        }
        current = rollout.store(version, &current).await?;
        let next = format!(
            "Run `flux inferadb status {environment}` to see why, and then this command again."
        );
        outcomes = Box::pin(rollout.run(&sites, &targets, version))
            .await
            .map_err(|error| error.next(next))?;
        if outcomes.iter().any(|outcome| outcome.failure().is_some()) {
            break;
        }
    }
    let failure = outcomes.iter().find_map(Outcome::failure);
    match (&failure, result) {
        (Some(failure), _) => {
            print_error(&format!("the clusters use the new version, but {failure}"));
        }
        (None, Some(result)) => {
            store.put(entry.key, &result, &current).await?;
        }
        (None, None) => {}
    }
    args.output.print(&Rotated {
        is_complete: failure.is_none(),
        smoke: outcomes,
        ..Rotated::new(args, properties, &sites)
    })?;
    Ok(if failure.is_none() {
        Status::Success
    } else {
        Status::Findings
    })
}

/// The steps for each version of a key.
pub(super) struct Rollout<'a> {
    pub(super) args: &'a RotateArgs,
    pub(super) store: &'a SecretStore,
    pub(super) properties: &'a [String],
}

impl Rollout<'_> {
    fn consumers<'s>(&self, site: &'s Site<'_>) -> Consumers<'s> {
        site.inventory.consumers(&self.args.key, |property| {
            self.properties.iter().any(|changed| changed == property)
        })
    }

    /// Shows what will restart, and asks.
    pub(super) async fn approve(
        &self,
        sites: &[Site<'_>],
        first_phase: Option<usize>,
    ) -> Result<()> {
        let name = self.store.name(&self.args.key);
        print_message(&format!(
            "This replaces {} of {name} in {}.",
            self.properties.join(" and "),
            self.store.place()
        ));
        match first_phase {
            Some(1) => print_message(&format!(
                "It takes {PHASES} phases. Each restarts these workloads."
            )),
            Some(phase) => print_message(&format!(
                "It resumes at phase {phase} of {PHASES}. Each restarts these workloads."
            )),
            None => {}
        }
        for site in sites {
            let consumers = self.consumers(site);
            print_message(&format!("\n{} ({})", site.cluster.name, site.cluster.id()));
            let lines: Vec<String> = consumers
                .secrets()
                .iter()
                .map(|secret| format!("Secret {secret}"))
                .chain(consumers.workloads())
                .collect();
            print_message(&format!(
                "  {}",
                if lines.is_empty() {
                    "nothing reads it".to_owned()
                } else {
                    lines.join("\n  ")
                }
            ));
        }
        print_message("");
        let (key, environment) = (&self.args.key, &self.args.environment);
        confirm(&format!("Rotate `{key}` in {environment}?"), self.args.yes).await
    }

    async fn store(&self, version: &Properties, replaces: &VersionId) -> Result<VersionId> {
        let name = self.store.name(&self.args.key);
        let step = Step::start(format!("Storing {name}"));
        let id = self.store.put(&self.args.key, version, replaces).await?;
        step.finish(format!("Stored {name}"));
        Ok(id)
    }

    pub(super) async fn run(
        &self,
        sites: &[Site<'_>],
        targets: &[Target],
        version: &Properties,
    ) -> Result<Vec<Outcome>> {
        for site in sites {
            let consumers = self.consumers(site);
            site.deliver(&consumers, version, self.args.timeout)
                .await
                .map_err(|error| error.context(&site.cluster.name))?;
            site.restart(&consumers, self.args.timeout).await?;
        }
        let mut outcomes = Vec::new();
        for target in targets {
            outcomes.push(self.smoke(target).await?);
        }
        Ok(outcomes)
    }

    async fn smoke(&self, target: &Target) -> Result<Outcome> {
        let step = Step::start("Running the smoke test");
        let started = Instant::now();
        loop {
            let outcome = smoke::run(target, &step).await?;
            let Some(failure) = outcome.failure() else {
                step.finish("The smoke test passes");
                return Ok(outcome);
            };
            if started.elapsed() + SMOKE_PAUSE > SMOKE_PATIENCE.min(self.args.timeout) {
                return Ok(outcome);
            }
            step.update(failure.problem());
            tokio::time::sleep(SMOKE_PAUSE).await;
        }
    }
}
