//! Out-of-band changes: what a plan sees, what an apply repairs, and how many calls that takes.
//!
//! `fields` and `machines` test one rule each, with the `mutations` of a simulator's `objects`.
//! The `exceptions` are the tables in `exceptions.txt`.

mod calls;
mod deployment;
mod exceptions;
mod fields;
mod firewall;
mod incomplete;
mod machines;
mod mutations;
pub(crate) mod objects;
