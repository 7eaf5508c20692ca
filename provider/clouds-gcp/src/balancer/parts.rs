//! The objects that a load balancer consists of.

use clouds::Result;
use google_cloud_compute_v1::model::{
    Address, Backend, BackendService, ConnectionDraining, ForwardingRule, HealthCheck,
    InstanceGroup, InstanceGroupsSetNamedPortsRequest, NamedPort, TCPHealthCheck, TargetTcpProxy,
};

use crate::anchors::Anchor;
use crate::client::Gcp;
use crate::compute::{Compute, Kind, Location, change, last_segment, path_of};

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Port {
    pub(crate) listener: u16,
    pub(crate) target: u16,
}

pub(crate) const API_PORTS: [Port; 2] = [
    Port {
        listener: 6443,
        target: 6443,
    },
    Port {
        listener: 50000,
        target: 50000,
    },
];
pub(crate) const INGRESS_PORTS: [Port; 2] = [
    Port {
        listener: 80,
        target: 30080,
    },
    Port {
        listener: 443,
        target: 30443,
    },
];

/// How long a connection may be idle. The default of 30 seconds would end watches and gRPC streams.
const IDLE_TIMEOUT_SECONDS: i32 = 3600;
const DRAIN_SECONDS: i32 = 30;
/// The capacity of a backend. It acts only as a weight: Google exceeds it when all backends have
/// reached it.
const CONNECTIONS_PER_INSTANCE: i32 = 10_000;

impl Port {
    fn name(self) -> String {
        format!("tcp{}", self.target)
    }
}

pub(crate) fn named_ports(ports: [Port; 2]) -> [NamedPort; 2] {
    ports.map(|port| NamedPort::new().set_name(port.name()).set_port(port.target))
}

pub(crate) fn has_named_ports(group: &InstanceGroup, ports: [Port; 2]) -> bool {
    group.named_ports.len() == ports.len()
        && named_ports(ports)
            .iter()
            .all(|port| group.named_ports.contains(port))
}

pub(crate) async fn set_named_ports(
    compute: &Compute,
    group: &InstanceGroup,
    ports: [Port; 2],
) -> Result<()> {
    if has_named_ports(group, ports) {
        return Ok(());
    }
    let name = group.name();
    let zone = last_segment(group.zone.as_ref());
    let body = InstanceGroupsSetNamedPortsRequest::new()
        .set_named_ports(named_ports(ports))
        .set_or_clear_fingerprint(group.fingerprint.clone());
    change!(
        compute,
        "compute.instanceGroups.update",
        name,
        InstanceGroups
            .set_named_ports()
            .set_zone(zone)
            .set_instance_group(name)
            .set_body(body)
    )
}

#[derive(Clone)]
pub(crate) struct Balancer<'a> {
    pub(super) cloud: &'a Gcp,
    pub(super) anchor: &'a Anchor,
    /// The name of its address and of its instance groups.
    pub(super) name: String,
    pub(super) owner: String,
    pub(super) ports: [Port; 2],
    /// Public load balancers are global, and internal ones regional.
    pub(super) at: Location,
}

impl<'a> Balancer<'a> {
    fn new(cloud: &'a Gcp, anchor: &'a Anchor, suffix: &str, ports: [Port; 2]) -> Self {
        let at = if anchor.data.public {
            Location::Global
        } else {
            Location::Region
        };
        Self {
            cloud,
            anchor,
            name: format!("{}-{suffix}", anchor.data.id),
            owner: anchor.owner(),
            ports,
            at,
        }
    }

    pub(crate) fn api(cloud: &'a Gcp, cluster: &'a Anchor) -> Self {
        Self::new(cloud, cluster, "api", API_PORTS)
    }

    pub(crate) fn ingress(cloud: &'a Gcp, region: &'a Anchor) -> Self {
        Self::new(cloud, region, "ingress", INGRESS_PORTS)
    }

    pub(super) fn is_public(&self) -> bool {
        self.at == Location::Global
    }

    /// Returns the internal counterpart of a public load balancer, or the reverse. Only private
    /// regions have the choice.
    pub(super) fn counterpart(&self) -> Option<Self> {
        let at = if self.is_public() {
            Location::Region
        } else {
            Location::Global
        };
        self.anchor
            .data
            .network
            .private
            .then(|| Self { at, ..self.clone() })
    }

    /// Returns the name of all objects of a port.
    pub(super) fn name_of(&self, port: Port) -> String {
        format!("{}-{}", self.name, port.listener)
    }

    pub(super) fn path<K: Kind>(&self, port: Port) -> String {
        self.cloud.compute.path::<K>(&self.at, &self.name_of(port))
    }

    pub(super) async fn find<K: Kind>(&self, port: Port) -> Result<Option<K>> {
        self.cloud
            .compute
            .find(&self.at, &self.owner, &self.name_of(port))
            .await
    }

