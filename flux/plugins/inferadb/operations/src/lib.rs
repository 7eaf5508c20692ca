//! The commands of `flux inferadb` that work on running clusters and cloud accounts.
//!
//! `cli` lists the commands, and `commands` has the arguments and the steps of each. A command finds its clusters in the
//! repository (`fleet`), gets credentials from the provider's binary (`provider`), and then uses their API (`kubernetes`).
//! kubectl's current context is never used. Results go to standard output (`output`), and progress to standard error
//! (`progress`).

mod certificates;
mod cli;
mod commands;
mod database;
pub mod duration;
pub mod error;
pub mod fleet;
pub mod kubernetes;
pub mod output;
pub mod process;
pub mod progress;
pub mod prompt;
pub mod provider;
mod redaction;
pub mod secret;
pub mod smoke;
mod status;

pub use cli::{Command, run};
