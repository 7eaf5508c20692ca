//! Tests of the client against the simulated DigitalOcean, without nodes.

#![allow(clippy::unwrap_used, reason = "tests")]

mod connection;
mod failures;
mod fixture;
mod interruptions;
mod lifecycle;
mod spaces;
mod states;
