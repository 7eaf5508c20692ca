//! What can be checked of alerts, runbooks and the stack without Prometheus.
//! `make flux-observability` evaluates them.

use regex::Regex;
use serde_json::Value as Json;

use crate::apps::{find, list};
use crate::tree::{built_objects, clusters, files, is_full_size, read, setting, tree_files, yaml};

fn values(cluster: &str, release: &str) -> &'static Json {
    &find(built_objects(), cluster, "HelmRelease", release)["spec"]["values"]
}

#[test]
#[ignore = "needs flux-oracle"]
fn each_alert_has_a_severity_a_runbook_and_a_test() {
    let runbooks = files("docs/runbooks");
    let mut untested = yaml("acceptance-tests/tests/live/observability/testdata/alerts.yaml");
    let link = Regex::new(r"/([a-z.-]+)(?:[#?](.+))?$").unwrap();
    for built in built_objects()
        .iter()
        .filter(|built| built.kind() == "PrometheusRule")
    {
        for rule in list(&built.object["spec"]["groups"]).flat_map(|group| list(&group["rules"])) {
            let Some(name) = rule["alert"].as_str() else {
                continue;
            };
            untested
                .get_mut(name)
                .unwrap_or_else(|| panic!("{name} has no test"))
                .take();
            let text = |key: &str| {
                rule["annotations"][key]
                    .as_str()
                    .unwrap_or_else(|| panic!("{name} has no {key}"))
            };
            assert!(
                text("summary").contains("{{ $") || text("summary").contains(&built.cluster),
                "{name} has no values"
            );
            let pages = rule["labels"]["severity"] == "critical";
            assert!(
                pages
                    || matches!(
                        rule["labels"]["severity"].as_str(),
                        Some("warning" | "info")
                    )
                    || name == "Watchdog",
                "{name}"
            );
            assert_eq!(pages, rule["labels"]["incident"].is_string(), "{name}");

            let runbook = link.captures(text("runbook_url")).unwrap();
            let page = &runbooks[&runbook[1]];
            assert!(
                page.contains(&format!("`{name}`")),
                "{} does not name {name}",
                &runbook[1]
            );
            let heading = runbook
                .get(2)
                .map(|anchor| format!("# {}\n", anchor.as_str().replace('-', " ")));
            assert!(
                heading.is_none_or(|heading| page.to_lowercase().contains(&heading)),
                "{name}"
            );
            assert!(
                !pages || runbooks["README.md"].contains(&format!("`{name}`")),
                "the index lacks {name}"
            );
        }
    }
    assert!(
        untested.as_object().unwrap().values().all(Json::is_null),
        "a tested alert does not exist: {untested}"
    );
}

#[test]
#[ignore = "needs flux-oracle"]
fn only_the_alertmanager_of_production_pages() {
    for cluster in clusters() {
        let is_production = setting(cluster, "ENVIRONMENT") == "production";
        assert_eq!(
            values(cluster, "kube-prometheus-stack")["alertmanager"]["enabled"],
            is_production,
            "{cluster}"
        );
    }
    assert!(
        built_objects()
            .iter()
            .all(|built| built.kind() != "Provider" || built.object["spec"]["type"] == "slack")
    );
}

/// The buckets expire objects soon after Terraform's retention, and queries fail if a store still
/// expects them.
#[test]
#[ignore = "needs flux-oracle"]
fn stores_have_the_buckets_and_retention_of_terraform() {
    let retention = Regex::new(r"logs = (\d+), traces = (\d+), metrics = (\d+)").unwrap();
    for cluster in clusters().filter(|cluster| is_full_size(cluster)) {
        let [environment, region] = ["ENVIRONMENT", "REGION"].map(|name| setting(cluster, name));
        let variables = read(&format!(
            "terraform/environments/{environment}/{region}/main.tf"
        ));
        let [logs, traces, metrics] = retention
            .captures(&variables)
            .unwrap()
            .extract()
            .1
            .map(|days| days.parse::<u32>().unwrap());
        let loki = &values(cluster, "loki")["loki"];
        let tempo = &values(cluster, "tempo")["tempo"];
        assert_eq!(
            loki["structuredConfig"]["limits_config"]["retention_period"],
            format!("{}h", logs * 24),
            "{cluster}"
        );
        assert_eq!(tempo["retention"], format!("{}h", traces * 24), "{cluster}");
        let compactor = &find(built_objects(), cluster, "Deployment", "thanos-compactor")["spec"]["template"]
            ["spec"];
        assert_eq!(
            compactor["containers"][0]["env"][0]["value"],
            format!("{metrics}d"),
            "{cluster}"
        );
        for (store, settings) in [
            ("loki", loki),
            ("tempo", tempo),
            (
                "thanos",
                find(built_objects(), cluster, "ConfigMap", "thanos"),
            ),
        ] {
            assert!(
                settings
                    .to_string()
                    .contains(&format!("-{environment}-{region}-{store}")),
                "{cluster}: {store}"
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn each_region_of_production_queries_all_regions() {
    let regions = || clusters().filter(|cluster| setting(cluster, "ENVIRONMENT") == "production");
    for (cluster, name) in regions()
        .flat_map(|cluster| regions().map(move |other| (cluster, format!("thanos-{other}"))))
    {
        let fleet = find(built_objects(), cluster, "Deployment", "thanos-fleet").to_string();
        assert!(
            fleet.contains(&format!("--endpoint={name}.")),
            "{cluster}: {name}"
        );
        let set = &find(built_objects(), cluster, "ResourceSet", "regions")["spec"];
        let template = set["resources"][0]["metadata"].to_string();
        let mut services = list(&set["inputs"]).map(|input| {
            template.replace("<< inputs.cluster >>", input["cluster"].as_str().unwrap())
        });
        let service = services.find(|service| service.contains(&format!(r#""name":"{name}""#)));
        assert!(
            service
                .unwrap()
                .contains(&format!(r#"tailnet-fqdn":"{name}."#))
        );
    }
}

#[test]
fn alerts_link_to_the_runbooks_of_their_own_release() {
    for (name, text) in tree_files() {
        assert!(
            !text.contains("runbook_url: http"),
            "{name}: start each `runbook_url` with ${{RUNBOOKS_URL}}"
        );
    }
}
