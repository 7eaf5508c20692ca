//! Measures what a fault does to commits and to requests.

use std::cell::Cell;
use std::time::{Duration, Instant};

use inferadb_terminal::error::{Error, Result};
use serde::Serialize;
use serde_json::Value as Json;
use tokio::time::sleep;

use super::fault::Fault;
use crate::database::Timestamp;
use crate::health::smoke::{self, Target};
use crate::output::progress::{Poll, Step, wait_until};
use crate::output::{Report, Table};
use crate::procedures::Region;

const COMMIT_INTERVAL: Duration = Duration::from_millis(250);
/// Each smoke test registers a user, and the gateway limits that.
const SMOKE_INTERVAL: Duration = Duration::from_secs(20);
/// The database can still be recovering from an earlier fault.
const HEALTH_TIMEOUT: Duration = Duration::from_mins(2);

pub(super) struct Watch<'a> {
    region: &'a Region,
    target: &'a Target,
    timeout: Duration,
    processes: usize,
    pub(super) has_standby: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Outcome {
    fault: String,
    /// The longest time between two commits of a probe, which includes the probe's own time.
    longest_pause_seconds: f64,
    smoke_tests: u32,
    failed_smoke_tests: u32,
    /// From the end of the fault until the database was healthy and replicated, and the smoke test
    /// passed.
    recovery_seconds: Option<u64>,
    /// Why it has not recovered.
    pub(super) problem: Option<String>,
}

impl<'a> Watch<'a> {
    /// Fails unless the database can take a fault.
    pub(super) async fn prepare(
        region: &'a Region,
        target: &'a Target,
        timeout: Duration,
    ) -> Result<Self> {
        let step = Step::start(format!("Checking the database of {}", region.name()));
        let state = region.state().await?;
        if state.is_locked || state.operation.is_some() {
            return Err(Error::new(format!("{} serves no clients", region.name()))
                .next("Choose the active cluster."));
        }
        let status = wait_until(&step, timeout.min(HEALTH_TIMEOUT), async || {
            let status = region.database().status().await?;
            Ok(problem(&status, 1).map_or(Poll::Done(status), |problem| {
                Poll::Pending(problem.to_owned())
            }))
        });
        let status = status
            .await
            .map_err(|error| error.next("Nothing was changed. Repair the database first."))?;
        Ok(Self {
            region,
            target,
            timeout,
            processes: processes(&status),
            has_standby: state.has_standby,
        })
    }

    pub(super) async fn run(&self, fault: &Fault, duration: Duration) -> Result<Outcome> {
        let step = Step::start(fault.describe(duration));
        let is_over = Cell::new(false);
        let experiment = async {
            let recovery = self.inject_and_recover(fault, duration, &step).await;
            is_over.set(true);
            recovery
        };
        let (pause, smoke, recovery) = tokio::join!(
            self.longest_pause(&is_over),
            self.smoke_tests(&is_over, &step),
            experiment
        );
        let recovery = recovery?;
        Ok(Outcome {
            fault: fault.describe(duration),
            longest_pause_seconds: pause.as_secs_f64(),
            smoke_tests: smoke.0,
            failed_smoke_tests: smoke.1,
            recovery_seconds: recovery.as_ref().ok().map(Duration::as_secs),
            problem: recovery.err().map(|error| error.problem().to_owned()),
        })
    }

    /// The outer error means that the command has failed. The inner one means that the cluster has
    /// not recovered, which is a result to report.
    async fn inject_and_recover(
        &self,
        fault: &Fault,
        duration: Duration,
        step: &Step,
    ) -> Result<Result<Duration>> {
        let ends_by_itself =
            |error: Error| error.next("The cluster ends the fault after its duration.");
        sleep(
            fault
                .inject(self.region, duration)
                .await
                .map_err(ends_by_itself)?,
        )
        .await;
        let damage = fault.damage(self.region).await.map_err(ends_by_itself)?;
        fault.undo(self.region).await.map_err(ends_by_itself)?;
        let database = self.region.database();
        let ended = Instant::now();
        let cut_until = if matches!(fault, Fault::Partition | Fault::Tailscale) {
            Some(database.now().await?)
        } else {
            None
        };
        let recovered = wait_until(step, self.timeout, async || {
            database.commit().await?;
            let status = database.status().await?;
            let is_behind = cut_until.is_some_and(|time| !has_replicated(&status, time));
            if let Some(problem) = problem(&status, self.processes)
                .or(is_behind.then_some("the standby has not caught up"))
            {
                return Ok(Poll::Pending(problem.to_owned()));
            }
            let failure = smoke::run(self.target, step).await?.failure();
            Ok(failure.map_or(Poll::Done(ended.elapsed()), |failure| {
                Poll::Pending(failure.problem().to_owned())
            }))
        });
        let recovered = recovered.await;
        Ok(recovered.and_then(|time| damage.map_or(Ok(time), Err)))
    }

