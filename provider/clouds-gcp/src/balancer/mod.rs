//! Proxy load balancers. Talos cannot be behind passthrough ones
//! (docs/architecture-decisions/clouds.md).
//!
//! A load balancer has one address, and an instance group in each zone. Each of its ports has a
//! forwarding rule, a proxy, a backend service and a health check. [`parts`] defines them, and
//! [`lifecycle`] manages them. [`armor`] limits the clients, and [`targets`] registers instances.

mod armor;
mod lifecycle;
mod parts;
pub(crate) mod targets;

pub(crate) use self::lifecycle::{BalancerSpec, check_cidrs};
pub(crate) use self::parts::{
    API_PORTS, Balancer, INGRESS_PORTS, Port, has_named_ports, named_ports, set_named_ports,
};
