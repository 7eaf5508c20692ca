//! Each alert, and the part of the runbook that it links to, only names what its cluster has.

use std::collections::BTreeSet;
use std::fs;

use regex::Regex;
use serde_json::Value;
use test_support::folders::names;
use test_support::repository;

use super::user::{Objects, User};

const SHOP: &str = "create app shop --image ghcr.io/acme/shop:1.0.0 --port 8000 --host example.com";
const ALL: &str = "monitoring,dashboards,canaries,policies,scans,rate-limits,postgres,foundationdb,\
                   inferadb,logs,traces,long-term-metrics,network-flows,costs,tailscale";

/// Objects that a chart or an operator names otherwise than their HelmRelease.
const OF_RELEASES: [(&str, &str); 6] = [
    ("alertmanager-monitoring", "kube-prometheus-stack"),
    ("prometheus-monitoring", "kube-prometheus-stack"),
    ("prometheus-operated", "kube-prometheus-stack"),
    ("kyverno-admission-controller", "kyverno"),
    ("vpol-allowed-registries-binding", "kyverno"),
    ("envoy-public", "envoy-gateway"),
];
/// The starts of what a reader creates in an earlier step, and of CloudNativePG's Services.
const CREATED: [&str; 4] = ["backup-check", "postgres-rw", "postgres-v2", "restore-test"];

fn page(name: &str) -> String {
    fs::read_to_string(repository().join("docs/runbooks").join(name)).unwrap()
}

/// Returns the section that a link leads to, or the whole page.
fn linked_text(url: &str) -> String {
    let (_, link) = url.rsplit_once('/').unwrap();
    let Some((name, anchor)) = link.split_once('#') else {
        return page(link);
    };
    let page = page(name);
    let has_anchor = |section: &&str| {
        let title = section
            .lines()
            .next()
            .unwrap()
            .trim_start_matches(['#', ' ']);
        title.to_lowercase().replace(' ', "-") == anchor
    };
    let section = page.split("\n##").find(has_anchor);
    section.unwrap_or_else(|| panic!("{url}")).to_owned()
}

/// Returns the namespaces and objects that the commands in a text name, and that do not exist.
/// A name in upper case or from a label is a placeholder.
fn absent(text: &str, objects: &Objects) -> BTreeSet<String> {
    let command =
        Regex::new(r"\b(?:kubectl|cmctl|flux (?:suspend|resume|reconcile)) [^`|\n]+").unwrap();
    let namespace = Regex::new(r" (?:-n|--namespace) ([a-z][a-z-]*)").unwrap();
    let object = Regex::new(
        r" (canary|certificate|cluster|connector|cronjob|deployment|externalsecret|foundationdbcluster|helmrelease|imagevalidatingpolicy|job|kustomization|networkpolicy|service|serviceaccount|statefulset|validatingadmissionpolicybinding)[ /]([a-z][a-z0-9-]*)",
    )
    .unwrap();
    let exists = |kind: &str, name: &str, namespace: Option<&str>| {
        let of_release = OF_RELEASES.iter().find(|(own, _)| *own == name);
        let release = of_release.map_or(name, |(_, release)| release);
        let is_of_chart =
            of_release.is_some() || ["deployment", "service", "statefulset"].contains(&kind);
        objects.0.iter().any(|object| {
            let (own_kind, metadata) = (object["kind"].as_str().unwrap(), &object["metadata"]);
            namespace.is_none_or(|namespace| metadata["namespace"] == namespace)
                && (own_kind.eq_ignore_ascii_case(kind) && metadata["name"] == name
                    || is_of_chart && own_kind == "HelmRelease" && metadata["name"] == release)
        })
    };
    let mut absent = BTreeSet::new();
    for command in command.find_iter(text).map(|found| found.as_str()) {
        let namespace = namespace
            .captures(command)
            .map(|found| found.extract::<1>().1[0]);
        let is_built_in = |name: &str| ["flux-system", "kube-system"].contains(&name);
        let unknown =
            namespace.filter(|name| !is_built_in(name) && !exists("namespace", name, None));
        absent.extend(unknown.map(|name| format!("namespace/{name}")));
        for (_, [kind, name]) in object.captures_iter(command).map(|found| found.extract()) {
            let is_created = CREATED.iter().any(|created| name.starts_with(created));
            if !is_created && !exists(kind, name, namespace) {
                absent.insert(format!("{kind}/{name}"));
            }
        }
    }
    absent
}

