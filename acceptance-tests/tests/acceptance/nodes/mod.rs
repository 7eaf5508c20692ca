//! Nodes that are added, removed, replaced and repaired.

mod copied_instances;
mod docker_host;
mod out_of_band_changes;
mod repair;
mod replacement;
mod resizing;
mod worker_replacement;
