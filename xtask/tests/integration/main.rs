//! The tasks, as programs, and rules for all files of the repository.
#![allow(clippy::panic, clippy::unwrap_used, reason = "tests")]

mod checkout;
mod docker_engine;
mod flux;
mod github_settings;
mod pins;
mod provider_address;
mod release;
mod scan;
mod set_version;
mod task;
