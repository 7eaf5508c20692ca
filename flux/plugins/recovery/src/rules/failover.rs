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
/// Each restore in the silent region raises its counter, and no standby learns of that. The
/// region's pods can even finish a restore after the promotion. Without the margin, the restored
/// data could have the higher epoch when the region returns, and would fence the live data. For
/// example, sfo1 serves `2.sfo1`, and is lost during a restore that will begin `3.sfo1`. A
/// promotion of nyc1 to `3.nyc1` would yield to that epoch, because the region's name breaks a tie.
/// So the promotion begins `103.nyc1`.
const SKIPPED_COUNTERS: u32 = 100;

/// Plans a failover, unless the target lacks a complete copy of the newest known data.
///
/// A failover gives the target the highest epoch, and the other copies of the data yield to that
/// epoch. So promoting an incomplete or outdated copy would take better data out of service. For
/// example, sfo1 serves `2.sfo1`, and nyc1 returns from an outage with `1.nyc1`. A failover to nyc1
/// would give up every commit that sfo1 has accepted, so it is refused.
///
/// Once the target accepts writes, the plan sets the roles, and fences the regions with old data.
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
        // An unlocked target need not be current: it may have returned from an outage during which
        // a region was promoted that is silent now. Only the role `active`, or an activation whose
        // outcome nobody has seen yet, shows that the target is current. Without either, the person
        // must accept that the services may start on old data.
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

/// Refuses a target without a complete copy, and advises how to get one.
///
/// It advises a restore only if no database that answers has data, because a restore gives up the
/// commits since its backup. For example, if the first copy into sfo1 is unfinished and nyc1 still
/// accepts writes, the advice is to finish that copy with `replicate`.
fn no_copy(seen: &Observation, region: Name) -> Refusal {
    Reason::NoCopy(region).run(match seen.leader() {
        Some(leader) if leader.is_writer() => Request::replicate(region),
        Some(leader) => failover_to(leader),
        None => Request::Restore(region),
    })
}

/// Plans the steps until the target accepts writes, and returns its new stamp.
///
/// The plan finishes a switch that has already brought the last commit, or else runs a switch if
/// one is possible, or else promotes the target.
///
/// The new counter is above every counter that a region has begun or planned. Otherwise, a region
/// with old data might not yield. For example, sfo1 has a copy of `1.nyc1`, and an interrupted
/// failover has announced `2.lon1` in nyc1. A failover to sfo1 then begins `3.sfo1`.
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
    // Only a promotion skips counters for a silent region. A switch announces its epoch in the
    // source, and once the target is active, the agents of the reverse replication only run if the
    // target has exactly that epoch. So a region that falls silent during the switch must not
    // change the counter.
    let skips_counters = !has_switched && source.is_none() && seen.silent().next().is_some();
    let increase = 1 + if skips_counters { SKIPPED_COUNTERS } else { 0 };
    let above_all = seen
        .highest_counter(Some(target.name))
        .saturating_add(increase);
    // A resumed failover never goes below its stored counter, which can have skipped an epoch on
    // purpose. It also never goes below the counter that it has announced, or the target would look
    // as if it had never been promoted.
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

/// Refuses a failover that would lose commits needlessly, or could replace the real data.
///
/// These checks only run while the failover can still be cancelled. For example, nyc1 has removed
/// sfo1 as its standby, and has accepted writes for another day. sfo1 still reports a complete
/// copy, but promoting it would lose commits that nyc1 could still deliver. So the advice is to run
/// `replicate` first.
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
///
/// Only then may a resumed failover finish the switch, which promises that nothing is lost. For
/// example, a switch to sfo1 is killed after the last commit has arrived. Somebody then unlocks
/// nyc1 by hand, and clients write there. Finishing the switch would lose those commits while it
/// reports no loss, so the failover has to continue as a promotion.
fn has_switched(seen: &Observation, target: &Database) -> bool {
    is_switching(target)
        && matches!(target.replication, Replication::Switched(_))
        && loss::doubt(seen, target).is_none()
        && !seen.others(target.name).any(Database::is_writer)
}

/// Returns the source, if a switch with it is possible.
///
/// A switch locks the source, and then waits for the last commit and for the reverse replication.
/// If either cannot come, the switch hangs while both databases are locked. For example, if the
/// link between nyc1 and sfo1 is cut, a switch would stop the writes in nyc1, and never unlock
/// sfo1. So the failover becomes a promotion, which needs no link.
fn switch_source<'a>(seen: &'a Observation, target: &Database) -> Option<&'a Database> {
    let source = source_of(seen, target)?;
    // `fdbdr switch` hangs on any lock but its own. A seal shows that a promotion has locked the
    // source.
    let can_lock = match target.promised_counter() {
        Some(_) => is_switching(target) && source.operation.is_none() && source.seal.is_none(),
        None => source.is_writer() && source.operation.is_none(),
    };
    let is_possible = can_lock
        && target.replication == Replication::Complete
        && target.follows(source)
        && loss::doubt(seen, target).is_none()
        && seen.link(target.name, source.name)?.can_reverse;
    is_possible.then_some(source)
}

