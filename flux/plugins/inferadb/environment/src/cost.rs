//! What an environment costs, from its sizes, the volumes in `flux/` and the list prices in
//! `terraform/prices.yaml`.

use clouds::ProviderType;
use inferadb_fleet::error::Result;
use serde_json::{Value as Json, json};

use crate::prices::Prices;
use crate::{Environment, EnvironmentError, Values};

const HOURS_PER_MONTH: f64 = 730.0;
const SECONDS_PER_DAY: f64 = 86_400.0;
/// The provider's default, in GiB.
const DISK_SIZE: f64 = 50.0;
/// The subnet routers of a region, each with a public address.
const ROUTERS: f64 = 2.0;

/// Something that a cloud bills.
#[derive(Clone, Debug, PartialEq)]
pub struct CostItem {
    /// What it is, in Markdown.
    pub name: String,
    /// The price of one, in US dollars.
    pub price: f64,
    /// Whether the price is for an hour instead of a month.
    pub is_hourly: bool,
    /// How many all regions have together.
    pub quantity: f64,
}

impl CostItem {
    /// Returns the cost of a month in whole US dollars.
    pub fn monthly(&self) -> f64 {
        (self.price * self.quantity * if self.is_hourly { HOURS_PER_MONTH } else { 1.0 }).round()
    }
}

/// The costs of an environment.
#[derive(Clone, Debug, PartialEq)]
pub struct Estimate {
    /// The same items in every environment with the same clouds, also those with a quantity of 0.
    pub items: Vec<CostItem>,
    /// Machine types without a price. The items do not include them.
    pub unpriced: Vec<String>,
    /// The number of NAT gateways in each region on AWS.
    pub nat_gateways: f64,
}

impl Estimate {
    fn add(&mut self, name: String, price: f64, is_hourly: bool, quantity: f64) {
        match self.items.iter_mut().find(|item| item.name == name) {
            Some(item) => item.quantity += quantity,
            // The sum of no numbers is -0.
            None => self.items.push(CostItem {
                name,
                price,
                is_hourly,
                quantity: quantity.abs(),
            }),
        }
    }

    fn add_pools(&mut self, prices: &Prices, pools: &[Pool]) {
        for (name, facts) in prices.0["instance_types"].as_object().into_iter().flatten() {
            let has_type = |pool: &&Pool| {
                prices
                    .instance_type(&pool.machine_type)
                    .is_some_and(|(actual, _)| actual == name)
            };
            let is_hourly = facts["month"].is_null();
            let price = number(&facts[if is_hourly { "hour" } else { "month" }]);
            let pools = || pools.iter().filter(has_type);
            self.add(
                format!("`{name}`"),
                price,
                is_hourly,
                pools().map(|pool| pool.on_demand[0]).sum(),
            );
            let spot_price = price * number(&prices.0["spot_share"]);
            self.add(
                format!("`{name}`, Spot"),
                spot_price,
                is_hourly,
                pools().map(|pool| pool.spot[0]).sum(),
            );
        }
        for name in pools.iter().map(|pool| &pool.machine_type) {
            if prices.instance_type(name).is_none() && !self.unpriced.contains(name) {
                self.unpriced.push(name.clone());
            }
        }
    }

    /// Returns the cost of a month in whole US dollars.
    pub fn total(&self) -> f64 {
        self.items.iter().map(CostItem::monthly).sum()
    }
}

/// What the backup uses, in GB. Only the active region has one.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Backups {
    /// The content of its bucket and of the replica.
    pub stored: f64,
    /// What a month copies to the replica.
    pub transferred: f64,
}

/// The volumes of a region.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Volumes {
    /// Their number.
    pub count: f64,
    /// Their total size.
    pub gib: f64,
}

impl Volumes {
    fn add(&mut self, count: f64, gib_each: f64) {
        if gib_each > 0.0 {
            self.count += count;
            self.gib += count * gib_each;
        }
    }
}

