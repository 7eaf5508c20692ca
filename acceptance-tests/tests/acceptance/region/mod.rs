//! `inferadb_region`.

mod dns_records;
mod existing_network;
mod failover;
mod lifecycle;
mod private_topology;
mod shared_ingress;
