//! Spot and autoscaling pools: a managed instance group in each zone.

mod apply;
pub(crate) mod policies;
mod state;

use std::collections::BTreeSet;

use clouds::ResourceKind::Cluster;
use clouds::{
    ClusterRef, Group, GroupApi, GroupSpec, Groups, LaunchFailure, NodeTemplate, Replacement,
    Result, RootDisk,
};
use clouds_macros::async_trait;
use google_cloud_compute_v1::model::{
    Instance, InstanceGroupManager, InstanceGroupManagersAbandonInstancesRequest,
};
use zeroize::Zeroizing;

pub(crate) use self::apply::delete_except;
use crate::anchors::{self, Anchor};
use crate::client::Gcp;
use crate::compute::{CACHED, FRESH, Kind, Location, change, last_segment, unsigned};
use crate::failure::if_exists;
use crate::machines::node;
use crate::machines::template::{USER_DATA, root_disk, value};

async fn manager(cloud: &Gcp, group: &Group) -> Result<InstanceGroupManager> {
    InstanceGroupManager::get(
        &cloud.compute,
        &Location::Zone(group.zone.clone()),
        &group.id,
    )
    .await
}

#[async_trait]
impl GroupApi for Gcp {
    async fn list_groups(&self, cluster_anchor_id: &str) -> Result<Groups> {
        state::list(self, cluster_anchor_id, CACHED).await
    }

    async fn current_groups(&self, cluster_anchor_id: &str) -> Result<Groups> {
        state::list(self, cluster_anchor_id, FRESH).await
    }

    /// Labels and taints are in the metadata of the template, so the limits of tags do not apply.
    fn check_node_template(&self, _: &NodeTemplate, _: usize) -> std::result::Result<(), String> {
        Ok(())
    }

    async fn apply_group(&self, cluster: &ClusterRef, spec: &GroupSpec) -> Result<()> {
        Box::pin(apply::apply(
            self,
            &anchors::require(self, Cluster, &cluster.anchor_id).await?,
            spec,
        ))
        .await
    }

    async fn group_template(&self, group: &Group) -> Result<(Zeroizing<Vec<u8>>, RootDisk)> {
        let template = state::template(self, &manager(self, group).await?).await?;
        let user_data = Zeroizing::new(
            value(template.metadata.as_ref(), USER_DATA)
                .unwrap_or_default()
                .into(),
        );
        let disk = template.disks.into_iter().next().unwrap_or_default();
        let content = disk.initialize_params.unwrap_or_default();
        Ok((
            user_data,
            root_disk(
                content.disk_size_gb,
                content.disk_type.as_ref(),
                disk.disk_encryption_key.as_ref(),
            ),
        ))
    }

    async fn launch_failure(&self, group: &Group) -> Result<Option<LaunchFailure>> {
        state::launch_failure(self, group).await
    }

    async fn detach_machines(
        &self,
        group: &Group,
        machine_ids: &[String],
        replacement: Replacement,
    ) -> Result<()> {
        let Group { id: name, zone, .. } = group;
        let mut paths = Vec::new();
        for member in state::members(self, zone, name).await? {
            let id = last_segment(member.instance.as_ref());
            // The tag first, so that the next apply finds the instance.
            if machine_ids.iter().any(|other| other == id)
                && !state::is_leaving(&member)
                && let Some(node) = node::find(self, id).await?
                && if_exists(node.set_tag(self, clouds::tags::DETACHED, id).await)?.is_some()
            {
                paths.push(self.compute.path::<Instance>(&node.location(), id));
            }
        }
        if paths.is_empty() {
            return Ok(());
        }
        // Abandoning always shrinks the group. It grows first, so that an interruption leaves too
        // many nodes and not too few.
        if replacement == Replacement::Launch {
            let size = unsigned(manager(self, group).await?.target_size);
            apply::resize(self, zone, name, size + unsigned(Some(paths.len()))).await?;
        }
        let body = InstanceGroupManagersAbandonInstancesRequest::new().set_instances(paths);
        change!(
            self.compute,
            "compute.instanceGroupManagers.update",
            name,
            InstanceGroupManagers
                .abandon_instances()
                .set_zone(zone)
                .set_instance_group_manager(name)
                .set_body(body)
        )
    }

    async fn attach_machine(&self, _: &Group, _: &str) -> Result<()> {
        Err(clouds::Error::Unsupported {
            feature: "Attaching an instance".to_owned(),
            message: "a managed instance group has only the instances that it creates".to_owned(),
        })
    }

    /// Only records in the anchor that the group is closed. The cluster autoscaler still uses a
    /// group for as long as one of its flags matches the name.
    async fn close_group(&self, group: &Group) -> Result<()> {
        let close = |anchor: &mut Anchor| {
            anchor
                .data
                .groups
                .entry(group.id.clone())
                .and_modify(|limits| {
                    limits.min = 0;
                    limits.autoscaled = false;
                });
        };
        let clusters = anchors::list(self, Cluster, CACHED).await?;
        let Some(cluster) = clusters
            .iter()
            .find(|it| it.data.groups.contains_key(&group.id))
        else {
            return Ok(());
        };
        cluster.update(self, &close).await.map(drop)
    }

    async fn delete_groups_except(
        &self,
        cluster: &ClusterRef,
        kept: &BTreeSet<(String, String)>,
    ) -> Result<()> {
        delete_except(
            self,
            &anchors::require(self, Cluster, &cluster.anchor_id).await?,
            kept,
        )
        .await
    }
}
