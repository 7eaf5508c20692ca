//! The scripts that decide which database accepts writes. `bin/fdbcli` plays the databases, and
//! `make test-database` runs the same scripts against real ones.

mod agents;
mod epochs;
mod regions;
mod transactions;
