//! What a change would do to an environment: to its `resources`, its `objects` and its cost.
//! `gather` builds the `report`, and `text` shows it.

mod gather;
mod objects;
mod report;
mod resources;
mod text;

pub(crate) use gather::{gather, inputs_digest};
pub(crate) use report::{Format, Preview, RegionChanges};
pub(crate) use resources::{RootChanges, check_rollouts};
pub(crate) use text::{budget_warning, render};
