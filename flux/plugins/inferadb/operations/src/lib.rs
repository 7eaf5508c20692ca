//! The commands of `flux inferadb` that work on running clusters and cloud accounts.
//!
//! `cli` lists the commands, and `commands` has the arguments and the steps of each. Before any of
//! them, `hand_over` starts the plugin of the environment's release. A command finds its clusters
//! in the repository (`inventory`), gets credentials from the provider's binary (`provider`), and
//! then uses their API (`kubernetes`). kubectl's current context is never used. Results go to
//! standard output (`output`), and progress to standard error (`progress`). `init`, `bootstrap`,
//! `plan`, `apply`, `upgrade` and `destroy` work on a whole environment (`deployment`), with
//! `terraform`, `git` and the installed `releases`. `preview` is the report of a plan, and `phases`
//! creates what a cluster needs. `procedures` fails over and restores the `database`. `log` writes
//! the transcript.

mod certificates;
mod cli;
mod commands;
mod database;
mod deployment;
mod dns;
mod dns_record;
mod doctor;
pub mod duration;
mod external_hosts;
mod git;
mod hand_over;
pub mod inventory;
pub mod kubernetes;
mod log;
pub mod output;
mod phases;
mod preview;
mod procedures;
pub mod process;
pub mod progress;
pub mod prompt;
pub mod provider;
mod readiness;
mod redaction;
mod releases;
mod remote;
mod rotation;
pub mod secret;
pub mod secret_store;
pub mod smoke;
pub mod standby;
mod status;
mod terraform;
mod variables;

pub use cli::{Command, run};
pub use doctor::check_programs;
pub use hand_over::CommandLine;
pub use log::Log;
