//! Simulated Talos nodes: all of them run in this process, each on its own addresses.
//!
//! A node boots from its user data and later from its disk, starts its services one after the
//! other, and joins etcd and Kubernetes. It answers like the nodes with v1.8.0 whose answers were
//! recorded, and otherwise like Talos' source code.
//!
//! Start reading at [`NodeHost`]. Each module uses only the modules below it:
//!
//! - `machines`: machines that no cloud has created, and their virtual IP.
//! - `host`: starts and terminates nodes.
//! - `boot`: starts the API and the services of a node.
//! - `api`: the Talos API.
//! - `installer`: installers of the Image Factory, which upgrade a node.
//! - `services`: etcd, kubelet, kube-apiserver and the ingress gateway.
//! - `service_accounts`: tokens of service accounts.
//! - `port`, `registry`: TCP ports of a node, and the container images that it pulls.
//! - `runtime`: what all nodes share, and the tasks of each node.
//! - `state`: the state of all nodes and clusters.
//! - `config`, `pki`, `timing`, `versions`: machine configs, certificates, durations, and
//!   differences between versions.

mod api;
mod boot;
mod config;
mod host;
mod installer;
mod machines;
mod pki;
mod port;
mod registry;
mod runtime;
mod service_accounts;
mod services;
mod state;
mod timing;
mod versions;

pub use host::NodeHost;
pub use machines::Machine;
pub use state::{Availability, BootFailure, Content, HardDisk, Hardware};
pub use timing::Timing;
pub(crate) use versions::is_released;
