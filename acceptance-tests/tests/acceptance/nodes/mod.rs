//! Nodes that are added, removed, replaced and repaired.

mod combined_changes;
mod copied_instances;
mod docker_host;
mod generations;
mod model_traces;
mod out_of_band_changes;
mod repair;
mod replacement;
mod resizing;
mod worker_replacement;
mod zones;
