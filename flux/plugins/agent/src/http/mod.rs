//! The agent's endpoints, and its requests to those of others.

mod client;
mod metrics;
mod server;

pub(crate) use client::{builder, cluster_client, fetch, install_cryptography, internet_client};
pub(crate) use metrics::{Metric, exposition};
#[cfg(test)]
pub(crate) use server::Server;
pub(crate) use server::serve;