fn alerts(objects: &Objects) -> impl Iterator<Item = &Value> {
    let files = objects.of_kind("PrometheusRule").into_iter();
    let groups = files.flat_map(|file| file["spec"]["groups"].as_array().unwrap());
    let rules = groups.flat_map(|group| group["rules"].as_array().unwrap());
    rules.filter(|rule| rule["alert"].is_string())
}

fn dashboards(objects: &Objects) -> Vec<String> {
    let maps = objects.of_kind("ConfigMap").into_iter();
    let maps = maps.filter(|map| map["metadata"]["name"] == "grafana-dashboards");
    let files = maps.flat_map(|map| map["data"].as_object().unwrap().keys());
    files
        .map(|file| format!("/d/{}?", file.trim_end_matches(".json")))
        .collect()
}

fn dead_ends(objects: &Objects) -> BTreeSet<String> {
    let dashboards = dashboards(objects);
    let mut dead_ends = BTreeSet::new();
    for alert in alerts(objects) {
        let annotation = |key: &str| alert["annotations"][key].as_str().unwrap_or_default();
        let text = format!(
            "{}\n{}",
            annotation("description"),
            linked_text(annotation("runbook_url"))
        );
        let mut names = absent(&text, objects);
        let link = annotation("dashboard_url");
        let has_dashboard = dashboards.iter().any(|dashboard| link.contains(dashboard));
        if !has_dashboard && (!link.is_empty() || !dashboards.is_empty()) {
            names.insert(format!("the dashboard `{link}`"));
        }
        dead_ends.extend(
            names
                .iter()
                .map(|name| format!("{} leads to {name}", alert["alert"])),
        );
    }
    dead_ends.extend(absent(&linked_text("/README.md#before-you-start"), objects));
    dead_ends
}

fn production(home: &str, options: &str, app: Option<&str>) -> User {
    let user = User::new();
    user.init_for_apps(
        "production",
        home,
        &format!("--set alerts.webhook=true {options}"),
    );
    if let Some(options) = app {
        user.succeeds(&format!("{SHOP} {options}"));
    }
    user
}

#[test]
#[ignore = "needs kustomize"]
fn alerts_lead_to_what_a_cluster_without_inferadb_has() {
    let others = ALL.replace("foundationdb,inferadb,", "");
    for (components, app) in [
        ("monitoring,canaries", Some("--canary --postgres")),
        (others.as_str(), None),
    ] {
        let user = production("digitalocean", &format!("--components {components}"), app);
        let objects = user.objects("qa-fra1");
        assert!(alerts(&objects).count() > 30);
        assert_eq!(dead_ends(&objects), BTreeSet::new(), "{components}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn alerts_and_runbooks_lead_to_what_the_regions_of_inferadb_have() {
    let images = "--image-repository ghcr.io/acme --image-signer https://github.com/acme/sign";
    let user = production(
        "aws",
        &format!("--components {ALL} {images}"),
        Some("--postgres"),
    );
    user.init("qa --region eu-west-1");
    user.deploy();
    let standby = format!("qa-{}", user.environment().regions()[1].name);
    // A runbook can send its reader to the other region.
    let [active, standby] = ["qa-fra1", &standby].map(|cluster| user.objects(cluster).0);
    let objects = Objects([active, standby].concat());
    assert_eq!(dead_ends(&objects), BTreeSet::new());
    for name in names(&repository().join("docs/runbooks")) {
        assert_eq!(absent(&page(&name), &objects), BTreeSet::new(), "{name}");
    }
    let wrong = "`kubectl -n shop logs deployment/engine`, `kubectl -n other get pods`";
    let expected = ["deployment/engine", "namespace/other"].map(str::to_owned);
    assert_eq!(absent(wrong, &objects), expected.into());
}
