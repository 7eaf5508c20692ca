//! One module for each kind of step. A step does one thing, and the planner decides when.
//! `controller`, `disruption`, `node_names` and `reachability` have what several steps share.

pub(crate) mod addons;
pub(crate) mod bootstrap;
pub(crate) mod change_disk;
pub(crate) mod clean_up;
pub(crate) mod configure;
pub(crate) mod create_machines;
mod disruption;
pub(crate) mod groups;
pub(crate) mod install;
pub(crate) mod integration;
pub(crate) mod listed;
pub(crate) mod load_balancers;
pub(crate) mod network;
pub(crate) mod rebuild;
pub(crate) mod remove;
pub(crate) mod restore_etcd;
pub(crate) mod snapshot;
pub(crate) mod upgrade_kubernetes;
pub(crate) mod upgrade_talos;
pub(crate) mod verify;
mod volumes;

mod controller;
mod node_names;
mod reachability;
mod temporary_config;
