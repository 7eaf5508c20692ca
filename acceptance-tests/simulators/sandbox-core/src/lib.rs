//! What the simulated clouds share.
//!
//! Each cloud runs at a [`site`], and hands its instances to an [`instance_host`]. [`nodes`] runs
//! them as Talos nodes with a [`kube_api`], and [`load_balancer`] connects clients to them.
//! [`image_factory`] builds images with system extensions. The [`ledger`] records every call, and
//! injects faults.

pub mod cli_config;
pub mod dns_names;
pub mod form_encoding;
pub mod hash;
pub mod http_server;
pub mod https_probe;
pub mod image_factory;
pub mod instance_host;
pub mod json;
pub mod kube_api;
pub mod ledger;
pub mod load_balancer;
pub mod nodes;
mod object;
pub mod random;
pub mod site;
pub mod xml;

pub use self::object::Object;

/// The user's key for secrets in the buckets of DigitalOcean and Google Cloud.
pub const ENCRYPTION_KEY: &str = "sandbox-key-that-protects-nothing-real";
