//! Makes a standby the active region.

use std::time::Duration;

use inferadb_environment::Environment;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;

use super::options::Plan;
use super::promotion::{self, Promotion};
use super::region::Region;
use super::role::Role;
use crate::database::{Database, Operation, Replication, Timestamp};
use crate::fleet::Cluster;
use crate::progress::Step;

/// How long a promotion waits for the last commits of a locked database.
const LAST_COMMITS: Duration = Duration::from_secs(15);

/// How the user wants the standby to be unlocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Method {
    /// A switch if it is possible, or else a promotion.
    Best,
    Promotion,
    PromotionWithoutLock,
    /// A promotion that fails instead of losing a commit.
    Drill,
}

enum Action<'a> {
    Switch(Database<'a>),
    Promote {
        source: Option<Database<'a>>,
        reason: String,
        heartbeat: Timestamp,
        loss: Duration,
    },
    /// The database already accepts writes.
    Finish,
}

pub(crate) struct Failover<'a> {
    target: &'a Region,
    /// The other regions whose Kubernetes API answers.
    others: Vec<&'a Region>,
    method: Method,
    action: Action<'a>,
    /// When an interrupted run has begun.
    started: Option<Timestamp>,
    dns: String,
}

impl<'a> Failover<'a> {
    pub(crate) async fn prepare(
        environment: &Environment,
        target: &'a Region,
        others: Vec<&'a Region>,
        method: Method,
    ) -> Result<Self> {
        let step = Step::start(format!("Checking {}", target.name()));
        let dns = environment.dns_address(&target.cluster.region)?;
        let mut failover = Self {
            target,
            others,
            method,
            action: Action::Finish,
            started: None,
            dns,
        };
        target.check_flux().await?;
        let assignment = target.assignment().await?;
        let state = target.state().await?;
        let replication = target.database().replication().await?;
        if assignment.role == Role::Active || !state.is_locked {
            failover.check_is_newest(state.activated).await?;
        }
        let mut was_switch = None;
        match &state.operation {
            Some(Operation::Failover { started, is_switch }) => {
                failover.started = Some(*started);
                was_switch = Some(*is_switch);
                if !state.is_locked && (*is_switch || assignment.role == Role::Active) {
                    return Ok(failover);
                }
            }
            Some(Operation::Restored) => {}
            None | Some(Operation::Failback { .. }) if replication == Replication::Complete => {}
            Some(operation) => return Err(target.busy(operation)),
            None if assignment.role == Role::Active && !state.is_locked => return Ok(failover),
            None if assignment.role == Role::Active => {
                return Err(Error::new(format!(
                    "an unfinished failover has locked {}",
                    target.name()
                ))
                .next(
                    "Finish it. If its region is lost and has never served, unlock by hand: \
                     docs/runbooks/region-failover.md.",
                ));
            }
            None => return Err(no_copy(&target.cluster, replication)),
        }

        let is_source = |other: &&Region| {
            environment
                .dns_address(&other.cluster.region)
                .is_ok_and(|dns| dns == assignment.active_dns)
        };
        let direct = failover
            .others
            .iter()
            .copied()
            .find(is_source)
            .map(Region::database);
        let (direct, linked) = if method == Method::PromotionWithoutLock {
            (None, None)
        } else if (method != Method::Best || was_switch == Some(false))
            && if_available(direct).await.is_some()
        {
            // A promotion must not wait for a link that is cut.
            (direct, None)
        } else {
            step.update("looking for the old database");
            tokio::join!(
                if_available(direct),
                if_available(Some(target.link().source()))
            )
        };
        let reason = match linked {
            _ if method != Method::Best => "You have asked for a promotion.",
            _ if was_switch == Some(false) => "An earlier run has begun a promotion.",
            _ if matches!(state.operation, Some(Operation::Restored)) => {
                "The standby has restored data."
            }
            None if direct.is_some() => "The standby cannot reach the old database.",
            None => "The old database does not answer.",
            Some(source) => {
                let is_locked = source.state().await?.is_locked;
                if is_locked && was_switch.is_none() {
                    "The old database is locked."
                } else if !is_locked && !target.follows(source, &step).await? {
                    "The old database's commits do not reach the standby."
                } else if !target.link().has_reverse_agents().await? {
                    "No container `reverse-agent` runs."
                } else {
                    return Ok(Self {
                        action: Action::Switch(source),
                        ..failover
                    });
                }
            }
        };
        if let Some(source) = direct.or(linked)
            && (replication, was_switch) == (Replication::Complete, None)
            && matches!(source.feeds_a_standby().await, Ok(false))
        {
            return Err(removed(&target.cluster));
        }
        let heartbeat = promotion::last_heartbeat(target).await?;
        let loss = target.database().now().await?.since(heartbeat);
        Ok(Self {
            action: Action::Promote {
                source: direct.or(linked),
                reason: reason.to_owned(),
                heartbeat,
                loss,
            },
            ..failover
        })
    }

    /// Fails if another region accepts writes since a later failover. Roles cannot tell: an old
    /// region keeps its own.
    async fn check_is_newest(&self, activated: Option<Timestamp>) -> Result<()> {
        for other in &self.others {
            if other
                .state()
                .await
                .is_ok_and(|state| !state.is_locked && state.activated > activated)
            {
                let Cluster {
                    environment,
                    region,
                    ..
                } = &other.cluster;
                return Err(Error::new(format!(
                    "{} has old data: another region has been promoted",
                    self.target.name()
                ))
                .next(format!(
                    "Run `flux inferadb failover {environment} --to {region}`, and then \
                     `failback`."
                )));
            }
        }
        Ok(())
    }

