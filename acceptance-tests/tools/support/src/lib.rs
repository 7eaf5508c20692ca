//! What the tests of several crates share.
//!
//! A test that needs more than Rust and Git declares it with `#[ignore = "needs …"]`. It never
//! checks whether a tool exists: the functions here panic with the name of what is missing, so that
//! a test cannot pass without running.

#![allow(
    clippy::missing_panics_doc,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "only for tests"
)]

pub mod api_server;
mod cached;
pub mod ceph;
pub mod clouds;
pub mod folders;
pub mod generated;
pub mod machinery;
pub mod oracle;
mod paths;
pub mod process;
pub mod random;
pub mod resources;
pub mod settings;
pub mod stored;
mod terminal;
pub mod versions;

pub use cached::cached;
pub use paths::{built, charts, is_withheld, program, repository, schemas, tool};
pub use terminal::on_terminal;
