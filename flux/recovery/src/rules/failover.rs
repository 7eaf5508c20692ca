//! Makes a region the active one. Everything before `Commit` can be cancelled.

use super::context::{Context, Outcome, failover_to, unreadable};
use super::loss::{self, has_gap, source_of};
use crate::database::{Database, Operation, Replication};
use crate::loss::{Doubt, Loss};
use crate::observation::{Observation, Role};
use crate::plan::{Action, Stake};
use crate::refusal::{Reason, Refusal};
use crate::request::{Method, Request};
use crate::stamp::{Identity, Name, Stamp};

/// How many counters a promotion skips if a region does not answer.
///
/// Each restore in that region raises its counter by one, and no standby learns of it. Its pods
/// can even finish a restore after the promotion. Without the margin, the restored data could have
/// the higher epoch when the region returns, and would fence the live data.
const SKIPPED_COUNTERS: u32 = 100;

pub(super) fn plan(
    context: &mut Context<'_>,
    to: Name,
    method: Method,
    discard: &[Identity],
) -> Outcome {
    let seen = context.seen;
    let target = context.require(to)?;
    Context::check_no_restore(target)?;
    let is_leader = seen.leader().is_some_and(|leader| leader.name == to);
    // Without a complete copy, the region would serve part of the data, or none. An empty database
    // only passes as the leader, which means that no answering region has data.
    let data = target.data().or(target.stamp.filter(|_| is_leader));
    let data = data.ok_or_else(|| no_copy(seen, to))?;
    // Promoting an old epoch would give up all commits of the newer one.
    if let Some(newer) = seen.newer_copy(target) {
        return Err(Reason::Outdated(to).run(failover_to(newer)));
    }
    context.check_no_rival(target)?;
    context.check_identity(target, discard)?;

    // A target that already accepts writes keeps its epoch. A second promotion would only cut off
    // the standbys that follow it.
    let active = if target.is_writer() && !seen.is_superseded(target) {
        context.lease(target)?;
        // An old region that returns from an outage is unlocked too, and a silent region may have
        // replaced it. Only the role `active` or an unreported activation speaks against that.
        // Without either, the person must accept that the services may start on old data.
        let is_proven = target.is_unreported || seen.role(to) == Some(Role::Active);
        if !is_proven && seen.silent().next().is_some() {
            context.plan.loss = Loss::Unbounded(Doubt::LaterEpoch);
        }
        data
    } else {
        activate(context, target, data, method)?
    };
    // The target comes first, so that the service does not wait for the other regions.
    context.reconnect(to);
    context.once(to, Action::Pin(to));
    for other in seen.others(to) {
        context.fence(other, active, discard);
    }
    for other in &seen.regions {
        if other.name != to && other.role.known().is_some() {
            context.once(other.name, Action::Pin(to));
        }
    }
    Ok(())
}

/// Advises a restore only if no database that answers has data, because a backup is older.
fn no_copy(seen: &Observation, region: Name) -> Refusal {
    Reason::NoCopy(region).run(match seen.leader() {
        Some(leader) if leader.is_writer() => Request::replicate(region),
        Some(leader) => failover_to(leader),
        None => Request::Restore(region),
    })
}

/// Plans the steps until the target accepts writes, and returns its new stamp.
fn activate(
    context: &mut Context<'_>,
    target: &Database,
    data: Stamp,
    method: Method,
) -> Result<Stamp, Refusal> {
    let seen = context.seen;
    // After `Commit`, the failover cannot be cancelled, so a refusal would leave no region serving.
    if target.promised_counter().is_none() {
        check_before_commit(seen, target, data, method)?;
    }
    // Without all leases, another run could promote a second region at the same time. Taking a
    // lease is a commit, so `WithoutLock` would hang on the other databases.
    for database in seen.databases() {
        if database.name == target.name || method != Method::WithoutLock {
            context.lease(database)?;
        }
    }
    let has_switched = has_switched(seen, target);
    let source = switch_source(seen, target).filter(|_| method == Method::Best);
    // A switch keeps its announced counter, because the reverse agents only run for that one.
    let skips_counters = !has_switched && source.is_none() && seen.silent().next().is_some();
    let increase = 1 + if skips_counters { SKIPPED_COUNTERS } else { 0 };
    let above_all = seen
        .highest_counter(Some(target.name))
        .saturating_add(increase);
    // A resumed failover never goes below its stored counter, which can have skipped an epoch on
    // purpose. Nor below the announced one, or the target would look as if it was never promoted.
    let announced = seen.databases().filter_map(Database::successor);
    let counter = announced
        .filter(|stamp| stamp.epoch.region == target.name)
        .map(|stamp| stamp.epoch.counter)
        .chain(target.promised_counter())
        .fold(above_all, u32::max);
    let next = data.in_epoch(counter, target.name);
    let counter = if has_switched {
        finish_switch(context, target, data, next)
    } else if let Some(source) = source {
        switch(context, target, source, data, next);
        counter
    } else {
        promote(context, target, data, next, method)
    };
    context.plan.add(target.name, Action::Activate(counter));
    Ok(data.in_epoch(counter, target.name))
}

