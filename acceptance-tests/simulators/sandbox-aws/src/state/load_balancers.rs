//! Load balancers, their listeners and their network interfaces.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Instant;

use ipnet::Ipv4Net;
use sandbox_core::load_balancer::Listener;

use crate::moto::arns::to_aws_arn;

/// A network load balancer.
pub(crate) struct LoadBalancer {
    pub(crate) name: String,
    pub(crate) account: String,
    pub(crate) region: String,
    /// Hash of the request that created it: repeating that request succeeds.
    pub(crate) fingerprint: String,
    /// Address of its listeners, which is also its DNS name.
    pub(crate) address: Ipv4Addr,
    pub(crate) vpc: String,
    pub(crate) subnets: Vec<String>,
    pub(crate) zones: Vec<String>,
    /// CIDR blocks of its subnets. Its connections to targets come from there.
    pub(crate) cidr_blocks: Vec<Ipv4Net>,
    pub(crate) groups: Vec<String>,
    /// Whether it was created with security groups. Only then can they be changed.
    pub(crate) created_with_groups: bool,
    pub(crate) public: bool,
    pub(crate) cross_zone: bool,
    pub(crate) deletion_protection: bool,
    pub(crate) active_from: Instant,
    /// By ARN.
    pub(crate) listeners: BTreeMap<String, ListenerRecord>,
}

impl LoadBalancer {
    pub(crate) fn interfaces(&self, arn: &str) -> Interfaces {
        let arn = to_aws_arn(arn);
        let description = arn
            .split_once(":loadbalancer/")
            .map_or_default(|(_, tail)| format!("ELB {tail}"));
        Interfaces {
            vpc: self.vpc.clone(),
            subnets: self.subnets.clone(),
            groups: self.groups.clone(),
            public: self.public,
            description,
        }
    }

    pub(crate) fn is_active(&self) -> bool {
        self.active_from <= Instant::now()
    }
}

/// A listener.
pub(crate) struct ListenerRecord {
    pub(crate) fingerprint: String,
    pub(crate) port: u16,
    pub(crate) target_group: String,
    /// Set once the load balancer is active.
    pub(crate) open: Option<Listener>,
}

/// Network interfaces of a load balancer.
#[derive(Clone, Debug)]
pub(crate) struct Interfaces {
    pub(crate) vpc: String,
    pub(crate) subnets: Vec<String>,
    pub(crate) groups: Vec<String>,
    pub(crate) public: bool,
    /// `ELB net/NAME/ID`.
    pub(crate) description: String,
}

/// Network interfaces that exist for a while after their load balancer was deleted.
#[derive(Clone, Debug)]
pub(crate) struct RemainingInterfaces {
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) until: Instant,
    pub(crate) interfaces: Interfaces,
}
