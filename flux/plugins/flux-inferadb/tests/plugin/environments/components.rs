//! A component that the file does not list is absent, and each works with only what it needs.

use std::collections::BTreeSet;

use clap::ValueEnum as _;
use inferadb_environment::{Component, Environment, Profile};
use serde_json::{Value, json};
use test_support::repository;
use test_support::resources::{
    DAEMONS, RESOURCES, allocatable, requests, requests_outside_of_tree,
};

use super::user::{Objects, User};

const APP: &str = "create app shop --image ghcr.io/acme/shop:1.0.0 --port 8080 --host example.com";
const EMAIL: &str = r#"--set alerts.email={"to":"a@example.com","from":"b@example.com","smtp_host":"smtp.example.com","smtp_port":2587,"smtp_username":"b"}"#;

/// Returns parts of the API groups and names of a component's objects, secrets and buckets.
const fn marks(component: Component) -> &'static [&'static str] {
    match component {
        Component::Monitoring => &[
            "prometheus-stack",
            "PodMonitor",
            "PrometheusRule",
            "blackbox",
        ],
        Component::Dashboards => &["grafana", "thanos-query"],
        Component::Logs => &["loki", "alloy"],
        Component::Traces => &["tempo"],
        Component::LongTermMetrics => &["thanos-compactor", "thanos-credentials"],
        Component::NetworkFlows => &["hubble"],
        Component::Costs => &["opencost"],
        Component::Canaries => &["flagger", "Canary", "MetricTemplate"],
        Component::Policies => &["kyverno", " ValidatingPolicy"],
        Component::Scans => &["trivy"],
        Component::RateLimits => &["valkey", "ratelimit"],
        Component::Tailscale => &[
            "tailscale",
            "subnet-router",
            "operator-oauth",
            "cluster-secrets",
        ],
        Component::Postgres => &["cnpg", "cloudnative-pg"],
        Component::FoundationDb => &["fdb", "foundationdb", " inferadb/"],
        Component::InferaDb => &["engine", "inferadb-control", "master-key", "pushgateway"],
    }
}

fn assert_has_only(objects: &Objects, listed: &BTreeSet<Component>) {
    let name = |object: &Value| {
        let metadata = &object["metadata"];
        let name = format!(
            "{} {} {}/{}",
            object["apiVersion"], object["kind"], metadata["namespace"], metadata["name"]
        );
        name.replace('"', "")
    };
    let names: Vec<String> = objects.0.iter().map(name).collect();
    for component in Component::value_variants() {
        let has_mark = |name: &&String| marks(*component).iter().any(|it| name.contains(it));
        let own: Vec<&String> = names.iter().filter(has_mark).collect();
        assert_eq!(
            !own.is_empty(),
            listed.contains(component),
            "{component} in {listed:?}: {own:?}"
        );
    }
    if !listed.contains(&Component::FoundationDb) {
        let has_image = |object: &&Value| object.to_string().contains("fdb-kubernetes-monitor");
        let users: Vec<String> = objects.0.iter().filter(has_image).map(name).collect();
        assert!(users.is_empty(), "{users:?} pull the database's image");
    }
}

