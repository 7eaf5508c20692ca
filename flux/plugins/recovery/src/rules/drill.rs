//! Brings the data back from the temporary region of a drill.

use super::context::{Context, Outcome, failover_to, unreadable};
use crate::database::{Database, Operation, Replication};
use crate::observation::{Observation, Role};
use crate::plan::Action;
use crate::refusal::{Advice, Reason, Refusal};
use crate::request::{Method, Request};
use crate::stamp::Name;

/// Returns the next command that leads to `home` as the active region, from any point of a drill.
///
/// None of these commands loses a commit. While `home` has the newest data, it only needs to be
/// unlocked. Otherwise, `away` must serve, and `home` must have a complete copy of it, before
/// `home` takes over. For example, a drill is killed after it has promoted sfo1, and clients have
/// written there. Going straight back to nyc1 would lose those commits, so the way home is
/// `replicate` into nyc1, and then a failover.
pub fn way_home(seen: &Observation, home: Name, away: Name) -> Result<Option<Request>, Refusal> {
    let context = Context::new(seen, &[]);
    context.check_knows_regions()?;
    let own = context.require(home)?;
    Context::check_no_restore(own)?;
    if is_active(seen, own) {
        let is_ending = own.operation == Some(Operation::RemovingStandbys);
        return Ok(is_ending.then_some(Request::EndDrill(home)));
    }
    let other = seen.database(away).ok_or_else(|| unreadable(away))?;
    let is_ready = own.follows(other)
        && own.replication == Replication::Complete
        && own.operation.is_none()
        && seen.role(home) == Some(Role::StandbyOf(away));
    Ok(Some(if seen.cancellable_failover(own).is_some() {
        Request::AbortFailover(away)
    } else if seen.leader().is_some_and(|leader| leader.name == home) {
        failover_to(own)
    } else if !is_active(seen, other) {
        Request::failover(away, Method::WithoutLoss)
    } else if is_ready {
        failover_to(own)
    } else {
        Request::replicate(home)
    }))
}

fn is_active(seen: &Observation, database: &Database) -> bool {
    database.is_writer()
        && !seen.is_superseded(database)
        && seen.role(database.name) == Some(Role::Active)
        && seen
            .others(database.name)
            .all(|other| seen.promise(other).is_none())
}

/// Makes `home` independent of the drill's temporary region, which the drill then deletes.
///
/// Unless `home` is the active region and all regions answer, that deletion could remove the only
/// copy of the newest data. For example, a drill is killed while sfo1 serves. Ending it there would
/// delete every commit since the failover, so the rule refuses.
pub(super) fn end(context: &mut Context<'_>, home: Name) -> Outcome {
    let database = context.require(home)?;
    if !is_active(context.seen, database) {
        let leader = context.seen.leader().unwrap_or(database);
        return Err(Reason::NotServing(leader.name).run(failover_to(leader)));
    }
    // Somebody may have promoted the silent region during an outage of `home`, and `home` cannot
    // know that.
    if let Some(silent) = context.seen.silent().next() {
        return Err(Reason::MayHaveNewestData(silent).advise(Advice::Repair(silent)));
    }
    context.lease(database)?;
    // Otherwise, `home` would keep every mutation for the deleted standby until its disks are full.
    context.once(home, Action::RemoveStandbys);
    Ok(())
}
