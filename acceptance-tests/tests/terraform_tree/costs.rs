//! Generates the tables in `docs/reference/cost-estimation.md` from the environments, `flux/` and
//! `terraform/prices.yaml`. `make docs` writes them.

use std::fmt::Write as _;

use inferadb_environment::{
    self as environment, Backups, CostItem, Draft, Environment, Pool, Size,
};
use serde_json::json;
use test_support::generated::assert_up_to_date;
use test_support::repository;

use crate::roots::{move_region, set_all};
use crate::tree::read;

const PAGE: &str = "docs/reference/cost-estimation.md";
const HOURS_PER_MONTH: f64 = 730.0;
/// An environment, and its size unless that is the default.
const COLUMNS: [&str; 4] = ["trial", "staging", "production small", "production"];

/// The costs that `bootstrap` shows, and the quotas that an environment uses in each region.
struct Estimate {
    costs: environment::Estimate,
    regions: f64,
    budget: f64,
    nat_gateways: f64,
    vcpus: f64,
    spot_vcpus: f64,
}

impl Estimate {
    fn total(&self) -> f64 {
        self.costs.total().unwrap()
    }
}

fn estimate(column: &str) -> Estimate {
    let mut words = column.split(' ');
    let mut draft = Draft::open(repository(), words.next().unwrap())
        .unwrap()
        .unwrap();
    if words.next() == Some("small") {
        draft.set_size(Size::Small).unwrap();
        draft.fit_budget().unwrap();
    }
    let environment = draft.environment().unwrap();
    let region = &environment.regions()[0];
    let costs = environment.estimate().unwrap();
    let prices = environment.prices().unwrap();
    assert_eq!(
        costs.unpriced,
        Vec::<String>::new(),
        "add these machine types to terraform/prices.yaml"
    );
    let vcpus = |nodes: fn(&Pool) -> f64| {
        let of_node = |pool: &Pool| {
            prices.instance_type(&pool.machine_type).unwrap().1["vcpus"]
                .as_f64()
                .unwrap()
        };
        environment
            .pools(region)
            .iter()
            .map(|pool| nodes(pool) * of_node(pool))
            .sum()
    };
    Estimate {
        costs,
        regions: environment.permanent_regions().map(|_| 1.0).sum(),
        budget: environment
            .settings()
            .costs
            .as_ref()
            .unwrap()
            .monthly_limit
            .into(),
        nat_gateways: environment.nat_gateways(region),
        vcpus: vcpus(|pool| pool.on_demand[1]),
        spot_vcpus: vcpus(|pool| pool.spot[1]),
    }
}

fn costs_table(estimates: &[Estimate]) -> String {
    let headings = COLUMNS
        .map(|name| format!(" {name}, number | {name}, $ |"))
        .concat();
    let mut table = format!(
        "| what | price, $ |{headings}\n|{}\n",
        " --- |".repeat(2 + 2 * estimates.len())
    );
    for (index, first) in estimates[0].costs.items.iter().enumerate() {
        let items = || {
            estimates
                .iter()
                .map(|estimate| &estimate.costs.items[index])
        };
        if items().any(|item| item.quantity > 0.0) {
            let price = format!(
                "{}{}",
                (first.price * 1e4).round() / 1e4,
                if first.is_hourly { " an hour" } else { "" }
            );
            let cells: Vec<String> = items()
                .map(|item| format!("{:.0} | {}", item.quantity, item.monthly()))
                .collect();
            let _ = writeln!(
                table,
                "| {} | {price} | {} |",
                first.name,
                cells.join(" | ")
            );
        }
    }
    let totals: Vec<String> = estimates
        .iter()
        .map(|estimate| format!(" | {} |", estimate.total()))
        .collect();
    let _ = writeln!(table, "| total | |{}", totals.concat());
    table
}

