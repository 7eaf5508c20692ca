//! The same four methods for every kind of object. Google's crate has unrelated types for each.

use clouds::{Error, Result};
use clouds_macros::async_trait;
use google_cloud_compute_v1::model;

use super::calls::{Compute, Location, change, pages, read};

#[async_trait]
pub(crate) trait Kind: Clone + Send + Sync + 'static {
    /// The name of the collection in URLs.
    const COLLECTION: &str;

    fn name(&self) -> &str;
    /// Returns the description, which names the anchor of the provider's objects. Most kinds have
    /// no labels.
    fn owner(&self) -> &str;
    async fn get(compute: &Compute, at: &Location, name: &str) -> Result<Self>;
    async fn list(compute: &Compute, at: &Location) -> Result<Vec<Self>>;
    async fn insert(&self, compute: &Compute, at: &Location) -> Result<()>;
    async fn delete(compute: &Compute, at: &Location, name: &str) -> Result<()>;
}

/// Expands a macro of [`super::calls`] with the service for a location.
macro_rules! locate {
    ($compute:ident, $at:ident, [$($place:ident $service:ident $permission:literal),+], $call:tt) => {{
        $(locate!($place, $compute, $at, $service, $permission, $call);)+
        let feature = format!("`{}` in {:?}", Self::COLLECTION, $at);
        Err(Error::Unsupported { feature, message: "this is a bug in the provider".to_owned() })
    }};
    (global, $compute:ident, $at:ident, $($rest:tt)*) => {
        if *$at == Location::Global {
            return locate!(send, $compute, $($rest)*);
        }
    };
    (region, $compute:ident, $at:ident, $($rest:tt)*) => {
        if *$at == Location::Region {
            return locate!(send, $compute, $($rest)* .set_region(&$compute.region));
        }
    };
    (zone, $compute:ident, $at:ident, $($rest:tt)*) => {
        if let Location::Zone(zone) = $at {
            return locate!(send, $compute, $($rest)* .set_zone(zone));
        }
    };
    (
        send, $compute:ident, $service:ident, $permission:literal,
        ($send:ident $verb:literal $name:expr, [$($field:tt)*] $($request:tt)*) $($place:tt)*
    ) => {
        $send!($compute, concat!("compute.", $permission, ".", $verb), $name, $($field)* $service $($request)* $($place)*)
    };
}

/// Each line has a type, its collection, the setter of its name in requests, and for each location
/// its service and the name in its permissions.
macro_rules! kinds {
    ($($kind:ident $collection:literal $set_name:ident $places:tt)*) => {$(
        #[async_trait]
        impl Kind for model::$kind {
            const COLLECTION: &str = $collection;

            fn name(&self) -> &str {
                self.name.as_deref().unwrap_or_default()
            }

            fn owner(&self) -> &str {
                self.description.as_deref().unwrap_or_default()
            }

            async fn get(compute: &Compute, at: &Location, name: &str) -> Result<Self> {
                locate!(compute, at, $places, (read "get" name, [] .get().$set_name(name)))
            }

            async fn list(compute: &Compute, at: &Location) -> Result<Vec<Self>> {
                locate!(compute, at, $places, (pages "list" &compute.project, [items of] .list()))
            }

            async fn insert(&self, compute: &Compute, at: &Location) -> Result<()> {
                locate!(compute, at, $places, (change "create" self.name(), [] .insert().set_body(self.clone())))
            }

            async fn delete(compute: &Compute, at: &Location, name: &str) -> Result<()> {
                locate!(compute, at, $places, (change "delete" name, [] .delete().$set_name(name)))
            }
        }
    )*};
}

kinds! {
    Address "addresses" set_address [global GlobalAddresses "globalAddresses", region Addresses "addresses"]
    BackendService "backendServices" set_backend_service
        [global BackendServices "backendServices", region RegionBackendServices "regionBackendServices"]
    Disk "disks" set_disk [region RegionDisks "disks", zone Disks "disks"]
    Firewall "firewalls" set_firewall [global Firewalls "firewalls"]
    ForwardingRule "forwardingRules" set_forwarding_rule
        [global GlobalForwardingRules "globalForwardingRules", region ForwardingRules "forwardingRules"]
    HealthCheck "healthChecks" set_health_check
        [global HealthChecks "healthChecks", region RegionHealthChecks "regionHealthChecks"]
    Image "images" set_image [global Images "images"]
    Instance "instances" set_instance [zone Instances "instances"]
    InstanceGroup "instanceGroups" set_instance_group [zone InstanceGroups "instanceGroups"]
    InstanceGroupManager "instanceGroupManagers" set_instance_group_manager [zone InstanceGroupManagers "instanceGroupManagers"]
    InstanceTemplate "instanceTemplates" set_instance_template [global InstanceTemplates "instanceTemplates"]
    Network "networks" set_network [global Networks "networks"]
    Router "routers" set_router [region Routers "routers"]
    SecurityPolicy "securityPolicies" set_security_policy [global SecurityPolicies "securityPolicies"]
    Subnetwork "subnetworks" set_subnetwork [region Subnetworks "subnetworks"]
    TargetTcpProxy "targetTcpProxies" set_target_tcp_proxy
        [global TargetTcpProxies "targetTcpProxies", region RegionTargetTcpProxies "regionTargetTcpProxies"]
}
