//! The commands against simulated databases, in which a test decides when things go wrong.

mod approvals;
mod chaos;
mod digitalocean;
mod drill;
mod failover;
mod google;
mod invalid_files;
mod model_traces;
mod old_checkout;
mod own_apps;
mod preparation;
mod regions;
mod replicate;
mod restore;
mod without_checkout;
mod world;
