//! Clusters on Google Cloud and DigitalOcean.

use std::collections::BTreeSet;
use std::fs;

use inferadb_environment::Draft;
use regex::Regex;
use serde_json::json;
use test_support::clouds::{self, MOVED, Moved};
use test_support::repository;

use crate::apps::{find, list, table};
use crate::tree::{BuiltObject, built_objects, objects_on_other_clouds, setting};

#[test]
fn init_derives_the_settings_that_the_tests_use() {
    let copy = clouds::copy();
    for Moved {
        cluster,
        environment,
        cloud,
        ..
    } in MOVED
    {
        let (region, zones) = match cloud {
            "gcp" => (
                "us-west1",
                json!(["us-west1-a", "us-west1-b", "us-west1-c"]),
            ),
            _ => ("nyc1", json!(["nyc1"])),
        };
        let mut draft = Draft::open(repository(), environment).unwrap().unwrap();
        draft.set("gcp_project", "example").unwrap();
        draft.set("digitalocean_team", "a".repeat(32)).unwrap();
        draft.set("admin_cidrs", json!(["192.0.2.1/32"])).unwrap();
        for (key, value) in [
            ("cloud", json!(cloud)),
            ("region", json!(region)),
            ("zones", zones),
            ("aws_region", json!(setting(cluster, "AWS_REGION"))),
            ("single_nat_gateway", json!(null)),
        ] {
            let key = format!("regions.{}.{key}", setting(cluster, "REGION"));
            draft.set(&key, value).unwrap();
        }
        if cloud == "digitalocean" {
            let pool = format!(
                "regions.{}.worker_pools.stateless",
                setting(cluster, "REGION")
            );
            draft.set(&pool, json!(null)).unwrap();
        }
        draft.start_over_everywhere();
        let files = draft.environment().unwrap().generated_files().unwrap();
        for name in ["cluster-settings.yaml", "controllers.yaml", "database.yaml"] {
            let path = format!("flux/clusters/{cluster}/{name}");
            let file = files.iter().find(|file| file.path == path).unwrap();
            let expected = fs::read_to_string(copy.path().join(&path)).unwrap();
            assert_eq!(file.content.split_once("\n\n").unwrap().1, expected);
        }
    }
}

