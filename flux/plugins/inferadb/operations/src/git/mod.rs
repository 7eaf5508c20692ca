//! The user's repository: the `branch` that the clusters sync, a `draft` of a commit, and the
//! `checkout` in which the command runs.

mod branch;
mod checkout;
mod command;
mod draft;

pub(crate) use branch::Branch;
pub(crate) use checkout::Checkout;
pub(crate) use draft::Draft;
