//! The executor: it observes before each step, and stops when the approval no longer holds.

use std::convert::Infallible;
use std::time::Duration;

use backon::Retryable as _;
use inferadb_recovery::{
    Action, Limit, Name, Observation, Plan, Reason, Refusal, Request, Run, Step,
};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use inferadb_terminal::output::print_warning;

use super::options::{LeaseArgs, RecoveryArgs, resumable};
use super::proposal::{Proposal, describe, is_worth_a_line};
use super::refusal::Wording;
use super::regions::Regions;
use super::snapshot::{LEASE_DURATION, Observer, Snapshot};
use super::steps::Context;
use crate::clients::process::Program;
use crate::database::{Changes, Database, Guard, Holder, Key, RestorePoint};
use crate::output::progress;

/// More steps than any command needs. It ends a run whose rules go in a circle.
const MAX_STEPS: usize = 200;
/// How often in a row a step or an observation may fail. Both fail during a recovery of the
/// database, which some steps cause themselves.
const MAX_ATTEMPTS: u32 = 4;
const RETRY_PAUSE: Duration = Duration::from_millis(250);

pub(crate) struct Session<'a> {
    regions: &'a Regions,
    run: Run,
    observer: Observer,
    patience: Duration,
    leases: Vec<Database<'a>>,
    /// What a new restore reads.
    pub(crate) restore_point: Option<RestorePoint>,
    /// The age of the standby's heartbeat when its source was locked. A drill reports it.
    pub(crate) lag: Option<Duration>,
    last_observation: Option<Observation>,
}

/// The leases that a command holds while it deletes something. By default, it needs none.
#[derive(Clone, Copy, Default)]
pub(crate) struct Leases<'a>(Option<&'a Session<'a>>);

impl Leases<'_> {
    /// Fails if somebody has taken a lease, or if no database confirms one. After `--take-over`, the
    /// region may be the target of a failover.
    pub(crate) async fn check(self) -> Result<()> {
        let Some(session) = self.0 else {
            return Ok(());
        };
        let mut failures = Vec::new();
        for database in &session.leases {
            match session.renew(*database).await {
                Err(error) if error.kind() == ErrorKind::Conflict => {
                    return Err(Error::new("another command has taken over the lease")
                        .next("Nothing more was deleted. Wait until that command has ended."));
                }
                result => failures.extend(result.err()),
            }
        }
        // The database of the deleted region stops answering on the way.
        let is_confirmed = failures.len() < session.leases.len();
        match failures.pop().filter(|_| !is_confirmed) {
            Some(error) => Err(error.context("cannot confirm the lease")),
            None => Ok(()),
        }
    }
}

impl<'a> Session<'a> {
    pub(crate) async fn new(
        regions: &'a Regions,
        request: Request,
        lease: LeaseArgs,
        patience: Duration,
    ) -> Self {
        let holder = Holder {
            person: person(regions).await,
            run: rand::random(),
        };
        Self {
            regions,
            run: Run::new(request),
            observer: Observer {
                holder,
                takes_over: lease.take_over,
                restore_options: None,
            },
            patience,
            leases: Vec::new(),
            restore_point: None,
            lag: None,
            last_observation: None,
        }
    }

    /// Only resumes a restore that has these options.
    pub(crate) fn set_restore_options(&mut self, options: &str) {
        self.observer.restore_options = Some(options.to_owned());
    }

    /// Fails if the rules refuse the request. This changes nothing.
    pub(super) async fn check(&self) -> Result<()> {
        self.decide(Run::propose).await.map(drop)
    }

    /// Returns the plan. This changes nothing.
    pub(crate) async fn propose(&self) -> Result<Proposal> {
        let step = progress::Step::start(format!(
            "Reading the databases of {}",
            self.regions.environment
        ));
        self.regions.forget_silence();
        let (snapshot, observation, plan) = self.decide(Run::propose).await?;
        drop(step);
        for problem in snapshot
            .readings
            .keys()
            .filter_map(|name| snapshot.problem(*name))
        {
            print_warning(problem.problem());
        }
        Ok(Box::pin(Proposal::new(self.regions, snapshot, observation, plan)).await)
    }

    /// Shows the plan, and returns whether to run it. It does not ask about a loss above the limit.
    pub(crate) async fn ask(
        &mut self,
        args: &RecoveryArgs,
        proposal: &Proposal,
        limit: Limit,
    ) -> Result<bool> {
        if !args.show(proposal)? {
            return Ok(false);
        }
        self.approve(proposal, limit)?;
        args.confirm().await?;
        if !args.yes {
            // A region can have returned while the question was open. With only the short timeout
            // for silent regions, the command could miss it and leave it unlocked.
            self.regions.forget_silence();
        }
        Ok(true)
    }

