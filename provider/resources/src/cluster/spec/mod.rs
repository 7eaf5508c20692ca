//! What a cluster should be. Start with `cluster`, which parses the configuration once.

mod accepted_losses;
pub(crate) mod admins;
pub(crate) mod cloud_controller;
pub(crate) mod cluster;
pub(crate) mod endpoints;
pub(crate) mod extensions;
pub(crate) mod groups;
pub(crate) mod host_names;
mod inline_manifest;
pub(crate) mod installation;
pub(crate) mod join_token;
pub(crate) mod listed;
pub(crate) mod machine_config;
pub(crate) mod nodes;
pub(crate) mod patches;
pub(crate) mod planning;
pub(crate) mod snapshots;
