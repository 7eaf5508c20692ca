//! Takes back a roll that has stopped halfway.

use clouds::GroupMachine;
use tf_provider::Diagnostics;

use super::pool::PoolGroups;
use crate::cluster::access::machines::launched_node;
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::spec::groups::is_outdated;
use crate::cluster::spec::machine_config::ZONE_LABEL;
use crate::diagnostics;

impl PoolGroups<'_> {
    /// Returns detached machines to their groups if they fit the spec again. Otherwise, whatever
    /// has blocked their drain would also block the previous configuration.
    pub(crate) async fn reattach(&self, pool: &str) -> Result<(), Diagnostics> {
        let nodes = self
            .operation
            .list_kubernetes_nodes()
            .await
            .map_err(lifecycle_error)?;
        let mut groups = self.run.groups().await?;
        for spec in &self.specs {
            let zone = &spec.machine.zone;
            let Some(group) = groups
                .groups
                .iter_mut()
                .find(|it| it.pool == pool && it.zone == *zone)
            else {
                continue;
            };
            let fits = |machine: &GroupMachine| {
                machine.pool == pool && !is_outdated(machine, &spec.revision, &spec.machine_types)
            };
            let current = group
                .machines
                .iter()
                .filter(|machine| fits(machine))
                .count();
            // Only ready nodes of this zone return, and no more than the group's maximum allows.
            let returning: Vec<_> = groups
                .detached
                .iter()
                .filter_map(|machine| Some((machine, launched_node(machine, &nodes)?)))
                .filter(|(machine, node)| {
                    fits(machine) && node.ready && node.labels.get(ZONE_LABEL) == Some(zone)
                })
                .take((spec.size.max as usize).saturating_sub(current))
                .collect();
            for (machine, node) in returning {
                // Uncordon before attaching. After a kill in between, no later apply would uncordon
                // a member of a group.
                self.operation
                    .uncordon(&node.name)
                    .await
                    .map_err(lifecycle_error)?;
                let summary = format!("Cannot return instance `{}` to pool `{pool}`", machine.id);
                let attached = self
                    .run
                    .group_api()?
                    .attach_machine(group, &machine.id)
                    .await;
                attached.map_err(|error| diagnostics::apply_error(&summary, &error))?;
                group.desired += 1;
            }
        }
        Ok(())
    }
}
