//! The Talos API: [`Client`] calls one node, [`Clients`] calls all nodes of a cluster.
//!
//! Calls go directly to a node, never through another one. Each call has a timeout. After a timeout
//! the next call opens a new connection, because the old one stays half-open when a node reboots.
//!
//! A node in maintenance mode has a temporary CA, so every call fails with
//! [`ErrorKind::Untrusted`]. Only [`Client::for_maintenance_mode`] reaches it.

mod address;
mod clients;
mod connection;
mod error;
mod etcd;
mod hardware;
mod identity;
mod images;
mod inspection;
mod logs;
mod machine;
mod maintenance;
mod manifests;
mod node;
mod pull_errors;
mod resource;
mod response;
mod snapshots;
mod static_pods;
mod upgrade;

pub use clients::Clients;
pub use error::{Error, ErrorKind};
pub use etcd::{EtcdMember, EtcdStatus};
pub use hardware::{Disk, Link, Partition, Platform};
pub use identity::{Identity, IdentityError};
pub use images::ImageUser;
pub use machine::{AfterReset, ApplyMode, RebootMode, Service, Timestamp};
pub(crate) use machine::{ETCD, KUBELET};
pub use maintenance::CertificateFingerprint;
pub use node::Client;
pub use resource::{EtcdSpec, MachineStatus, Stage, UnmetCondition};
pub use snapshots::{EtcdSnapshot, SnapshotUpload};
pub(crate) use static_pods::{API_SERVER, Containers};
pub use upgrade::{BootedImage, InstallerResult};

/// The default port of the Talos API.
pub const API_PORT: u16 = 50000;
