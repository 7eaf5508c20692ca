//! The agent that runs in FoundationDB's image, in the pods of `flux/database`.
//!
//! `cli` lists its commands. `fencing` keeps two regions from accepting writes, with the decisions
//! of [`inferadb_recovery::pods`]. `replication` runs the DR agents, `backup` the backups, and
//! `status` reports on the database. `holder` resizes it with its pool of nodes, and `requests`
//! answers the plugin. They reach the database through a `Context`, so their tests need no client
//! library.

#![forbid(unsafe_code)]

mod backup;
mod bucket;
mod cli;
mod context;
mod database;
mod fencing;
mod holder;
mod http;
mod replication;
mod requests;
mod sample;
mod status;
#[cfg(test)]
mod tests;

pub use cli::main;
pub use context::client::{Access, Client, Pair, Transaction, Transient};
