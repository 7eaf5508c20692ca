//! A small Kubernetes client: whether the API is up, its nodes, evicting pods, and the objects that
//! Talos installs. `removals` says what newer Kubernetes versions no longer have.

mod addons;
mod availability;
mod budgets;
mod client;
mod error;
mod failure;
mod health_checks;
mod holds;
mod host_pods;
mod manifests;
mod node_watch;
mod objects;
mod pod_status;
mod pods;
mod removals;
mod removed_apis;
mod root_ca;
mod scheduling;
mod taints;
mod volumes;
mod workload_pod;
mod workloads;

pub use addons::InstalledCilium;
pub(crate) use availability::Availability;
pub(crate) use client::UNINITIALIZED_TAINT;
pub use client::{KubernetesClient, NO_NETWORK, Node, NodeScope};
pub use error::Error;
pub use failure::Failure;
pub use health_checks::{Expectation, HealthCheck};
pub use manifests::Applied;
pub(crate) use manifests::kind_of;
pub use node_watch::NodeWatch;
pub use objects::Kind;
pub use pod_status::{PodStatus, PodVersions, StaticPod};
pub use pods::{Eviction, Pod};
pub(crate) use removals::REMOVALS;
pub(crate) use root_ca::Replica;
pub use scheduling::{Constraints, Requirement};
pub use volumes::VolumeNodes;
pub use workloads::Workloads;
