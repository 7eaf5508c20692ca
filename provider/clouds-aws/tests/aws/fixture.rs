//! The specs that the tests apply.

use std::collections::BTreeMap;

use clouds::{
    ClusterSpec, DnsSpec, Failover, HealthCheckSpec, MachineRole, MachineSpec, NetworkSpec,
    RegionSpec, RegionState, RootDisk, Scope, Subnet, Topology,
};
use zeroize::Zeroizing;

/// A DNS zone of the sandbox.
const ZONE: &str = "inferadb.com";

pub(crate) fn scope(region: &str) -> Scope {
    Scope {
        environment: "test".to_owned(),
        region: region.to_owned(),
    }
}

pub(crate) fn team(value: &str) -> BTreeMap<String, String> {
    BTreeMap::from([("team".to_owned(), value.to_owned())])
}

pub(crate) fn region_spec(name: &str, cidr: ipnet::Ipv4Net) -> RegionSpec {
    RegionSpec {
        scope: scope(name),
        network: NetworkSpec::New(cidr),
        topology: Topology::Public,
        single_nat_gateway: false,
        public_ingress: true,
        ingress_proxy_protocol: false,
        zones: Vec::new(),
        ingress_sizing: clouds::BalancerSizing::default(),
        ingress_allowed_cidrs: vec!["0.0.0.0/0".parse().unwrap()],
        dns: vec![DnsSpec {
            zone: ZONE.to_owned(),
            record: format!("api-{name}"),
            failover: Some(Failover::Primary),
            health_check: Some(HealthCheckSpec {
                path: "/healthz".to_owned(),
                failure_threshold: 3,
                request_interval: 10,
            }),
        }],
        ports: BTreeMap::new(),
        tags: team("platform"),
    }
}

pub(crate) fn cluster_spec(region: &RegionState, scope: Scope) -> ClusterSpec {
    ClusterSpec {
        scope,
        name: "prod".to_owned(),
        region: region.clone(),
        public_api: true,
        integration: None,
        kubernetes_api_allowed_cidrs: vec!["0.0.0.0/0".parse().unwrap()],
        firewall_rules: clouds::FirewallRules::new(),
        talos_api_allowed_cidrs: vec![
            "10.0.0.0/8".parse().unwrap(),
            "192.168.0.0/16".parse().unwrap(),
        ],
        tags: team("platform"),
    }
}

pub(crate) fn machine_spec(
    subnet: &Subnet,
    image: &str,
    index: u32,
    replaces: Option<String>,
) -> MachineSpec {
    MachineSpec {
        role: MachineRole::ControlPlane,
        pool: String::new(),
        index,
        replaces,
        machine_type: "t3.medium".to_owned(),
        zone: subnet.zone.clone(),
        subnet_id: subnet.id.clone(),
        public_address: true,
        image_id: image.to_owned(),
        root_disk: RootDisk {
            size_gib: 20,
            volume_type: "gp3".to_owned(),
            encryption_key: None,
        },
        user_data: Zeroizing::new(b"version: v1alpha1\n# not a config\n".to_vec()),
        temporary_config: None,
        bundle_fingerprint: "0123456789abcdef".to_owned(),
        identity: None,
        tags: team("platform"),
    }
}
