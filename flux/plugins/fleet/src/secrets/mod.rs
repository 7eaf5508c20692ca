//! Keeps secret values out of builds, caches and reports.

pub(crate) mod decoys;
pub(crate) mod placeholder;
pub(crate) mod secret_values;
pub mod sops;
