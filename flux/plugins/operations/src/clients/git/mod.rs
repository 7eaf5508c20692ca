//! The user's repository: the `branch` that the clusters sync, a `draft` of a commit, and the
//! `checkout` in which the command runs.

mod branch;
mod checkout;
mod command;
mod draft;
mod origin;

pub(crate) use branch::{BRANCH, Branch};
pub(crate) use checkout::Checkout;
pub(crate) use draft::Draft;
pub(crate) use origin::{check_origin, origin_url};
