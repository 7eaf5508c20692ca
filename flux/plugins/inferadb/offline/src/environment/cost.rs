//! What an environment costs on AWS, from its sizes, the volumes in `flux/` and the list prices in `terraform/prices.yaml`.

use serde_json::{Value as Json, json};

use super::{Environment, EnvironmentError, Values};
use crate::error::{Error, Result};

const PRICES: &str = "terraform/prices.yaml";
const HOURS_PER_MONTH: f64 = 730.0;
const SECONDS_PER_DAY: f64 = 86_400.0;
/// The provider's default, in GiB.
const DISK_SIZE: f64 = 50.0;

/// Something that AWS bills.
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
    /// The same items in every environment, also those with a quantity of 0.
    pub items: Vec<CostItem>,
    /// Machine types without a price. The items do not include them.
    pub unpriced: Vec<String>,
    /// The number of NAT gateways in each region.
    pub nat_gateways: f64,
}

impl Estimate {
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

/// Instances of one size in each region.
#[derive(Clone, Debug, PartialEq)]
pub struct Pool {
    /// An alias or an instance type.
    pub machine_type: String,
    /// The number of On-Demand Instances at first, and at most.
    pub on_demand: [f64; 2],
    /// The same for Spot Instances.
    pub spot: [f64; 2],
    disk_size: f64,
}

impl Pool {
    fn new(pool: &Json) -> Self {
        let sizes = ["min", "max"].map(|limit| pool["autoscaling"][limit].as_f64().unwrap_or_else(|| number(&pool["count"])));
        let base = if pool["spot"].is_null() { f64::INFINITY } else { number(&pool["spot"]["on_demand_base"]) };
        Self {
            machine_type: pool["machine_type"].as_str().unwrap_or_default().to_owned(),
            on_demand: sizes.map(|size| size.min(base)),
            spot: sizes.map(|size| (size - base).max(0.0)),
            disk_size: pool["disk_size"].as_f64().unwrap_or(DISK_SIZE),
        }
    }
}

/// The content of `terraform/prices.yaml`.
#[derive(Debug)]
pub struct Prices(Json);

impl Prices {
    /// Returns a price in US dollars, such as that of a `hosted_zone` for a `month`.
    pub fn get(&self, unit: &str, name: &str) -> Result<f64, EnvironmentError> {
        Ok(self.0[unit][name].as_f64().ok_or_else(|| Error::Usage(format!("{PRICES}: `{unit}.{name}` is missing. Add it.")))?)
    }

    /// Returns the name and the facts of an instance type, which can be given by its alias.
    pub fn instance_type(&self, machine_type: &str) -> Option<(&String, &Json)> {
        self.0["instance_types"].as_object()?.iter().find(|(name, facts)| *name == machine_type || facts["alias"] == machine_type)
    }
}

/// Variables that are not set count as 0.
fn number(value: &Json) -> f64 {
    value.as_f64().or_else(|| value.as_str()?.trim_end_matches("Gi").parse().ok()).unwrap_or_default()
}

impl Environment {
    /// Reads the list prices.
    pub fn prices(&self) -> Result<Prices, EnvironmentError> {
        Ok(Prices(self.yaml(PRICES)?.to_json()))
    }

    /// Returns the nodes and subnet routers of each region.
    pub fn pools(&self, values: &Values) -> Vec<Pool> {
        let routers = json!({ "machine_type": "t4g.micro", "count": 2, "disk_size": 10 });
        let mut workers = self.variable("worker_pools").clone();
        if let Some(count) = workers.pointer_mut("/database/count") {
            *count = json!(self.size(values).database_nodes);
        }
        let workers = workers.as_object().into_iter().flat_map(|pools| pools.values());
        let routers = values.has_tailscale(self).then_some(&routers);
        [self.variable("control_plane")].into_iter().chain(workers).chain(routers).map(Pool::new).collect()
    }

    /// Returns the GiB of the volumes that Flux creates in a region.
    fn volumes(&self, values: &Values) -> Result<f64> {
        let settings = self.clusters()?.into_iter().next().map(|(_, settings)| settings).unwrap_or_default();
        // Each node has a storage process and a log process.
        let database = 2.0 * self.size(values).database_nodes.unwrap_or(1.0) * number(&settings["FDB_VOLUME_SIZE"]);
        let path = format!("flux/infrastructure/{}/controllers/prometheus.yaml", self.name);
        let release = if self.tree.has_file(&path) { self.yaml(&path)?.to_json() } else { Json::Null };
        let prometheus = &release["spec"]["values"]["prometheus"]["prometheusSpec"];
        let size = number(&prometheus["storageSpec"]["volumeClaimTemplate"]["spec"]["resources"]["requests"]["storage"]);
        let mut total = database + size * prometheus["replicas"].as_f64().unwrap_or(1.0);
        if self.declares("observability_retention_days") {
            for (file, pointer) in [
                ("loki/helmrelease.yaml", "/spec/values/singleBinary/persistence/size"),
                ("thanos/volume.yaml", "/spec/resources/requests/storage"),
            ] {
                let object = self.yaml(&format!("flux/infrastructure/base/observability/{file}"))?.to_json();
                total += object.pointer(pointer).map_or(0.0, number);
            }
        }
        Ok(total)
    }

