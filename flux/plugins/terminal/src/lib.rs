//! How every command of `flux inferadb` meets its user and the operating system: errors, exit
//! codes, output, progress and child processes.

pub mod error;
mod escape;
pub mod output;
pub mod process;
pub mod progress;
mod status;

pub use status::Status;

/// The URL of this project's files. Messages link to `{PAGES}/docs/…`, because users have no clone.
/// `make lint` checks these links.
pub const PAGES: &str = "https://github.com/inferadb/deploy/blob/main";
