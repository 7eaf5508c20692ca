//! Makes a region a standby. The data decides which region is the source.

use super::context::{Context, Outcome, failover_to, unreadable};
use crate::database::{Database, Operation, Stage};
use crate::observation::{Observation, Role};
use crate::plan::{Action, Stake};
use crate::refusal::{Advice, Reason, Refusal};
use crate::request::Request;
use crate::stamp::{Name, Stamp};

/// Plans to replace the data of a region with a copy of the active database.
///
/// A copy starts by deleting the standby's data, so the plan first checks the source, waits for the
/// link, and saves the old data. For example, nyc1 returns after sfo1 was promoted, but its DR
/// agents cannot reach sfo1. Deleting first would leave nyc1 with neither its old data nor a copy.
/// Instead, the command stops at the wait for the link, with nyc1 fenced and its data unchanged.
pub(super) fn plan(context: &mut Context<'_>, standby: Option<Name>, rebuilds: bool) -> Outcome {
    let seen = context.seen;
    let (source, data) = serving_source(context)?;
    let standby = context.require(choose(seen, source, standby)?)?;
    let name = standby.name;
    Context::check_no_restore(standby)?;

    // A working standby keeps its copy, because a new one leaves no complete standby for hours. A
    // run also copies only once, or `rebuilds` would delete each new copy again.
    let has_started = context.has_taken(|action| matches!(action, Action::Copy(_)));
    let is_idle = matches!(
        standby.operation,
        None | Some(Operation::Replicate(Stage::Cleared))
    );
    let is_cut_off = source.operation == Some(Operation::RemovingStandbys);
    let keeps_copy =
        has_started || (standby.follows(source) && is_idle && !rebuilds && !is_cut_off);
    if !keeps_copy {
        check_can_delete(seen, source, standby)?;
    }
    // A copy can take hours, and must not delay a failover to another standby. So the source is
    // only leased to change it, and `Copy` checks it again.
    context.lease(standby)?;
    // An interrupted removal of all standbys would later remove the new one too.
    if is_cut_off {
        context.lease(source)?;
        context.plan.add(source.name, Action::RemoveStandbys);
    }
    let data = establish(context, source, data)?;
    context.plan.stakes.push(Stake::Follows(name, data));
    if !keeps_copy {
        // Without the fence, an old active region could serve again if the command stops here.
        context.fence(standby, data, &[]);
    }
    if seen.role(name) != Some(Role::StandbyOf(source.name)) {
        context.plan.add(name, Action::Pin(source.name));
    }
    context.reconnect(name);
    if !keeps_copy {
        // Without a working link, the data would be deleted and no copy could start.
        context.once(name, Action::AwaitLink(source.name));
        context.begin_replicate(standby);
        context.save(standby);
        context.plan.add(name, Action::Copy(data));
    }
    if !keeps_copy || standby.operation.is_some() {
        context.plan.add(name, Action::Finish);
    }
    context.once(name, Action::AwaitCopy(source.name));
    Ok(())
}

/// Returns the region with the newest data, and refuses unless that region serves the data.
///
/// `replicate` and `destroy` delete the data of another region, so a wrong source would leave only
/// old data. The role alone cannot name the source. For example, sfo1 was promoted to `2.sfo1`, and
/// somebody has reverted the commit, so Git calls nyc1 active again. Copying from nyc1 would delete
/// every commit since the promotion. The refusal advises a failover to sfo1, which corrects the
/// roles.
pub(super) fn serving_source<'a>(context: &Context<'a>) -> Result<(&'a Database, Stamp), Refusal> {
    let seen = context.seen;
    let Some((leader, data)) = seen
        .leader()
        .and_then(|leader| Some((leader, leader.stamp?)))
    else {
        return Err(no_data(seen));
    };
    let name = leader.name;
    // If the region that has written this epoch is silent, the leader is only a copy, and the
    // silent region can have later commits.
    if let Some(original) = seen.silent().find(|silent| *silent == data.epoch.region) {
        return Err(unreadable(original));
    }
    context.require(name)?;
    Context::check_no_restore(leader)?;
    context.check_no_rival(leader)?;
    context.check_identity(leader, &[])?;
    // An interrupted failover has locked the leader. The advice below would also unlock it, but in
    // a new epoch, which cuts off its standbys. An abort keeps them.
    if let Some(target) = seen
        .cancellable_failover(leader)
        .filter(|_| leader.is_locked)
    {
        return Err(Reason::Unfinished(target).run(Request::AbortFailover(target)));
    }
    // Unless lock, epoch and role agree, the leader may not be the region that clients use. A
    // silent region could be that one, so advising a failover could create a second writer.
    if !leader.is_writer() || seen.is_superseded(leader) || seen.role(name) != Some(Role::Active) {
        return Err(match seen.silent().next() {
            Some(silent) => unreadable(silent),
            None => Reason::NotServing(name).run(failover_to(leader)),
        });
    }
    Ok((leader, data))
}

