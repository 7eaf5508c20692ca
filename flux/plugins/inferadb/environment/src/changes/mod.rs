//! The way from what is deployed to what an environment's file says (ADR 0044).
//!
//! Each region has a `record` of the values that it runs with, from which its cluster's folder is
//! generated. `keys` compares a record with the file, `refusals` judges the differences, and
//! `steps` puts them in order. None of them has I/O.

mod keys;
mod record;
mod refusals;
mod steps;

pub use keys::KeyChange;
pub use record::{Overlap, Stage};
pub use steps::Step;

pub(crate) use record::Record;
pub(crate) use refusals::refusal;
pub(crate) use steps::plan;
