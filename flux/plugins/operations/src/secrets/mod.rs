//! Stores an environment's secrets, rotates them, and keeps them out of transcripts and bundles.

pub(crate) mod key_file;
pub(crate) mod redaction;
pub(crate) mod rotation;
pub mod secret_store;
