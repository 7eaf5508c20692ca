//! The sandbox behaves like AWS, Google Cloud, Talos and the Kubernetes API.
//!
//! The ports of nodes are fixed, so each test has its own loopback addresses, from `127.160.0.0` to
//! `127.185.255.255`.
#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "tests panic and print"
)]

mod aws;
mod gcp;
mod kube_api;
mod networks;
mod node_lifecycle;
mod program;
mod talos_client;
mod talos_observed;
