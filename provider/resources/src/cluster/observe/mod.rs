//! What a cluster is now. `survey` reads the `facts`, and `compare` turns them into the planner's
//! observation.
//!
//! Terraform plans again during the apply, and requires the same plan. So a plan never reads a
//! cluster: it uses the facts of the refresh, which are in the private state.

pub(crate) mod addons;
mod assumed;
pub(crate) mod compare;
pub(crate) mod configs;
pub(crate) mod facts;
pub(crate) mod holds;
pub(crate) mod journal;
pub(crate) mod survey;
pub(crate) mod workloads;

mod compare_listed;
mod compare_workloads;
mod etcd;
pub(crate) mod talos_node;
#[cfg(test)]
mod tests;
mod volumes;
