//! Starts providers that use the framework, and sends them the same requests as Terraform.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

mod client;
mod corners;
mod ephemeral;
mod packages;
mod process;
mod requests;
mod workspace;
