//! `inferadb_cluster`: its life cycle, and changes that keep its nodes.

mod changed_plans;
mod config_changes;
mod data_sources;
mod disks;
mod etcd_snapshots;
mod extensions;
mod lifecycle;
mod network_access;
