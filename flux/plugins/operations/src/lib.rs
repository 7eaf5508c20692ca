//! The commands of `flux inferadb` that work on running clusters and cloud accounts.
//!
//! `cli` lists the commands, and `commands` has the arguments and the steps of each. Before any of
//! them, `hand_over` starts the plugin of the environment's release, and `log` starts the
//! transcript. Each of the other folders uses only those below it:
//!
//! | folder | subject |
//! | --- | --- |
//! | `phases` | the steps that create what a cluster needs |
//! | `health` | status, readiness and smoke tests |
//! | `procedures` | failovers and restores |
//! | `deployment` | a whole environment with its Terraform roots, and the report of a plan |
//! | `secrets` | secret stores, rotation and redaction |
//! | `database` | FoundationDB and its agent |
//! | `clients` | Kubernetes, the provider, Terraform, Git and DNS |
//! | `output` | results, progress and questions |

mod cli;
pub mod clients;
mod commands;
mod database;
mod deployment;
mod doctor;
mod hand_over;
pub mod health;
mod log;
pub mod output;
mod phases;
mod procedures;
pub mod secrets;

pub use cli::{Command, run};
pub use doctor::check_programs;
pub use hand_over::CommandLine;
pub use log::Log;
