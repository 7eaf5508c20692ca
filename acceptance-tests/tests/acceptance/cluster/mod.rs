//! `inferadb_cluster`: its life cycle, and changes that keep its nodes.

mod accepted_cas;
mod addons;
mod changed_plans;
mod config_changes;
mod config_contract;
mod config_effects;
mod crashes;
mod data_sources;
mod disk_encryption;
mod disks;
mod endpoints;
mod etcd_snapshots;
mod extensions;
mod host_firewall;
mod image_uploads;
mod lifecycle;
mod network_access;
mod pool_versions;
mod restores;
mod revoked_cas;
pub(crate) mod snapshot_bucket;
mod user_volumes;
