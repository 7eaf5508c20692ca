//! The commands and the pods of `flux/database` on real FoundationDB servers. `world` says what is
//! real.

mod chaos;
mod drill;
mod failover;
mod fencing;
mod restore;
mod world;