    /// Whether the old database can accept writes after the promotion.
    pub(crate) fn leaves_source_unlocked(&self) -> bool {
        matches!(self.action, Action::Promote { source: None, .. })
    }

    /// Returns how many seconds of commits a promotion can lose.
    pub(crate) fn possible_loss(&self) -> Option<Duration> {
        if let Action::Promote { loss, .. } = self.action {
            Some(loss)
        } else {
            None
        }
    }

    /// Whether nothing shows that the target has become active by a failover.
    pub(crate) fn is_unproven(&self) -> bool {
        matches!(self.action, Action::Finish) && self.started.is_none()
    }

    pub(crate) fn plan(&self) -> Plan {
        let Cluster {
            name,
            environment,
            region,
            ..
        } = &self.target.cluster;
        let mut plan = Plan::default();
        match &self.action {
            Action::Switch(_) => {
                plan.title = format!(
                    "Switch {environment} to {region}. Both regions run, so no data is lost."
                );
                plan.steps.push(
                    "Lock the old database, wait for its last commit, and reverse the replication"
                        .to_owned(),
                );
                plan.warnings.push(format!(
                    "Requests fail until the services in {name} are ready."
                ));
            }
            Action::Promote {
                source,
                reason,
                heartbeat,
                loss,
            } => {
                plan.title = format!("Promote {region} in {environment}. {reason}");
                plan.steps
                    .extend(source.map(|_| "Lock the old database".to_owned()));
                plan.steps
                    .push(format!("End the replication, and unlock {name}"));
                let seconds = loss.as_secs() + 1;
                plan.warnings.push(format!(
                    "Up to {seconds} seconds of data will be lost: all commits after {heartbeat}."
                ));
                plan.warnings
                    .extend(source.is_none().then(|| NOT_LOCKED.to_owned()));
            }
            Action::Finish => {
                plan.title = format!(
                    "Finish the failover of {environment} to {region}, which already accepts \
                     writes."
                );
                plan.steps.extend(
                    self.others
                        .iter()
                        .map(|other| format!("Lock the database of {}", other.name())),
                );
            }
        }
        plan.steps.push(format!(
            "Start the services and a new backup in {name}, and make the other regions standbys"
        ));
        plan
    }

    /// Unlocks the target, and pins the roles. Returns `None` if an earlier run has unlocked it.
    pub(crate) async fn run(&self, timeout: Duration) -> Result<Option<Promotion>> {
        let target = self.target;
        let database = self.target.database();
        let promotion = match &self.action {
            Action::Finish => None,
            Action::Switch(source) => {
                self.begin(true).await?;
                Some(promotion::switch(target, *source, timeout).await?)
            }
            Action::Promote { source, .. } => {
                self.begin(false).await?;
                let is_drill = self.method == Method::Drill;
                let promotion = promotion::fence(
                    target,
                    *source,
                    if is_drill {
                        LAST_COMMITS * 8
                    } else {
                        LAST_COMMITS
                    },
                )
                .await?;
                if is_drill
                    && promotion.lost_since.is_some()
                    && database.replication().await? == Replication::Complete
                {
                    return Err(Error::new(format!(
                        "the last commits have not reached {}",
                        target.name()
                    )));
                }
                promotion::promote(target).await?;
                Some(promotion)
            }
        };
        target.pin(Role::Active, &self.dns).await?;
        database.finish_operation().await?;
        for other in &self.others {
            let pinned = other.pin(Role::Standby, &self.dns).await;
            // It can have returned since the promotion.
            let locked = if promotion.is_none() {
                other.database().lock().await
            } else {
                Ok(())
            };
            if let Err(error) = pinned.and(locked) {
                print_warning(&format!(
                    "cannot make {} a standby: {}.",
                    other.name(),
                    error.problem()
                ));
            }
        }
        Step::done(&format!("{} is the active region", target.name()));
        Ok(promotion)
    }

    async fn begin(&self, is_switch: bool) -> Result<()> {
        let database = self.target.database();
        let started = if let Some(started) = self.started {
            started
        } else {
            database.now().await?
        };
        database
            .set_operation(&Operation::Failover { started, is_switch })
            .await?;
        database.set_activated(started).await?;
        // The version is about to jump, and a backup would write a file for every 20 seconds of the
        // gap.
        database.abort_backup("default").await
    }
}

const NOT_LOCKED: &str = "The old database will not be locked. If it still runs or returns, it \
                          accepts writes until its gate closes, and those are lost too. Run this \
                          command again as soon as it is reachable.";

async fn if_available(database: Option<Database<'_>>) -> Option<Database<'_>> {
    database?.state().await.ok().and(database)
}

fn no_copy(
    Cluster {
        name, environment, ..
    }: &Cluster,
    replication: Replication,
) -> Error {
    let cause = if replication.is_running() {
        "its first copy is not complete"
    } else {
        "nothing replicates into it"
    };
    Error::new(format!("{name} cannot take over: {cause}")).next(format!(
        "If the active region runs, run `flux inferadb failback {environment}` first. If it is \
         lost, run `flux inferadb restore {name} --from REGION --to latest`."
    ))
}

/// Its heartbeat bounds no loss: it shares its log with the backup, and so gets new commits after a
/// gap.
fn removed(
    Cluster {
        name, environment, ..
    }: &Cluster,
) -> Error {
    Error::new(format!(
        "the active region has removed the standby {name}, whose copy can have a gap of any size"
    ))
    .next(format!(
        "Run `flux inferadb failback {environment}` for a new copy. To promote it anyway, \
         pass `--no-lock`."
    ))
}
