//! Generates the tables in `docs/cost-estimation.md` from the environments, `flux/` and `terraform/prices.yaml`. `make docs`
//! writes them.

use std::fmt::Write as _;

use serde_json::Value as Json;
use test_support::repository;

use crate::generated::assert_up_to_date;
use crate::settings;
use crate::tree::{directories, read, read_yaml};
use crate::variables::evaluate;

const PAGE: &str = "docs/cost-estimation.md";
const HOURS_PER_MONTH: f64 = 730.0;
/// The provider's default, in GiB.
const DISK_SIZE: f64 = 50.0;

/// The values of an environment that decide its costs.
const VALUES: &str = "jsonencode({ regions = length(var.regions), pools = concat([var.control_plane], values(var.worker_pools)), \
    budget = var.costs.monthly_limit, TOPOLOGY })";
const PRIVATE: &str = "zones = 3, nat_gateways = var.single_nat_gateway ? 1 : 3, public_endpoint = var.public_endpoint, \
    tailscale = var.tailscale != null, backup = var.backup, domains = 1";
/// The trial has no variables for these.
const PUBLIC: &str = "zones = 1, nat_gateways = 0, public_endpoint = true, domains = 0";
const ENVIRONMENTS: [&str; 3] = ["trial", "staging", "production"];

/// Something that AWS bills.
struct Item {
    name: String,
    price: f64,
    is_hourly: bool,
    quantity: f64,
}

impl Item {
    fn monthly(&self) -> f64 {
        (self.price * self.quantity * if self.is_hourly { HOURS_PER_MONTH } else { 1.0 }).round()
    }
}

/// The costs of an environment, and the quotas that it uses in each region.
struct Estimate {
    items: Vec<Item>,
    regions: f64,
    budget: f64,
    vcpus: f64,
    spot_vcpus: f64,
    elastic_ips: f64,
}

impl Estimate {
    fn total(&self) -> f64 {
        self.items.iter().map(Item::monthly).sum()
    }
}

fn number(value: &Json) -> f64 {
    value.as_f64().unwrap_or_else(|| panic!("`{value}` is not a number"))
}

/// Returns the number of nodes in a pool that the autoscaler has resized to its `min` or `max`.
fn size(pool: &Json, limit: &str) -> f64 {
    pool["autoscaling"][limit].as_f64().unwrap_or_else(|| number(&pool["count"]))
}

/// Returns how many of these nodes are Spot Instances.
fn spot_size(pool: &Json, limit: &str) -> f64 {
    let base = pool["spot"]["on_demand_base"].as_f64().unwrap_or_default();
    if pool["spot"].is_null() { 0.0 } else { (size(pool, limit) - base).max(0.0) }
}

/// Returns the GiB of the volumes that the GitOps tree creates in a region.
fn volumes(environment: &str) -> f64 {
    let parse = |text: &str| text.trim_end_matches("Gi").parse::<f64>().unwrap();
    let mut clusters = directories("flux/clusters").into_iter().map(|cluster| settings::committed(&cluster));
    let settings = clusters.find(|settings| settings["ENVIRONMENT"] == environment).unwrap();
    // Each node has a storage process and a log process.
    let database = 2.0 * parse(&settings["FDB_NODES"]) * parse(&settings["FDB_VOLUME_SIZE"]);

    let patch = format!("flux/infrastructure/{environment}/controllers/prometheus.yaml");
    if !repository().join(&patch).exists() {
        return database;
    }
    let release = read_yaml(&patch);
    let prometheus = &release["spec"]["values"]["prometheus"]["prometheusSpec"];
    let size =
        parse(prometheus["storageSpec"]["volumeClaimTemplate"]["spec"]["resources"]["requests"]["storage"].as_str().unwrap());
    database + size * prometheus["replicas"].as_f64().unwrap_or(1.0)
}