fn check_before_commit(
    seen: &Observation,
    target: &Database,
    data: Stamp,
    method: Method,
) -> Outcome {
    let source = source_of(seen, target);
    let original = source.unwrap_or(target);
    // An interrupted failover to another region has locked the source. Until it is cancelled, that
    // region counts as possibly promoted, and this failover could not bound its loss.
    let earlier = seen.cancellable_failover(original);
    if let Some(other) = earlier.filter(|other| *other != target.name && original.is_locked) {
        return Err(Reason::Unfinished(other).run(Request::AbortFailover(other)));
    }
    // The copy can be missing any number of commits that the source still has, and `replicate`
    // brings them back. A source that cannot commit allows no new copy, so `WithoutLock` passes.
    if method != Method::WithoutLock && source.is_some_and(|source| has_gap(target, source)) {
        return Err(Reason::Gap(target.name).run(Request::replicate(target.name)));
    }
    // A target with the counter 0 may be a rebuilt region, and the silent region may have the real
    // data. Once promoted, the target would no longer yield to that data.
    match seen.silent().next() {
        Some(silent) if !data.is_established() => Err(unreadable(silent)),
        _ => Ok(()),
    }
}

fn is_switching(target: &Database) -> bool {
    matches!(
        target.operation,
        Some(Operation::Failover {
            is_switch: true,
            ..
        })
    )
}

/// Whether `fdbdr switch` has brought the last commit, and no region has accepted writes since.
/// Otherwise, finishing the switch would lose commits while it reports no loss.
fn has_switched(seen: &Observation, target: &Database) -> bool {
    is_switching(target)
        && matches!(target.replication, Replication::Switched(_))
        && loss::doubt(seen, target).is_none()
        && !seen.others(target.name).any(Database::is_writer)
}

/// Returns the source, if a switch with it is possible.
fn switch_source<'a>(seen: &'a Observation, target: &Database) -> Option<&'a Database> {
    let source = source_of(seen, target)?;
    // `fdbdr switch` hangs on any lock but its own. A seal shows that a promotion has locked the
    // source.
    let can_lock = match target.promised_counter() {
        Some(_) => is_switching(target) && source.operation.is_none() && source.seal.is_none(),
        None => source.is_writer() && source.operation.is_none(),
    };
    // A switch locks the source, and then waits for the last commit and for the reverse
    // replication. If either cannot come, it hangs while both databases are locked.
    let is_possible = can_lock
        && target.replication == Replication::Complete
        && target.follows(source)
        && loss::doubt(seen, target).is_none()
        && seen.link(target.name, source.name)?.can_reverse;
    is_possible.then_some(source)
}

fn switch(
    context: &mut Context<'_>,
    target: &Database,
    source: &Database,
    data: Stamp,
    next: Stamp,
) {
    let to = target.name;
    context.plan.stakes.push(Stake::Switches(to, data));
    // `fdbdr switch` only locks the source. A third region would remain a second writer.
    for other in context
        .seen
        .others(to)
        .filter(|other| other.name != source.name)
    {
        stop_writer(context, other, next);
    }
    // The reverse agents only run for an announced epoch, and the switch hangs without them.
    if source.source != Some(next) {
        context.plan.add(source.name, Action::Announce(next));
    }
    if !is_switching(target) {
        // Requests fail from the lock until the copy is current. Catching up first keeps that
        // outage short.
        context.once(to, Action::AwaitCopy(source.name));
        let operation = Operation::Failover {
            counter: next.epoch.counter,
            is_switch: true,
            loss: Loss::None,
            is_source_open: false,
        };
        // `fdbdr switch` unlocks the target without checking any of our keys. The stored operation
        // keeps the gate closed until `Activate` has raised the epoch.
        context.plan.add(to, Action::Commit(operation));
    }
    context.plan.add(to, Action::Switch(source.name));
}

/// Finishes a switch without `fdbdr switch`, which cannot resume once it has ended the replication.
/// Returns the new counter.
fn finish_switch(context: &mut Context<'_>, target: &Database, data: Stamp, next: Stamp) -> u32 {
    context.plan.stakes.push(Stake::Switches(target.name, data));
    let counter = next.epoch.counter;
    match source_of(context.seen, target).map(|source| (source.name, source.replication)) {
        Some((_, Replication::Copying | Replication::Complete)) => return counter,
        Some((source, Replication::Submitted)) => context.once(source, Action::AwaitReverse),
        _ => {}
    }
    // A reverse replication that starts after the target's first commit would miss that commit, and
    // still look complete. Its agents only run for the announced epoch, so skipping that counter
    // keeps them from starting.
    counter.saturating_add(1)
}