/// Instances of one size in each region.
#[derive(Clone, Debug, PartialEq)]
pub struct Pool {
    /// An alias or an instance type.
    pub machine_type: String,
    /// The number of On-Demand Instances at first, and at most.
    pub on_demand: [f64; 2],
    /// The same for Spot Instances.
    pub spot: [f64; 2],
    /// The size of each root disk in GiB.
    pub disk_size: f64,
}

impl Pool {
    /// Adapts the pool to a cloud as `clouds.tf` of the environment does.
    fn new(pool: &Json, cloud: ProviderType, machine_type: &Json) -> Self {
        let limits = match cloud {
            ProviderType::DigitalOcean => ["min", "min"],
            ProviderType::Aws | ProviderType::Docker | ProviderType::Gcp => ["min", "max"],
        };
        let sizes = limits.map(|limit| {
            pool["autoscaling"][limit]
                .as_f64()
                .unwrap_or_else(|| number(&pool["count"]))
        });
        let base = match (cloud, pool["spot"].is_object()) {
            (ProviderType::Aws, true) => number(&pool["spot"]["on_demand_base"]),
            (ProviderType::Gcp, true) => 0.0,
            (ProviderType::DigitalOcean | ProviderType::Docker, true) | (_, false) => f64::INFINITY,
        };
        Self {
            machine_type: machine_type
                .as_str()
                .or(pool["machine_type"].as_str())
                .unwrap_or_default()
                .to_owned(),
            on_demand: sizes.map(|size| size.min(base)),
            spot: sizes.map(|size| (size - base).max(0.0)),
            disk_size: pool["disk_size"].as_f64().unwrap_or(DISK_SIZE),
        }
    }

    fn size(&self) -> f64 {
        self.on_demand[0] + self.spot[0]
    }
}