async fn estimate(environment: &str, prices: &Json) -> Estimate {
    let expression = VALUES.replace("TOPOLOGY", if environment == "trial" { PUBLIC } else { PRIVATE });
    let values: Json = serde_json::from_str(&evaluate(environment, &[expression]).await[0]).unwrap();
    let (regions, usage) = (number(&values["regions"]), &prices["usage"][environment]);
    let mut pools = values["pools"].as_array().unwrap().clone();
    if values["tailscale"] == true {
        pools.push(serde_json::json!({"machine_type": "t4g.micro", "count": 2, "disk_size": 10}));
    }
    let mut items = Vec::new();
    let mut add = |name: &str, price: f64, is_hourly: bool, per_region: f64| {
        items.push(Item { name: name.to_owned(), price, is_hourly, quantity: per_region * regions });
    };

    let (mut vcpus, mut spot_vcpus, mut priced) = (0.0, 0.0, 0);
    for (name, instance_type) in prices["instance_types"].as_object().unwrap() {
        let has_type = |pool: &&Json| pool["machine_type"] == *name || pool["machine_type"] == instance_type["alias"];
        let (mut on_demand, mut spot) = (0.0, 0.0);
        for pool in pools.iter().filter(has_type) {
            on_demand += size(pool, "min") - spot_size(pool, "min");
            spot += spot_size(pool, "min");
            vcpus += (size(pool, "max") - spot_size(pool, "max")) * number(&instance_type["vcpus"]);
            spot_vcpus += spot_size(pool, "max") * number(&instance_type["vcpus"]);
            priced += 1;
        }
        let price = number(&instance_type["hour"]);
        add(&format!("`{name}`"), price, true, on_demand);
        add(&format!("`{name}`, Spot"), price * number(&prices["spot_share"]), true, spot);
    }
    assert_eq!(priced, pools.len(), "{environment}: add the missing machine types to terraform/prices.yaml: {pools:?}");

    let disks = pools.iter().map(|pool| size(pool, "min") * pool["disk_size"].as_f64().unwrap_or(DISK_SIZE)).sum();
    let [zones, nat_gateways, domains] = ["zones", "nat_gateways", "domains"].map(|name| number(&values[name]));
    let public_nodes: f64 = if nat_gateways > 0.0 { 0.0 } else { pools.iter().map(|pool| size(pool, "min")).sum() };
    let public_load_balancers = if values["public_endpoint"] == true { 2.0 } else { 1.0 };
    let backups = if values["backup"].is_null() { 0.0 } else { number(&usage["backups"]) };
    let replicas = if values["backup"]["replicate"] == true { backups } else { 0.0 };
    for (name, unit, price, per_region) in [
        ("GiB of disk, `gp3`", "month", "disk_gib", disks),
        ("GiB of volumes, `gp3`", "month", "disk_gib", volumes(environment)),
        ("load balancer", "hour", "load_balancer", 2.0),
        ("NAT gateway", "hour", "nat_gateway", nat_gateways),
        ("public IPv4 address", "hour", "public_address", nat_gateways + public_nodes + public_load_balancers * zones),
        ("GB of backups, all copies", "month", "bucket_gb", backups + replicas),
        ("GB of logs, traces and metrics", "month", "bucket_gb", number(&usage["observability"])),
        ("GB through NAT gateways", "gb", "nat_gateway", number(&usage["nat_gateway"])),
        ("GB between zones", "gb", "between_zones", number(&usage["between_zones"])),
        ("GB between regions", "gb", "between_regions", replicas),
        ("GB to the internet", "gb", "internet", number(&usage["internet"])),
        ("health check", "month", "health_check", domains),
        ("hosted zone", "month", "hosted_zone", domains / regions),
    ] {
        add(name, number(&prices[unit][price]), unit == "hour", per_region);
    }
    Estimate { items, regions, budget: number(&values["budget"]), vcpus, spot_vcpus, elastic_ips: nat_gateways }
}

fn costs_table(estimates: &[Estimate]) -> String {
    let headings = ENVIRONMENTS.map(|name| format!(" {name}, number | {name}, $ |")).concat();
    let mut table = format!("| what | price, $ |{headings}\n|{}\n", " --- |".repeat(2 + 2 * estimates.len()));
    for (index, first) in estimates[0].items.iter().enumerate() {
        let items = || estimates.iter().map(|estimate| &estimate.items[index]);
        if items().any(|item| item.quantity > 0.0) {
            let price = format!("{}{}", (first.price * 1e4).round() / 1e4, if first.is_hourly { " an hour" } else { "" });
            let cells: Vec<String> = items().map(|item| format!("{:.0} | {}", item.quantity, item.monthly())).collect();
            let _ = writeln!(table, "| {} | {price} | {} |", first.name, cells.join(" | "));
        }
    }
    let totals: Vec<String> = estimates.iter().map(|estimate| format!(" | {} |", estimate.total())).collect();
    let _ = writeln!(table, "| total | |{}", totals.concat());
    table
}

fn limits_table(estimates: &[Estimate]) -> String {
    let row = |name: &str, value: fn(&Estimate) -> f64| {
        format!("| {name} | {} |\n", estimates.iter().map(|it| value(it).to_string()).collect::<Vec<_>>().join(" | "))
    };
    [
        format!("| | {} |\n|{}\n", ENVIRONMENTS.join(" | "), " --- |".repeat(1 + estimates.len())),
        row("monthly budget, $", |it| it.budget),
        row("costs of a region per hour, $", |it| (it.total() / it.regions / HOURS_PER_MONTH * 100.0).round() / 100.0),
        row("vCPUs of On-Demand Instances in each region", |it| it.vcpus),
        row("vCPUs of Spot Instances in each region, at most", |it| it.spot_vcpus),
        row("Elastic IP addresses in each region", |it| it.elastic_ips),
    ]
    .concat()
}

/// Replaces the text between the markers of a table.
fn with_table(page: &str, name: &str, table: &str) -> String {
    let (begin, end) = (format!("<!-- BEGIN {name} -->\n"), format!("<!-- END {name} -->\n"));
    format!("{}{begin}{table}{end}{}", page.split_once(&begin).unwrap().0, page.split_once(&end).unwrap().1)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Terraform"]
async fn budgets_fit_and_page_is_up_to_date() {
    let prices = read_yaml("terraform/prices.yaml");
    let mut estimates = Vec::new();
    for environment in ENVIRONMENTS {
        estimates.push(estimate(environment, &prices).await);
    }
    let page = with_table(&read(PAGE), "costs", &costs_table(&estimates));
    let page = with_table(&page, "limits", &limits_table(&estimates));
    assert_up_to_date(PAGE, &page);
    // A budget warns at 80% of its limit. That should be above the expected costs, but not far.
    for estimate in estimates {
        let (limit, total) = (estimate.budget, estimate.total());
        assert!(limit * 0.8 > total && limit < total * 1.5, "a budget of {limit} does not fit costs of {total}");
    }
}
