//! Tests of the provider with Terraform and OpenTofu, against the sandbox and Docker engines.
//!
//! `cluster/lifecycle.rs` is a good start. `#[acceptance]` selects the cloud of a scenario.

#![allow(
    clippy::assigning_clones,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stderr,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a failing test must panic, and should be easy to read"
)]

mod across_clouds;
mod automation;
mod backup;
mod backup_protection;
mod cloud_clients;
mod cluster;
mod digitalocean;
mod digitalocean_contract;
mod documentation;
mod drift;
mod flux;
mod gcp;
mod groups;
mod harness;
mod integration;
mod interruptions;
mod metal;
mod new_accounts;
mod nodes;
mod ownership;
mod plugin_requests;
mod quickstart;
mod region;
mod security;
mod stored;
mod test_cloud;
mod upgrades;
mod validation;
mod virtual_machines;
mod workloads;
