//! AWS, DigitalOcean, Google Cloud, Talos nodes and the Kubernetes API, simulated on loopback
//! addresses.
//!
//! [`Sandbox`] starts everything at once. [`digitalocean::Sandbox`] and [`gcp::Sandbox`] start one
//! cloud, without Python. Each cloud is a crate, so that a program compiles only those that it
//! starts. [`sandbox_core`] has what they share. [`virtual_machines`] runs real Talos instead of
//! simulated nodes.

pub mod container_nodes;
pub mod control;
pub mod docker_engine;
mod sandbox;
pub mod virtual_machines;

pub use sandbox_aws::{self as aws, python};
pub use sandbox_core::image_factory::disk::DiskImageSize;
pub use sandbox_core::site::{NUMBERS, Site};
pub use sandbox_core::{Object, cli_config, instance_host, kube_api, ledger, load_balancer, nodes};
pub use sandbox_digitalocean as digitalocean;
pub use sandbox_gcp as gcp;

pub use self::sandbox::{Error, Sandbox, SandboxConfig};