/// Locks a region that accepts writes. It would otherwise stay a second writer, whose commits are
/// lost.
fn stop_writer(context: &mut Context<'_>, other: &Database, next: Stamp) {
    if let Some(stamp) = other.stamp.filter(|_| other.is_writer()) {
        context.plan.stakes.push(Stake::Stops(other.name, stamp));
        context.plan.add(other.name, Action::HandOver(next));
    }
}

/// Plans a promotion, which ends the replication instead of reversing it. Returns the new counter.
fn promote(
    context: &mut Context<'_>,
    target: &Database,
    data: Stamp,
    next: Stamp,
    method: Method,
) -> u32 {
    let seen = context.seen;
    let to = target.name;
    // A silent region cannot be locked, and no bound covers what it accepts later. The person must
    // know that before approving.
    context.plan.stakes.push(Stake::Promotes(to, data));
    context
        .plan
        .stakes
        .extend(seen.silent().map(Stake::StaysUnlocked));
    context.plan.loss = promotion_loss(context, target);
    let original = data.epoch.region;
    let is_source_open = seen.silent().any(|silent| silent == original)
        || (method == Method::WithoutLock
            && source_of(seen, target).is_some_and(Database::is_writer));
    // The source was unlocked at the decision, and its data is gone now. Nothing shows what it has
    // accepted in between, so the warning must stay.
    if let Some(Operation::Failover {
        is_source_open: true,
        ..
    }) = target.operation
        && !is_source_open
        && source_of(seen, target).is_none()
    {
        context.plan.stakes.push(Stake::StaysUnlocked(original));
    }
    // An abandoned switch skips its announced epoch. Otherwise, its reverse replication could start
    // late and leave a gap, as `finish_switch` explains.
    let counter = next
        .epoch
        .counter
        .saturating_add(is_switching(target).into());
    let operation = Operation::Failover {
        counter,
        is_switch: false,
        loss: context.plan.loss,
        is_source_open,
    };
    if is_switching(target) {
        // Replace the stored switch before locking the source. After a kill in between, the next
        // run would otherwise resume `fdbdr switch`, which hangs on that lock.
        context.plan.add(to, Action::Commit(operation));
    }
    if method == Method::WithoutLock {
        let writers = seen.others(to).filter(|other| other.is_writer());
        context
            .plan
            .stakes
            .extend(writers.map(|other| Stake::StaysUnlocked(other.name)));
    } else {
        for other in seen.others(to) {
            stop_writer(context, other, next);
        }
        await_last_commits(context, target, method);
    }
    // `Commit` follows the lock and the wait, so that `--abort` works for as long as possible. A
    // resumed run commits again, because the loss can have grown since the stored decision.
    if !is_switching(target) && !has_committed(context) {
        context.plan.add(to, Action::Commit(operation));
    }
    // Otherwise, the DR agents could write the old region's commits over those of the new epoch.
    if target.replication.is_running() {
        context.plan.add(to, Action::EndReplication);
    }
    counter
}

fn has_committed(context: &Context<'_>) -> bool {
    context.has_taken(|action| {
        matches!(
            action,
            Action::Commit(Operation::Failover {
                is_switch: false,
                ..
            })
        )
    })
}

fn await_last_commits(context: &mut Context<'_>, target: &Database, method: Method) {
    let Some(source) = source_of(context.seen, target) else {
        return;
    };
    // A locked source writes no heartbeats. Without a seal, nothing could show that the copy has
    // the last commit.
    if source.seal.is_none() || !source.is_locked {
        context.plan.add(source.name, Action::Seal);
    }
    // Waiting would only prolong the outage if no commit can arrive, if none is missing, or if the
    // loss has no bound anyway.
    if !target.follows(source) || !matches!(context.plan.loss, Loss::AtMost(_)) {
        return;
    }
    if method == Method::WithoutLoss && !is_switching(target) {
        // Stating no loss is safe: every plan has this wait before `Commit`, until nothing is
        // missing.
        context.plan.loss = Loss::None;
        context
            .plan
            .add(target.name, Action::AwaitCopy(source.name));
    } else {
        context.once(target.name, Action::AwaitSeal(source.name));
    }
}

fn promotion_loss(context: &Context<'_>, target: &Database) -> Loss {
    let seen = context.seen;
    if let Some(doubt) = loss::doubt(seen, target) {
        return Loss::Unbounded(doubt);
    }
    // `has_gap` no longer sees a gap once the replication has ended. Without the stored loss, a
    // resumed run would report a bound that does not hold.
    match target.operation {
        Some(Operation::Failover {
            loss: loss @ Loss::Unbounded(Doubt::Gap),
            ..
        }) => loss,
        // Ending the replication can cause a recovery, after which the copy's age is unknown.
        // Measuring again would then stop an approved failover after its decision.
        Some(Operation::Failover { loss, .. })
            if has_committed(context) && source_of(seen, target).is_none() =>
        {
            loss
        }
        _ => loss::measure(seen, target),
    }
}
