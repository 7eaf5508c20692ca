//! Runs the planner's steps. Start with `converge`.

mod capacity;
pub(crate) mod controller_token;
pub(crate) mod converge;
mod dispatch;
pub(crate) mod errors;
pub(crate) mod handover;
pub(crate) mod images;
mod preconditions;
mod progress;
pub(crate) mod refusals;
pub(crate) mod reset;
pub(crate) mod run;
pub(crate) mod steps;
