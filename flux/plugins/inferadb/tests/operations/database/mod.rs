//! `failover`, `failback`, `backup`, `restore`, `drill` and `chaos`.
//!
//! `with_foundationdb` runs them against real servers (`make test-database`), and writes
//! `recordings`, which `replay` uses in `make test`. Both play Kubernetes and Flux (`cluster`), for
//! a copy of this repository (`fork`).

mod api;
mod cluster;
mod fork;
mod replay;
mod with_foundationdb;
