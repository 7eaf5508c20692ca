//! Builds the plan that a resource then modifies, and finds the changes that replace the resource.

mod proposal;
mod replace;

pub(crate) use proposal::{propose, with_defaults};
pub(crate) use replace::requires_replace;

#[cfg(test)]
mod tests;
