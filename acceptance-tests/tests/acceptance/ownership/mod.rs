//! Which state manages a resource, and what happens to resources of others.

mod create_before_destroy;
mod forged_objects;
mod generated_config;
mod import;
mod imported_settings;
mod lost_state;
mod newer_releases;
mod query;
mod refusals;
mod renames;
mod shared_account;
mod two_states;
