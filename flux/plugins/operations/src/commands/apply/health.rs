//! Observes an environment before and after the change of one cluster.
//!
//! The baseline is stored in that cluster until the change has passed its checks. Otherwise, a
//! second run would treat the first run's damage as normal, and continue with the active region.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_error, print_warning};
use serde_json::json;

use super::args::ApplyArgs;
use super::baseline::{self, Baseline};
use super::rollout::Database;
use crate::clients::dns::DnsArgs;
use crate::clients::git::Branch;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::database::read_health;
use crate::deployment::Deployment;
use crate::health::external_hosts::Records;
use crate::health::readiness::{self, Expected};
use crate::health::smoke::{self, Target, TargetArgs};
use crate::health::status::{ClusterStatus, Monitor, compare_copies};
use crate::output::progress::{Poll, Step, wait_until};
use crate::output::to_json;

const BASELINE_NAMESPACE: Option<&str> = Some("kube-system");
const BASELINE: &str = "inferadb-apply";
const FLUX: Option<&str> = Some("flux-system");
const STATUS_TIMEOUT: Duration = Duration::from_mins(1);

pub(super) struct Health<'a> {
    pub(super) deployment: &'a Deployment,
    target: &'a TargetArgs,
    timeout: Duration,
    dns: DnsArgs,
    accepts_problems: bool,
    /// Whether the last smoke test has passed.
    has_passed: Cell<bool>,
}

/// The result of a smoke test.
pub(super) enum PublicName {
    Works,
    /// The region answers, but the gateway does not admit this machine to the services.
    Refuses(Error),
    /// InferaDB or another app works.
    FailsForSomeApps(Error),
    Fails(Error),
}

/// Returns the baseline of an apply that has not passed its checks.
pub(super) async fn unfinished(cluster: &Cluster) -> Result<Option<Baseline>> {
    let api = Kubernetes::connect(cluster).await?;
    let Some(config_map) = api
        .get(kinds::CONFIG_MAP, BASELINE_NAMESPACE, BASELINE)
        .await?
    else {
        return Ok(None);
    };
    serde_json::from_str(config_map.required("/data/baseline")?)
        .map_err(|error| Error::new(format!("the ConfigMap `{BASELINE}` is invalid: {error}")))
}

/// Fails unless a standby has a copy of the database. The commit of a failover starts CI, and an
/// apply at that time would put data at risk: the old region has writes that no backup has yet, and
/// the new region has the only current data.
pub(super) async fn check_replicates(standby: &Cluster) -> Result<()> {
    let sample = async { read_health(&Kubernetes::connect(standby).await?).await };
    if sample.await.is_ok_and(|sample| sample.has_complete_copy) {
        return Ok(());
    }
    Err(Error::new(format!(
        "{} is not known to replicate the database",
        standby.name
    ))
    .next(format!(
        "Nothing was changed. Run `flux inferadb replicate {}`, or apply without `--yes`.",
        standby.environment
    )))
}

impl<'a> Health<'a> {
    pub(super) fn new(deployment: &'a Deployment, args: &'a ApplyArgs) -> Self {
        Self {
            deployment,
            target: &args.target,
            timeout: args.timeout,
            dns: args.dns,
            accepts_problems: args.accept_problems,
            has_passed: Cell::new(false),
        }
    }

    /// Returns what works before a change.
    pub(super) async fn observe(&self) -> Result<(Baseline, PublicName)> {
        let step = Step::start(format!(
            "Checking {} before the change",
            self.deployment.name()
        ));
        let clusters = check(&mut self.monitors()?).await;
        drop(step);
        if self.accepts_problems {
            for problem in baseline::list(&clusters) {
                print_warning(&format!("accepting this problem: {problem}"));
            }
        }
        let (name, failed) = self.smoke(Duration::ZERO, &BTreeSet::new()).await;
        match &name {
            PublicName::Works => {}
            PublicName::FailsForSomeApps(error) => {
                print_warning(&format!("before the change, {error}"));
            }
            PublicName::Refuses(error) | PublicName::Fails(error) => {
                print_warning(&format!("the smoke test cannot check this change: {error}"));
            }
        }
        Ok((Baseline::new(&clusters, failed), name))
    }

    /// Adds the database and the stuck Kustomizations to a baseline, and stores it in the cluster.
    pub(super) async fn store(
        &self,
        cluster: &Cluster,
        baseline: &mut Baseline,
        changes_release: bool,
    ) -> Result<()> {
        let store = async {
            let api = Kubernetes::connect(cluster).await?;
            let layers = api.list(kinds::KUSTOMIZATION, FLUX).await?;
            baseline.stuck = baseline::stuck(&layers, changes_release);
            baseline.database = Database::read(cluster, &api).await?;
            let config_map = json!({
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": { "name": BASELINE, "namespace": BASELINE_NAMESPACE },
                "data": { "baseline": to_json(&baseline)? },
            });
            api.apply(kinds::CONFIG_MAP, &Object(config_map)).await
        };
        match store.await {
            Ok(_) => {}
            Err(error) if changes_release => {
                return Err(error
                    .context(format!("cannot check a new release in {}", cluster.name))
                    .next(
                        "The region was not changed. Repair the region first, with `--repair`.",
                    ));
            }
            Err(error) => print_warning(&format!(
                "if this apply stops, the next one will not know what worked before: {}",
                error.problem()
            )),
        }
        Ok(())
    }

