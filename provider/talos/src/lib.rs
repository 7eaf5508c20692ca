//! Talos Linux clusters, independent of Terraform's protocol and of any cloud. Some messages name
//! attributes of the provider, such as `talos_version`, because its users read them.
//!
//! - [`secrets`] and [`pki`]: the secrets of a cluster; [`credentials`]: `talosconfig` and
//!   `kubeconfig`
//! - [`config`]: generates machine configs; [`patch`] changes them, [`validate`] checks them,
//!   [`schema`] knows their fields
//! - [`snapshot`]: checks snapshots of etcd
//! - [`client`], [`kubernetes`] and [`image_factory`]: clients of the Talos and Kubernetes APIs,
//!   and of the Image Factory; [`download`]: other files
//! - [`lifecycle`]: procedures on a running cluster, such as bootstrap and drain; [`reboot`]
//!   decides which config changes need a reboot, and [`upgrade_path`] in which order versions can
//!   be upgraded

pub mod client;
pub mod config;
pub mod credentials;
pub mod download;
mod fingerprint;
pub mod image_factory;
pub mod kubernetes;
pub mod lifecycle;
pub mod patch;
pub mod pki;
pub mod reboot;
pub mod schema;
pub mod secrets;
mod service_account_keys;
pub mod snapshot;
pub mod upgrade_path;
pub mod validate;
pub mod value;
pub mod version;
pub mod yaml;
