//! `flux inferadb schemas` with a registry on loopback, and what the other commands make of its
//! downloads.

mod downloads;
mod failures;
pub(crate) mod fixture;
