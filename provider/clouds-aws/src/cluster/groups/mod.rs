//! Groups: Auto Scaling groups in one zone, each with a launch template of the same name.
//!
//! `state` reads them, `apply` and `template` create and update them, and `remove` detaches
//! instances and deletes groups. A tag on the anchor says whether a cluster has groups, so that
//! other clusters need neither calls nor permissions for Auto Scaling.

mod activities;
mod apply;
mod group_tags;
mod remove;
mod state;
mod template;

use std::collections::BTreeSet;

use clouds::{
    ClusterRef, Group, GroupApi, GroupSpec, Groups, LaunchFailure, NodeTemplate, Replacement,
    Result, RootDisk,
};
use clouds_macros::async_trait;
use zeroize::Zeroizing;

pub(super) use self::remove::delete_all;
pub(super) use self::state::{drift, instance_ids, launched_in, list};
use crate::client::Aws;
use crate::failure::Failure;
use crate::inventory::{CACHED, FRESH};
use crate::naming;

/// The process that moves instances between zones.
const ZONE_REBALANCING: &str = "AZRebalance";

/// Returns the name of a group and of its launch template. Both are unique in the account and
/// region, and can have 128 characters.
fn group_name(anchor_id: &str, cluster: &str, pool: &str, zone: &str) -> String {
    format!(
        "inferadb-{cluster}-{pool}-{zone}-{}",
        naming::digest(&["group", anchor_id, pool, zone], 10)
    )
}

/// Returns whether Auto Scaling has refused a call with one of these texts. Most of its errors have
/// the same code.
fn is_refused_with(failure: &Failure, texts: &[&str]) -> bool {
    failure.is(&["ValidationError"]) && texts.iter().any(|text| failure.message.contains(text))
}

#[async_trait]
impl GroupApi for Aws {
    async fn list_groups(&self, cluster_anchor_id: &str) -> Result<Groups> {
        list(self, cluster_anchor_id, CACHED).await
    }

    async fn current_groups(&self, cluster_anchor_id: &str) -> Result<Groups> {
        list(self, cluster_anchor_id, FRESH).await
    }

    fn check_node_template(
        &self,
        template: &NodeTemplate,
        user_tags: usize,
    ) -> std::result::Result<(), String> {
        group_tags::check(template, user_tags)
    }

    async fn apply_group(&self, cluster: &ClusterRef, spec: &GroupSpec) -> Result<()> {
        Box::pin(apply::apply(self, cluster, spec)).await
    }

    async fn group_template(&self, group: &Group) -> Result<(Zeroizing<Vec<u8>>, RootDisk)> {
        template::read(self, &group.id).await
    }

    async fn launch_failure(&self, group: &Group) -> Result<Option<LaunchFailure>> {
        activities::launch_failure(self, &group.id).await
    }

    async fn detach_machines(
        &self,
        group: &Group,
        machine_ids: &[String],
        replacement: Replacement,
    ) -> Result<()> {
        remove::detach(self, &group.id, machine_ids, replacement).await
    }

    async fn attach_machine(&self, group: &Group, machine_id: &str) -> Result<()> {
        remove::attach(self, group, machine_id).await
    }

    async fn close_group(&self, group: &Group) -> Result<()> {
        remove::close(self, group).await
    }

    async fn delete_groups_except(
        &self,
        cluster: &ClusterRef,
        kept: &BTreeSet<(String, String)>,
    ) -> Result<()> {
        remove::delete_except(self, cluster, kept).await
    }
}