/// Production must fit without one of its general nodes. The tests of `flux/` check the pools of
/// InferaDB's database and services.
fn assert_fits(user: &User, objects: &Objects) {
    let environment = user.environment();
    let region = &environment.regions()[0];
    let pool =
        &user.yaml("environments/qa.yaml")["regions"][&region.name]["worker_pools"]["general"];
    let spare = u64::from(environment.profile() == Profile::Production);
    let nodes = pool["count"].as_u64().unwrap() - spare;
    let committed = Environment::open(repository(), "production").unwrap();
    let prices = committed.prices().unwrap().of(region.cloud);
    let (_, facts) = prices
        .instance_type(pool["machine_type"].as_str().unwrap())
        .unwrap();
    let has_own_pool = |object: &Value| {
        let name = object["metadata"]["name"].as_str().unwrap();
        object["metadata"]["namespace"] == "inferadb" && name.starts_with("inferadb-")
            || object
                .to_string()
                .contains(r#""inferadb.com/pool":"database""#)
    };
    for resource in RESOURCES {
        let of_object = |object: &Value| {
            let is_daemon = DAEMONS.iter().any(|it| object["metadata"]["name"] == *it);
            requests(object, resource) * if is_daemon { nodes } else { 1 }
        };
        let on_pool = objects.0.iter().filter(|object| !has_own_pool(object));
        let needed = on_pool.map(of_object).sum::<u64>() + requests_outside_of_tree(resource);
        let available = nodes * allocatable(facts, resource);
        let components = &environment.settings().components;
        let share = 100 * needed / available;
        println!("{components:?}: {share}% of the {resource} of {nodes} nodes");
        assert!(
            needed <= available,
            "{components:?}: {share}% of {resource}"
        );
    }
}

fn assert_works(home: &str, components: &BTreeSet<Component>) {
    let user = User::new();
    let names: Vec<String> = components.iter().map(Component::to_string).collect();
    let images = if components.contains(&Component::InferaDb) {
        "--image-repository ghcr.io/acme"
    } else {
        ""
    };
    let signer = if components.contains(&Component::Policies) && !images.is_empty() {
        "--image-signer https://github.com/acme/sign"
    } else {
        ""
    };
    let options = format!("{images} {signer} --components {}", names.join(","));
    user.init_for_apps("production", home, &options);
    user.succeeds(APP);
    user.validates();
    let objects = user.objects("qa-fra1");
    assert_has_only(&objects, components);
    assert_fits(&user, &objects);
}

fn assert_each_works(home: &str) {
    for component in Component::value_variants() {
        let needed = component.dependencies(Profile::Production).iter();
        assert_works(home, &needed.chain([component]).copied().collect());
    }
    assert_works(home, &BTreeSet::new());
    let mut all: BTreeSet<_> = Component::value_variants().iter().copied().collect();
    assert_works(home, &all);
    // Without these, the nodes are smaller.
    for component in [Component::InferaDb, Component::FoundationDb] {
        all.remove(&component);
        assert_works(home, &all);
    }
}

#[test]
#[ignore = "slow, needs kustomize, charts, schemas"]
fn none_each_and_all_work_on_aws() {
    assert_each_works("aws");
}

#[test]
#[ignore = "slow, needs kustomize, charts, schemas"]
fn none_each_and_all_work_on_digitalocean() {
    assert_each_works("digitalocean");
}

#[test]
#[ignore = "slow, needs kustomize, charts, schemas"]
fn none_each_and_all_work_on_google() {
    assert_each_works("gcp");
}

#[test]
#[ignore = "needs kustomize"]
fn production_needs_no_account_beyond_its_cloud() {
    let user = User::new();
    user.init_for_apps("production", "digitalocean", "--no-inferadb --no-tailscale");
    let objects = user.objects("qa-fra1");
    assert_has_only(&objects, &user.environment().settings().components);
    for secret in objects.of_kind("ExternalSecret") {
        // `bootstrap` creates the keys of the buckets.
        let key = secret["spec"]["data"][0]["remoteRef"]["key"]
            .as_str()
            .unwrap();
        assert!(key == "dns" || key.starts_with("bucket-"), "{key}");
    }
    user.repo.commit();
    let plan = || user.succeeds("plan qa --offline --base HEAD");
    assert!(plan().contains("would page nobody"), "{}", plan());
    user.init("qa --set alerts.webhook=true");
    assert!(!plan().contains("would page nobody"), "{}", plan());
}

#[test]
#[ignore = "needs kustomize"]
fn a_database_in_one_region_needs_no_tailnet() {
    let user = User::new();
    let options = "--image-repository ghcr.io/acme --require-signatures=false";
    user.init_for_apps("production", "digitalocean", options);
    let components = user.environment().settings().components.clone();
    assert!(!components.contains(&Component::Tailscale));
    assert_has_only(&user.objects("qa-fra1"), &components);
}

#[test]
#[ignore = "needs kustomize"]
fn only_a_production_with_a_standby_pages_for_lost_replication() {
    let user = User::new();
    let components = "--components monitoring,rate-limits,tailscale,foundationdb";
    user.init_for_apps("production", "digitalocean", components);
    let pages = || {
        let objects = user.objects("qa-fra1");
        let mut rules = objects.of_kind("PrometheusRule").into_iter();
        rules.any(|rule| rule.to_string().contains("FoundationDBReplicationLost"))
    };
    assert!(!pages());
    user.init("qa --region lon1 --backup-region ams3");
    user.deploy();
    assert!(pages());
}

#[test]
fn a_missing_dependency_is_an_error() {
    let user = User::new();
    user.init_for_apps("staging", "digitalocean", "--components");
    for (options, message) in [
        ("--with canaries", "`canaries` needs `monitoring`"),
        ("--with logs", "--with monitoring,dashboards"),
        (
            "--set alerts.webhook=true",
            "only has an effect with the component `monitoring`",
        ),
        (
            "--set observability_retention_days.logs=3",
            "with the component `logs`",
        ),
        (
            "--set components=[monitoring,dashboards,logs]",
            "Set `observability_retention_days.logs`",
        ),
        (
            "--set components=[grafana]",
            "Use one of: monitoring, dashboards",
        ),
        (
            &format!("--with monitoring {}", EMAIL.replace("2587", "587")),
            "DigitalOcean blocks",
        ),
    ] {
        user.refuses(&format!("qa {options}"), message);
    }
    User::with("trial").refuses(
        "qa --with tailscale",
        "not supported in the profile `trial`",
    );

    let user = User::new();
    user.init_for_apps("staging", "digitalocean", "--image-repository ghcr.io/acme");
    user.refuses(
        "qa --region ams3",
        "a standby copies the database through a tailnet",
    );
}

#[test]
fn a_component_brings_its_bucket_and_takes_it_along() {
    let user = User::new();
    user.init_for_apps("staging", "aws", "--components monitoring,dashboards");
    let has_bucket = || {
        let root = user.read("terraform/environments/qa/fra1/main.tf");
        root.contains("observability_retention_days")
    };
    assert!(!has_bucket());
    user.init("qa --with logs");
    assert!(has_bucket());
    let days = &user.yaml("environments/qa.yaml")["observability_retention_days"];
    assert_eq!(*days, json!({ "logs": 30 }));
    user.init("qa --components monitoring");
    assert!(!has_bucket());
}

#[test]
#[ignore = "needs kustomize"]
fn one_app_with_a_certificate_and_paging_is_affordable() {
    for (profile, components, options, limit) in [
        ("trial", "monitoring", "", 110.0),
        ("production", "monitoring,canaries", "--postgres", 300.0),
    ] {
        let user = User::new();
        user.init_for_apps(
            profile,
            "digitalocean",
            &format!("--components {components} {EMAIL}"),
        );
        user.succeeds(&format!("{APP} {options}"));
        assert_fits(&user, &user.objects("qa-fra1"));
        let plan = user.succeeds("plan qa --offline --base HEAD");
        let cost = plan
            .split_once("about $")
            .unwrap()
            .1
            .split(' ')
            .next()
            .unwrap();
        println!("{profile} costs ${cost}");
        let cost: f64 = cost.parse().unwrap();
        assert!(cost <= limit, "{plan}");
        // The proposed budget follows the estimate, so its alert notices a doubled bill.
        let budget = &user.yaml("environments/qa.yaml")["costs"]["monthly_limit"];
        let budget = budget.as_f64().unwrap();
        assert!(cost < budget && budget < 2.0 * cost, "{profile}: {budget}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn nothing_pulls_the_image_of_an_absent_database() {
    let user = User::new();
    user.init_for_apps("production", "aws", "--components monitoring,tailscale");
    let components = BTreeSet::from([Component::Monitoring, Component::Tailscale]);
    assert_has_only(&user.objects("qa-fra1"), &components);
}