    /// Records the approval, and fails at once if the plan exceeds the limit or is refused.
    pub(crate) fn approve(&mut self, proposal: &Proposal, limit: Limit) -> Result<()> {
        self.run.approve(&proposal.plan, limit);
        let decision = self.run.next(&proposal.observation);
        decision
            .map(drop)
            .map_err(|it| self.explain(&proposal.snapshot, &it))
    }

    /// Returns the regions that did not follow `active` at the last observation.
    pub(crate) fn not_following(&self, active: Name) -> Vec<Name> {
        let last = self.last_observation.iter();
        last.flat_map(|it| it.not_following(active)).collect()
    }

    /// Takes the approved steps.
    pub(crate) async fn execute(&mut self) -> Result<()> {
        self.execute_and(async |_| Ok(())).await
    }

    /// Takes the approved steps, and does more work while it holds the leases. Then releases them,
    /// also after a failure, so that colleagues need not wait for them to expire.
    pub(super) async fn execute_and(
        &mut self,
        work: impl AsyncFnOnce(Leases<'_>) -> Result<()>,
    ) -> Result<()> {
        let result = match Box::pin(self.take_steps()).await {
            Ok(()) => tokio::select! {
                result = work(Leases(Some(&*self))) => result,
                never = Box::pin(self.renew_leases()) => match never {},
            },
            Err(error) => Err(error),
        };
        for database in std::mem::take(&mut self.leases) {
            // A lease that cannot be released expires.
            let _ = self
                .change_lease(
                    database,
                    Changes::default().clear(&[Key::Lease, Key::Renewed]),
                )
                .await;
        }
        result.map_err(resumable)
    }

    async fn take_steps(&mut self) -> Result<()> {
        let mut failures = 0;
        for _ in 0..MAX_STEPS {
            // Only the first step is taken. The others assume that nothing else changes meanwhile.
            let (snapshot, observation, plan) = self.decide(Run::next).await?;
            self.last_observation = Some(observation);
            let Some(&step) = plan.steps.first() else {
                return Ok(());
            };
            match self.take(step, &snapshot, &plan).await {
                Ok(()) => {}
                // A conflict is not skipped: the region answers, and the next plan can still fence
                // it.
                Err(error) if self.run.can_skip(step) && error.kind() != ErrorKind::Conflict => {
                    print_warning(&format!(
                        "{}. Run the command again later.",
                        error.problem()
                    ));
                }
                Err(error) => {
                    failures += 1;
                    let is_temporary =
                        matches!(error.kind(), ErrorKind::Conflict | ErrorKind::Unreachable);
                    if !is_temporary || failures == MAX_ATTEMPTS {
                        return Err(self.with_advice(step, error));
                    }
                    // The failed step may have taken effect, so observe again instead of repeating
                    // it.
                    tracing::debug!("{error}");
                    tokio::time::sleep(RETRY_PAUSE * failures).await;
                    continue;
                }
            }
            failures = 0;
            self.run.record(step);
        }
        Err(Error::new("the steps do not reach their goal")
            .next("This is a bug in the plugin. Please report it with the transcript."))
    }

    /// Observes until the planner returns a plan, or a refusal that waiting cannot change.
    async fn decide(
        &self,
        planner: fn(&Run, &Observation) -> std::result::Result<Plan, Refusal>,
    ) -> Result<(Snapshot, Observation, Plan)> {
        let attempt = || async {
            let snapshot = self.observe().await;
            let observation = snapshot.observation(&self.observer);
            let decision = planner(&self.run, &observation);
            tracing::debug!(
                "decided {:?}",
                decision
                    .as_ref()
                    .map(|plan| (plan.steps.first(), plan.loss))
            );
            match decision {
                Ok(plan) => Ok((snapshot, observation, plan)),
                Err(refusal) => Err((snapshot, refusal)),
            }
        };
        let may_pass = |(snapshot, refusal): &(Snapshot, Refusal)| {
            // One failed read makes a region look silent, which can also change the stakes and the
            // loss. Giving up at once could leave a database locked, and no region serving.
            let can_pass = matches!(
                refusal.reason,
                Reason::Unreadable(_) | Reason::PlanChanged | Reason::TooMuchLoss(_)
            );
            (can_pass && !self.leases.is_empty()) || may_be_recovery(snapshot, refusal)
        };
        let pauses = std::iter::repeat_n(RETRY_PAUSE, MAX_ATTEMPTS as usize - 1);
        let decision = attempt
            .retry(pauses)
            .when(may_pass)
            .notify(|_, _| self.regions.forget_silence())
            .await;
        let (Ok((snapshot, ..)) | Err((snapshot, _))) = &decision;
        snapshot.check_formats()?;
        decision.map_err(|(snapshot, refusal)| self.explain(&snapshot, &refusal))
    }

    async fn take(&mut self, step: Step, snapshot: &Snapshot, plan: &Plan) -> Result<()> {
        let title = describe(self.regions, step);
        let progress = progress::Step::start(&title);
        let context = Context {
            regions: self.regions,
            snapshot,
            plan,
            step,
            progress: &progress,
            holder: &self.observer.holder,
            restore_point: self.restore_point.as_ref(),
            patience: self.patience,
        };
        let result = tokio::select! {
            result = Box::pin(context.take()) => result,
            never = Box::pin(self.renew_leases()) => match never {},
        };
        result.map_err(|error| error.context(format!("the step \"{title}\" has failed")))?;
        match step.action {
            Action::Lease => self
                .leases
                .push(self.regions.database(snapshot, step.region).await?),
            Action::HandOver(next) => {
                let standby = snapshot.state(next.epoch.region)?;
                self.lag = standby.last_write.map(|time| standby.time.since(time));
            }
            _ => {}
        }
        if is_worth_a_line(step.action) {
            progress.finish(title);
        }
        Ok(())
    }

    /// Renews the leases during a step. They would otherwise expire during a long copy or restore,
    /// and another person's command could take them without asking.
    async fn renew_leases(&self) -> Infallible {
        loop {
            tokio::time::sleep(LEASE_DURATION / 5).await;
            for database in &self.leases {
                // The next observation shows a lease that is lost.
                let _ = self.renew(*database).await;
            }
        }
    }

    async fn renew(&self, database: Database<'_>) -> Result<()> {
        let renewal = Changes::default().set(Key::Renewed, database.now().await?.0);
        self.change_lease(database, renewal).await
    }

    /// Changes a lease only while this run holds it, so that it never releases another person's.
    async fn change_lease(&self, database: Database<'_>, changes: Changes) -> Result<()> {
        Guard::of_lease(database, "UpdateLease", &self.observer.holder)?
            .commit(changes)
            .await
    }

    fn with_advice(&self, step: Step, error: Error) -> Error {
        let to = match self.run.request() {
            Request::Failover { to, .. } => to,
            // It has no `--abort`.
            Request::Retire { .. } => {
                return error.next("Nothing was deleted. Correct that, and run the command again.");
            }
            _ => return error,
        };
        match step.action {
            Action::Lease | Action::HandOver(_) | Action::Seal if step.region != *to => error.next(
                "Run the command again. To promote without a commit in that database, pass \
                 `--no-lock`. To cancel, pass `--abort`.",
            ),
            Action::AwaitCopy(_) => error.next(format!(
                "Follow {PAGES}/docs/runbooks/replication.md, or pass `--promote`. To cancel, \
                 pass `--abort`."
            )),
            Action::Switch(_) => error.next(
                "Both databases may be locked. Run the command again, with `--promote` if this \
                 repeats.",
            ),
            _ => error,
        }
    }

    async fn observe(&self) -> Snapshot {
        Box::pin(self.regions.observe(self.run.request())).await
    }

    fn explain(&self, snapshot: &Snapshot, refusal: &Refusal) -> Error {
        let wording = Wording {
            regions: self.regions,
            snapshot,
            request: self.run.request(),
        };
        wording.error(refusal)
    }
}

/// Whether a cluster answers, but not its database. A restore or a promotion raises the version,
/// which causes a short recovery. Without a retry, a run that resumes then would be refused.
fn may_be_recovery(snapshot: &Snapshot, refusal: &Refusal) -> bool {
    let Reason::Unreadable(name) = refusal.reason else {
        return false;
    };
    snapshot.readings.get(&name).is_some_and(|reading| {
        let problem = reading.database.as_ref().err();
        reading.cluster.is_ok() && problem.is_some_and(|it| it.kind() == ErrorKind::Unreachable)
    })
}

/// Returns the next command that brings the data of a drill back to `home`.
pub(crate) async fn way_home(regions: &Regions, home: Name, away: Name) -> Result<Option<Request>> {
    let session = Session::new(
        regions,
        Request::EndDrill(home),
        LeaseArgs::default(),
        Duration::ZERO,
    )
    .await;
    regions.forget_silence();
    let snapshot = session.observe().await;
    let observation = snapshot.observation(&session.observer);
    inferadb_recovery::way_home(&observation, home, away)
        .map_err(|it| session.explain(&snapshot, &it))
}

/// Returns a name by which colleagues know the user.
async fn person(regions: &Regions) -> String {
    let git = Program::git(&regions.repository, "config").arg("user.email");
    let email = git
        .output()
        .await
        .ok()
        .map(|email| email.expose().trim().to_owned());
    let login = || {
        ["GITHUB_ACTOR", "USER"]
            .iter()
            .find_map(|name| std::env::var(name).ok())
    };
    email
        .or_else(login)
        .unwrap_or_else(|| "a user without a name".to_owned())
}
