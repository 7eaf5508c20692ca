//! Runs the work of a build: in other programs, on several threads, and only once.

pub(crate) mod cache;
pub(crate) mod parallel;
pub(crate) mod tool;
