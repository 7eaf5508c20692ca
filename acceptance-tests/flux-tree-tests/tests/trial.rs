//! The trial fits on its two nodes, and needs no domain, Tailscale or SMTP.

use std::collections::BTreeSet;

use regex::Regex;
use serde_json::{Value as Json, json};
use test_support::resources::{
    RESOURCES, quantity, requests, requests_on_workers, requests_outside_of_tree,
};

use crate::apps::{find, list};
use crate::tree::{BuiltObject, built_objects, region_of};

const CLUSTER: &str = "trial-nyc1";

fn objects() -> impl Iterator<Item = &'static BuiltObject> {
    built_objects()
        .iter()
        .filter(|built| built.cluster == CLUSTER)
}

#[test]
#[ignore = "needs flux-oracle"]
fn all_pods_fit_on_one_worker() {
    assert_eq!(
        region_of(CLUSTER)["worker_pools"],
        json!({"general": {"count": 1, "machine_type": "t3.xlarge"}}),
        "adjust this test"
    );
    // The smallest worker of the profile is DigitalOcean's s-4vcpu-8gb. This is what Talos and the
    // kubelet leave of it.
    let allocatable = json!({"cpu": "3950m", "memory": "7300Mi"});
    for resource in RESOURCES {
        let in_tree: u64 = objects()
            .map(|built| requests(&built.object, resource))
            .sum();
        let needed = in_tree + requests_outside_of_tree(resource);
        let available = quantity(&allocatable[resource]);
        println!("{resource}: {in_tree} in the tree, {needed} of {available}");
        assert!(
            in_tree > available / 10,
            "{resource}: only {in_tree} was found"
        );
        assert!(
            needed <= available,
            "{resource}: the pods need {needed} thousandths, but the worker has {available}"
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_privileged_controllers_fit_on_the_control_plane() {
    let node = &region_of(CLUSTER)["control_plane"];
    assert_eq!(node["machine_type"], "t3.medium", "adjust this test");
    // What Talos and the kubelet leave of 2 CPUs and 4 GiB.
    let allocatable = json!({"cpu": "1950m", "memory": "3200Mi"});
    // Kubernetes' static pods, CoreDNS, Flux' controllers, and the defaults of the charts of Cilium
    // and the EBS driver.
    let outside_of_tree = json!({"cpu": "1100m", "memory": "1700Mi"});
    for resource in RESOURCES {
        let pinned = |built: &BuiltObject| {
            requests(&built.object, resource) - requests_on_workers(&built.object, resource)
        };
        let in_tree: u64 = objects().map(pinned).sum();
        let needed = in_tree + quantity(&outside_of_tree[resource]);
        let available = quantity(&allocatable[resource]);
        assert!(
            in_tree > 0 && needed <= available,
            "{resource}: {needed} thousandths of {available}"
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn needs_no_other_account_or_secret() {
    let secrets = objects()
        .filter(|built| built.kind() == "ExternalSecret")
        .flat_map(|built| list(&built.object["spec"]["data"]));
    let keys: BTreeSet<_> = secrets
        .map(|entry| entry["remoteRef"]["key"].as_str().unwrap())
        .collect();
    assert_eq!(
        keys,
        BTreeSet::from(["control", "engine", "foundationdb-ca"])
    );
    let services =
        Regex::new(r#"smtp_|EMAIL__|tailscale\.com/v|tailscale-operator"|"acme"|route53"#).unwrap();
    for built in objects() {
        assert!(
            !services.is_match(&built.object.to_string()),
            "{} {}",
            built.kind(),
            built.name()
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_name_of_the_load_balancer_replaces_the_committed_one() {
    let name = "api.localhost";
    let users = objects().filter(|built| built.object.to_string().contains(name));
    let users: BTreeSet<_> = users.map(|built| built.kustomization.as_str()).collect();
    assert!(!users.is_empty());
    for user in users {
        let sources = &find(built_objects(), CLUSTER, "Kustomization", user)["spec"]["postBuild"]["substituteFrom"];
        let position = |name: &str| list(sources).position(|source| source["name"] == name);
        assert!(
            position("cluster-address") > position("cluster-settings"),
            "{user}: the later source wins"
        );
    }
    let certificate = &find(built_objects(), CLUSTER, "Certificate", "public")["spec"];
    assert_eq!(
        (&certificate["dnsNames"], &certificate["commonName"]),
        (&json!([name]), &Json::Null)
    );
    let issuer = find(
        built_objects(),
        CLUSTER,
        "ClusterIssuer",
        certificate["issuerRef"]["name"].as_str().unwrap(),
    );
    let authority = &find(built_objects(), CLUSTER, "Certificate", "cluster-ca")["spec"];
    assert_eq!(
        (&authority["isCA"], &authority["secretName"]),
        (&json!(true), &issuer["spec"]["ca"]["secretName"])
    );
}
