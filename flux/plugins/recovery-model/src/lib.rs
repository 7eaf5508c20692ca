//! A model of regions, their pods and the people who run commands, and a checker for it. It is not
//! part of the product. Start with `README.md` and `properties`.

#![allow(
    missing_docs,
    clippy::missing_panics_doc,
    clippy::unwrap_used,
    reason = "only for tests"
)]

mod actions;
mod bug;
mod command;
mod event;
mod gate;
mod pods;
mod properties;
mod resizing;
mod search;
mod traces;
mod way_out;
mod world;

pub use bug::Bug;
pub use command::{End, kill_before, run};
pub use event::Event;
pub use gate::{gate_beside, opens};
pub use properties::{Rule, Violation};
pub use resizing::{Blindness, Resizing};
pub use search::{Bounds, Counterexample, check};
pub use traces::{Move, Summary, sample};
pub use way_out::check_drill;
pub use world::{World, name};
