//! The smoke test: uses InferaDB as a client does, and asks the health path of each app. Probes
//! cannot replace it, because they pass while the engine and control refuse each other.

mod apps;
mod client;
mod known_bugs;
mod region;
mod requests;
mod target;
mod test_data;
mod verifier;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use inferadb_environment::settings::KnownBug;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde::Serialize;

use crate::output::progress::{Poll, Step, wait_until};
use crate::output::{Report, Table};
use requests::Session;
pub use target::{Target, TargetArgs};
pub(crate) use test_data::TestData;

/// How long DNS and the load balancer may need once Flux is ready.
pub(crate) const SETTLE_TIMEOUT: Duration = Duration::from_mins(10);

/// The checks of InferaDB. Each needs those before it.
const STEPS: [&str; 6] = ["tls", "region", "token", "write", "allow", "deny"];

/// The result of a smoke test.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Outcome {
    cluster: String,
    /// That of InferaDB, if the cluster runs it.
    url: Option<String>,
    passed: bool,
    /// InferaDB's checks up to the first that failed, and one for each host of an app.
    checks: Vec<Check>,
    /// Why the temporary user still exists.
    cleanup_error: Option<String>,
}

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Check {
    name: String,
    passed: bool,
    detail: String,
    next_step: Option<String>,
    milliseconds: u128,
    /// Whether the gateway does not admit this machine.
    #[serde(skip)]
    is_refused: bool,
    /// The URL, if it asks an app. The name does not tell, because an app can be named `token`.
    #[serde(skip)]
    app_url: Option<String>,
}

impl Check {
    /// Returns what tells it from the other checks.
    fn id(&self) -> &str {
        self.app_url.as_ref().unwrap_or(&self.name)
    }
}

/// Runs the test, and shows each check in `step`. A check that fails is part of the outcome.
pub async fn run(target: &Target, step: &Step) -> Result<Outcome> {
    run_checks(target, step, None).await
}

/// Also tries the known bugs of InferaDB's images. Only those in `accepted` may show.
pub(crate) async fn run_with_known_bugs(
    target: &Target,
    step: &Step,
    accepted: &[KnownBug],
) -> Result<Outcome> {
    target.inferadb()?;
    run_checks(target, step, Some(accepted)).await
}

async fn run_checks(
    target: &Target,
    step: &Step,
    accepted_bugs: Option<&[KnownBug]>,
) -> Result<Outcome> {
    let mut checks = Checks {
        done: Vec::new(),
        step,
        app_url: None,
    };
    let mut cleanup_error = None;
    if target.inferadb.is_some() {
        let mut session = Session::new(target)?;
        let [tls, region, token, write, allow, deny] = STEPS;
        let serves = checks.run(tls, session.tls()).await
            && checks.run(region, session.region()).await
            && checks.run(token, session.token()).await
            && checks.run(write, session.write()).await
            && checks.run(allow, session.allow()).await
            && checks.run(deny, session.deny()).await;
        if let Some(accepted) = accepted_bugs.filter(|_| serves) {
            for bug in KnownBug::ALL {
                let check = known_bugs::check(&session, bug, accepted.contains(&bug));
                checks.run(&bug.to_string(), check).await;
            }
        }
        let cleanup = session.clean_up().await;
        cleanup_error = cleanup.err().map(|error| error.problem().to_owned());
    }
    for (app, endpoint) in &target.apps {
        checks.app_url = Some(endpoint.url.to_string());
        let check = apps::check(app, endpoint, &target.cluster);
        checks.run(app, check).await;
    }
    Ok(Outcome {
        cluster: target.cluster.name.clone(),
        url: target.inferadb.as_ref().map(|it| it.url.to_string()),
        passed: checks.done.iter().all(|check| check.passed),
        checks: checks.done,
        cleanup_error,
    })
}

/// Runs the test once, and fails if it does.
pub(crate) async fn check(target: &Target) -> Result<()> {
    run_until_it_passes(target, Duration::ZERO)
        .await?
        .failure()
        .map_or(Ok(()), Err)
}

/// Repeats the test until it passes, and returns the last result. Waiting does not help if the
/// gateway refuses this machine. A broken app must not delay the end of a recovery for long.
pub(crate) async fn run_until_it_passes(target: &Target, timeout: Duration) -> Result<Outcome> {
    run_until_it_passes_without(target, timeout, &BTreeSet::new()).await
}

/// The same, without the failures of the checks that [`Outcome::not_passed`] has returned earlier.
pub(crate) async fn run_until_it_passes_without(
    target: &Target,
    timeout: Duration,
    known: &BTreeSet<String>,
) -> Result<Outcome> {
    let step = Step::start(format!("Testing {}", target.cluster.name));
    let started = Instant::now();
    // The deadline is checked between attempts, so that each one deletes its user.
    wait_until(&step, timeout + Duration::from_mins(10), async || {
        let mut outcome = run(target, &step).await?;
        let checks = &mut outcome.checks;
        checks.retain(|check| check.passed || !known.contains(check.id()));
        outcome.passed = checks.iter().all(|check| check.passed);
        let timeout = time_to_pass(checks, timeout);
        Ok(match outcome.failure() {
            Some(failure) if started.elapsed() < timeout && !outcome.is_refused() => {
                Poll::Pending(failure.problem().to_owned())
            }
            _ => Poll::Done(outcome),
        })
    })
    .await
}