/// The name of an item, the unit and the name of its price, and its quantity.
type Row = (&'static str, &'static str, &'static str, f64);

/// Variables that are not set count as 0.
fn number(value: &Json) -> f64 {
    value
        .as_f64()
        .or_else(|| value.as_str()?.trim_end_matches("Gi").parse().ok())
        .unwrap_or_default()
}

impl Environment {
    /// Returns the nodes and subnet routers of a region on a cloud.
    pub fn pools(&self, values: &Values, cloud: ProviderType) -> Vec<Pool> {
        let mut workers = self.variable("worker_pools").clone();
        if let Some(count) = workers.pointer_mut("/database/count") {
            *count = json!(self.size(values).database_nodes);
        }
        let workers = workers
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, pool)| (name.as_str(), pool));
        let nodes = [("control_plane", self.variable("control_plane"))]
            .into_iter()
            .chain(workers);
        let router_type = match cloud {
            ProviderType::Aws => Some("t4g.micro"),
            ProviderType::Gcp => Some("e2-micro"),
            ProviderType::DigitalOcean | ProviderType::Docker => None,
        };
        let routers = router_type
            .filter(|_| values.has_tailscale(self))
            .map(|machine_type| {
                let pool =
                    json!({ "machine_type": machine_type, "count": ROUTERS, "disk_size": 10 });
                Pool::new(&pool, cloud, &Json::Null)
            });
        nodes
            .map(|(name, pool)| {
                Pool::new(
                    pool,
                    cloud,
                    &self.variable("machine_types")[cloud.as_str()][name],
                )
            })
            .chain(routers)
            .collect()
    }

    /// Returns the volumes that Flux creates in a region.
    pub fn volumes(&self, values: &Values) -> Result<Volumes, EnvironmentError> {
        let settings = self
            .clusters()?
            .into_iter()
            .next()
            .map(|(_, settings)| settings)
            .unwrap_or_default();
        // Each node has a storage process and a log process.
        let mut total = Volumes::default();
        total.add(
            2.0 * self.size(values).database_nodes.unwrap_or(1.0),
            number(&settings["FDB_VOLUME_SIZE"]),
        );
        let path = format!(
            "flux/infrastructure/{}/controllers/prometheus.yaml",
            self.name
        );
        let release = if self.tree.has_file(&path) {
            self.yaml(&path)?.to_json()
        } else {
            Json::Null
        };
        let prometheus = &release["spec"]["values"]["prometheus"]["prometheusSpec"];
        let size = number(
            &prometheus["storageSpec"]["volumeClaimTemplate"]["spec"]["resources"]["requests"]["storage"],
        );
        total.add(prometheus["replicas"].as_f64().unwrap_or(1.0), size);
        if self.declares("observability_retention_days") {
            for (file, pointer) in [
                (
                    "loki/helmrelease.yaml",
                    "/spec/values/singleBinary/persistence/size",
                ),
                ("thanos/volume.yaml", "/spec/resources/requests/storage"),
            ] {
                let object = self
                    .yaml(&format!("flux/infrastructure/base/observability/{file}"))?
                    .to_json();
                total.add(1.0, object.pointer(pointer).map_or(0.0, number));
            }
        }
        Ok(total)
    }

    /// Returns what the backup of `data` GB uses once the first snapshots expire. Each snapshot is
    /// a full copy.
    pub fn backups(&self, prices: &Prices, data: f64) -> Backups {
        let backup = self.variable("backup");
        let settings = self.variable("settings");
        let period = number(&settings["FDB_BACKUP_SNAPSHOT_SECONDS"]);
        if backup.is_null() || period <= 0.0 {
            return Backups::default();
        }
        let daily = data * (SECONDS_PER_DAY / period + number(&prices.0["daily_writes_share"]));
        // The buckets keep expired objects as noncurrent versions.
        let days =
            number(&settings["FDB_BACKUP_RETENTION_DAYS"]) + number(&backup["noncurrent_days"]);
        let replicas = if backup["replicate"] == false {
            0.0
        } else {
            1.0
        };
        Backups {
            stored: (daily * days * (1.0 + replicas)).round(),
            transferred: (daily * replicas * HOURS_PER_MONTH / 24.0).round(),
        }
    }

    /// Estimates the monthly costs.
    pub fn estimate(&self, values: &Values) -> Result<Estimate, EnvironmentError> {
        let placements = self
            .regions()
            .keys()
            .map(|region| self.placement(region))
            .collect::<Result<Vec<_>, _>>()?;
        self.estimate_on(
            values,
            &placements
                .iter()
                .map(|placement| placement.provider_type)
                .collect::<Vec<_>>(),
        )
    }

    /// Estimates the monthly costs with a region on each of `clouds`.
    pub fn estimate_on(
        &self,
        values: &Values,
        clouds: &[ProviderType],
    ) -> Result<Estimate, EnvironmentError> {
        let prices = self.prices()?;
        let mut estimate = Estimate {
            items: Vec::new(),
            unpriced: Vec::new(),
            nat_gateways: self.nat_gateways(),
        };
        let usage = |name: &str| number(&prices.0["usage"][&self.name][name]);
        for &cloud in clouds {
            let prices = prices.of(cloud);
            estimate.add_pools(&prices, &self.pools(values, cloud));
            for (name, unit, price, quantity) in self.rows_of_region(values, cloud, &usage)? {
                let name = if cloud == ProviderType::Aws {
                    name.to_owned()
                } else {
                    format!("{name}, `{cloud}`")
                };
                estimate.add(name, prices.get(unit, price)?, unit == "hour", quantity);
            }
        }
        let regions: f64 = clouds.iter().map(|_| 1.0).sum();
        let backups = self.backups(&prices, usage("data"));
        let zones = f64::from(u8::from(self.declares("dns_zone")));
        for (name, unit, price, quantity) in [
            (
                "GB of backups, all copies",
                "month",
                "bucket_gb",
                backups.stored,
            ),
            (
                "GB of logs, traces and metrics",
                "month",
                "bucket_gb",
                usage("observability") * regions,
            ),
            (
                "GB between regions",
                "gb",
                "between_regions",
                backups.transferred,
            ),
            ("health check", "month", "health_check", zones * regions),
            ("hosted zone", "month", "hosted_zone", zones),
            ("KMS key", "month", "kms_key", 1.0),
            ("secret", "month", "secret", usage("secrets") * regions),
        ] {
            estimate.add(name.to_owned(), prices.get(unit, price)?, false, quantity);
        }
        for _ in clouds.iter().filter(|cloud| **cloud != ProviderType::Aws) {
            estimate.add(
                "GB from S3 to other clouds".to_owned(),
                prices.get("gb", "internet")?,
                false,
                usage("from_s3"),
            );
        }
        Ok(estimate)
    }

    /// Returns whether the API load balancers of private regions have public addresses.
    pub fn has_public_endpoint(&self, values: &Values) -> bool {
        values.has_public_endpoint() || self.variable("public_endpoint") == true
    }

    /// Returns the number of NAT gateways in a region on AWS.
    pub fn nat_gateways(&self) -> f64 {
        match (
            self.declares("single_nat_gateway"),
            self.variable("single_nat_gateway") == true,
        ) {
            (false, _) => 0.0,
            (true, true) => 1.0,
            (true, false) => 3.0,
        }
    }

    /// Returns what the cloud of a region bills besides its instances.
    fn rows_of_region(
        &self,
        values: &Values,
        cloud: ProviderType,
        usage: &dyn Fn(&str) -> f64,
    ) -> Result<Vec<Row>, EnvironmentError> {
        let pools = self.pools(values, cloud);
        let volumes = self.volumes(values)?.gib;
        let gateways = self.nat_gateways();
        let instances: f64 = pools.iter().map(Pool::size).sum();
        let disks: f64 = pools.iter().map(|pool| pool.size() * pool.disk_size).sum();
        let has_public_endpoint = self.has_public_endpoint(values);
        let public_balancers = if has_public_endpoint { 2.0 } else { 1.0 };
        let routers = if values.has_tailscale(self) {
            ROUTERS
        } else {
            0.0
        };
        Ok(match cloud {
            ProviderType::Gcp => vec![
                (
                    "GiB of disk and volumes",
                    "month",
                    "disk_gib",
                    disks + volumes,
                ),
                (
                    "public load balancer",
                    "hour",
                    "load_balancer",
                    public_balancers,
                ),
                // At least three for each of the two forwarding rules.
                (
                    "proxy of the internal load balancer",
                    "hour",
                    "internal_proxy",
                    if has_public_endpoint { 0.0 } else { 6.0 },
                ),
                (
                    "instance behind Cloud NAT",
                    "hour",
                    "nat_instance",
                    instances - routers,
                ),
                (
                    "public IPv4 address",
                    "hour",
                    "public_address",
                    1.0 + routers,
                ),
                (
                    "GB through Cloud NAT",
                    "gb",
                    "nat_gateway",
                    usage("nat_gateway") + usage("to_s3") + usage("from_s3"),
                ),
                (
                    "GB between zones",
                    "gb",
                    "between_zones",
                    usage("between_zones"),
                ),
                (
                    "GB to the internet and S3",
                    "gb",
                    "internet",
                    usage("internet") + usage("to_s3"),
                ),
            ],
            // The price of a Droplet includes its disk, its address and its traffic.
            ProviderType::DigitalOcean => vec![
                ("GiB of volumes", "month", "disk_gib", volumes),
                ("load balancer", "month", "load_balancer", 2.0),
                ("Spaces", "month", "spaces", 1.0),
            ],
            ProviderType::Docker => Vec::new(),
            ProviderType::Aws => {
                // A private region has three zones. A public one has one zone, and an address for
                // each node.
                let addresses = if gateways > 0.0 {
                    gateways + routers + 3.0 * public_balancers
                } else {
                    2.0 + instances
                };
                vec![
                    ("GiB of disk, `gp3`", "month", "disk_gib", disks),
                    ("GiB of volumes, `gp3`", "month", "disk_gib", volumes),
                    ("load balancer", "hour", "load_balancer", 2.0),
                    ("NAT gateway", "hour", "nat_gateway", gateways),
                    ("public IPv4 address", "hour", "public_address", addresses),
                    (
                        "GB through NAT gateways",
                        "gb",
                        "nat_gateway",
                        usage("nat_gateway"),
                    ),
                    (
                        "GB between zones",
                        "gb",
                        "between_zones",
                        usage("between_zones"),
                    ),
                    ("GB to the internet", "gb", "internet", usage("internet")),
                ]
            }
        })
    }
}
