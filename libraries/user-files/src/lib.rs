//! How the provider and the plugin read a user's text, and how they write a single file.

#![cfg_attr(test, allow(clippy::unwrap_used, reason = "tests"))]

mod text;
mod write;

pub use text::{NotText, decode, read, read_from};
pub use write::{Content, create, replace};
