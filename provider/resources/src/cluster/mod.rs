//! `inferadb_cluster`: a Kubernetes cluster on Talos Linux.
//!
//! The crate `planner` decides what happens to a cluster. Each folder imports only from those below
//! it in this table.
//!
//! | folder | content |
//! | --- | --- |
//! | `resource` | Terraform's operations, and the checks of plans. Start with `update` |
//! | `execute` | the loop that observes, asks the planner and runs a step, and one module for each kind of step |
//! | `state` | what an apply records |
//! | `observe` | what the cloud, Talos, etcd and Kubernetes say, and how that differs from the spec |
//! | `snapshots` | snapshots of etcd in a bucket |
//! | `access` | the region, secrets, credentials and addresses |
//! | `spec` | the parsed configuration, and the machine configs that follow from it |
//! | `model` | the schema |

mod access;
mod execute;
mod model;
mod observe;
mod resource;
mod snapshots;
mod spec;
mod state;

pub(crate) use access::credentials::RUN_LIFETIME;
pub(crate) use access::existing::ExistingCluster;
pub(crate) use access::inspection::inspect;
pub(crate) use access::issuing::{Access, Api};
pub(crate) use resource::ClusterResource;
pub(crate) use resource::adoption::draft::write as draft_adoption;
pub(crate) use resource::conditions::check_health;
pub(crate) use resource::data_source::ClusterDataSource;
pub(crate) use spec::admins::ADMIN_GROUP;
pub(crate) use spec::endpoints::host;
