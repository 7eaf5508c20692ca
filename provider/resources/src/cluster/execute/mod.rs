//! Runs the planner's steps. Start with `converge`.

pub(crate) mod baseline;
mod capacity;
pub(crate) mod controller_token;
pub(crate) mod converge;
pub(crate) mod disk_writes;
mod dispatch;
pub(crate) mod errors;
pub(crate) mod handover;
pub(crate) mod image_loss;
pub(crate) mod images;
pub(crate) mod objections;
mod preconditions;
mod progress;
pub(crate) mod refusals;
pub(crate) mod reset;
pub(crate) mod run;
pub(crate) mod steps;
