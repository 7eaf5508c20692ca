//! `inferadb_region`.

mod existing_network;
mod failover;
mod lifecycle;
mod private_topology;
mod shared_ingress;
