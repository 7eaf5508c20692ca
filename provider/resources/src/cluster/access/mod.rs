//! What it takes to reach a cluster: its region, secrets, credentials and addresses.

pub(crate) mod credentials;
pub(crate) mod existing;
pub(crate) mod groups;
pub(crate) mod hostname;
pub(crate) mod inspection;
pub(crate) mod issuing;
pub(crate) mod keyring;
pub(crate) mod listed;
pub(crate) mod machines;
pub(crate) mod region_context;
pub(crate) mod secret_sources;
pub(crate) mod secret_store;
pub(crate) mod secrets;

mod talosconfig;
