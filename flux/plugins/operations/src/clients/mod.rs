//! Talks to everything outside of the plugin: clusters, the provider, Terraform, Git, DNS and
//! registries.
//!
//! A command finds its clusters in the repository (`inventory`), gets credentials from the
//! provider's program (`provider`), and then uses their API (`kubernetes`). kubectl's current
//! context is never used.

pub(crate) mod certificates;
pub(crate) mod discovery;
pub(crate) mod dns;
pub(crate) mod git;
pub mod inventory;
pub mod kubernetes;
pub mod process;
pub mod provider;
pub(crate) mod releases;
pub(crate) mod remote;
pub(crate) mod terraform;
pub(crate) mod variables;
