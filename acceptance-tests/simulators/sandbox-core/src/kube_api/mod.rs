//! A simulated Kubernetes API: nodes, their pods, evictions and readiness, and the objects that
//! Talos installs.
//!
//! [`KubeCluster`] contains the objects of a cluster, and simulated nodes register there. [`serve`]
//! runs a kube-apiserver in front of it: TLS on port 6443, client certificates of the cluster's CA,
//! and every request in the [ledger](crate::ledger).
//!
//! It responds like the API servers of Talos clusters: without anonymous access, even `/readyz`
//! returns 401. So do requests with a client certificate of another CA, after a successful TLS
//! handshake.

mod access;
mod apply;
mod certificates;
mod cloud_nodes;
mod cluster;
mod cordons;
mod discovery;
mod error;
mod evictions;
mod forwarding;
mod managed_fields;
mod objects;
mod patch;
mod pod_cidrs;
mod preconditions;
mod request;
mod selector;
mod server;
mod snapshot;
mod static_pods;
mod store;
mod verbs;
mod watch;

pub use certificates::ServingIdentity;
pub(crate) use cloud_nodes::{CloudNode, UNINITIALIZED};
pub use cluster::KubeCluster;
pub use forwarding::forward_flux;
pub use objects::{NodeRegistration, PodKind};
pub use server::{PORT, serve};
pub(crate) use static_pods::{PodVersions, StaticPod};
