//! Rules for the objects of all clusters.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use crate::tree::{BuiltObject, built_objects, clusters, is_full_size};

/// The pod template of a workload or a CronJob.
pub(crate) fn pod_template(object: &Json) -> Option<&Json> {
    [
        &object["spec"]["template"],
        &object["spec"]["jobTemplate"]["spec"]["template"],
    ]
    .into_iter()
    .find(|template| template["spec"]["containers"].is_array())
}

/// Returns each mapping in a value, at any depth.
pub(crate) fn mappings(value: &Json) -> Vec<&Json> {
    match value {
        Json::Array(items) => items.iter().flat_map(mappings).collect(),
        Json::Object(fields) => fields.values().flat_map(mappings).chain([value]).collect(),
        _ => Vec::new(),
    }
}

fn containers(template: &Json) -> impl Iterator<Item = &Json> {
    ["containers", "initContainers"]
        .into_iter()
        .flat_map(|list| template["spec"][list].as_array().into_iter().flatten())
}

fn denies_all_traffic(policy: &Json) -> bool {
    let spec = &policy["spec"];
    let types: BTreeSet<_> = spec["policyTypes"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Json::as_str)
        .collect();
    spec["podSelector"] == serde_json::json!({})
        && types == BTreeSet::from(["Egress", "Ingress"])
        && spec["ingress"].is_null()
        && spec["egress"].is_null()
}

/// Whether an object is a network policy for all pods of its namespace.
fn selects_all_pods(built: &BuiltObject) -> bool {
    let selector = match built.kind() {
        "NetworkPolicy" => "podSelector",
        "CiliumNetworkPolicy" => "endpointSelector",
        _ => return false,
    };
    let mut specs = built.object["specs"]
        .as_array()
        .into_iter()
        .flatten()
        .chain([&built.object["spec"]]);
    specs.any(|spec| spec[selector] == serde_json::json!({}))
}

#[test]
#[ignore = "needs flux-oracle"]
fn namespaces_have_pod_security_labels_and_a_default_deny_policy() {
    let objects = built_objects();
    let denied: BTreeSet<_> = objects
        .iter()
        .filter(|built| built.kind() == "NetworkPolicy" && denies_all_traffic(&built.object))
        .map(|built| (built.cluster.as_str(), built.namespace()))
        .collect();
    let namespaces: Vec<&BuiltObject> = objects
        .iter()
        .filter(|built| built.kind() == "Namespace")
        .collect();
    assert!(!namespaces.is_empty());
    for namespace in namespaces {
        let cluster = namespace.cluster.as_str();
        let name = namespace.name();
        assert!(
            denied.contains(&(cluster, name)),
            "{cluster}: {name} has no default-deny policy"
        );
        for mode in ["enforce", "warn", "audit"] {
            let level = &namespace.object["metadata"]["labels"]
                [format!("pod-security.kubernetes.io/{mode}")];
            assert!(
                level.is_string(),
                "{cluster}: {name} has no Pod Security level for {mode}"
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn containers_have_resource_requests_and_a_pinned_image() {
    let objects = built_objects();
    let mut count = 0;
    for built in objects {
        for container in pod_template(&built.object).into_iter().flat_map(containers) {
            count += 1;
            let location = format!("{}: {} {}", built.cluster, built.kind(), built.name());
            let resources = &container["resources"];
            for amount in [
                &resources["requests"]["cpu"],
                &resources["requests"]["memory"],
                &resources["limits"]["memory"],
            ] {
                assert!(amount.is_string(), "{location}: {resources}");
            }
            let image = container["image"].as_str().unwrap();
            let tag = image
                .rsplit('/')
                .next()
                .unwrap()
                .split_once(':')
                .map(|(_, tag)| tag);
            assert!(
                tag.is_some_and(|tag| tag != "latest" && !tag.contains('@')),
                "{location}: {image}"
            );
        }
    }
    assert!(count > 0);
}

/// A merge that removes a file by accident must not delete the network, Flux or the content of a
/// namespace, and must not open a namespace.
#[test]
#[ignore = "needs flux-oracle"]
fn essential_objects_are_never_pruned() {
    let objects = built_objects();
    for cluster in clusters() {
        let mut protected = BTreeSet::new();
        for built in objects.iter().filter(|built| built.cluster == cluster) {
            let disabled = built.object["metadata"]["annotations"]["kustomize.toolkit.fluxcd.io/prune"]
                == "disabled";
            let belongs_to_namespace = built.kind() == "Namespace" || selects_all_pods(built);
            assert!(
                disabled || !belongs_to_namespace,
                "{cluster}: {} {} can be pruned",
                built.kind(),
                built.name()
            );
            if disabled && !belongs_to_namespace {
                protected.insert((built.kind(), built.name()));
            }
        }
        let mut expected = BTreeSet::from([
            ("CiliumClusterwideNetworkPolicy", "default-deny"),
            ("CiliumClusterwideNetworkPolicy", "deny-metadata-service"),
            ("ConfigMap", "cluster-settings"),
            ("ConfigMap", "cluster-state"),
            ("FluxInstance", "flux"),
            ("FoundationDBCluster", "inferadb-fdb"),
            ("HelmRelease", "cilium"),
            ("HelmRelease", "flux-operator"),
            ("Kustomization", "apps"),
            ("Kustomization", "cluster-state"),
            ("Kustomization", "configs"),
            ("Kustomization", "controllers"),
            ("Kustomization", "database"),
            ("Kustomization", "operations"),
            ("Kustomization", "sources"),
        ]);
        if is_full_size(cluster) {
            expected.insert(("ConfigMap", "fdb-holder"));
            expected.insert(("Deployment", "fdb-backup-agent"));
        }
        assert_eq!(protected, expected, "{cluster}");
    }
}
