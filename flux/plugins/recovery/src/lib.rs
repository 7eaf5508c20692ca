//! Decides what `failover`, `replicate`, `restore` and `drill` do, and whether a region may be
//! created or deleted. It has no I/O and no clock.
//!
//! A [`Run`] turns an [`Observation`] of all regions into a [`Plan`], or into a [`Refusal`] with
//! [`Advice`]. The executor takes the first step, and observes again. Start with
//! `docs/operate/fencing.md`, which defines the terms, and then read `rules`. [`pods`] has what a region
//! decides without a command. The model checker in `model` checks both.

mod capacity;
mod database;
mod loss;
mod observation;
mod plan;
pub mod pods;
mod refusal;
mod request;
mod retention;
mod rules;
mod run;
mod stamp;

pub use capacity::{Redundancy, TooFewNodes, Volume, capacity};
pub use database::{Database, Lease, Operation, Replication, RestoreState, Stage, Version};
pub use loss::{Doubt, Limit, Loss};
pub use observation::{Link, Observation, Observed, Region, Role};
pub use plan::{Action, Plan, Stake, Step};
pub use refusal::{Advice, Reason, Refusal};
pub use request::{Method, Request};
pub use retention::kept_period;
pub use rules::{COMMIT_WINDOW, way_home};
pub use run::Run;
pub use stamp::{Epoch, Identity, Name, NextCounter, Stamp};
