//! Replaces the data of a region with a backup.

use super::context::{Context, Outcome, failover_to};
use crate::database::{Database, Operation, RestoreState, Stage};
use crate::observation::{Observation, Role};
use crate::plan::{Action, Stake};
use crate::refusal::Reason;
use crate::request::Request;
use crate::stamp::{Name, NextCounter, Stamp};

/// How many counters a restore skips if a region does not answer.
///
/// A rebuilt region has forgotten its earlier epochs, and the silent region can have a copy of one
/// of them. With the same stamp, that copy would count as a copy of the restored data. For example,
/// nyc1 is rebuilt while sfo1 is silent with a copy of `1.nyc1`. A restore in nyc1 then begins
/// `11.nyc1`, and not `1.nyc1` again. A promotion skips far more counters, because it must still
/// win against a restore.
const SKIPPED_COUNTERS: u32 = 10;

/// Plans to save the data of a region, and to replace it with a backup.
///
/// Restored data has old commits, but gets the highest epoch, so all other regions would yield to
/// it. The data therefore only serves if the region was the active one, and no other region has
/// taken over. Otherwise, `Park` keeps the data locked until a person promotes it. For example, a
/// person restores yesterday's backup into sfo1 while nyc1 serves. Activating that data would fence
/// nyc1, and take a day of commits out of service.
///
/// The restore runs in the region's backup agents, and can outlive the command. So each run
/// continues from the stage that the database has stored.
pub(super) fn plan(context: &mut Context<'_>, name: Name) -> Outcome {
    let seen = context.seen;
    let database = context.require(name)?;
    // A decided failover relies on this copy, and the restore would delete it.
    if seen.promise(database).is_some() {
        return Err(Reason::Unfinished(name).run(failover_to(database)));
    }
    // Resuming a restore that has other options would bring another backup than the one asked for.
    if !database.has_same_restore {
        Context::check_no_restore(database)?;
    }
    context.lease(database)?;
    // This restore has finished, but nobody has seen its result. Clients may already use the data,
    // and restoring again would delete their commits.
    if database.operation.is_none() && database.is_unreported && database.has_same_restore {
        if let Some(newer) = seen.newer_copy(database).and_then(Database::data) {
            // The pods cannot know that another region was promoted meanwhile. Without the fence,
            // the command would report success and leave two regions that accept writes.
            context.fence(database, newer, &[]);
            context.reconnect(name);
        } else {
            context.reconnect(name);
            if let Some(stamp) = database.stamp.filter(|_| database.is_writer()) {
                for other in seen.others(name) {
                    context.fence(other, stamp, &[]);
                }
            }
        }
        return Ok(());
    }

    // A resumed restore uses what `Begin` has stored. The database is locked or empty by now, so
    // observing it again would no longer show that it was the active one.
    let (stage, was_writer, may_serve) = match database.operation {
        Some(Operation::Restore {
            stage,
            was_writer,
            may_serve,
        }) => (Some(stage), was_writer, may_serve),
        _ => (None, database.is_writer(), is_active(seen, database)),
    };
    // `may_serve` was decided when the restore began, and another region can have taken over since.
    let serves = may_serve && !has_rival(seen, database);
    // An earlier run has let the pods activate the data. Unless that is withdrawn, they would do so
    // before `Park`, and two regions would accept writes.
    if !serves && database.is_delegated {
        context.plan.add(name, Action::Withdraw);
    }
    let operation = |stage| Operation::Restore {
        stage,
        was_writer,
        may_serve,
    };
    let progress = match stage {
        Some(Stage::Cleared) => database.restore,
        Some(Stage::Intact) => RestoreState::NotStarted,
        Some(Stage::Incomplete) | None => {
            // After an aborted restore, the stage is `Incomplete` both before and after `Begin`, so
            // the step would repeat forever.
            if !context.has_taken(|action| matches!(action, Action::Begin(..))) {
                // An interrupted abort can have left agents that still write the earlier backup.
                Context::check_no_restore(database)?;
                context.begin(database, operation);
            }
            RestoreState::NotStarted
        }
    };
    match progress {
        // The database has part of the backup, which the steps below would activate.
        RestoreState::Aborted => {
            return Err(Reason::RestoreAborted(name).run(Request::AbortRestore(name)));
        }
        RestoreState::NotStarted => {
            // `fdbrestore` needs the database unlocked and empty, and a client could write into it
            // in that moment. Clients can reconnect once `fdbrestore` has set its own lock.
            if !seen.is_disconnected(name) {
                context.plan.add(name, Action::Disconnect);
            }
            context.save(database);
            context
                .plan
                .add(name, Action::Restore(operation(Stage::Cleared)));
            context.plan.add(name, Action::Reconnect);
        }
        RestoreState::Running | RestoreState::Completed => context.reconnect(name),
    }

    let skipped = seen.silent().next().map_or(0, |_| SKIPPED_COUNTERS);
    let counter = seen.highest_counter(None).saturating_add(1 + skipped);
    if progress != RestoreState::Completed {
        // The pods activate the data if the command is gone by then. Otherwise, a closed terminal
        // would leave the region down after the restore has ended.
        if serves && !database.is_delegated {
            let next = NextCounter { counter, skipped };
            context.plan.add(name, Action::Delegate(next));
        }
        context.plan.add(name, Action::AwaitRestore);
    }
    if serves {
        context.plan.stakes.push(Stake::ServesBackup(name));
        context.plan.add(name, Action::Activate(counter));
    } else {
        context.plan.add(name, Action::Park(counter));
    }
    Ok(())
}

/// Whether role and epochs agree that a region is the active one, even if it was rebuilt.
///
/// The role alone is not enough, because a reverted commit gives it to an outdated region. For
/// example, Git calls nyc1 active again, but sfo1 has the epoch `2.sfo1`. A backup that is restored
/// into nyc1 must then not serve by itself, because it would fence the newest data.
fn is_active(seen: &Observation, database: &Database) -> bool {
    let established = seen.stamps().filter(|stamp| stamp.is_established());
    let latest = established.map(|stamp| stamp.epoch).max();
    let is_last = latest.is_none_or(|epoch| epoch.region == database.name);
    let is_current = database.is_writer() && !seen.is_superseded(database);
    seen.role(database.name) == Some(Role::Active)
        && (is_current || (is_last && database.successor().is_none()))
}

/// Whether another region is active, is about to be, or has been since the restore began.
///
/// A restore can take long enough for somebody to promote a standby. For example, sfo1 is promoted
/// while nyc1 restores a backup. Neither the end of that restore nor its abort may then unlock
/// nyc1, or both regions would accept writes.
pub(super) fn has_rival(seen: &Observation, database: &Database) -> bool {
    let has_begun = matches!(database.operation, Some(Operation::Restore { .. }));
    let is_later = |stamp: Stamp| has_begun && stamp.epoch.counter > database.ceiling;
    seen.others(database.name).any(|other| {
        (other.is_writer() && other.data().is_some())
            || seen.promise(other).is_some()
            || (!other.is_restored && other.data().is_some_and(is_later))
    })
}
