//! A small model of a cluster, and a checker that runs the planner in all its states.
//!
//! A [`World`] has machines, etcd and a Terraform state. It shares no code with the planner's own
//! predictions. An [`Apply`] runs the planner's steps in it as single [`Operation`]s, and checks
//! each [`Property`]. [`check`] tries all applies, interruptions and [`Fault`]s within a [`Bound`].
//!
//! Start reading at `search`, and then at `properties`. [`listed`] is a second, smaller model
//! of machines that the user lists, with their addresses and disks.

mod apply;
mod config;
mod fault;
mod holder;
pub mod listed;
mod machine;
mod observe;
mod plans;
mod properties;
mod search;
mod trace;
mod way_out;
mod workloads;
mod world;

pub use self::apply::{Apply, Moment, Pace, Run, Stop};
pub use self::config::{Change, Config, Defect, Holder, Nodes, Pod, Pool, Zone};
pub use self::fault::Fault;
pub use self::machine::{Id, Machine, Operation};
pub use self::plans::{Planner, Plans};
pub use self::properties::{Property, Violation};
pub use self::search::{Bound, Faults, Report, Scenario, check};
pub use self::world::World;