/// Returns how long to repeat the test. Apps only get the time that DNS and the load balancer need.
fn time_to_pass(checks: &[Check], timeout: Duration) -> Duration {
    let mut failed = checks.iter().filter(|check| !check.passed);
    if failed.all(|check| check.app_url.is_some()) {
        timeout.min(SETTLE_TIMEOUT)
    } else {
        timeout
    }
}

struct Checks<'a> {
    done: Vec<Check>,
    step: &'a Step,
    app_url: Option<String>,
}

impl Checks<'_> {
    async fn run(&mut self, name: &str, check: impl Future<Output = Result<String>>) -> bool {
        self.step.hint(name);
        let started = Instant::now();
        let result = Box::pin(check).await;
        let is_refused = matches!(&result, Err(error) if error.kind() == ErrorKind::Unauthorized);
        let (passed, detail, next_step) = match result {
            Ok(detail) => (true, detail, None),
            Err(error) => (
                false,
                error.problem().to_owned(),
                error.next_step().map(str::to_owned),
            ),
        };
        self.done.push(Check {
            name: name.to_owned(),
            passed,
            detail,
            next_step,
            milliseconds: started.elapsed().as_millis(),
            is_refused,
            app_url: self.app_url.clone(),
        });
        passed
    }
}

impl Outcome {
    /// Returns how a command with this result ends.
    pub fn status(&self) -> Status {
        if self.passed {
            Status::Success
        } else {
            Status::Findings
        }
    }

    /// Returns how a recovery with this result ends. It has succeeded if the region answers, even
    /// if the gateway admits no further request from this machine.
    pub(crate) fn status_of_recovery(&self) -> Status {
        if self.is_cut_short() {
            Status::Success
        } else {
            self.status()
        }
    }

    fn is_cut_short(&self) -> bool {
        let is_region = |check: &Check| check.name == "region" && check.passed;
        self.is_refused() && self.checks.iter().any(is_region)
    }

    /// Returns whether the public name answers, but not to this machine's address.
    pub(crate) fn is_refused(&self) -> bool {
        let mut failed = self.checks.iter().filter(|check| !check.passed);
        !self.passed && failed.all(|check| check.is_refused)
    }

    /// Returns whether the cluster has no public name to test.
    pub(crate) fn is_empty(&self) -> bool {
        self.checks.is_empty()
    }

    /// Returns the checks that have failed, and those that could not run because of them.
    pub(crate) fn not_passed(&self) -> BTreeSet<String> {
        let apps = self.checks.iter().filter_map(|it| it.app_url.as_deref());
        let has_passed = |id: &&str| self.checks.iter().any(|it| it.passed && it.id() == *id);
        let steps = STEPS.into_iter().filter(|_| self.url.is_some());
        let ids = steps.chain(apps).filter(|id| !has_passed(id));
        ids.map(str::to_owned).collect()
    }

    /// Returns whether nothing fails but some of the apps. The other checks can then judge a change.
    pub(crate) fn fails_only_for_some_apps(&self) -> bool {
        let mut checks = self.checks.iter();
        checks.clone().any(|it| it.passed) && checks.all(|it| it.passed || it.app_url.is_some())
    }

    /// Returns the checks that failed, as an error. A refusal of this machine is the least of them.
    pub fn failure(&self) -> Option<Error> {
        let failed = self.checks.iter().filter(|check| !check.passed);
        let check = failed.clone().min_by_key(|check| check.is_refused)?;
        let others = failed.filter(|it| !it.is_refused && it.id() != check.id());
        let describe = |it: &Check| format!("at `{}`: {}", it.name, it.detail);
        let all: Vec<String> = [check].into_iter().chain(others).map(describe).collect();
        let error = Error::new(format!(
            "the smoke test of `{}` failed {}",
            self.cluster,
            all.join(", and ")
        ));
        Some(check.next_step.iter().fold(error, Error::next))
    }
}

impl Report for Outcome {
    fn text(&self) -> String {
        let mut table = Table::default();
        for check in &self.checks {
            table.row(&[
                &format!("{} {}", if check.passed { '✓' } else { '✗' }, check.name),
                &check.detail,
            ]);
            if let Some(next_step) = &check.next_step {
                table.row(&["", next_step]);
            }
        }
        if let Some(error) = &self.cleanup_error {
            table.row(&[
                "! cleanup",
                &format!("the user `smoke-test` still exists: {error}"),
            ]);
        }
        if self.is_empty() {
            return format!(
                "{} has no app with `hosts`, so nothing was tested\n",
                self.cluster
            );
        }
        let verdict = match (self.passed, &self.url) {
            (true, Some(_)) => "serves InferaDB",
            (true, None) => "serves your apps",
            (false, _) if self.is_cut_short() => {
                "refuses this machine, so only /healthz was tested"
            }
            (false, _) => "failed the smoke test",
        };
        let place = self.url.as_ref().map(|url| format!(" at {url}"));
        let place = place.unwrap_or_default();
        format!("{}\n{} {verdict}{place}\n", table.text(), self.cluster)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_inferadb_gets_all_of_a_long_timeout() {
        let (short, long) = (SETTLE_TIMEOUT / 2, SETTLE_TIMEOUT * 2);
        for (has_inferadb_passed, timeout, expected) in [
            (true, long, SETTLE_TIMEOUT),
            (true, short, short),
            (false, long, long),
        ] {
            let inferadb = Check {
                passed: has_inferadb_passed,
                ..Check::default()
            };
            let broken_app = Check {
                app_url: Some("https://shop.example.com".to_owned()),
                ..Check::default()
            };
            assert_eq!(time_to_pass(&[inferadb, broken_app], timeout), expected);
        }
    }
}
