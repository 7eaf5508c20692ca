//! The machines that the state knows by their IDs.
//!
//! Clouds list the machines of a cluster by their tags, which anyone can change. Without this
//! list, a running node would look lost, or like another node.

use std::collections::BTreeMap;

use clouds::MachineRole;
use clouds::tags::{self, Tags};
use clouds::{Cloud, Machine, Result};
use planner::listed::InventoryEntry;
use serde::{Deserialize, Serialize};

use crate::cluster::access::listed::entry_in;
use crate::cluster::access::machines::CHANGING_TAGS;

/// The provider's tags by the ID of the machine.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct KnownMachines(BTreeMap<String, Tags>);

/// The machines of a cluster, with the tags that they should have.
pub(crate) struct Recognized {
    pub(crate) all: Vec<Machine>,
    /// Those that have other tags in the cloud.
    pub(crate) retagged: Vec<Machine>,
}

fn can_change(key: &str) -> bool {
    CHANGING_TAGS.contains(&key) || !key.starts_with(tags::PREFIX)
}

/// Returns the tags that a machine should have. For those that an apply changes, the cloud's value
/// counts, because the state of a killed apply is outdated.
fn corrected(actual: &Tags, recorded: &Tags) -> Tags {
    let changing = actual
        .clone()
        .into_iter()
        .filter(|(key, _)| can_change(key));
    recorded.clone().into_iter().chain(changing).collect()
}

impl KnownMachines {
    pub(crate) fn of(machines: &[Machine]) -> Self {
        let entry = |machine: &Machine| (machine.id.clone(), tags::of_provider(&machine.tags));
        Self(machines.iter().map(entry).collect())
    }

    /// Returns the entries of listed machines, each with its tags.
    pub(crate) fn listed(&self) -> Vec<(InventoryEntry, &Tags)> {
        let entry = |id: &str, tags: &Tags| {
            let role = MachineRole::from_name(tags.get(tags::ROLE)?)?;
            let index = tags.get(tags::INDEX)?.parse().ok()?;
            entry_in(
                id,
                clouds::machine_name(role, tags.get(tags::POOL)?, index),
                tags,
            )
        };
        self.0
            .iter()
            .filter_map(|(id, tags)| Some((entry(id, tags)?, tags)))
            .collect()
    }

    pub(crate) fn tags_mut(&mut self, id: &str) -> Option<&mut Tags> {
        self.0.get_mut(id)
    }

    /// Lists the machines of a cluster, and looks up the known ones that are missing or differ.
    pub(crate) async fn recognize(&self, cloud: &dyn Cloud, anchor_id: &str) -> Result<Recognized> {
        let listed = cloud.machines(anchor_id).await?.into_iter();
        let mut listed: BTreeMap<_, _> = listed
            .map(|machine| (machine.id.clone(), machine))
            .collect();
        let mut retagged = Vec::new();
        for (id, recorded) in &self.0 {
            if listed
                .get(id)
                .is_some_and(|machine| machine.tags == corrected(&machine.tags, recorded))
            {
                continue;
            }
            let mut identity = recorded.clone();
            identity.retain(|key, _| !can_change(key));
            if let Some(mut machine) = cloud.find_machine(anchor_id, id, &identity).await? {
                machine.tags = corrected(&machine.tags, recorded);
                listed.insert(id.clone(), machine.clone());
                retagged.push(machine);
            }
        }
        let mut all: Vec<Machine> = listed.into_values().collect();
        all.sort_by(|a, b| (a.role, &a.pool, a.index).cmp(&(b.role, &b.pool, b.index)));
        Ok(Recognized { all, retagged })
    }

    /// Restores the tags of the known machines, and returns all machines of the cluster.
    pub(crate) async fn restore(&self, cloud: &dyn Cloud, anchor_id: &str) -> Result<Vec<Machine>> {
        let Recognized { all, retagged } = self.recognize(cloud, anchor_id).await?;
        for machine in &retagged {
            cloud.restore_machine(anchor_id, machine).await?;
        }
        Ok(all)
    }
}
