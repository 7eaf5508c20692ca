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
    let data = target.data().or(target.stamp.filter(|_| is_leader));
    let data = data.ok_or_else(|| no_copy(seen, to))?;
    if let Some(newer) = seen.newer_copy(target) {
        return Err(Reason::Outdated(to).run(failover_to(newer)));
    }
    context.check_no_rival(target)?;
    context.check_identity(target, discard)?;

    let active = if target.is_writer() && !seen.is_superseded(target) {
        context.lease(target)?;
        // An old region that returns also accepts writes. Only its role hints at a later epoch.
        let is_proven = target.is_unreported || seen.role(to) == Some(Role::Active);
        if !is_proven && seen.silent().next().is_some() {
            context.plan.loss = Loss::Unbounded(Doubt::LaterEpoch);
        }
        data
    } else {
        activate(context, target, data, method)?
    };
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

fn no_copy(seen: &Observation, region: Name) -> Refusal {
    Reason::NoCopy(region).run(match seen.leader() {
        Some(leader) if leader.is_writer() => Request::failback(region),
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
    if target.promised_counter().is_none() {
        check_before_commit(seen, target, data, method)?;
    }
    // With all leases, no other run can promote a region that this one sees.
    for database in seen.databases() {
        if database.name == target.name || method != Method::WithoutLock {
            context.lease(database)?;
        }
    }
    let above_all = seen.highest_counter(Some(target.name)).saturating_add(1);
    let counter = above_all.max(target.promised_counter().unwrap_or(0));
    let next = data.in_epoch(counter, target.name);
    let counter = if has_switched(seen, target) {
        finish_switch(context, target, data, next)
    } else if let Some(source) = switch_source(seen, target).filter(|_| method == Method::Best) {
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
    let earlier = seen.cancellable_failover(original);
    if let Some(other) = earlier.filter(|other| *other != target.name && original.is_locked) {
        return Err(Reason::Unfinished(other).run(Request::AbortFailover(other)));
    }
    if method != Method::WithoutLock && source.is_some_and(|source| has_gap(target, source)) {
        return Err(Reason::Gap(target.name).run(Request::failback(target.name)));
    }
    // The silent region may have the data that this one had before it was rebuilt.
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

/// Whether `fdbdr switch` has brought the last commit, and nothing has happened since.
fn has_switched(seen: &Observation, target: &Database) -> bool {
    is_switching(target)
        && matches!(target.replication, Replication::Switched(_))
        && loss::doubt(seen, target).is_none()
        && !seen.others(target.name).any(Database::is_writer)
}

/// Returns the source, if a switch with it is possible.
fn switch_source<'a>(seen: &'a Observation, target: &Database) -> Option<&'a Database> {
    let source = source_of(seen, target)?;
    // `fdbdr switch` hangs on any lock but its own.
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

fn switch(
    context: &mut Context<'_>,
    target: &Database,
    source: &Database,
    data: Stamp,
    next: Stamp,
) {
    let to = target.name;
    context.plan.stakes.push(Stake::Switches(to, data));
    for other in context
        .seen
        .others(to)
        .filter(|other| other.name != source.name)
    {
        stop_writer(context, other, next);
    }
    if source.source != Some(next) {
        context.plan.add(source.name, Action::Announce(next));
    }
    if !is_switching(target) {
        // Clients wait from the lock until the copy is current.
        context.once(to, Action::AwaitCopy(source.name));
        let operation = Operation::Failover {
            counter: next.epoch.counter,
            is_switch: true,
            loss: Loss::None,
            is_source_open: false,
        };
        context.plan.add(to, Action::Commit(operation));
    }
    context.plan.add(to, Action::Switch(source.name));
}

/// `fdbdr switch` cannot resume once it has ended the replication. Returns the new counter.
fn finish_switch(context: &mut Context<'_>, target: &Database, data: Stamp, next: Stamp) -> u32 {
    context.plan.stakes.push(Stake::Switches(target.name, data));
    let counter = next.epoch.counter;
    match source_of(context.seen, target).map(|source| (source.name, source.replication)) {
        Some((_, Replication::Copying | Replication::Complete)) => return counter,
        Some((source, Replication::Submitted)) => context.once(source, Action::AwaitReverse),
        _ => {}
    }
    // A reverse replication that starts after the first commit would have a gap. Its agents only
    // run for the announced epoch, so this skips that one.
    counter.saturating_add(1)
}

fn stop_writer(context: &mut Context<'_>, other: &Database, next: Stamp) {
    if let Some(stamp) = other.stamp.filter(|_| other.is_writer()) {
        context.plan.stakes.push(Stake::Stops(other.name, stamp));
        context.plan.add(other.name, Action::HandOver(next));
    }
}

/// Returns the new counter.
fn promote(
    context: &mut Context<'_>,
    target: &Database,
    data: Stamp,
    next: Stamp,
    method: Method,
) -> u32 {
    let seen = context.seen;
    let to = target.name;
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
    // Its data is gone, so nothing shows what it has accepted since the decision.
    if let Some(Operation::Failover {
        is_source_open: true,
        ..
    }) = target.operation
        && !is_source_open
        && source_of(seen, target).is_none()
    {
        context.plan.stakes.push(Stake::StaysUnlocked(original));
    }
    // As in `finish_switch`, an abandoned switch must not keep its epoch.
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
        // Before our own lock, on which a resumed `fdbdr switch` would hang.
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
    if !is_switching(target) && !has_committed(context) {
        context.plan.add(to, Action::Commit(operation));
    }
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
    if source.seal.is_none() || !source.is_locked {
        context.plan.add(source.name, Action::Seal);
    }
    if !target.follows(source) || !matches!(context.plan.loss, Loss::AtMost(_)) {
        return;
    }
    if method == Method::WithoutLoss && !is_switching(target) {
        // The wait stays the next step until nothing is missing.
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
    match target.operation {
        Some(Operation::Failover {
            loss: loss @ Loss::Unbounded(Doubt::Gap),
            ..
        }) => loss,
        // The end of the replication can cause a recovery, after which the age is unknown.
        Some(Operation::Failover { loss, .. })
            if has_committed(context) && source_of(seen, target).is_none() =>
        {
            loss
        }
        _ => loss::measure(seen, target),
    }
}
