//! What a change would do to an environment: to its keys, `resources`, `objects` and cost.
//! `gather` builds the `report` with its `notes`, and `text` shows it.

mod data_loss;
mod database_upgrade;
mod gather;
mod notes;
mod objects;
mod report;
mod request;
mod resources;
mod text;

pub(crate) use data_loss::unaccepted_loss;
pub(crate) use database_upgrade::check as check_database_upgrade;
pub(crate) use gather::{gather, inputs_digest};
pub(crate) use notes::{PAGES_NOBODY, exposure, lost_access, outdated_branch, removals};
pub(crate) use report::{Format, Preview, RegionChanges};
pub(crate) use request::Request;
pub(crate) use resources::{RootChanges, check_rollouts};
pub(crate) use text::{budget_warning, render};
