//! What all tests use. `world` has the cloud of a test, `configuration` generates its Terraform
//! configuration, and `assertions` has the assertions that several tests share.

pub(crate) mod assertions;
pub(crate) mod aws;
pub(crate) mod cloud;
mod command_output;
pub(crate) mod configuration;
pub(crate) mod engine;
pub(crate) mod imports;
pub(crate) mod kubernetes;
pub(crate) mod leaks;
mod out_of_band;
pub(crate) mod policies;
pub(crate) mod requests;
pub(crate) mod running;
pub(crate) mod signals;
pub(crate) mod world;
