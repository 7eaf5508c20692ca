//! Tests of `terraform/` and `talos/`: Terraform and OpenTofu apply every module and environment in the sandbox, and the documentation
//! is compared with the configuration.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a failed assumption fails the test and names the line"
)]

mod account;
mod adding_regions;
mod aws_modules;
mod costs;
mod environment_parity;
mod environments;
mod fake_aws_provider;
mod generated;
#[path = "../../../provider/talos/tests/machinery/mod.rs"]
mod machinery;
mod mirror;
mod modules;
mod page;
mod patches;
#[path = "../../../flux/plugins/inferadb/tests/support/regions.rs"]
mod regions;
mod roles;
mod subnet_routers;
mod tree;
