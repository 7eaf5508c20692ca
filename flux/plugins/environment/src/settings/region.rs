//! An entry of `regions`.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds::ProviderType;
use inferadb_environment_macros::keys;
use inferadb_terminal::PAGES;
use ipnet::Ipv4Net;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value as Json};

use super::attributes::{self, Attributes};
use super::change::{Change, Way};
use super::cloud::enabled;
use super::formats;
use super::nodes::{ControlPlane, WorkerPool};
use super::options::RegionOptions;
use super::release::Release;
use super::scope::Scope;

/// A network with one cluster.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Region {
    /// Its key in `regions`, such as `fra1`.
    #[serde(skip)]
    pub name: String,
    /// Cloud of the region.
    #[serde(deserialize_with = "cloud")]
    #[schemars(with = "String")]
    #[schemars(extend("enum" = cloud_names()))]
    #[change(Never(Way::NewRegion))]
    pub cloud: ProviderType,
    /// The cloud's name of the region.
    #[schemars(pattern(formats::NAME), example = &"eu-central-1")]
    #[change(Never(Way::NewRegion))]
    pub region: String,
    /// Availability zones: three, or one in a trial and on a cloud without zones.
    #[schemars(inner(pattern(formats::NAME)))]
    #[schemars(extend("uniqueItems" = true))]
    #[change(Never(Way::NewRegion))]
    pub zones: Vec<String>,
    /// Nearby AWS region for the state, secrets and buckets of a region on another cloud.
    #[schemars(pattern(formats::NAME), example = &"eu-west-3")]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::OutsideAws, Scope::HomeAws]))]
    #[change(Never(Way::NewRegion))]
    pub aws_region: Option<String>,
    /// Another region of the home's cloud, for the copy of the backups.
    #[schemars(pattern(formats::NAME), example = &"eu-north-1")]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::FoundationDb, Scope::HomeAwsOrGcp]))]
    #[change(NeverIn(Scope::HomeGcp, Way::NewRegion))]
    pub backup_replica_region: Option<String>,
    /// Another region with Spaces, for the backups.
    #[schemars(pattern(formats::NAME), example = &"ams3")]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::FoundationDb, Scope::HomeDigitalOcean]))]
    #[change(Never(Way::NewRegion))]
    pub backup_region: Option<String>,
    /// CIDR block of the network. No two blocks of an environment may overlap.
    #[schemars(with = "String", pattern(formats::CIDR), example = &"10.91.0.0/16")]
    #[change(Never(Way::NewRegion))]
    pub cidr_block: Ipv4Net,
    /// CIDR block for pods.
    #[schemars(with = "String", pattern(formats::CIDR), example = &"10.92.0.0/16")]
    #[change(Never(Way::NewRegion))]
    pub pod_cidr: Ipv4Net,
    /// CIDR block for services.
    #[schemars(with = "String", pattern(formats::CIDR), example = &"10.93.0.0/16")]
    #[change(Never(Way::NewRegion))]
    pub service_cidr: Ipv4Net,
    /// Role of the region's DNS record: `PRIMARY` in one region, and `SECONDARY` in the others. It
    /// stays the same after a failover.
    #[schemars(extend("x-scope" = [Scope::Full, Scope::Permanent, Scope::HomeAwsOrGcp]))]
    #[change(Free)]
    pub failover: Option<Failover>,
    /// Whether the region exists only during `flux inferadb drill`, which deletes it with its data.
    /// Defaults to `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::FoundationDb, Scope::HomeAws]))]
    #[change(Never(Way::NewRegion))]
    pub drill: bool,
    /// Whether `terraform destroy` also deletes volumes and backups, and `flux inferadb destroy` the
    /// volumes of apps. Defaults to `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::Permanent]))]
    #[change(Free)]
    pub force_destroy: bool,
    /// Whether all zones share one NAT gateway. It costs less, but fails with its zone. Defaults to
    /// `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::Aws]))]
    #[change(Free)]
    pub single_nat_gateway: bool,
    /// Release of this region. Defaults to that of the environment.
    #[change(Free)]
    pub release: Option<Release>,
    /// Talos version of this region. Defaults to that of the environment.
    #[schemars(pattern(formats::TALOS_VERSION), example = &"v1.14.0")]
    #[change(Upwards(Way::NewRegion))]
    pub talos_version: Option<String>,
    /// Kubernetes version of this region. Defaults to that of the environment.
    #[schemars(pattern(formats::VERSION), example = &"1.36.0")]
    #[change(Upwards(Way::NewRegion))]
    pub kubernetes_version: Option<String>,
    /// `until-v1.13` for a cluster that was created with Talos v1.13 or earlier. Defaults to
    /// `since-v1.14`.
    #[schemars(extend("enum" = ["until-v1.13", "since-v1.14"]))]
    #[schemars(extend("default" = "since-v1.14"))]
    #[change(Never(Way::NewRegion))]
    pub talos_patches: Option<String>,
    /// Image of the load balancers. Defaults to the provider's choice.
    #[schemars(extend("x-scope" = [Scope::Docker]))]
    #[change(Free)]
    pub load_balancer_image: Option<String>,
    /// Whether the nodes share a cache of images, which outlives `destroy`. Defaults to `true`.
    #[serde(default = "enabled")]
    #[schemars(extend("x-scope" = [Scope::Docker]))]
    #[change(Free)]
    pub image_cache: bool,
    /// Whether WireGuard encrypts the traffic between pods on different nodes. The host's kernel
    /// must support WireGuard. Defaults to `true`.
    #[serde(default = "enabled")]
    #[schemars(extend("x-scope" = [Scope::Docker]))]
    #[change(Free)]
    pub pod_encryption: bool,
    /// Control-plane nodes.
    #[change(Free)]
    pub control_plane: ControlPlane,
    /// Worker pools by name. `database` is reserved for FoundationDB, and `stateless` is for pods
    /// that tolerate Spot Instances.
    #[schemars(extend("minProperties" = 1))]
    #[schemars(extend("propertyNames" = {"pattern": formats::NAME}))]
    #[change(Free)]
    pub worker_pools: BTreeMap<String, WorkerPool>,
    /// The keys that both the provider and the plugin read.
    #[serde(flatten)]
    pub options: RegionOptions,
    /// The keys that only pass through to the provider.
    #[serde(flatten)]
    #[schemars(schema_with = "region_attributes")]
    pub attributes: Attributes,
}

