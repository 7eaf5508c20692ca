//! `inferadb_flux` and the module `platform`, with a real API server and Flux' real controllers.
//!
//! The cloud and the Talos nodes are simulated. `live` connects them to the real programs.

mod freeze;
#[path = "../../terraform_tree/hashicorp/mod.rs"]
mod hashicorp;
mod keys;
pub(crate) mod live;
mod pipeline;
mod platform;
mod revisions;
mod stored;
