//! Tests of the provider with Terraform and OpenTofu, against the sandbox and Docker engines.
//!
//! `cluster` is a good start. `world` has the cloud of a test, `configuration` generates its Terraform configuration, and `assertions`
//! has the assertions that several tests share.

#![allow(
    clippy::assigning_clones,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stderr,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a failing test must panic, and should be easy to read"
)]

mod assertions;
mod backup;
mod changed_plans;
mod cloud_controller;
mod cloud_errors;
mod cloud_integration;
mod cluster;
mod command_output;
mod config_changes;
mod configuration;
mod copied_instances;
mod create_before_destroy;
mod credentials;
mod data_sources;
mod disks;
mod docker;
mod docker_host;
mod enable_integration;
mod etcd_snapshots;
mod existing_network;
mod extensions;
mod failover;
mod groups;
mod guides;
mod import;
mod interrupts;
mod invalid_config;
mod kills;
mod kubernetes_upgrade;
mod lost_state;
#[path = "../../../provider/talos/tests/machinery/mod.rs"]
mod machinery;
mod network_access;
mod node_replacement;
mod out_of_band_changes;
mod permissions;
mod private_topology;
mod provider_settings;
mod region;
mod repair;
mod resizing;
mod secrets;
mod shared_account;
mod short_lived_credentials;
mod signals;
mod talos_upgrade;
mod two_states;
mod upgrade_in_place;
mod versions;
mod worker_replacement;
mod world;
