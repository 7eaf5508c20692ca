//! Runs the model checker.

#![cfg(test)]

mod bounds;
mod planted_bugs;
mod resizing;
mod starts;