    async fn longest_pause(&self, is_over: &Cell<bool>) -> Duration {
        let mut last = Instant::now();
        let mut longest = Duration::ZERO;
        while !is_over.get() {
            let has_committed = self.region.database().commit().await.is_ok();
            longest = longest.max(last.elapsed());
            if has_committed {
                last = Instant::now();
            }
            sleep(COMMIT_INTERVAL).await;
        }
        longest
    }

    /// Returns how many tests ran, and how many failed.
    async fn smoke_tests(&self, is_over: &Cell<bool>, step: &Step) -> (u32, u32) {
        let mut all = 0;
        let mut failed = 0;
        let mut next = Instant::now() + Duration::from_secs(2);
        while !is_over.get() {
            if Instant::now() >= next {
                all += 1;
                failed += u32::from(
                    !smoke::run(self.target, step)
                        .await
                        .is_ok_and(|outcome| outcome.failure().is_none()),
                );
                next = Instant::now() + SMOKE_INTERVAL;
            }
            sleep(COMMIT_INTERVAL).await;
        }
        (all, failed)
    }
}

/// Counts the database's processes that have answered.
fn processes(status: &Json) -> usize {
    status["cluster"]["processes"]
        .as_object()
        .into_iter()
        .flatten()
        .filter(|(_, it)| it["uptime_seconds"].is_number())
        .count()
}

fn problem(status: &Json, expected_processes: usize) -> Option<&'static str> {
    let mut coordinators = status["client"]["coordinators"]["coordinators"]
        .as_array()
        .into_iter()
        .flatten();
    let checks = [
        (
            status["client"]["database_status"]["available"] == true,
            "the database is unavailable",
        ),
        (
            processes(status) >= expected_processes,
            "a server is missing",
        ),
        (
            coordinators.all(|coordinator| coordinator["reachable"] == true),
            "a coordinator is unreachable",
        ),
        (
            status["cluster"]["recovery_state"]["name"] == "fully_recovered",
            "the recovery is not complete",
        ),
        (
            status["cluster"]["data"]["state"]["healthy"] == true,
            "some data has fewer replicas than configured",
        ),
    ];
    checks
        .into_iter()
        .find(|(holds, _)| !holds)
        .map(|(_, problem)| problem)
}

/// Whether a DR agent has reported commits after a time. Its report from before the fault stays for
/// two minutes.
fn has_replicated(status: &Json, time: Timestamp) -> bool {
    let agents = &status["cluster"]["layers"]["dr_backup"];
    let report = agents["last_updated"]
        .as_f64()
        .zip(agents["tags"]["default"]["seconds_behind"].as_f64());
    report.is_some_and(|(written, lag)| written - lag >= time.since(Timestamp(0)).as_secs_f64())
}

impl Report for Outcome {
    fn text(&self) -> String {
        let mut table = Table::default();
        table.row(&["Fault", &self.fault]);
        table.row(&[
            "Longest pause of commits",
            &format!("{:.1}s", self.longest_pause_seconds),
        ]);
        table.row(&[
            "Failed smoke tests",
            &format!("{} of {}", self.failed_smoke_tests, self.smoke_tests),
        ]);
        match (self.recovery_seconds, &self.problem) {
            (Some(seconds), _) => {
                table.row(&["Healthy again", &format!("{seconds}s after the fault")]);
            }
            (None, problem) => {
                table.row(&["Not recovered", problem.as_deref().unwrap_or_default()]);
            }
        }
        format!("\n{}", table.text())
    }
}
