//! Creates, updates and deletes a region, a cluster with machines and a backup store on a real
//! Docker engine.
//!
//! `INFERADB_TEST_DOCKER_HOST` is the engine; `INFERADB_TEST_PROXY_IMAGE`,
//! `INFERADB_TEST_STORE_IMAGE` and `INFERADB_TEST_TALOS_IMAGE` are the images. The test runner
//! provides them.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::print_stderr,
    clippy::unwrap_used,
    reason = "a test"
)]

mod backup;
mod cluster;
mod connection;
mod fixture;
mod image_cache;
mod region;
