//! What the tree expects of InferaDB's images is what docs/images.md says, and the services' settings fit each other.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use crate::apps::{SERVICES, find, list, table};
use crate::tree::{built_objects, clusters, setting, yaml};

const PAGE: &str = "docs/images.md";

fn active_clusters() -> impl Iterator<Item = &'static str> {
    clusters().filter(|cluster| setting(cluster, "DATABASE_ROLE") == "active")
}

fn pod(cluster: &str, service: &str) -> &'static Json {
    &find(built_objects(), cluster, "Deployment", &format!("inferadb-{service}"))["spec"]["template"]["spec"]
}

fn variable(cluster: &str, service: &str, name: &str) -> &'static str {
    let found = list(&pod(cluster, service)["containers"][0]["env"]).find(|variable| variable["name"] == name);
    found.unwrap_or_else(|| panic!("{cluster}: {service} has no {name}"))["value"].as_str().unwrap()
}

/// Otherwise control refuses the engine's tokens, and every authenticated request answers 503 while all probes pass.
#[test]
#[ignore = "needs flux-oracle"]
fn control_expects_the_audience_that_the_engine_sends() {
    for cluster in active_clusters() {
        let url = variable(cluster, "engine", "INFERADB__ENGINE__MESH__URL");
        assert_eq!(variable(cluster, "control", "CONTROL_API_AUDIENCE"), url, "{cluster}");
        let listener = variable(cluster, "control", "INFERADB__CONTROL__LISTEN__MESH");
        assert_eq!(url, listener.replace("0.0.0.0", "http://inferadb-control.inferadb"), "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn images_come_from_the_repository_of_their_cluster() {
    for cluster in active_clusters() {
        for service in SERVICES {
            let image = pod(cluster, service)["containers"][0]["image"].as_str().unwrap();
            assert!(image.starts_with(&format!("{}/{service}:", setting(cluster, "IMAGE_REPOSITORY"))), "{cluster}: {image}");
        }
        // The committed repository may be the one of the base.
        let overlay = yaml(&format!("flux/apps/{}/kustomization.yaml", setting(cluster, "ENVIRONMENT")));
        let names: Vec<_> = list(&overlay["images"]).map(|image| image["newName"].as_str().unwrap_or_default()).collect();
        assert_eq!(names, SERVICES.map(|service| format!("${{IMAGE_REPOSITORY}}/{service}")), "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn users_ports_and_probes_are_the_documented_ones() {
    for cluster in active_clusters() {
        let row = |service: &str| {
            let (pod, container) = (pod(cluster, service), &pod(cluster, service)["containers"][0]);
            let ports =
                list(&container["ports"]).map(|port| format!("{} {}", port["containerPort"], port["name"].as_str().unwrap()));
            let probes = ["startupProbe", "readinessProbe", "livenessProbe"];
            let paths = probes.map(|probe| container[probe]["httpGet"]["path"].as_str().unwrap().to_owned());
            let first =
                [service.to_owned(), pod["securityContext"]["runAsUser"].to_string(), ports.collect::<Vec<_>>().join(", ")];
            [first, paths].concat()
        };
        assert_eq!(table(PAGE, "| image | user |"), SERVICES.map(row), "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn variables_are_the_documented_ones() {
    let mut documented = BTreeSet::new();
    for row in table(PAGE, "| images | variables |") {
        for (service, name) in row[0].split(", ").flat_map(|service| row[1].split(", ").map(move |name| (service, name))) {
            documented.insert((service.to_owned(), name.replace('…', &format!("INFERADB__{}__", service.to_uppercase()))));
        }
    }
    let mut actual = BTreeSet::new();
    for (cluster, service) in active_clusters().flat_map(|cluster| SERVICES.map(|service| (cluster, service))) {
        let names = list(&pod(cluster, service)["containers"][0]["env"]).map(|variable| variable["name"].as_str().unwrap());
        actual.extend(names.map(|name| (service.to_owned(), name.to_owned())));
    }
    assert_eq!(documented, actual);
}