fn limits_table(estimates: &[Estimate]) -> String {
    let row = |name: &str, value: fn(&Estimate) -> f64| {
        format!(
            "| {name} | {} |\n",
            estimates
                .iter()
                .map(|it| value(it).to_string())
                .collect::<Vec<_>>()
                .join(" | ")
        )
    };
    [
        format!(
            "| | {} |\n|{}\n",
            COLUMNS.join(" | "),
            " --- |".repeat(1 + estimates.len())
        ),
        row("monthly budget, $", |it| it.budget),
        row("costs of a region per hour, $", |it| {
            (it.total() / it.regions / HOURS_PER_MONTH * 100.0).round() / 100.0
        }),
        row("vCPUs of On-Demand Instances in each region", |it| it.vcpus),
        row("vCPUs of Spot Instances in each region, at most", |it| {
            it.spot_vcpus
        }),
        row("Elastic IP addresses in each region", |it| it.nat_gateways),
    ]
    .concat()
}

fn clouds_table() -> String {
    let accounts = json!({
        "admin_cidrs": ["203.0.113.7/32"],
        "public_endpoint": false,
        "digitalocean_team": "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b",
        "gcp_project": "example",
    });
    let mut table = "| environment | clouds of its regions | instances, $ | total, $ |\n| --- | \
                     --- | --- | --- |\n"
        .to_owned();
    for (name, first, region) in [
        ("staging", None, "nyc1"),
        ("production", Some("aws"), "sfo1"),
    ] {
        for cloud in ["aws", "gcp", "digitalocean"] {
            let clouds: Vec<&str> = first.into_iter().chain([cloud]).collect();
            let mut draft = Draft::open(repository(), name).unwrap().unwrap();
            set_all(&mut draft, &accounts);
            move_region(&mut draft, region, cloud.parse().unwrap());
            let costs = draft.environment().unwrap().estimate().unwrap();
            assert_eq!(
                costs.unpriced,
                Vec::<String>::new(),
                "add these machine types to terraform/prices.yaml"
            );
            let instances: f64 = costs
                .items
                .iter()
                .filter(|item| item.name.starts_with('`'))
                .map(CostItem::monthly)
                .sum();
            let _ = writeln!(
                table,
                "| {name} | `{}` | {instances} | {} |",
                clouds.join("`, `"),
                costs.total().unwrap()
            );
        }
    }
    table
}

fn backups_table() -> String {
    let environment = Environment::open(repository(), "production").unwrap();
    let prices = environment.prices().unwrap();
    let mut table =
        "| data, GB | in both buckets, GB | between regions, GB a month | $ a month |\n| --- | \
         --- | --- | --- |\n"
            .to_owned();
    for data in [1.0, 20.0, 100.0, 500.0] {
        let Backups {
            stored,
            transferred,
        } = environment.backups(&prices, data);
        let cost = stored * prices.get("month", "bucket_gb").unwrap()
            + transferred * prices.get("gb", "between_regions").unwrap();
        let _ = writeln!(table, "| {data} | {stored} | {transferred} | {cost:.0} |");
    }
    table
}

/// Replaces the text between the markers of a table.
fn with_table(page: &str, name: &str, table: &str) -> String {
    let begin = format!("<!-- BEGIN {name} -->\n");
    let end = format!("<!-- END {name} -->\n");
    format!(
        "{}{begin}{table}{end}{}",
        page.split_once(&begin).unwrap().0,
        page.split_once(&end).unwrap().1
    )
}

#[test]
fn budgets_fit_and_page_is_up_to_date() {
    let estimates = COLUMNS.map(estimate);
    let page = with_table(&read(PAGE), "costs", &costs_table(&estimates));
    let page = with_table(&page, "limits", &limits_table(&estimates));
    let page = with_table(&page, "backups", &backups_table());
    let page = with_table(&page, "clouds", &clouds_table());
    assert_up_to_date(PAGE, &page);
    // A budget warns at 80% of its limit. That should be above the expected costs, but not far.
    for estimate in estimates {
        let limit = estimate.budget;
        let total = estimate.total();
        assert!(
            limit * 0.8 > total && limit < total * 1.5,
            "a budget of {limit} does not fit costs of {total}"
        );
    }
}
