//! Tests of the AWS client. Those that need an account start a sandbox of their own.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::print_stderr,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "tests"
)]

mod account;
mod backup;
mod cluster;
mod connection;
mod fixture;
mod interrupted_applies;
mod permissions;
mod quotas;
mod region;
mod secrets;
