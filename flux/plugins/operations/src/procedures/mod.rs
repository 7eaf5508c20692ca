//! Carries out what the crate `inferadb-recovery` decides.
//!
//! Start with `session`: it observes all `regions`, asks for the remaining steps, and takes the
//! first of them (`steps`). `proposal` and `refusal` put the decisions into words.

mod clients;
mod git;
mod lifecycle;
mod options;
mod proposal;
mod refusal;
mod region;
mod regions;
mod role;
mod session;
mod snapshot;
mod steps;
mod wait;

pub(crate) use lifecycle::{Retirement, check_creation};
pub(crate) use options::{LeaseArgs, Plan, RecoveryArgs, resumable};
pub(crate) use proposal::{LossReport, Proposal};
pub(crate) use region::Region;
pub(crate) use regions::Regions;
pub(crate) use role::{check_role, is_pinned, role_settings};
pub(crate) use session::{Leases, Session, way_home};
