//! What all tests use. `world` has the cloud of a test, `configuration` generates its Terraform
//! configuration, and `assertions` has the assertions that several tests share.

pub(crate) mod assertions;
mod command_output;
pub(crate) mod configuration;
pub(crate) mod engine;
pub(crate) mod imports;
mod out_of_band;
pub(crate) mod policies;
pub(crate) mod signals;
pub(crate) mod world;
