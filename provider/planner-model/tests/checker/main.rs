//! Runs the model checker, and tests single plans for clusters of the model.

#![cfg(test)]

mod bounds;
mod holds;
mod listed;
mod plans;
mod planted_bugs;
mod scenarios;
mod workload_bugs;
