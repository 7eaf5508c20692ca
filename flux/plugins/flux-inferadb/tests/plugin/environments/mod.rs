//! A user's own repository: what `init` writes, and what Flux builds from it with a release.

mod app_alerts;
mod changes;
mod committed;
mod components;
mod database_apps;
mod docker;
mod etcd_snapshots;
mod every_key;
mod file;
mod folders;
mod generated;
mod google;
mod homes;
#[cfg(target_os = "linux")]
mod interruptions;
mod keys;
mod mirrors;
mod ordinary_apps;
mod origins;
mod own_apps;
mod pinned_tags;
mod platform_example;
mod refused_values;
mod regions;
mod releases;
mod runbooks;
mod signatures;
pub(crate) mod user;
mod users_files;