fn region_attributes(_: &mut SchemaGenerator) -> Schema {
    attributes::schema(attributes::region())
}

/// The role of a DNS record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum Failover {
    /// Gets all clients while it is healthy.
    Primary,
    /// Gets clients while the primary is unhealthy.
    Secondary,
}

impl Failover {
    /// Returns the value in the file.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Primary => "PRIMARY",
            Self::Secondary => "SECONDARY",
        }
    }
}

impl Region {
    /// Returns the AWS region with its state, secrets and buckets, if the home is AWS.
    pub fn aws_region(&self) -> Option<&str> {
        if self.cloud == ProviderType::Aws {
            Some(&self.region)
        } else {
            self.aws_region.as_deref()
        }
    }

    /// Returns the address of its DNS Service.
    pub fn dns_address(&self) -> Ipv4Addr {
        // Talos gives it the tenth address.
        let first = self.service_cidr.network().to_bits();
        Ipv4Addr::from_bits(first.saturating_add(10))
    }

    /// Returns the number of nodes that run FoundationDB.
    pub fn database_nodes(&self) -> u32 {
        self.worker_pools
            .get("database")
            .and_then(|pool| pool.count)
            .unwrap_or(1)
    }

    /// Returns its CIDR blocks, each with its key.
    pub fn cidr_blocks(&self) -> [(&'static str, Ipv4Net); 3] {
        [
            ("cidr_block", self.cidr_block),
            ("pod_cidr", self.pod_cidr),
            ("service_cidr", self.service_cidr),
        ]
    }
}

fn cloud_names() -> Vec<&'static str> {
    ProviderType::ALL
        .iter()
        .map(|cloud| cloud.as_str())
        .filter(|name| parse_cloud(name).is_ok())
        .collect()
}

/// An environment needs load balancers, volumes and buckets, which listed machines do not have.
pub(crate) fn parse_cloud(name: &str) -> Result<ProviderType, String> {
    match name.parse()? {
        ProviderType::Metal => Err(format!(
            "`metal` is for the Terraform provider only. See \
             {PAGES}/docs/guides/existing-machines.md."
        )),
        cloud => Ok(cloud),
    }
}

fn cloud<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ProviderType, D::Error> {
    parse_cloud(&String::deserialize(deserializer)?).map_err(D::Error::custom)
}

/// Reads a mapping of regions in the order of the file.
pub(super) fn in_order<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<Region>, D::Error> {
    let named = |(name, value): (String, Json)| {
        let region = Region::deserialize(value).map_err(D::Error::custom)?;
        Ok(Region { name, ..region })
    };
    Map::deserialize(deserializer)?
        .into_iter()
        .map(named)
        .collect()
}

/// Checks that a cloud has a region.
pub(crate) fn check_region_name(cloud: ProviderType, name: &str) -> Result<(), String> {
    let regions = cloud.descriptor().regions;
    if regions.contains(&name) {
        return Ok(());
    }
    let distance = |other: &str| strsim::damerau_levenshtein(name, other);
    let advice = match regions.iter().min_by_key(|other| distance(other)) {
        Some(similar) if distance(similar) <= 2 => format!("Did you mean `{similar}`?"),
        _ => format!("Use one of: {}.", regions.join(", ")),
    };
    Err(format!("`{name}` is not a region of `{cloud}`. {advice}"))
}
