//! `cargo xtask release`.

mod fixture;
mod install;
mod package;
mod publish;
mod script;
