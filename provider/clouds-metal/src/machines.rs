//! The entries of machines. Each is only its tags, so that a state can restore it.

use clouds::metal::REGION;
use clouds::tags::{self, Tags};
use clouds::{
    ClusterRef, Error, Image, Machine, MachineApi, MachineRole, MachineSpec, MachineStatus,
    MachineType, Result,
};
use clouds_macros::async_trait;

use crate::cluster::ClusterEntry;
use crate::{Metal, unsupported};

/// Returns `None` if a tag is missing.
fn machine(id: &str, tags: &Tags) -> Option<Machine> {
    let address = tags.get(tags::ADDRESS)?;
    Some(Machine {
        id: id.to_owned(),
        role: MachineRole::from_name(tags.get(tags::ROLE)?)?,
        pool: tags.get(tags::POOL).cloned().unwrap_or_default(),
        index: tags.get(tags::INDEX)?.parse().ok()?,
        machine_type: String::new(),
        zone: REGION.to_owned(),
        // The inventory does not know whether it runs.
        status: MachineStatus::Running,
        private_ip: Some(address.parse().ok()?),
        public_ip: None,
        talos_address: Some(address.clone()),
        image_id: String::new(),
        bundle_fingerprint: tags.get(tags::BUNDLE)?.clone(),
        tags: tags.clone(),
    })
}

/// Fails for a damaged entry, because leaving it out would make its machine look new.
fn require(id: &str, tags: &Tags) -> Result<Machine> {
    machine(id, tags).ok_or_else(|| Error::Failed {
        operation: "decoding",
        object: format!("the entry of machine `{id}`"),
        message: "it lacks a tag. Restore the cluster's file, or move it away".to_owned(),
    })
}

fn machines_of(entry: &ClusterEntry) -> Result<Vec<Machine>> {
    entry
        .machines
        .iter()
        .map(|(id, tags)| require(id, tags))
        .collect()
}

/// The ID of a machine starts with that of its cluster.
fn cluster_of(machine_id: &str) -> &str {
    machine_id
        .rsplit_once('/')
        .map_or(machine_id, |(cluster, _)| cluster)
}

#[async_trait]
impl MachineApi for Metal {
    /// Listed machines have no types.
    async fn machine_type(&self, _: &str) -> Result<Option<MachineType>> {
        Ok(None)
    }

    async fn image(&self, _: &str, _: &str, _: Option<&str>) -> Result<Image> {
        Err(unsupported("an image"))
    }

    async fn machines(&self, cluster_anchor_id: &str) -> Result<Vec<Machine>> {
        let entry = self.store.read::<ClusterEntry>(cluster_anchor_id).await?;
        let mut machines = entry.as_ref().map_or(Ok(Vec::new()), machines_of)?;
        machines.sort_by(|a, b| (a.role, &a.pool, a.index).cmp(&(b.role, &b.pool, b.index)));
        Ok(machines)
    }

    /// A machine exists until the inventory says that it was removed.
    async fn find_machine(
        &self,
        cluster_anchor_id: &str,
        machine_id: &str,
        tags: &Tags,
    ) -> Result<Option<Machine>> {
        let entry = self.store.read::<ClusterEntry>(cluster_anchor_id).await?;
        let Some(mut entry) = entry.filter(|it| !it.removed.contains(machine_id)) else {
            return Ok(None);
        };
        let mut all = entry.machines.remove(machine_id).unwrap_or_default();
        all.extend(tags.clone());
        Ok(machine(machine_id, &all))
    }

    async fn restore_machine(&self, cluster_anchor_id: &str, machine: &Machine) -> Result<()> {
        let restore = |entry: &mut ClusterEntry| {
            entry
                .machines
                .insert(machine.id.clone(), machine.tags.clone());
            Ok(())
        };
        self.store.update(cluster_anchor_id, restore).await
    }

    async fn create_machine(&self, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Machine> {
        let mut all = tags::of_provider(&spec.tags);
        let identity = [
            (tags::ROLE, spec.role.as_str().to_owned()),
            (tags::POOL, spec.pool.clone()),
            (tags::INDEX, spec.index.to_string()),
            (tags::BUNDLE, spec.bundle_fingerprint.clone()),
        ];
        all.extend(identity.map(|(key, value)| (key.to_owned(), value)));
        let id = format!("{}/{:016x}", cluster.anchor_id, rand::random::<u64>());
        let create = |entry: &mut ClusterEntry| {
            let mut machines = machines_of(entry)?.into_iter();
            if let Some(existing) = machines.find(|it| it.name() == spec.name()) {
                return Ok(existing);
            }
            let machine = require(&id, &all)?;
            entry.machines.insert(id, all);
            Ok(machine)
        };
        self.store.update(&cluster.anchor_id, create).await
    }

    async fn tag_machine(&self, machine_id: &str, key: &str, value: &str) -> Result<()> {
        let tag = |entry: &mut ClusterEntry| {
            let tags = entry
                .machines
                .get_mut(machine_id)
                .ok_or_else(|| Error::NotFound {
                    object: format!("the entry of machine `{machine_id}`"),
                    message: "somebody has deleted it. Plan again".to_owned(),
                })?;
            tags.insert(key.to_owned(), value.to_owned());
            Ok(())
        };
        self.store.update(cluster_of(machine_id), tag).await
    }

    async fn terminate_machines(&self, machine_ids: &[String]) -> Result<()> {
        for id in machine_ids {
            let remove = |entry: &mut ClusterEntry| {
                entry.machines.remove(id);
                entry.removed.insert(id.clone());
                Ok(())
            };
            self.store.update(cluster_of(id), remove).await?;
        }
        Ok(())
    }
}
