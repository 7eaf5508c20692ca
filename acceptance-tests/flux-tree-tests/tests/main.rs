//! Tests of the tree under `flux/`: the files themselves, and the objects that Flux builds from
//! them for each cluster.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed assumption fails the test and names the line"
)]

mod apps;
mod architectures;
mod aws;
mod backup_credentials;
mod clouds;
mod clusters;
mod database;
mod database_clients;
mod foundation;
mod gateway;
mod image_updates;
mod images;
mod isolation;
mod load_tests;
mod objects;
mod observability;
mod oracle;
mod own_images;
mod preemption;
mod priorities;
mod privileges;
mod probe;
mod quotas;
mod reloads;
mod sizes;
mod standby;
mod subnet_routers;
mod tokens;
mod traffic;
mod tree;
mod trial;
mod versions;
mod workflows;