/// The token of DigitalOcean's controllers applies to the whole team.
#[test]
#[ignore = "needs flux-oracle"]
fn no_worker_gets_the_controller_token() {
    let objects = objects_on_other_clouds();
    let pods = objects
        .iter()
        .map(|it| &it.object["spec"]["template"]["spec"]);
    let with_token: Vec<_> = pods
        .filter(|pod| pod.to_string().contains(r#""name":"digitalocean""#))
        .collect();
    assert_ne!(with_token, [] as [&serde_json::Value; 0]);
    for pod in with_token {
        let selector = &pod["nodeSelector"]["node-role.kubernetes.io/control-plane"];
        assert_eq!(selector, "", "{pod}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn each_cloud_has_its_own_volumes_and_the_same_services_of_aws() {
    let objects = objects_on_other_clouds();
    for Moved { cluster, cloud, .. } in MOVED {
        let class = find(&objects, cluster, "StorageClass", "fast-ssd");
        let driver = if cloud == "gcp" {
            "pd.csi.storage.gke.io"
        } else {
            "dobs.csi.digitalocean.com"
        };
        assert_eq!(
            json!([
                class["provisioner"],
                class["reclaimPolicy"],
                class["allowVolumeExpansion"]
            ]),
            json!([driver, "Retain", true])
        );
        // Everything else is read-only on Talos.
        for volume in list(
            &find(&objects, cluster, "DaemonSet", "csi-node")["spec"]["template"]["spec"]["volumes"],
        ) {
            let path = volume["hostPath"]["path"].as_str().unwrap();
            assert!(
                ["/var/lib/kubelet", "/dev", "/run"]
                    .iter()
                    .any(|start| path.starts_with(start)),
                "{cluster}: {path}"
            );
        }
    }
    // No client of AWS gets Google's name of the region.
    for built in objects
        .iter()
        .filter(|built| built.name() != "cluster-settings")
    {
        assert!(
            !built.object.to_string().contains("us-west1"),
            "{} {}",
            built.kind(),
            built.name()
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn without_zones_replicas_spread_over_nodes_and_one_is_drained_at_a_time() {
    let objects = objects_on_other_clouds();
    let cluster = "prod-nyc1";
    let key = |name: &str| Regex::new(&format!(r#"opologyKey":"[a-z.]+/{name}""#)).unwrap();
    let zone = key("zone");
    let node = key("hostname");
    for built in objects.iter().filter(|built| built.cluster == cluster) {
        let text = built.object.to_string();
        assert!(
            node.find_iter(&text).count() >= zone.find_iter(&text).count(),
            "add {} to flux/clouds/digitalocean",
            built.name()
        );
    }
    let database = &find(&objects, cluster, "FoundationDBCluster", "inferadb-fdb")["spec"];
    assert_eq!(
        database["databaseConfiguration"]["redundancy_mode"],
        "triple"
    );
    assert!(!database.to_string().contains("data_hall"));
    for (class, guards) in [("log", 1), ("stateless", 0)] {
        let budget = find(
            &objects,
            cluster,
            "PodDisruptionBudget",
            &format!("fdb-{class}"),
        );
        assert_eq!(
            budget["spec"]["minAvailable"],
            database["processCounts"][class].as_u64().unwrap() + guards - 1
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn only_clouds_with_spot_nodes_alert_on_their_absence() {
    let objects = objects_on_other_clouds();
    for Moved { cluster, cloud, .. } in MOVED {
        let rules = find(&objects, cluster, "PrometheusRule", "cost").to_string();
        assert_eq!(
            rules.contains("SpotFallbackOverBudget"),
            cloud == "gcp",
            "{cluster}"
        );
    }
}

/// They reach the metadata service. `flux-network` shows that no other pod does.
#[test]
#[ignore = "needs flux-oracle"]
fn only_the_documented_workloads_use_the_host_network() {
    let mut actual = BTreeSet::new();
    for objects in [built_objects(), &objects_on_other_clouds()] {
        for settings in objects
            .iter()
            .filter(|built| built.name() == "cluster-settings")
        {
            let cluster = &settings.cluster;
            let cloud = settings.object["data"]["PROVIDER_TYPE"].as_str().unwrap();
            find(
                objects,
                cluster,
                "CiliumClusterwideNetworkPolicy",
                "deny-metadata-service",
            );
            if cloud != "docker" {
                let binding = &find(
                    objects,
                    cluster,
                    "ValidatingAdmissionPolicyBinding",
                    "host-network",
                )["spec"];
                assert_eq!(
                    binding["matchResources"]["namespaceSelector"]["matchExpressions"][0]["values"],
                    json!(["kube-system"])
                );
            }
            let own = objects.iter().filter(|it| {
                it.cluster == *cluster && it.object.to_string().contains(r#""hostNetwork":true"#)
            });
            actual.extend(
                own.map(|built| format!("{}/{} on {cloud}", built.namespace(), built.name())),
            );
        }
    }
    let rows = table(
        "docs/reference/network-policies.md",
        "| workload | clouds |",
    );
    assert_eq!(
        actual,
        rows.iter()
            .flat_map(|row| row[1]
                .split(", ")
                .map(move |cloud| format!("{} on {cloud}", row[0])))
            .collect()
    );
}

#[test]
#[ignore = "needs flux-oracle"]
fn no_app_can_take_a_namespace_of_the_platform_on_any_cloud() {
    let moved = objects_on_other_clouds();
    let objects = built_objects().iter().chain(&moved);
    let mut names: BTreeSet<&str> = objects.map(BuiltObject::namespace).collect();
    names.remove("");
    names.insert("shop");
    let mut draft = Draft::open(repository(), "dev").unwrap().unwrap();
    names.retain(|name| {
        draft.set("apps", json!({ *name: {} })).unwrap();
        draft.environment().is_ok()
    });
    assert_eq!(names, ["shop"].into(), "extend PLATFORM_NAMESPACES");
}
