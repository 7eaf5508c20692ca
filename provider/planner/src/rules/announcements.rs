//! Tells the workloads how large each worker pool is, and which of its nodes leave for good.
//!
//! Each rule passes while the announcement cannot be read or written. No worker is deleted then
//! either, because that step waits for the workloads and needs space in etcd.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow::{Break, Continue};

use holds::Pool;

use super::guards::Rule;
use crate::departures::group_key;
use crate::observation::Holds;
use crate::spec::PoolName;
use crate::step::Step;
use crate::view::View;

type Pools = BTreeMap<String, Pool>;

fn writable<'a>(view: &View<'a>) -> Option<&'a Holds> {
    let observed = view.observed;
    observed.holds.as_ref().filter(|_| !observed.is_etcd_full)
}

/// Changes the announced pools, and announces the result if it differs.
fn announce(view: &View<'_>, change: impl FnOnce(&mut Pools)) -> Rule {
    let Some(holds) = writable(view) else {
        return Continue(());
    };
    let current = holds.announcement.as_ref().map(|current| &current.pools);
    let mut pools = current.cloned().unwrap_or_default();
    change(&mut pools);
    if current == Some(&pools) {
        Continue(())
    } else {
        Break(Ok(Step::Announce(pools)))
    }
}

fn specified_size(view: &View<'_>, pool: &str) -> u32 {
    let named = view.spec.pools.get(&PoolName::Workers(pool.to_owned()));
    let groups = view.spec.group_pools.get(pool).into_iter();
    let minima = groups.flat_map(|pool| pool.zones.values());
    count(named.map_or(0, |pool| pool.indexes.len())) + minima.map(|zone| zone.min).sum::<u32>()
}

fn count(items: usize) -> u32 {
    u32::try_from(items).unwrap_or(u32::MAX)
}

/// Takes back the announced departures of machines and groups that stay after all.
///
/// Otherwise, a holder would keep emptying them during all other steps. For example, a pool shrinks
/// from four nodes to three, the apply is killed, and the user sets five instead. The pool is
/// announced with four nodes at once, and with five when the fifth is ready.
pub(super) fn withdraw(view: &View<'_>) -> Rule {
    if writable(view).is_none_or(|holds| holds.announcement.is_none()) {
        return Continue(());
    }
    announce(view, |pools| {
        for (name, pool) in pools
            .iter_mut()
            .filter(|(_, pool)| !pool.leaving.is_empty())
        {
            let departures = view.departures(name);
            let machines = view.all().map(|machine| machine.id.0.clone());
            let own = || {
                view.observed
                    .groups
                    .iter()
                    .filter(|group| group.pool == *name)
            };
            // A deleted group that comes back has its old key, and must not have its old release.
            let specified = view.spec.group_pools.get(name).into_iter();
            let zones = own().map(|group| &group.zone);
            let zones = zones.chain(specified.flat_map(|pool| pool.zones.keys()));
            let groups = zones.map(|zone| group_key(name, zone));
            let existing: BTreeSet<String> = machines.chain(groups).collect();
            let stays = |key: &String| existing.contains(key) && !departures.contains_key(key);
            let withdrawn = pool.leaving.extract_if(.., |key, _| stays(key)).count();
            if withdrawn == 0 {
                continue;
            }
            pool.size = if view.spec.group_pools.contains_key(name) {
                let nodes = own().map(|group| group.nodes.len()).sum();
                specified_size(view, name).min(count(nodes))
            } else {
                // A machine that was to move to another zone has never lowered the size.
                let nodes: BTreeSet<_> = (view.all())
                    .filter(|machine| !pool.leaving.contains_key(&machine.id.0))
                    .map(|machine| &machine.node)
                    .chain(view.lost())
                    .filter(|node| matches!(&node.pool, PoolName::Workers(own) if own == name))
                    .collect();
                count(nodes.len()).min(pool.size.saturating_add(count(withdrawn)))
            };
        }
    })
}

/// Announces all departures from a pool, just before the first of them.
///
/// An earlier announcement would let a holder move data while other nodes reboot, or before the new
/// nodes exist. Machines that are gone stay listed, because each new announcement voids the releases.
pub(super) fn precede(view: &View<'_>, step: &Step) -> Rule {
    let Some((name, _)) = writable(view).and_then(|_| view.taken_by(step)) else {
        return Continue(());
    };
    announce(view, |pools| {
        let leaving = view.departures(&name);
        let size = specified_size(view, &name);
        let pool = pools.entry(name).or_default();
        let is_listed = |(key, departure)| pool.leaving.get(key) == Some(departure);
        if pool.size != size || !leaving.iter().all(is_listed) {
            *pool = Pool { size, leaving };
        }
    })
}

/// Announces the specified sizes, once the new nodes are ready and the old ones are gone.
pub(super) fn conclude(view: &View<'_>) -> Rule {
    // Nobody waits for the first announcement of a cluster without holds, so it is no reason for an
    // update of its own.
    let is_unused = |holds: &Holds| holds.announcement.is_none() && holds.holders.is_empty();
    if !view.observed.has_leftovers && writable(view).is_none_or(is_unused) {
        return Continue(());
    }
    announce(view, |pools| {
        let named = view.worker_pools().map(|(name, _)| name.to_string());
        let names = named.chain(view.spec.group_pools.keys().cloned());
        let entry = |name: String| {
            let size = specified_size(view, &name);
            let leaving = BTreeMap::new();
            (name, Pool { size, leaving })
        };
        *pools = names.map(entry).collect();
    })
}
