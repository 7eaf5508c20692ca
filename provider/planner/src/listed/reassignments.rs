//! Machines that stay in the cluster with another name or another UUID.

use super::inventory::{InventoryEntry, Stage};
use crate::identity::MachineId;

/// What a block or an entry says about where a machine is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The name of its node.
    pub node: String,
    /// Whether it runs etcd. No machine changes that without a reset.
    pub is_control_plane: bool,
    /// `None` while it is unknown.
    pub address: Option<String>,
    /// `None` if the block does not set it.
    pub uuid: Option<String>,
}

/// What an entry becomes. Before it does, a machine with this UUID must respond at the node's
/// address with the cluster's certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reassignment {
    /// The ID of the entry.
    pub id: MachineId,
    /// The name of its node.
    pub node: String,
    /// Its UUID.
    pub uuid: String,
}

/// Finds the entries whose block has another name or UUID.
///
/// A new name takes over an entry that would otherwise be reset: the entry with the block's UUID,
/// or else the entry at the block's address. So a reassignment can only prevent an erasure. For
/// example, the user renames the pool `general` to `apps`. By the names alone, general-0 has left
/// and apps-0 is new, so the apply would reset a machine that the user wants to keep.
pub fn reassignments(blocks: &[Place], entries: &[(InventoryEntry, Place)]) -> Vec<Reassignment> {
    let mut free: Vec<_> = entries
        .iter()
        .filter(|(entry, _)| blocks.iter().all(|block| block.node != entry.node))
        .collect();
    let mut result = Vec::new();
    // Blocks with a UUID choose first, so that no other block takes their entry by its address.
    let mut blocks: Vec<&Place> = blocks.iter().collect();
    blocks.sort_by_key(|block| block.uuid.is_none());
    for block in blocks {
        let own = entries.iter().find(|(entry, _)| entry.node == block.node);
        let with_uuid = entries
            .iter()
            .find(|(entry, _)| Some(&entry.uuid) == block.uuid.as_ref());
        let found = own.or_else(|| {
            let position = free.iter().position(|(entry, place)| {
                let is_same = match with_uuid {
                    Some((other, _)) => other.id == entry.id,
                    None => block.address.is_some() && place.address == block.address,
                };
                is_same && place.is_control_plane == block.is_control_plane
            })?;
            Some(free.swap_remove(position))
        });
        let Some((entry, _)) = found.filter(|(entry, _)| entry.stage == Stage::Known) else {
            continue;
        };
        // A new UUID means that the hardware has changed, for example the mainboard. But a UUID
        // that another entry has is a mistake in the block, and is not taken over.
        let uuid = block.uuid.as_ref().filter(|_| with_uuid.is_none());
        if uuid.is_some() || entry.node != block.node {
            result.push(Reassignment {
                id: entry.id.clone(),
                node: block.node.clone(),
                uuid: uuid.unwrap_or(&entry.uuid).clone(),
            });
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes `NODE ADDRESS UUID`, with `-` for what is missing.
    fn place(text: &str) -> Place {
        let mut words = text.split(' ').map(|it| (it != "-").then(|| it.to_owned()));
        let node = words.next().flatten().unwrap();
        Place {
            is_control_plane: node.starts_with("control-plane"),
            node,
            address: words.next().flatten(),
            uuid: words.next().flatten(),
        }
    }

    fn of(blocks: &[&str], stage: Stage) -> Vec<String> {
        let entries = ["a-0 .1 x", "a-1 .2 y"].map(place).map(|place| {
            let entry = InventoryEntry {
                id: MachineId(place.node.clone()),
                node: place.node.clone(),
                uuid: place.uuid.clone().unwrap(),
                stage,
            };
            (entry, place)
        });
        let blocks: Vec<Place> = blocks.iter().copied().map(place).collect();
        let all = reassignments(&blocks, &entries).into_iter();
        all.map(|it| format!("{} is {} {}", it.id.0, it.node, it.uuid))
            .collect()
    }

    #[test]
    fn a_member_keeps_its_entry() {
        for (blocks, expected) in [
            (
                ["b-0 .1 -", "b-1 .2 -"],
                &["a-0 is b-0 x", "a-1 is b-1 y"][..],
            ),
            (["b-0 .9 x", "a-1 .2 y"], &["a-0 is b-0 x"]),
            (["b-0 - x", "a-1 .2 y"], &["a-0 is b-0 x"]),
            (["a-0 .1 z", "a-1 .2 y"], &["a-0 is a-0 z"]),
            (["b-0 .1 -", "b-1 .9 x"], &["a-0 is b-1 x"]),
        ] {
            assert_eq!(of(&blocks, Stage::Known), expected, "{blocks:?}");
            assert_eq!(of(&blocks, Stage::Claimed), [""; 0], "{blocks:?}");
            assert_eq!(of(&blocks, Stage::Resetting), [""; 0], "{blocks:?}");
        }
    }

    #[test]
    fn no_other_machine_gets_it() {
        for blocks in [
            ["b-0 .9 -", "a-1 .2 -"],
            ["b-0 - -", "a-1 .2 -"],
            ["control-plane-0 .1 x", "a-1 .2 -"],
            ["a-0 .1 y", "a-1 .2 -"],
            ["b-0 .1 y", "a-1 .2 -"],
        ] {
            assert_eq!(of(&blocks, Stage::Known), [""; 0], "{blocks:?}");
        }
    }
}
