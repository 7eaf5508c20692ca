//! `cargo xtask release`.

mod artifact;
mod fixture;
mod install;
mod package;
mod preparation;
mod publish;
mod script;
mod signing_key;
