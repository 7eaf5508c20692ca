//! Gets the programs and files that the quickstart and the tests use, into `.build`.
//!
//! `tools.yaml` lists the tools and their sources. Start reading at [`Toolbox::provide`].

#![allow(clippy::print_stderr, reason = "progress of a developer task")]

mod command;
mod manifest;
mod recipes;
mod sources;
mod toolbox;

pub use self::command::run_quietly;
pub use self::sources::installed::find;
pub use self::sources::release::fetch;
pub use self::toolbox::Toolbox;
