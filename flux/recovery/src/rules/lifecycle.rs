//! Decides whether a region may be created or deleted. Terraform then does that.

use super::context::{Context, Outcome, failover_to, unreadable};
use super::replicate::serving_source;
use crate::database::{Database, Operation};
use crate::plan::{Action, Stake};
use crate::refusal::{Advice, Reason, Refusal};
use crate::stamp::{Name, Stamp};

/// Refuses a new database that would serve while another region has data, or may have. Clients
/// could reach it before anything locks it.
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

/// Lets a region go only while another one serves its data, in the same or a higher epoch.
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
        // No region has data.
        Err(_) if seen.leader().is_none() && seen.silent().next().is_none() => {
            if let Some(target) = target {
                context.begin_replicate(target);
            }
            None
        }
        // The region has nothing to lose.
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

/// Saves what only the region has, and removes all that `source` keeps about it.
fn leave(context: &mut Context<'_>, name: Name, source: &Database, data: Stamp) -> Outcome {
    let seen = context.seen;
    if source.name == name {
        return Err(Reason::HasNewestData(name).advise(Advice::FailOverFirst));
    }
    // Nobody may replace the data of the source until the deletion has ended.
    context.lease(source)?;
    // Otherwise, the announcement would name a region that no checkout knows any longer.
    if source.successor().is_some_and(|it| it.epoch.region == name) {
        context.plan.add(source.name, Action::TakeBack);
    }
    // The source would keep every mutation for the deleted standby, until its disks are full.
    let mut is_fed = source.has_silent_standby;
    if let Some(target) = seen.database(name) {
        is_fed = source.feeds.contains(&name);
        let detaches =
            is_fed && target.replication.is_running() && seen.link(name, source.name).is_some();
        // Any other data can have commits that a promotion or a restore has lost.
        let has_followed = target.follows(source)
            || context.has_taken(|it| matches!(it, Action::Detach(_) | Action::RemoveStandbys));
        let is_copy = has_followed && target.stamp == Some(data) && target.source == Some(data);
        context.fence(target, data, &[]);
        // Otherwise, a commit of the roles could make it accept writes during its deletion.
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
