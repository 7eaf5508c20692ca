//! The buckets, Spaces keys and DNS zone of an environment whose home is DigitalOcean. Their names
//! follow from the environment's file, so they need no Terraform state (ADR 0020).
//!
//! `desired` lists them, `plan` creates what is missing, and `leftovers` deletes them.

mod desired;
mod leftovers;
mod plan;

pub(crate) use leftovers::Leftovers;
pub(crate) use plan::HomePlan;
