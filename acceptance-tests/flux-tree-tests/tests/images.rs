//! What the tree expects of InferaDB's images is what docs/deploy/images.md says, and the services'
//! settings fit each other.

use std::collections::BTreeSet;

use serde_json::Value as Json;
use test_support::repository;

use crate::apps::{SERVICES, find, list, table};
use crate::oracle::{answers_for, layer_job};
use crate::tree::{built_objects, clusters, setting};

const PAGE: &str = "docs/deploy/images.md";

fn active_clusters() -> impl Iterator<Item = &'static str> {
    clusters().filter(|cluster| setting(cluster, "DATABASE_ROLE") == "active")
}

fn pod(cluster: &str, service: &str) -> &'static Json {
    &find(
        built_objects(),
        cluster,
        "Deployment",
        &format!("inferadb-{service}"),
    )["spec"]["template"]["spec"]
}

fn variable(cluster: &str, service: &str, name: &str) -> &'static str {
    let found = list(&pod(cluster, service)["containers"][0]["env"])
        .find(|variable| variable["name"] == name);
    found.unwrap_or_else(|| panic!("{cluster}: {service} has no {name}"))["value"]
        .as_str()
        .unwrap()
}

/// Otherwise control refuses the engine's tokens, and every authenticated request answers 503 while
/// all probes pass.
#[test]
#[ignore = "needs flux-oracle"]
fn control_expects_the_audience_that_the_engine_sends() {
    for cluster in active_clusters() {
        let url = variable(cluster, "engine", "INFERADB__ENGINE__MESH__URL");
        assert_eq!(
            variable(cluster, "control", "CONTROL_API_AUDIENCE"),
            url,
            "{cluster}"
        );
        let listener = variable(cluster, "control", "INFERADB__CONTROL__LISTEN__MESH");
        assert_eq!(
            url,
            listener.replace("0.0.0.0", "http://inferadb-control.inferadb"),
            "{cluster}"
        );
    }
}

/// With another repository than the committed one, which the base names too.
#[test]
#[ignore = "needs flux-oracle"]
fn one_setting_names_the_images_and_allows_them() {
    let job = |(cluster, name): (&str, &str)| {
        let mut settings = find(built_objects(), cluster, "ConfigMap", "cluster-settings").clone();
        settings["data"]["IMAGE_REPOSITORY"] = "example.com/fork".into();
        settings["data"]["FDB_AGENT_REPOSITORY"] = "example.com/agent".into();
        let layer = find(built_objects(), cluster, "Kustomization", name).clone();
        let state = find(built_objects(), cluster, "ConfigMap", "cluster-state");
        layer_job(layer, [&settings, state])
    };
    let jobs: Vec<Json> = clusters()
        .map(|cluster| (cluster, "apps"))
        .chain([("prod-nyc1", "configs")])
        .map(job)
        .collect();
    let mut answers = answers_for(repository(), &jobs);
    let configs = answers.pop().unwrap();
    let policy = list(&configs["objects"])
        .find(|object| object["metadata"]["name"] == "allowed-registries")
        .unwrap()
        .to_string();
    assert!(
        policy.contains("'example.com/fork/'")
            && policy.contains("'example.com/agent:'")
            && !policy.contains("ghcr.io/inferadb"),
        "{policy}"
    );
    for text in answers.iter().map(Json::to_string) {
        assert!(
            SERVICES
                .iter()
                .all(|service| text.contains(&format!("\"example.com/fork/{service}:"))),
            "{text}"
        );
        assert!(!text.contains("ghcr.io/inferadb"), "{text}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn users_ports_and_probes_are_the_documented_ones() {
    for cluster in active_clusters() {
        let row = |service: &str| {
            let container = &pod(cluster, service)["containers"][0];
            let pod = pod(cluster, service);
            let ports = list(&container["ports"]).map(|port| {
                format!(
                    "{} {}",
                    port["containerPort"],
                    port["name"].as_str().unwrap()
                )
            });
            let probes = ["startupProbe", "readinessProbe", "livenessProbe"];
            let paths = probes.map(|probe| {
                container[probe]["httpGet"]["path"]
                    .as_str()
                    .unwrap()
                    .to_owned()
            });
            let first = [
                service.to_owned(),
                pod["securityContext"]["runAsUser"].to_string(),
                ports.collect::<Vec<_>>().join(", "),
            ];
            [first, paths].concat()
        };
        assert_eq!(
            table(PAGE, "| image | user |"),
            SERVICES.map(row),
            "{cluster}"
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn variables_are_the_documented_ones() {
    let mut documented = BTreeSet::new();
    for row in table(PAGE, "| images | variables |") {
        for (service, name) in row[0]
            .split(", ")
            .flat_map(|service| row[1].split(", ").map(move |name| (service, name)))
        {
            documented.insert((
                service.to_owned(),
                name.replace('…', &format!("INFERADB__{}__", service.to_uppercase())),
            ));
        }
    }
    let mut actual = BTreeSet::new();
    for (cluster, service) in
        active_clusters().flat_map(|cluster| SERVICES.map(|service| (cluster, service)))
    {
        let names = list(&pod(cluster, service)["containers"][0]["env"])
            .map(|variable| variable["name"].as_str().unwrap());
        actual.extend(names.map(|name| (service.to_owned(), name.to_owned())));
    }
    assert_eq!(documented, actual);
}
