//! Failover, failback and restore.
//!
//! Each has `prepare`, which checks and changes nothing, and `run`. A step looks before it acts.
//! What cannot be seen afterwards is in the database's key `operation`, so the next run finishes a
//! killed one (`docs/architecture-decisions/0075`).

mod clients;
mod failback;
mod failover;
mod git;
mod options;
mod promotion;
mod region;
mod restore;
mod role;

pub(crate) use failback::Failback;
pub(crate) use failover::{Failover, Method};
pub(crate) use git::Branch;
pub(crate) use options::{Plan, RecoveryArgs, resumable};
pub(crate) use region::Region;
pub(crate) use restore::{Request, Restore};
pub(crate) use role::{Role, is_pinned};