/// Refuses because no database that answers has data.
///
/// It advises a restore only if all regions answer. For example, if nyc1 was rebuilt and sfo1 is
/// silent, sfo1 may have newer data than any backup, so the advice is to repair sfo1.
fn no_data(seen: &Observation) -> Refusal {
    let active = seen
        .databases()
        .max_by_key(|database| seen.role(database.name) == Some(Role::Active));
    match (seen.silent().next(), active) {
        (Some(silent), _) => unreadable(silent),
        (None, Some(active)) => Reason::NoCopy(active.name).run(Request::Restore(active.name)),
        (None, None) => Reason::NoStandbyChosen.advise(Advice::Choose(Vec::new())),
    }
}

/// Returns the region that becomes a standby, and so loses its data.
///
/// The person may leave the region out only if there is a single candidate. For example, with the
/// source nyc1 and the regions sfo1 and lon1, the command asks for a name. It never accepts the
/// source itself.
fn choose(seen: &Observation, source: &Database, wanted: Option<Name>) -> Result<Name, Refusal> {
    let names = seen.regions.iter().map(|region| region.name);
    let others: Vec<Name> = names.filter(|name| *name != source.name).collect();
    match (wanted, others.as_slice()) {
        // Making this region a standby would delete the newest data.
        (Some(name), _) if name == source.name => {
            Err(Reason::HasNewestData(name).advise(Advice::Choose(others)))
        }
        (Some(name), _) | (None, &[name]) => Ok(name),
        // A guess could delete the data of a region that the person did not mean.
        (None, _) => Err(Reason::NoStandbyChosen.advise(Advice::Choose(others))),
    }
}

/// Refuses to delete a complete copy while the first copy into another standby is unfinished.
///
/// Standbys are copied one at a time, because losing the source meanwhile could otherwise leave no
/// complete copy. For example, lon1 has half of its first copy, and a person rebuilds the copy in
/// sfo1. If nyc1 failed now, neither standby could be promoted.
fn check_can_delete(seen: &Observation, source: &Database, standby: &Database) -> Outcome {
    Context::check_stamped(standby)?;
    if !standby.is_intact() || standby.is_empty {
        return Ok(());
    }
    let is_copying = |other: &&Database| other.follows(source) && !other.is_intact();
    match seen.others(standby.name).find(is_copying) {
        Some(other) => Err(Reason::Unfinished(other.name).run(Request::replicate(other.name))),
        None => Ok(()),
    }
}

/// Raises the counter of data that gets its first standby, and returns the data's stamp.
///
/// The counter 0 marks a new database, which yields to any data with a higher counter. A copy with
/// the counter 0 could not be preferred to the new database of a rebuilt source. For example, the
/// first `replicate` takes nyc1 from `0.nyc1` to `1.nyc1`. If nyc1 is rebuilt later, its empty
/// database has the counter 0, and yields to the copy in sfo1.
fn establish(context: &mut Context<'_>, source: &Database, data: Stamp) -> Result<Stamp, Refusal> {
    if data.is_established() {
        return Ok(data);
    }
    // The source may itself be rebuilt, and the silent region may have the real data. With a raised
    // counter, the source would no longer yield to that data.
    if let Some(silent) = context.seen.silent().next() {
        return Err(unreadable(silent));
    }
    context.lease(source)?;
    let counter = context.seen.highest_counter(None).saturating_add(1);
    let established = data.in_epoch(counter, source.name);
    context
        .plan
        .add(source.name, Action::Establish(established));
    Ok(established)
}
