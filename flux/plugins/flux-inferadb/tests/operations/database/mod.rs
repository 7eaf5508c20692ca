//! `failover`, `replicate`, `backup`, `restore`, `drill` and `chaos`.
//!
//! `with_foundationdb` runs them against real servers (`make test-database`), and writes
//! `recordings`. `simulated` runs in `make test`. Both play Kubernetes and Flux (`cluster`), for a
//! copy of this repository (`fork`).

mod cluster;
mod fork;
mod platform;
mod simulated;
mod staging;
mod with_foundationdb;
