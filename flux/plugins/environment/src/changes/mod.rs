//! The way from what is deployed to what an environment's file says
//! (docs/architecture-decisions/environments.md).
//!
//! Each region has `deployed_values`, from which its cluster's folder is generated. `keys`
//! compares these values with the file, and `refusals` judges the differences. `region_change` sums
//! them up for `steps`, which puts them in order. None of these modules has I/O.

mod deployed_values;
mod keys;
mod refusals;
mod region_change;
mod steps;

pub use deployed_values::{Observed, Overlap, Stage};
pub use keys::KeyChange;
pub use steps::Step;

pub(crate) use deployed_values::DeployedValues;
pub(crate) use refusals::{fixed_values, refusal};
pub(crate) use region_change::summarize;
pub(crate) use steps::plan;
