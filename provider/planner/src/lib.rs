//! Decides what happens to a cluster: [`plan`] turns a [`Spec`] and an [`Observation`] into ordered
//! [`Step`]s or a [`Refusal`].
//!
//! Terraform's plan prints these steps. The apply runs the first one, observes the cluster, and
//! plans again, as long as the [`Approval`] of the printed plan covers the new one. This crate has
//! no I/O, and knows neither Terraform nor any cloud.
//!
//! Start reading at `rules`, which has the order of all changes. [`listed`] has the rules for
//! machines that the user lists, and that no cloud creates.

mod addon;
mod approval;
mod departures;
mod describe;
mod identity;
mod impact;
pub mod listed;
mod observation;
mod outline;
mod placement;
mod plan;
mod predict;
mod refusal;
mod rotation;
mod rules;
mod spec;
mod step;
mod view;
mod warning;
mod workloads;

pub use semver::Version;

pub use self::addon::{Addon, Addons};
pub use self::approval::Approval;
pub use self::departures::{Objection, Objections};
pub use self::identity::{MachineId, Trust};
pub use self::observation::{
    Component, ConfigChange, Disk, Etcd, Group, Holds, Issuer, Machine, Observation, Phase, Power,
    Task,
};
pub use self::outline::Outline;
pub use self::plan::{Plan, PlannedStep, plan};
pub use self::refusal::Refusal;
pub use self::spec::{GroupPool, Limits, NodeName, Pool, PoolName, Spec, share};
pub use self::step::{Action, NewNode, Removal, Step, Target};
pub use self::warning::{NoRepair, Warning};
pub use self::workloads::{Affinity, Budget, Host, Volume, Workloads};
