//! Tests with a real API server, or with Cilium's policy engine.

mod network_access;
mod network_equality;
mod server_side;
