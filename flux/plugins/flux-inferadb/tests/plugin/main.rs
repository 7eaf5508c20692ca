//! Runs the plugin as a program, with one module for each command or subject. `repo` creates the
//! repositories that they use.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests"
)]

#[cfg(unix)]
mod advice;
mod build;
mod clusters;
mod completion;
mod crd;
mod crd_equality;
mod diff;
mod doctor;
#[cfg(unix)]
mod download;
#[cfg(unix)]
mod environments;
mod equality;
mod faults;
mod graph;
mod helm;
#[cfg(unix)]
mod hostile;
mod live;
mod repo;
mod schemas;
#[cfg(unix)]
mod stored;
#[cfg(unix)]
mod untrusted;
mod validate;
