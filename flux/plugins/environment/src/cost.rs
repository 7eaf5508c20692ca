//! What an environment costs, from its sizes, the volumes in `flux/` and the list prices in
//! `terraform/prices.yaml`.

use clouds::ProviderType;
use inferadb_fleet::error::Result;
use serde_json::{Value as Json, json};

use crate::environment::Environment;
use crate::error::EnvironmentError;
use crate::homes::{CostRow, HomeUsage};
use crate::prices::Prices;
use crate::settings::{Component, Home, Nat, Region};
use crate::yaml_edit;

const POSTGRES_GIB: f64 = 10.0;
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
}

impl Estimate {
    fn add(&mut self, name: String, price: f64, is_hourly: bool, quantity: f64) {
        match self.items.iter_mut().find(|item| item.name == name) {
            Some(item) => item.quantity += quantity,
            // `abs`, because an empty sum of floats is -0, which would be printed with its sign.
            None => self.items.push(CostItem {
                name,
                price,
                is_hourly,
                quantity: quantity.abs(),
            }),
        }
    }

    /// The items of AWS, whose prices are at the top of the file, do not name their cloud.
    fn add_rows(
        &mut self,
        prices: &Prices,
        cloud: ProviderType,
        rows: Vec<CostRow>,
    ) -> Result<(), EnvironmentError> {
        let prices = prices.of(cloud);
        for (name, unit, price, quantity) in rows {
            let name = if cloud == ProviderType::Aws {
                name.to_owned()
            } else {
                format!("{name}, `{cloud}`")
            };
            self.add(name, prices.get(unit, price)?, unit == "hour", quantity);
        }
        Ok(())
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

    /// Returns the cost of a month in whole US dollars, unless a price is missing.
    pub fn total(&self) -> Option<f64> {
        let costs = self.items.iter().map(CostItem::monthly);
        self.unpriced.is_empty().then(|| costs.sum())
    }

    /// Returns the cost of an hour, rounded up to a cent.
    pub fn hourly(&self) -> Option<f64> {
        Some((self.total()? / HOURS_PER_MONTH * 100.0).ceil() / 100.0)
    }

    /// Says why there is no total.
    pub fn gap(&self) -> String {
        let types = clouds::list(&self.unpriced);
        format!("no price is known for nodes of type {types}")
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

/// Instances of one size in a region.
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
    /// Reads `control_plane` or one of `worker_pools`.
    fn new(pool: &Json) -> Self {
        let sizes = ["min", "max"].map(|limit| {
            pool["autoscaling"][limit]
                .as_f64()
                .unwrap_or_else(|| number(&pool["count"]))
        });
        let base = if pool["spot"].is_object() {
            number(&pool["spot"]["on_demand_base"])
        } else {
            f64::INFINITY
        };
        Self {
            machine_type: pool["machine_type"].as_str().unwrap_or_default().to_owned(),
            on_demand: sizes.map(|size| size.min(base)),
            spot: sizes.map(|size| (size - base).max(0.0)),
            disk_size: pool["disk_size"].as_f64().unwrap_or(DISK_SIZE),
        }
    }

    fn size(&self) -> f64 {
        self.on_demand[0] + self.spot[0]
    }
}

/// Values that are not set count as 0.
fn number(value: &Json) -> f64 {
    value
        .as_f64()
        .or_else(|| value.as_str()?.trim_end_matches("Gi").parse().ok())
        .unwrap_or_default()
}

impl Environment {
    /// Returns the nodes and subnet routers of a region.
    pub fn pools(&self, region: &Region) -> Vec<Pool> {
        let routers = self.settings().routed_network(region).map(|network| {
            let machine_type = network.router_type(region);
            json!({ "machine_type": machine_type, "count": ROUTERS, "disk_size": 10 })
        });
        std::iter::once(json!(region.control_plane))
            .chain(region.worker_pools.values().map(|pool| json!(pool)))
            .chain(routers)
            .map(|pool| Pool::new(&pool))
            .collect()
    }

    /// Returns the volumes that the release creates in a region.
    pub fn volumes(&self, region: &Region) -> Result<Volumes, EnvironmentError> {
        let tree = self.release_tree(self.release(region))?;
        let read =
            |path: &str| yaml_edit::parse(path, &tree.text(path)?).map(|node| node.to_json());
        let mut total = Volumes::default();
        if let Some(database) = &self.settings().database {
            // Each node has a storage process and a log process.
            total.add(
                2.0 * f64::from(region.database_nodes()),
                number(&json!(database.volume_size)),
            );
        }
        // The user owns each Cluster, so these are the volumes that `create app` proposes.
        for _ in self
            .settings()
            .apps_in(region)
            .filter(|(_, app)| app.postgres)
        {
            let instances = if self.profile().is_full() { 2.0 } else { 1.0 };
            total.add(instances, POSTGRES_GIB);
        }
        let path = format!(
            "flux/optional/monitoring/with-{}/controllers/prometheus.yaml",
            self.profile()
        );
        let release = if self.settings().has(Component::Monitoring) && tree.has_file(&path) {
            read(&path)?
        } else {
            Json::Null
        };
        let prometheus = &release["spec"]["values"]["prometheus"]["prometheusSpec"];
        let size = number(
            &prometheus["storageSpec"]["volumeClaimTemplate"]["spec"]["resources"]["requests"]["storage"],
        );
        total.add(prometheus["replicas"].as_f64().unwrap_or(1.0), size);
        for (component, file, pointer) in [
            (
                Component::Logs,
                "loki/helmrelease.yaml",
                "/spec/values/singleBinary/persistence/size",
            ),
            (
                Component::LongTermMetrics,
                "volume.yaml",
                "/spec/resources/requests/storage",
            ),
        ] {
            if self.settings().has(component) {
                let object = read(&format!("flux/optional/{component}/operations/{file}"))?;
                total.add(1.0, object.pointer(pointer).map_or(0.0, number));
            }
        }
        Ok(total)
    }

    /// Returns what the backup of `data` GB uses once the first snapshots expire. Each snapshot is
    /// a full copy.
    pub fn backups(&self, prices: &Prices, data: f64) -> Backups {
        let Some(backup) = &self.settings().backup else {
            return Backups::default();
        };
        let period = f64::from(backup.snapshot_seconds);
        let daily = data * (SECONDS_PER_DAY / period + number(&prices.0["daily_writes_share"]));
        // The buckets keep expired objects as noncurrent versions.
        let days = f64::from(backup.restorable_days) + f64::from(backup.noncurrent_days);
        let replicas = f64::from(u8::from(self.settings().replicates_backups()));
        Backups {
            stored: (daily * days * (1.0 + replicas)).round(),
            transferred: (daily * replicas * HOURS_PER_MONTH / 24.0).round(),
        }
    }

    /// Estimates the monthly costs, without those of a drill.
    pub fn estimate(&self) -> Result<Estimate, EnvironmentError> {
        let prices = self.prices()?;
        let mut estimate = Estimate {
            items: Vec::new(),
            unpriced: Vec::new(),
        };
        let Some(home) = self.home() else {
            return Ok(estimate);
        };
        let usage = |name: &str| number(&prices.0["usage"][self.profile().as_str()][name]);
        for region in self.permanent_regions() {
            estimate.add_pools(&prices.of(region.cloud), &self.pools(region));
            estimate.add_rows(&prices, region.cloud, self.rows_of_region(region, &usage)?)?;
        }
        let rows = home.api().costs(&self.home_usage(home, &prices, &usage));
        estimate.add_rows(&prices, home.cloud(), rows)?;
        Ok(estimate)
    }

    fn home_usage(&self, home: Home, prices: &Prices, usage: &dyn Fn(&str) -> f64) -> HomeUsage {
        let regions: f64 = self.permanent_regions().map(|_| 1.0).sum();
        let away = self
            .permanent_regions()
            .filter(|it| it.cloud != home.cloud());
        let state_regions = self.settings().regions_with_states();
        let backups = self.backups(prices, usage("data"));
        let settings = self.settings();
        let with_buckets = Component::WITH_BUCKETS.map(|(it, ..)| u8::from(settings.has(it)));
        let telemetry_share = f64::from(with_buckets.iter().sum::<u8>()) / 3.0;
        let apps = self.permanent_regions().flat_map(|it| settings.apps_in(it));
        let apps: f64 = apps
            .filter_map(|(_, app)| app.health().and(Some(1.0)))
            .sum();
        let health_checks = if self.profile().is_full() {
            apps + regions * f64::from(u8::from(settings.has_inferadb()))
        } else {
            0.0
        };
        HomeUsage {
            regions,
            state_buckets: state_regions.iter().map(|_| 1.0).sum(),
            zones: f64::from(u8::from(settings.domain.is_some())),
            health_checks,
            secrets: usage("secrets"),
            backups: backups.stored,
            telemetry: usage("observability") * regions * telemetry_share,
            included_storage: number(&prices.of(home.cloud()).0["included"]["bucket_gb"]),
            to_replicas: backups.transferred,
            to_other_clouds: away.map(|_| usage("from_s3")).reduce(|sum, it| sum + it),
        }
    }

    /// Returns the number of NAT gateways in a region.
    pub fn nat_gateways(&self, region: &Region) -> f64 {
        match self.settings().private_network(region).map(|it| it.nat) {
            None => 0.0,
            Some(Nat::Zonal) if !region.single_nat_gateway => 3.0,
            Some(Nat::Zonal | Nat::Regional) => 1.0,
        }
    }

    /// Returns what the cloud of a region bills besides its instances.
    fn rows_of_region(
        &self,
        region: &Region,
        usage: &dyn Fn(&str) -> f64,
    ) -> Result<Vec<CostRow>, EnvironmentError> {
        let pools = self.pools(region);
        let volumes = self.volumes(region)?.gib;
        let gateways = self.nat_gateways(region);
        let instances: f64 = pools.iter().map(Pool::size).sum();
        let disks: f64 = pools.iter().map(|pool| pool.size() * pool.disk_size).sum();
        let has_public_endpoint = self.settings().has_public_endpoint();
        let public_balancers = if has_public_endpoint { 2.0 } else { 1.0 };
        let routers = if self.settings().has_subnet_routers() {
            ROUTERS
        } else {
            0.0
        };
        let is_away = self.home().is_some_and(|it| it.cloud() != region.cloud);
        let with_aws = |name| f64::from(u8::from(is_away)) * usage(name);
        Ok(match region.cloud {
            // The nodes of a trial have public addresses.
            ProviderType::Gcp if !self.profile().is_full() => vec![
                (
                    "GiB of disk and volumes",
                    "month",
                    "disk_gib",
                    disks + volumes,
                ),
                ("public load balancer", "hour", "load_balancer", 1.0),
                ("public IPv4 address", "hour", "public_address", instances),
                // One policy with one rule for each port of the two load balancers.
                ("Cloud Armor policy", "month", "security_policy", 4.0),
                ("GB to the internet", "gb", "internet", usage("internet")),
            ],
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
                // Google bills at least three proxies for each of the two forwarding rules.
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
                    usage("nat_gateway") + with_aws("to_s3") + with_aws("from_s3"),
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
                    usage("internet") + with_aws("to_s3"),
                ),
            ],
            // The price of a Droplet includes its disk, its address and its traffic.
            ProviderType::DigitalOcean => vec![
                ("GiB of volumes", "month", "disk_gib", volumes),
                ("load balancer", "month", "load_balancer", 2.0),
                ("Spaces", "month", "spaces", 1.0),
            ],
            ProviderType::Docker | ProviderType::Metal => Vec::new(),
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
