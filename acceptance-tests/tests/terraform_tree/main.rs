//! Tests of `terraform/`: Terraform applies every module and environment in the sandbox,
//! and the documentation is compared with the configuration.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed assumption fails the test and names the line"
)]

mod access;
mod account;
mod adding_regions;
mod bootstrap;
mod ci_roles;
mod clouds;
mod costs;
mod dev_environment;
mod environment_parity;
mod environments;
mod generated;
mod hashicorp;
mod imports;
mod keys;
mod module_tests;
mod modules;
mod outage;
mod page;
mod patches;
mod roles;
mod roots;
mod sandbox_calls;
mod second_clone;
mod settings;
mod state_encryption;
mod subnet_routers;
mod tree;
mod trial;
mod using_the_modules;
mod workflows;
