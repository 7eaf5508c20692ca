//! AWS, DigitalOcean, Google Cloud, Talos nodes and the Kubernetes API, simulated on loopback
//! addresses.
//!
//! [`Sandbox`] starts everything at once. [`digitalocean::Sandbox`] and [`gcp::Sandbox`] start one
//! cloud, without Python. A cloud hands its instances to an [`instance_host`]. [`nodes`] runs them
//! as Talos nodes with a [`kube_api`], and [`load_balancer`] connects clients to them.
//! `image_factory` builds images with system extensions. The [`ledger`] records every call, and
//! injects faults.

pub mod aws;
pub mod cli_config;
pub mod container_nodes;
pub mod control;
pub mod digitalocean;
pub mod docker_engine;
mod form_encoding;
pub mod gcp;
mod hash;
mod http_server;
mod https_probe;
mod image_factory;
pub mod instance_host;
mod json;
pub mod kube_api;
pub mod ledger;
pub mod load_balancer;
pub mod nodes;
pub mod python;
mod random;
mod sandbox;
mod site;
mod xml;

pub use self::aws::Object;
pub use self::image_factory::disk::DiskImageSize;
pub use self::sandbox::{Sandbox, SandboxConfig};
pub use self::site::{Error, NUMBERS};

/// The user's key for secrets in the buckets of DigitalOcean and Google Cloud.
const ENCRYPTION_KEY: &str = "sandbox-key-that-protects-nothing-real";
