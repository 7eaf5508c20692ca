//! Runs the commands for running clusters as a program, with one module for each command.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests"
)]

mod apply;
mod bootstrap;
mod connection;
mod credentials;
mod database;
mod failing_pods;
mod fake_api;
mod hand_over;
mod help;
mod live;
mod programs;
mod question;
mod ready_standby;
mod secrets;
mod secrets_export;
mod smoke;
mod status;
mod transcript;
mod workspace;