    /// Returns what the backup of `data` GB uses once the first snapshots expire. Each snapshot is a full copy.
    pub fn backups(&self, prices: &Prices, data: f64) -> Backups {
        let (backup, settings) = (self.variable("backup"), self.variable("settings"));
        let period = number(&settings["FDB_BACKUP_SNAPSHOT_SECONDS"]);
        if backup.is_null() || period <= 0.0 {
            return Backups::default();
        }
        let daily = data * (SECONDS_PER_DAY / period + number(&prices.0["daily_writes_share"]));
        // The buckets keep expired objects as noncurrent versions.
        let days = number(&settings["FDB_BACKUP_RETENTION_DAYS"]) + number(&backup["noncurrent_days"]);
        let replicas = if backup["replicate"] == false { 0.0 } else { 1.0 };
        Backups {
            stored: (daily * days * (1.0 + replicas)).round(),
            transferred: (daily * replicas * HOURS_PER_MONTH / 24.0).round(),
        }
    }

    /// Estimates the monthly costs on AWS.
    pub fn estimate(&self, values: &Values) -> Result<Estimate, EnvironmentError> {
        let (prices, pools) = (self.prices()?, self.pools(values));
        let regions: f64 = self.regions().iter().map(|_| 1.0).sum();
        let mut items = Vec::new();
        let mut add = |name: &str, price: f64, is_hourly: bool, per_region: f64| {
            // The sum of no numbers is -0.
            items.push(CostItem { name: name.to_owned(), price, is_hourly, quantity: (per_region * regions).abs() });
        };
        for (name, facts) in prices.0["instance_types"].as_object().into_iter().flatten() {
            let has_type = |pool: &&Pool| prices.instance_type(&pool.machine_type).is_some_and(|(actual, _)| actual == name);
            let (price, pools) = (number(&facts["hour"]), || pools.iter().filter(has_type));
            add(&format!("`{name}`"), price, true, pools().map(|pool| pool.on_demand[0]).sum());
            add(
                &format!("`{name}`, Spot"),
                price * number(&prices.0["spot_share"]),
                true,
                pools().map(|pool| pool.spot[0]).sum(),
            );
        }

        let size = |pool: &Pool| pool.on_demand[0] + pool.spot[0];
        // A private region has three zones. A public one has one zone, and an address for each node.
        let (nat_gateways, addresses) = if self.declares("single_nat_gateway") {
            let gateways = if self.variable("single_nat_gateway") == true { 1.0 } else { 3.0 };
            let has_public_endpoint = values.get("admin_cidrs").is_array() || self.variable("public_endpoint") == true;
            (gateways, gateways + 3.0 * if has_public_endpoint { 2.0 } else { 1.0 })
        } else {
            (0.0, 2.0 + pools.iter().map(size).sum::<f64>())
        };
        let usage = |name: &str| number(&prices.0["usage"][&self.name][name]);
        let backups = self.backups(&prices, usage("data"));
        let zones = f64::from(u8::from(self.declares("dns_zone")));
        for (name, unit, price, per_region) in [
            ("GiB of disk, `gp3`", "month", "disk_gib", pools.iter().map(|pool| size(pool) * pool.disk_size).sum()),
            ("GiB of volumes, `gp3`", "month", "disk_gib", self.volumes(values)?),
            ("load balancer", "hour", "load_balancer", 2.0),
            ("NAT gateway", "hour", "nat_gateway", nat_gateways),
            ("public IPv4 address", "hour", "public_address", addresses),
            ("GB of backups, all copies", "month", "bucket_gb", backups.stored / regions.max(1.0)),
            ("GB of logs, traces and metrics", "month", "bucket_gb", usage("observability")),
            ("GB through NAT gateways", "gb", "nat_gateway", usage("nat_gateway")),
            ("GB between zones", "gb", "between_zones", usage("between_zones")),
            ("GB between regions", "gb", "between_regions", backups.transferred / regions.max(1.0)),
            ("GB to the internet", "gb", "internet", usage("internet")),
            ("health check", "month", "health_check", zones),
            ("hosted zone", "month", "hosted_zone", zones / regions.max(1.0)),
            ("KMS key", "month", "kms_key", 1.0 / regions.max(1.0)),
            ("secret", "month", "secret", usage("secrets")),
        ] {
            add(name, prices.get(unit, price)?, unit == "hour", per_region);
        }
        let unpriced = pools.into_iter().map(|pool| pool.machine_type).filter(|name| prices.instance_type(name).is_none());
        Ok(Estimate { items, unpriced: unpriced.collect(), nat_gateways })
    }
}