    /// Returns the paths of its backend services.
    pub(crate) fn target_group_ids(&self) -> Vec<String> {
        self.ports
            .map(|port| self.path::<BackendService>(port))
            .into()
    }

    fn scheme(&self) -> &'static str {
        if self.is_public() {
            "EXTERNAL"
        } else {
            "INTERNAL_MANAGED"
        }
    }

    pub(super) fn address(&self) -> Address {
        let address = Address::new()
            .set_name(&self.name)
            .set_description(&self.owner);
        if self.is_public() {
            return address;
        }
        let subnet = self.anchor.data.network.subnet_path(self.cloud);
        address
            .set_address_type("INTERNAL")
            .set_purpose("SHARED_LOADBALANCER_VIP")
            .set_subnetwork(subnet)
    }

    /// Returns an instance group. It names the network, because an empty group without one cannot
    /// be a backend.
    pub(super) fn group(&self) -> InstanceGroup {
        InstanceGroup::new()
            .set_name(&self.name)
            .set_description(&self.owner)
            .set_network(self.anchor.data.network.path(self.cloud))
            .set_named_ports(named_ports(self.ports))
    }

    pub(super) fn health_check(&self, port: Port) -> HealthCheck {
        HealthCheck::new()
            .set_name(self.name_of(port))
            .set_description(&self.owner)
            .set_type("TCP")
            .set_tcp_health_check(TCPHealthCheck::new().set_port(port.target))
            .set_check_interval_sec(5)
            .set_timeout_sec(5)
            .set_healthy_threshold(2)
            .set_unhealthy_threshold(2)
    }

    /// Returns a backend service with the provider's settings and these groups. A service of the
    /// ingress also keeps its other groups, which belong to pools.
    pub(super) fn service(
        &self,
        port: Port,
        mut base: BackendService,
        groups: &[String],
    ) -> BackendService {
        let mut all = groups_of(&base);
        all.retain(|_| INGRESS_PORTS.contains(&port));
        all.extend_from_slice(groups);
        base.backends.clear();
        with_groups(base, &all)
            .set_name(self.name_of(port))
            .set_description(&self.owner)
            .set_load_balancing_scheme(self.scheme())
            .set_protocol("TCP")
            .set_port_name(port.name())
            .set_health_checks([self.path::<HealthCheck>(port)])
            .set_timeout_sec(IDLE_TIMEOUT_SECONDS)
            .set_connection_draining(
                ConnectionDraining::new().set_draining_timeout_sec(DRAIN_SECONDS),
            )
    }

    /// Returns the proxy of a port, without the setting for the PROXY protocol header, which can
    /// change.
    pub(super) fn proxy(&self, port: Port) -> TargetTcpProxy {
        let proxy = TargetTcpProxy::new()
            .set_name(self.name_of(port))
            .set_description(&self.owner);
        proxy.set_service(self.path::<BackendService>(port))
    }

    pub(super) fn rule(&self, port: Port, address: &str) -> ForwardingRule {
        let rule = ForwardingRule::new()
            .set_name(self.name_of(port))
            .set_description(&self.owner)
            .set_load_balancing_scheme(self.scheme())
            .set_ip_address(address)
            .set_ip_protocol("TCP")
            .set_port_range(format!("{0}-{0}", port.listener))
            .set_target(self.path::<TargetTcpProxy>(port));
        let network = &self.anchor.data.network;
        if self.is_public() {
            rule
        } else {
            rule.set_network(network.path(self.cloud))
                .set_subnetwork(network.subnet_path(self.cloud))
        }
    }
}

/// Returns the paths of the instance groups behind a backend service.
pub(super) fn groups_of(service: &BackendService) -> Vec<String> {
    service
        .backends
        .iter()
        .filter_map(|backend| Some(path_of(backend.group.as_ref()?).to_owned()))
        .collect()
}

pub(super) fn with_groups(mut service: BackendService, groups: &[String]) -> BackendService {
    for group in groups {
        if !groups_of(&service).contains(group) {
            let backend = Backend::new()
                .set_group(group)
                .set_balancing_mode("CONNECTION")
                .set_capacity_scaler(1.0_f32);
            service
                .backends
                .push(backend.set_max_connections_per_instance(CONNECTIONS_PER_INSTANCE));
        }
    }
    service
}

/// Fails if the service has changed since it was read.
pub(super) async fn update_service(
    compute: &Compute,
    at: &Location,
    service: &BackendService,
) -> Result<()> {
    let name = service.name();
    let region = &compute.region;
    if *at == Location::Global {
        let call = "compute.backendServices.update";
        return change!(
            compute,
            call,
            name,
            BackendServices
                .update()
                .set_backend_service(name)
                .set_body(service.clone())
        );
    }
    let call = "compute.regionBackendServices.update";
    change!(
        compute,
        call,
        name,
        RegionBackendServices
            .update()
            .set_region(region)
            .set_backend_service(name)
            .set_body(service.clone())
    )
}
