//! What each action does. `inferadb_recovery::Action` describes them, and `actions` is the list.

mod actions;
mod context;
mod save;
mod waits;

pub(super) use context::Context;