/// Plans a switch, which loses no commit and makes the source a standby of the target.
///
/// `fdbdr switch` knows only these two databases, and checks none of our keys. So the steps before
/// it lock any third region that accepts writes, announce the epoch, and store the decision. For
/// example, a switch from nyc1 to sfo1 is killed just after `fdbdr switch` has unlocked sfo1, which
/// still has the epoch `1.nyc1`. The stored decision keeps the gate of sfo1 closed, and tells the
/// next run to raise the epoch.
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
///
/// A reverse replication that starts after the target's first commit would miss that commit, and
/// still look complete. A later failover to the old region would then lose data without a warning.
/// For example, a switch has announced `2.sfo1`, and is killed before the reverse replication
/// starts. sfo1 then begins `3.sfo1` instead, and nyc1 needs a new copy from `replicate`.
fn finish_switch(context: &mut Context<'_>, target: &Database, data: Stamp, next: Stamp) -> u32 {
    context.plan.stakes.push(Stake::Switches(target.name, data));
    let counter = next.epoch.counter;
    match source_of(context.seen, target).map(|source| (source.name, source.replication)) {
        Some((_, Replication::Copying | Replication::Complete)) => return counter,
        Some((source, Replication::Submitted)) => context.once(source, Action::AwaitReverse),
        _ => {}
    }
    // The reverse replication has not started. Skipping the announced counter keeps it from
    // starting late, because its agents only run for the announced epoch.
    counter.saturating_add(1)
}

/// Locks another region if it accepts writes, and announces the next epoch there.
///
/// The region would otherwise stay a second writer, whose commits are lost. For example, only the
/// link from nyc1 to sfo1 is cut, and a person promotes sfo1. Without the lock, nyc1 would accept
/// writes until it learns of the new epoch. The announcement shows `--abort` which database to
/// unlock.
fn stop_writer(context: &mut Context<'_>, other: &Database, next: Stamp) {
    if let Some(stamp) = other.stamp.filter(|_| other.is_writer()) {
        context.plan.stakes.push(Stake::Stops(other.name, stamp));
        context.plan.add(other.name, Action::HandOver(next));
    }
}

/// Plans a promotion, which ends the replication instead of reversing it. Returns the new counter.
///
/// A promotion can lose commits, so the order of its steps keeps that loss small: lock the source
/// if it answers, wait for its last commits, store the decision, and end the replication. For
/// example, sfo1 is three seconds behind nyc1, and both answer. Ending the replication at once
/// would lose those seconds, and all that nyc1 accepts afterwards. With the lock and the wait, the
/// last commits can still arrive.
///
/// What the steps cannot prevent becomes part of the plan, so that the person approves it: the
/// possible loss, and each region that stays unlocked.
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
    // If the replication kept running, the DR agents could overwrite the commits of the new epoch
    // with commits of the old region.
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

/// Seals the locked source, and waits until the target has its last commits.
///
/// A locked source writes no heartbeats. So `Seal` writes one more after the lock, and a copy that
/// has this heartbeat also has every commit. Without the seal, nothing could show that the copy is
/// complete. An ordinary promotion waits only a short time, because no region accepts writes
/// meanwhile. For example, if the link to nyc1 is cut, the seal never arrives in sfo1, and the
/// promotion continues with the loss that the person has accepted. A drill must lose nothing, so it
/// does not continue without the last commit.
fn await_last_commits(context: &mut Context<'_>, target: &Database, method: Method) {
    let Some(source) = source_of(context.seen, target) else {
        return;
    };
    if source.seal.is_none() || !source.is_locked {
        context.plan.add(source.name, Action::Seal);
    }
    // Waiting would only prolong the outage if no commit can arrive, if none is missing, or if the
    // loss has no bound anyway.
    if !target.follows(source) || !matches!(context.plan.loss, Loss::AtMost(_)) {
        return;
    }
    if method == Method::WithoutLoss && !is_switching(target) {
        // The plan may state that nothing is lost, because every new plan has this wait before
        // `Commit` until the copy has all commits.
        context.plan.loss = Loss::None;
        context
            .plan
            .add(target.name, Action::AwaitCopy(source.name));
    } else {
        context.once(target.name, Action::AwaitSeal(source.name));
    }
}

/// Returns what the promotion can lose.
///
/// The run checks the loss against the person's limit before each step. But the promotion's own
/// steps destroy what the loss is measured by, so two cases use the loss that `Commit` has stored.
/// For example, a promotion of a copy with a gap is killed after it has ended the replication. The
/// gap is no longer visible, and measuring again could show a few seconds although any number of
/// commits can be missing.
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
