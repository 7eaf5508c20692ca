//! Clusters on Google Cloud and DigitalOcean.

use std::collections::BTreeSet;
use std::fs;

use inferadb_environment::{Environment, Values};
use regex::Regex;
use serde_json::json;
use test_support::clouds::{self, MOVED, Moved};

use crate::apps::{find, list, table};
use crate::tree::{built_objects, objects_on_other_clouds, read, setting};

#[test]
fn init_derives_the_settings_that_the_tests_use() {
    let copy = clouds::copy();
    for Moved {
        cluster,
        environment,
        ..
    } in MOVED
    {
        let path = format!("flux/clusters/{cluster}/cluster-settings.yaml");
        let expected = fs::read_to_string(copy.path().join(&path)).unwrap();
        fs::write(copy.path().join(&path), read(&path)).unwrap();
        let opened = Environment::open(copy.path(), environment).unwrap();
        let mut values = Values::default();
        let signer = setting(cluster, "SIGNATURE_SUBJECT");
        values.set(&opened, "image_signer", signer.into()).unwrap();
        let files = opened.generated_files(&values).unwrap();
        assert_eq!(
            files.iter().find(|file| file.path == path).unwrap().content,
            expected
        );
        assert_eq!(
            files.iter().any(|file| file.path.ends_with("/gcp.tf")),
            environment == "production"
        );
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
    for class in ["log", "stateless"] {
        let budget = find(
            &objects,
            cluster,
            "PodDisruptionBudget",
            &format!("fdb-{class}"),
        );
        assert_eq!(
            budget["spec"]["minAvailable"],
            database["processCounts"][class].as_u64().unwrap() - 1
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
    let rows = table("docs/network-access.md", "| workload | clouds |");
    assert_eq!(
        actual,
        rows.iter()
            .flat_map(|row| row[1]
                .split(", ")
                .map(move |cloud| format!("{} on {cloud}", row[0])))
            .collect()
    );
}
