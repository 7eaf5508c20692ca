//! Decides whether a region may be created or deleted. Terraform then does that.

use super::context::{Context, Outcome, failover_to, unreadable};
use super::replicate::serving_source;
use crate::database::{Database, Operation};
use crate::plan::{Action, Stake};
use crate::refusal::{Advice, Reason, Refusal};
use crate::stamp::{Name, Stamp};

/// Refuses a new database that would serve while another region has data, or may have data.
///
/// Clients could reach the empty database before anything locks it. For example, the cluster of
/// nyc1 was deleted, and sfo1 has the only copy of the data. Git still gives nyc1 the role
/// `active`, so a new cluster there would pass its health check, and serve an empty database. The
/// advice is to fail over to sfo1 first.
pub(super) fn create(context: &Context<'_>, name: Name, is_active: bool) -> Outcome {
    let seen = context.seen;
    if !is_active || !seen.absent.contains(&name) {
        return Ok(());
    }
    if let Some(silent) = seen.silent().next() {
        return Err(unreadable(silent));
    }
    let has_data = |leader: &&Database| leader.data().is_some() && !leader.is_discarded();
    match seen.leader().filter(has_data) {
        Some(leader) => Err(Reason::WouldServeNothing(name).run(failover_to(leader))),
        None => Ok(()),
    }
}

/// Lets a region be deleted only while another region serves its data, in the same or a higher
/// epoch.
///
/// The roles in Git cannot show that a region is dispensable, and neither can its silence. For
/// example, sfo1 was promoted during an outage of nyc1, and does not answer now. Git may still call
/// sfo1 a standby, but deleting it would delete the only copy of the newest commits. So a silent
/// region is only deleted if the person gives it up with `--lost`. A region may also go if it has
/// no database, or if no region has data.
pub(super) fn retire(context: &mut Context<'_>, name: Name, is_lost: bool) -> Outcome {
    let seen = context.seen;
    if context.has_taken(|action| matches!(action, Action::Delete(_))) {
        return Ok(());
    }
    let is_absent = seen.absent.contains(&name);
    let target = seen.database(name);
    if let Some(target) = target {
        context.require(name)?;
        Context::check_no_restore(target)?;
        Context::check_stamped(target)?;
        context.lease(target)?;
    } else if !is_absent {
        if !is_lost {
            return Err(Reason::MayHaveNewestData(name).advise(Advice::Repair(name)));
        }
        context.plan.stakes.push(Stake::GivesUp(name));
    }
    let source = match serving_source(context) {
        Ok((source, data)) => {
            leave(context, name, source, data)?;
            Some(source.name)
        }
        // All regions answer, and none has data, so no region has to serve.
        Err(_) if seen.leader().is_none() && seen.silent().next().is_none() => {
            if let Some(target) = target {
                context.begin_replicate(target);
            }
            None
        }
        // The region has no database, so it can go although another region does not answer. But
        // nothing can tell that other region to stop keeping mutations for it.
        Err(Refusal {
            reason: Reason::Unreadable(silent),
            ..
        }) if is_absent => {
            context.plan.stakes.push(Stake::MayKeepMutations(silent));
            None
        }
        Err(refusal) => return Err(refusal),
    };
    context.plan.add(name, Action::Delete(source));
    Ok(())
}

/// Saves the data that only the leaving region has, and makes `source` forget that region.
///
/// A source keeps every mutation until each standby has it. For example, if sfo1 were simply
/// deleted, nyc1 would keep the mutations for sfo1 until its disks are full. So the replication
/// ends first. The region's data needs a backup unless it is a copy that still follows the source,
/// because any other data can have commits that a promotion or a restore has lost.
fn leave(context: &mut Context<'_>, name: Name, source: &Database, data: Stamp) -> Outcome {
    let seen = context.seen;
    if source.name == name {
        return Err(Reason::HasNewestData(name).advise(Advice::FailOverFirst));
    }
    // Nobody may replace the data of the source until the deletion has ended.
    context.lease(source)?;
    // An interrupted failover has announced an epoch of this region. If that stayed, it would name
    // a region that no checkout has any longer, and all commands would refuse.
    if source
        .successor()
        .is_some_and(|stamp| stamp.epoch.region == name)
    {
        context.plan.add(source.name, Action::TakeBack);
    }
    // `is_fed` says whether the source still keeps mutations for the region.
    let mut is_fed = source.has_silent_standby;
    if let Some(target) = seen.database(name) {
        is_fed = source.feeds.contains(&name);
        let detaches =
            is_fed && target.replication.is_running() && seen.link(name, source.name).is_some();
        // Once this run has ended the replication, only the steps that it has taken show that the
        // region has followed the source.
        let has_followed = target.follows(source)
            || context
                .has_taken(|action| matches!(action, Action::Detach(_) | Action::RemoveStandbys));
        let is_copy = has_followed && target.stamp == Some(data) && target.source == Some(data);
        context.fence(target, data, &[]);
        // The stored operation keeps the gate closed. Otherwise, a commit that changes the roles
        // could make the region accept writes during its deletion.
        context.begin_replicate(target);
        if detaches {
            context.plan.add(name, Action::Detach(source.name));
            is_fed = false;
        }
        if !is_copy && target.is_intact() && !target.is_empty {
            context.save(target);
        }
    }
    // Without the region's own agents, FoundationDB can only remove all standbys.
    if is_fed || source.operation == Some(Operation::RemovingStandbys) {
        let others = seen.silent().chain(source.feeds.iter().copied());
        let cut_off = others.filter(|other| *other != name).map(Stake::CutsOff);
        context.plan.stakes.extend(cut_off);
        context.plan.add(source.name, Action::RemoveStandbys);
    }
    Ok(())
}
