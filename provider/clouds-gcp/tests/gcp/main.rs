//! Tests of the client against the simulated Google Cloud, without nodes.

#![allow(clippy::unwrap_used, reason = "tests")]

mod connection;
mod failover;
mod failures;
mod fixture;
mod interruptions;
mod lifecycle;
mod permissions;
mod secret_store;
mod stored_anchors;
