//! Listed machines that keep their data with another name, address or UUID.
//!
//! A plan sees the cluster as if the moves had happened, and the apply records them before its first
//! step. After a kill, the state restores the former entries, and the next apply moves them again.

use std::borrow::Cow;

use clouds::tags::{self, ADDRESS, Tags};
use clouds::{Cloud, Machine, MachineRole};
use futures_util::future::join_all;
use planner::listed::{
    Answer, InventoryEntry, Place, Presence, Reassignment, Stage, reassignments,
};
use tf_provider::{Diagnostic, Diagnostics, PlanContext};

use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::listed::{UUID_TAG, WAITS_AT_TAG, ask, entry_of, tag};
use crate::cluster::execute::reset::collect;
use crate::cluster::model::{ClusterModel, ListedBlock};
use crate::cluster::spec::cluster::Spec;
use crate::cluster::state::known_machines::KnownMachines;
use crate::cluster::state::private::ClusterPrivate;
use crate::diagnostics;
use crate::provider_data::ProviderData;

/// Returns the entries that get another name or UUID. A node that is given up gets neither.
pub(super) fn find(plan: &ClusterModel, known: &KnownMachines) -> Vec<Reassignment> {
    let of_block = |block: ListedBlock<'_>| {
        Some(Place {
            node: block.node?,
            is_control_plane: block.role == MachineRole::ControlPlane,
            address: block.machine.address.known().cloned(),
            uuid: block.machine.uuid.as_str().map(str::to_lowercase),
        })
    };
    let of_entry = |(entry, tags): (InventoryEntry, &Tags)| {
        let place = Place {
            node: entry.node.clone(),
            is_control_plane: tag(tags, tags::ROLE) == Some(MachineRole::ControlPlane.as_str()),
            address: tags.get(ADDRESS).cloned(),
            uuid: Some(entry.uuid.clone()),
        };
        (entry, place)
    };
    let blocks: Vec<_> = plan
        .machine_blocks()
        .into_iter()
        .filter_map(of_block)
        .collect();
    let mut entries: Vec<_> = known.listed().into_iter().map(of_entry).collect();
    let given_up = plan.given_up_nodes();
    entries.retain(|(entry, _)| !given_up.contains(&entry.node));
    reassignments(&blocks, &entries)
}

fn retag(tags: &mut Tags, (pool, index): (&str, u32), uuid: &str) {
    tags.insert(tags::POOL.to_owned(), pool.to_owned());
    tags.insert(tags::INDEX.to_owned(), index.to_string());
    tags.insert(UUID_TAG.to_owned(), uuid.to_owned());
}

/// Returns the private state as it is after the moves.
pub(super) fn plan<'p>(
    cx: &PlanContext<ProviderData>,
    mut private: Cow<'p, ClusterPrivate>,
    plan: &ClusterModel,
) -> Cow<'p, ClusterPrivate> {
    let blocks = plan.machine_blocks();
    let mut lines = Vec::new();
    for Reassignment { id, node, uuid } in find(plan, &private.machines) {
        let block = blocks.iter().find(|it| it.node.as_ref() == Some(&node));
        let Some((block, place)) = block.and_then(|it| Some((it, it.pool.zip(it.index)?))) else {
            continue;
        };
        let ClusterPrivate {
            facts, machines, ..
        } = private.to_mut();
        let mut all = facts.iter_mut().flat_map(|facts| &mut facts.machines);
        if let Some(facts) = all.find(|it| it.id == id.0) {
            // The refresh has asked at this address already. Later checks refuse the block.
            let is_other = |answer: &Answer| *answer != Answer::Member(uuid.clone());
            if facts.tags.get(ADDRESS) == block.machine.address.known()
                && facts.answer.as_ref().is_some_and(is_other)
            {
                continue;
            }
            facts.pool = facts.pool.as_ref().map(|_| place.0.to_owned());
            facts.index = place.1;
            facts.tags.insert(UUID_TAG.to_owned(), uuid.clone());
        }
        if let Some(tags) = machines.tags_mut(&id.0) {
            retag(tags, place, &uuid);
        }
        lines.push(format!("- {node}: machine {uuid}"));
    }
    if !lines.is_empty() {
        let summary = format!(
            "Nodes of cluster `{}` get another name or UUID",
            plan.name.display()
        );
        cx.warn(Diagnostic::warning(summary).detail(format!(
            "They keep their data, and their names in Kubernetes.\n{}",
            lines.join("\n")
        )));
    }
    private
}

/// Records the new names, addresses and UUIDs, if each of these machines proves to be a member at
/// its address. Returns the machines that have changed.
pub(super) async fn apply(
    (cloud, anchor_id): (&dyn Cloud, &str),
    spec: &Spec,
    keyring: &Keyring,
    machines: &[Machine],
    reassignments: &[Reassignment],
) -> Result<Vec<Machine>, Diagnostics> {
    let moved = |before: &Machine| {
        let reassignment = reassignments.iter().find(|it| it.id.0 == before.id);
        let name = reassignment.map_or_else(|| before.name(), |it| it.node.clone());
        let node = spec.nodes.get(&name)?;
        let listed = node.listed.as_ref()?;
        let mut machine = before.clone();
        if let Some(reassignment) = reassignment {
            machine.pool.clone_from(&node.pool);
            machine.index = node.index;
            retag(
                &mut machine.tags,
                (&node.pool, node.index),
                &reassignment.uuid,
            );
        }
        machine
            .tags
            .insert(ADDRESS.to_owned(), listed.address.to_string());
        let needs_proof = machine.tags != before.tags;
        let waits_at = listed.waits_elsewhere();
        if tag(&machine.tags, WAITS_AT_TAG) != waits_at.as_deref() {
            machine
                .tags
                .insert(WAITS_AT_TAG.to_owned(), waits_at.unwrap_or_default());
        }
        let entry = entry_of(&machine).filter(|_| machine.tags != before.tags)?;
        // Before its first config, the installation checks the machine.
        let needs_proof = needs_proof && entry.stage != Stage::Claimed;
        Some((machine, listed, needs_proof.then_some(entry)))
    };
    let moved: Vec<_> = machines.iter().filter_map(moved).collect();
    if moved.is_empty() {
        return Ok(Vec::new());
    }
    let (talos, _) = &keyring.connect(&spec.input.cluster.endpoint)?;
    let mut checks = Vec::new();
    for (machine, listed, entry) in &moved {
        let Some(entry) = entry else { continue };
        checks.push(async move {
            let client = talos.node(&listed.address.to_string());
            let (answer, cause) = ask(&client, entry, &machine.tags).await;
            if entry.presence(&answer) == Presence::Responds {
                return Ok(());
            }
            Err(Diagnostic::error(format!(
                "Node `{}` is not at `{}`",
                entry.node, listed.address
            ))
            .detail(format!(
                "There, {cause}. No machine was changed. Correct `address`. If the machine \
                 there is another node, give its block an unused `index`. To use a new machine, give \
                 it an unused `index` too, which resets the former machine."
            ))
            .at(listed.path.clone().attribute("address"))
            .into())
        });
    }
    collect(join_all(checks).await)?;
    for (machine, ..) in &moved {
        let written = cloud.restore_machine(anchor_id, machine).await;
        written.map_err(|error| diagnostics::apply_error("Cannot write the inventory", &error))?;
    }
    Ok(moved.into_iter().map(|(machine, ..)| machine).collect())
}
