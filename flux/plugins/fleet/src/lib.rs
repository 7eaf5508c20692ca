//! The commands of `flux inferadb` that work on all clusters of any Flux repository, without a
//! cluster. Only `downloads`, `release` and the comment of `diff` use the network.
//!
//! `cli` parses the arguments and `commands` runs the command. Most commands take these steps:
//!
//! 1. `repository` reads the files, and `clusters` finds what Flux syncs first in each cluster.
//! 2. `builder` follows the Kustomizations from there. `render` turns each into objects.
//! 3. `helm` renders the Helm releases among those objects.
//! 4. `checks` applies the rules of `validate`, with `schemas`. `analysis` answers other questions.

mod analysis;
pub mod builder;
pub mod checks;
mod cli;
pub mod clusters;
mod commands;
mod downloads;
pub mod error;
mod helm;
pub mod http;
pub mod kubernetes;
pub mod release;
mod render;
pub mod repository;
mod runtime;
mod schemas;
pub mod secrets;

pub use cli::{Command, RepositoryArgs};
pub use commands::{Comment, ExtraCheck, ExtraChecks, GuardedSetting, find_repository, run};
pub use downloads::versions::is_version_range;
