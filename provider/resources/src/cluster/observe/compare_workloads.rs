//! Compares volumes and disruption budgets with a spec.

use std::collections::{BTreeMap, BTreeSet};

use planner::{Affinity, Budget, Host, MachineId, PoolName, Trust, Volume, Workloads};
use talos::kubernetes::VolumeNodes;
use tf_provider::Diagnostics;

use super::facts::Facts;
use super::volumes::{Places, Templates};
use super::workloads::{HostFacts, WorkloadFacts};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::spec::cluster::Spec;

/// Returns the revisions that the nodes of a pool's groups can have without being outdated.
pub(super) fn revisions(
    spec: &Spec,
    keyring: &Keyring,
    pool: &str,
) -> Result<BTreeMap<String, Trust>, Diagnostics> {
    let Some(desired) = spec.groups.get(pool) else {
        return Ok(BTreeMap::new());
    };
    let configs = spec.configs(&keyring.bundle);
    [Trust::OldAndNew, Trust::NewAndOld]
        .into_iter()
        .filter(|_| keyring.is_rotating())
        .chain([Trust::New])
        .map(|trust| Ok((spec.revision(&configs, &desired.node, trust)?, trust)))
        .collect()
}

fn hosts<'a>(
    spec: &Spec,
    keyring: &Keyring,
    facts: &'a WorkloadFacts,
) -> Result<BTreeMap<&'a String, Host>, Diagnostics> {
    let mut hosts = BTreeMap::new();
    for (name, host) in &facts.hosts {
        let host = match host {
            HostFacts::Named(id) => Host::Named(MachineId(id.clone())),
            HostFacts::Launched {
                pool,
                zone,
                revision,
                machine_type,
                is_detached,
            } => {
                let desired = spec.groups.get(pool);
                let can_stay = (!is_detached || spec.reattaches_machines())
                    && desired
                        .is_some_and(|it| it.machine_types(spec.cloud()).contains(machine_type));
                Host::Launched {
                    pool: pool.clone(),
                    zone: zone.clone(),
                    trust: revisions(spec, keyring, pool)?
                        .remove(revision)
                        .filter(|_| can_stay),
                }
            }
        };
        hosts.insert(name, host);
    }
    Ok(hosts)
}

/// Returns the volumes and budgets for the planner.
///
/// Leaves out the volumes that have no node now. No step is to blame for them, and they would block
/// every plan.
pub(super) fn workloads(
    spec: &Spec,
    prior: Option<&Spec>,
    keyring: &Keyring,
    facts: &Facts,
) -> Result<Workloads, Diagnostics> {
    let mut workloads = Workloads::default();
    let (Some(existing), Some(prior)) = (&facts.workloads, prior) else {
        return Ok(workloads);
    };
    let hosts = hosts(spec, keyring, existing)?;
    let find = |names: &BTreeSet<String>| -> BTreeSet<Host> {
        names
            .iter()
            .filter_map(|name| hosts.get(name))
            .cloned()
            .collect()
    };
    for (name, nodes) in &existing.objects.budgets {
        if !spec.unchecked_budgets.contains(name) {
            workloads.budgets.push(Budget {
                name: name.clone(),
                hosts: find(nodes),
            });
        }
    }
    if existing.objects.volumes.is_empty() {
        return Ok(workloads);
    }
    let before = Templates::of(prior, &keyring.bundle)?;
    let after = Templates::of(spec, &keyring.bundle)?;
    let occupied = occupied_places(facts);
    for (claim, usable) in &existing.objects.volumes {
        let affinity = match usable {
            VolumeNodes::Local(names) => Some(find(names))
                .filter(|it| !it.is_empty())
                .map(Affinity::Local),
            VolumeNodes::Workers(constraints) | VolumeNodes::All(constraints) => {
                let places = |templates: &Templates| {
                    let mut places = templates.places(&before, existing, constraints);
                    places.retain(|(pool, _)| {
                        *pool != PoolName::ControlPlane || matches!(usable, VolumeNodes::All(_))
                    });
                    places
                };
                (!places(&before).is_disjoint(&occupied)).then(|| Affinity::Pools(places(&after)))
            }
        };
        workloads.volumes.extend(affinity.map(|affinity| Volume {
            claim: claim.clone(),
            affinity,
            is_loss_accepted: spec.accepted_volume_loss(prior).contains(claim),
        }));
    }
    Ok(workloads)
}

/// Returns the places that have a machine, or a group that can launch one.
fn occupied_places(facts: &Facts) -> Places {
    let named = facts
        .machines
        .iter()
        .map(|machine| (machine.node().pool, &machine.zone));
    let groups = facts.groups.iter().filter(|group| group.max > 0);
    named
        .chain(groups.map(|group| (PoolName::Workers(group.pool.clone()), &group.zone)))
        .flat_map(|(pool, zone)| [(pool.clone(), None), (pool, Some(zone.clone()))])
        .collect()
}
