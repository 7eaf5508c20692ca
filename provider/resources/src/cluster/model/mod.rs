//! The schema of `inferadb_cluster`.

mod cloud_blocks;
mod cluster;
mod firewall;
#[cfg(test)]
pub(crate) mod fixture;
mod groups;
mod health_checks;
mod images;
mod listed;
mod machine_blocks;
mod node;
pub(crate) mod patch_blocks;
mod pools;
mod rollout;
mod snapshots;
mod stored;
mod validators;

pub(crate) use self::cluster::{ClusterModel, parse_region_id};
pub(crate) use self::firewall::{firewall_rules, firewall_rules_value};
pub(crate) use self::groups::{Autoscaling, Spot};
pub(crate) use self::health_checks::HealthCheck;
pub(crate) use self::images::ImageChoice;
pub(crate) use self::listed::{InstallDisk, MachineBlock, MetalCluster};
pub(crate) use self::machine_blocks::ListedBlock;
pub(crate) use self::node::{Node, node_state, pool_value};
pub(crate) use self::pools::{ControlPlane, WorkerPool};
pub(crate) use self::rollout::Rollout;
pub(crate) use self::snapshots::RestoreFrom;
pub(crate) use self::validators::VERSION_PLACEHOLDER;
