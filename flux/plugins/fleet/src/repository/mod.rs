//! The files of a repository. Start with `tree`.

mod blobs;
mod file;
pub mod git;
mod line_endings;
pub(crate) mod listing;
pub mod location;
mod search;
pub(crate) mod settings_file;
pub(crate) mod source_ignore;
pub mod tree;
pub(crate) mod untracked;
