//! The objects of the API, with the fields that this crate reads. Source: digitalocean/openapi.

use std::net::Ipv4Addr;

use clouds::shared_read::SharedRead;
use ipnet::Ipv4Net;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A kind of object that the API lists, creates and deletes. Calls have the name of the token scope
/// that they need.
pub(crate) trait Resource: DeserializeOwned + Clone + Send + Sync + 'static {
    const PATH: &str;
    /// Parameters of the list.
    const QUERY: &str;
    /// Key of one object in a response. That of a list has an `s` at the end.
    const KEY: &str;
    const READ: &str;
    const CREATE: &str;
    const UPDATE: &str;
    const DELETE: &str;

    fn cache(caches: &Caches) -> &SharedRead<Vec<Self>>;
    fn path(&self) -> String;
    fn name(&self) -> &str;
}

macro_rules! resources {
    ($($key:ident: $type:ty = $path:literal, $query:literal, $scope:literal;)*) => {
        /// The last list of each kind.
        #[derive(Default)]
        pub(crate) struct Caches {
            $($key: SharedRead<Vec<$type>>,)*
        }

        $(impl Resource for $type {
            const PATH: &str = $path;
            const QUERY: &str = $query;
            const KEY: &str = stringify!($key);
            const READ: &str = concat!($scope, ":read");
            const CREATE: &str = concat!($scope, ":create");
            const UPDATE: &str = concat!($scope, ":update");
            const DELETE: &str = concat!($scope, ":delete");

            fn cache(caches: &Caches) -> &SharedRead<Vec<Self>> {
                &caches.$key
            }

            fn path(&self) -> String {
                format!("{}/{}", Self::PATH, self.id)
            }

            fn name(&self) -> &str {
                &self.name
            }
        })*
    };
}

resources! {
    droplet: Droplet = "/v2/droplets", "", "droplet";
    firewall: Firewall = "/v2/firewalls", "", "firewall";
    image: Image = "/v2/images", "&private=true", "image";
    load_balancer: LoadBalancer = "/v2/load_balancers", "", "load_balancer";
    ssh_key: SshKey = "/v2/account/keys", "", "ssh_key";
    volume: Volume = "/v2/volumes", "", "block_storage";
    vpc: Vpc = "/v2/vpcs", "", "vpc";
}

#[derive(Deserialize)]
pub(crate) struct Account {
    pub(crate) uuid: String,
    /// Address of the token's owner.
    pub(crate) email: Option<String>,
    pub(crate) team: Option<Team>,
    pub(crate) droplet_limit: Option<u64>,
    /// The limit of volumes. It is not in the OpenAPI description, only in digitalocean/godo.
    pub(crate) volume_limit: Option<u64>,
}

#[derive(Deserialize)]
pub(crate) struct Team {
    pub(crate) uuid: String,
}

#[derive(Clone, Deserialize)]
pub(crate) struct Vpc {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) region: String,
    pub(crate) ip_range: Ipv4Net,
    #[serde(default)]
    pub(crate) description: String,
    #[serde(default)]
    pub(crate) default: bool,
}

#[derive(Deserialize)]
pub(crate) struct Size {
    pub(crate) slug: String,
    /// In MiB.
    pub(crate) memory: u64,
    pub(crate) vcpus: u32,
    #[serde(default)]
    pub(crate) regions: Vec<String>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Image {
    pub(crate) id: u64,
    pub(crate) name: String,
    pub(crate) status: String,
    pub(crate) regions: Vec<String>,
    pub(crate) error_message: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Droplet {
    pub(crate) id: u64,
    pub(crate) name: String,
    pub(crate) status: String,
    pub(crate) locked: bool,
    pub(crate) size_slug: String,
    pub(crate) image: Image,
    pub(crate) tags: Vec<String>,
    pub(crate) vpc_uuid: String,
    networks: Networks,
}

impl Droplet {
    /// Returns the `public` or the `private` address.
    pub(crate) fn address(&self, kind: &str) -> Option<Ipv4Addr> {
        self.networks
            .v4
            .iter()
            .find(|address| address.r#type == kind)?
            .ip_address
            .parse()
            .ok()
    }

    pub(crate) fn has_tag(&self, tag: &str) -> bool {
        self.tags
            .iter()
            .any(|other| other.eq_ignore_ascii_case(tag))
    }
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Networks {
    v4: Vec<Address>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Address {
    ip_address: String,
    r#type: String,
}

#[derive(Clone, Deserialize)]
pub(crate) struct SshKey {
    pub(crate) id: u64,
    pub(crate) name: String,
}

#[derive(Deserialize)]
pub(crate) struct Tag {
    pub(crate) name: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Firewall {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) status: String,
    pub(crate) tags: Vec<String>,
    pub(crate) droplet_ids: Vec<u64>,
    pub(crate) inbound_rules: Vec<FirewallRule>,
    pub(crate) outbound_rules: Vec<FirewallRule>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct FirewallRule {
    pub(crate) protocol: String,
    pub(crate) ports: String,
    /// Lists by kind, such as `addresses`.
    #[serde(rename = "sources", alias = "destinations")]
    pub(crate) peers: serde_json::Map<String, serde_json::Value>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct LoadBalancer {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) ip: String,
    pub(crate) status: String,
    pub(crate) vpc_uuid: String,
    pub(crate) tag: String,
    pub(crate) size_unit: u32,
    pub(crate) http_idle_timeout_seconds: u32,
    pub(crate) project_id: String,
    pub(crate) enable_proxy_protocol: bool,
    pub(crate) forwarding_rules: Vec<ForwardingRule>,
    pub(crate) health_check: HealthCheck,
    pub(crate) firewall: AccessLists,
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ForwardingRule {
    pub(crate) entry_protocol: String,
    pub(crate) entry_port: u16,
    pub(crate) target_protocol: String,
    pub(crate) target_port: u16,
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct HealthCheck {
    pub(crate) protocol: String,
    pub(crate) port: u16,
    pub(crate) check_interval_seconds: u64,
    pub(crate) response_timeout_seconds: u64,
    pub(crate) healthy_threshold: u64,
    pub(crate) unhealthy_threshold: u64,
}

/// Entries have the form `cidr:BLOCK` or `ip:ADDRESS`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AccessLists {
    pub(crate) allow: std::collections::BTreeSet<String>,
    pub(crate) deny: std::collections::BTreeSet<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct DomainRecord {
    pub(crate) id: u64,
    pub(crate) r#type: String,
    pub(crate) name: String,
    pub(crate) data: String,
    pub(crate) ttl: u32,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Volume {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) region: Region,
    pub(crate) size_gigabytes: u32,
    pub(crate) droplet_ids: Vec<u64>,
    pub(crate) tags: Vec<String>,
}

#[derive(Clone, Default, Deserialize)]
pub(crate) struct Region {
    pub(crate) slug: String,
}
