//! Cancels a command that has not taken its irreversible step.

use super::context::{Context, Outcome, failover_to};
use super::restore::has_rival;
use crate::database::{Database, Operation, RestoreState, Stage};
use crate::plan::{Action, Stake};
use crate::refusal::{Advice, Reason};
use crate::request::Request;
use crate::stamp::Name;

/// Cancels a failover to the region `to`, by unlocking the regions that the failover has locked.
///
/// That is only safe while the target proves that it was never promoted. Otherwise, the source
/// would become a second writer. For example, a promotion of sfo1 has locked nyc1, and is killed.
/// Before `Commit`, the abort unlocks nyc1, and nothing is lost. After `Commit`, the abort is
/// refused, with the advice to finish the failover.
pub(super) fn failover(context: &mut Context<'_>, to: Name) -> Outcome {
    let seen = context.seen;
    let target = context.require(to)?;
    // After `Commit`, the target can be unlocked at any moment, or already is. Unlocking the source
    // would then create a second writer.
    if target.promised_counter().is_some() || (target.is_writer() && target.is_unreported) {
        return Err(Reason::TooLate(to).run(failover_to(target)));
    }
    // The abort would otherwise report success, although the silent source may still be locked.
    let original = target.stamp.map(|stamp| stamp.epoch.region);
    if let Some(silent) = seen.silent().find(|silent| Some(*silent) == original) {
        context.require(silent)?;
    }
    // Taking the target's lease makes the `Commit` of a failover that still runs fail. That
    // failover could otherwise promote the target after the source is unlocked.
    context.lease(target)?;
    let is_handed_over = |other: &&Database| {
        other
            .successor()
            .is_some_and(|stamp| stamp.epoch.region == to)
    };
    let (cancellable, superseded): (Vec<_>, Vec<_>) = seen
        .others(to)
        .filter(is_handed_over)
        .partition(|other| seen.cancellable_failover(other).is_some());
    // The source cannot be unlocked safely. Unless a third region serves, reporting success would
    // hide that the target was promoted, or that no region accepts writes.
    if cancellable.is_empty() && !superseded.is_empty() {
        let leader = seen.leader().unwrap_or(target);
        if leader.name == to || !leader.is_writer() {
            return Err(Reason::TooLate(to).run(failover_to(leader)));
        }
    }
    for other in cancellable {
        context.lease(other)?;
        context.plan.add(other.name, Action::TakeBack);
    }
    Ok(())
}

/// Cancels `replicate` in one region or in all, as long as the old data is unchanged.
///
/// The abort only removes the stored operation, and never unlocks. For example, nyc1 has returned
/// after a promotion, and `replicate` was killed while it saved the old data. Unlocking nyc1 would
/// expose that outdated data while sfo1 serves.
pub(super) fn replicate(context: &mut Context<'_>, standby: Option<Name>) -> Outcome {
    let names = context.seen.regions.iter().map(|region| region.name);
    for name in names.filter(|name| standby.is_none_or(|standby| standby == *name)) {
        let database = context.require(name)?;
        match database.operation {
            Some(Operation::Replicate(Stage::Intact)) => {
                context.lease(database)?;
                // The database stays locked, because it would be a second writer beside the source.
                context.plan.add(name, Action::Finish);
            }
            // The old data is deleted, so only finishing the copy makes the region useful again.
            None | Some(Operation::Replicate(_)) if !database.is_intact() => {
                return Err(Reason::TooLate(name).run(Request::replicate(name)));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Stops the restore of a region, and lets the region serve again only if that is safe.
///
/// While the old data is unchanged, a region that has accepted writes before the restore is
/// unlocked, unless another region has taken over. Once the old data is deleted, the region has
/// only part of the backup, and must stay locked. For example, a restore in nyc1 is aborted after
/// half of the keys. `fdbrestore abort` alone would unlock the database, and clients would read and
/// write as if the other half had never existed.
pub(super) fn restore(context: &mut Context<'_>, name: Name) -> Outcome {
    let seen = context.seen;
    let database = context.require(name)?;
    let too_late = || Reason::TooLate(name).advise(Advice::ResumeRestore(name));
    let Some(Operation::Restore {
        stage,
        was_writer,
        may_serve,
    }) = database.operation
    else {
        // The pods have finished the restore. "Nothing to abort" would hide that the data was
        // replaced.
        let is_complete = database.is_unreported && database.has_same_restore;
        return if is_complete { Err(too_late()) } else { Ok(()) };
    };
    // The old data is gone and the new data is complete. An abort would only discard that too.
    if stage == Stage::Cleared && database.restore == RestoreState::Completed {
        return Err(too_late());
    }
    context.lease(database)?;
    if stage == Stage::Intact {
        context.reconnect(name);
        // Unlocking a standby, or a region that another one has replaced meanwhile, would create a
        // second writer.
        let resumes = was_writer && !seen.is_superseded(database) && !has_rival(seen, database);
        let action = if resumes {
            Action::Resume
        } else {
            Action::Finish
        };
        context.plan.add(name, action);
        return Ok(());
    }
    context.plan.stakes.push(Stake::StaysIncomplete(name));
    // `Begin` marks the data as incomplete, and withdraws `Delegate`. Otherwise, the pods could
    // activate a restore that completes during the abort.
    if stage == Stage::Cleared {
        context.begin(database, |stage| Operation::Restore {
            stage,
            was_writer,
            may_serve,
        });
    }
    // `fdbrestore abort` unlocks the database, and clients could then use the partial data. So they
    // are disconnected first, and the database is locked again afterwards.
    if !seen.is_disconnected(name) {
        context.plan.add(name, Action::Disconnect);
    }
    if database.restore == RestoreState::Running {
        context.plan.add(name, Action::AbortRestore);
    }
    if database.restore == RestoreState::Running || !database.is_locked {
        context.plan.add(name, Action::Lock);
    }
    Ok(())
}