    /// Waits until Flux has applied a commit, the database's operator has rolled it out, and nothing
    /// is worse than before.
    pub(super) async fn verify(
        &self,
        cluster: &Cluster,
        baseline: &Baseline,
        branch: &Branch,
    ) -> Result<()> {
        self.has_passed.set(false);
        let api = Kubernetes::connect(cluster).await?;
        if !api.list(kinds::KUSTOMIZATION, FLUX).await?.is_empty() {
            let excuse = |name: &String| (name.clone(), "was not ready before either".to_owned());
            let expected = Expected {
                commit: Some(&branch.commit),
                excused: baseline.stuck.iter().map(excuse).collect(),
                timeout: self.timeout,
                records: self.records(),
            };
            Box::pin(readiness::wait(cluster, &api, &expected)).await?;
        }
        if let Some(database) = &baseline.database {
            Box::pin(database.wait(cluster, &api, self.timeout)).await?;
        }
        let step = Step::start(format!(
            "Checking {} after the change",
            self.deployment.name()
        ));
        let mut monitors = self.monitors()?;
        wait_until(&step, self.timeout, async || {
            let regression = baseline.regression(&cluster.name, &check(&mut monitors).await);
            Ok(regression.map_or(Poll::Done(()), Poll::Pending))
        })
        .await?;
        step.finish("`status` has no new errors");
        if let Some(known) = &baseline.failed_checks {
            match self.smoke(self.settle_timeout(), known).await.0 {
                PublicName::Works => {}
                PublicName::Refuses(error)
                | PublicName::FailsForSomeApps(error)
                | PublicName::Fails(error) => return Err(error),
            }
        }
        api.delete(kinds::CONFIG_MAP, BASELINE_NAMESPACE, BASELINE)
            .await
            .map(drop)
    }

    fn settle_timeout(&self) -> Duration {
        self.timeout.min(smoke::SETTLE_TIMEOUT)
    }

    fn records(&self) -> Records<'a> {
        Records {
            deployment: self.deployment,
            dns: self.dns,
        }
    }

    fn monitors(&self) -> Result<Vec<Monitor<'_>>> {
        let Deployment {
            fleet, provider, ..
        } = self.deployment;
        let clusters = self.deployment.clusters()?.into_iter();
        Ok(clusters
            .map(|cluster| Monitor::new(&fleet.root, provider, cluster))
            .collect())
    }

    /// Returns whether an apply that has taken all its steps may end with success.
    pub(super) async fn conclude(&self, has_changed: bool) -> bool {
        if self.has_passed.get() {
            return true;
        }
        // The change may be the repair. A person who has accepted the problems does not expect that.
        let mut timeout = Duration::ZERO;
        if has_changed && !self.accepts_problems {
            timeout = self.settle_timeout();
        }
        match self.smoke(timeout, &BTreeSet::new()).await.0 {
            PublicName::Works => {}
            PublicName::Refuses(error) => {
                print_warning(&format!("only the health check has passed: {error}"));
            }
            PublicName::FailsForSomeApps(error) | PublicName::Fails(error) => {
                if !self.accepts_problems {
                    print_error(&format!(
                        "{error} To end with success anyway, add `--accept-problems`."
                    ));
                    return false;
                }
                print_warning(&error.to_string());
            }
        }
        true
    }

    /// Ignores the failures of the `known` checks. Also returns the checks that have not passed.
    async fn smoke(
        &self,
        timeout: Duration,
        known: &BTreeSet<String>,
    ) -> (PublicName, Option<BTreeSet<String>>) {
        let test = async {
            // The public name can have changed with a commit of this apply.
            let fleet = self.deployment.fetch_branch().await?.fleet().await?;
            let active = fleet.active(self.deployment.name())?;
            let mut args = self.target.clone();
            if self.deployment.settings().has_external_hosts() {
                args = self.records().bypass(active, &args).await?;
            }
            let target = Target::with_apps(active, &args).await?;
            let outcome = smoke::run_until_it_passes_without(&target, timeout, known).await?;
            let name = match outcome.failure() {
                Some(error) if outcome.is_refused() => PublicName::Refuses(error),
                Some(error) if outcome.fails_only_for_some_apps() => {
                    PublicName::FailsForSomeApps(error)
                }
                Some(error) => PublicName::Fails(error),
                None => PublicName::Works,
            };
            if matches!(name, PublicName::Works) && known.is_empty() && !outcome.is_empty() {
                Step::done(&format!("{} passes the smoke test", active.name));
            }
            Ok((name, Some(outcome.not_passed())))
        };
        let not_run = |error| (PublicName::Fails(error), None);
        let (name, failed) = Box::pin(test).await.unwrap_or_else(not_run);
        let has_passed = matches!(name, PublicName::Works) && known.is_empty();
        self.has_passed.set(has_passed);
        (name, failed)
    }
}

async fn check(monitors: &mut [Monitor<'_>]) -> Vec<ClusterStatus> {
    let checks = monitors
        .iter_mut()
        .map(|monitor| monitor.check(STATUS_TIMEOUT));
    let mut clusters = join_all(checks).await;
    compare_copies(&mut clusters);
    clusters
}
