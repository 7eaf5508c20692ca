//! A standby already has what it needs to become the active region.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use crate::apps::{find, of_kind};
use crate::tree::{built_objects, clusters, read, setting};

/// Returns each standby with the active cluster of its environment.
fn pairs() -> Vec<(&'static str, &'static str)> {
    let with_role = |role: &'static str| {
        clusters().filter(move |cluster| setting(cluster, "DATABASE_ROLE") == role)
    };
    let pair = |standby| {
        let environment = setting(standby, "ENVIRONMENT");
        let active =
            with_role("active").find(|active| setting(active, "ENVIRONMENT") == environment);
        (standby, active.unwrap())
    };
    let pairs: Vec<_> = with_role("standby").map(pair).collect();
    assert!(pairs.len() >= 2);
    pairs
}

fn images(pod: &Json) -> BTreeSet<&str> {
    ["initContainers", "containers", "volumes"]
        .iter()
        .filter_map(|key| pod[key].as_array())
        .flatten()
        .filter_map(|item| {
            item["image"]
                .as_str()
                .or(item["image"]["reference"].as_str())
        })
        .collect()
}

#[test]
#[ignore = "needs flux-oracle"]
fn a_promotion_adds_no_secret_certificate_or_chart() {
    for (standby, active) in pairs() {
        for kind in ["ExternalSecret", "Certificate", "HelmRelease"] {
            let existing = of_kind(built_objects(), standby, kind);
            for object in of_kind(built_objects(), active, kind) {
                let metadata = &object["metadata"];
                assert!(
                    existing.iter().any(|it| it["metadata"] == *metadata),
                    "{standby}: {metadata}"
                );
            }
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_pods_that_a_promotion_adds_find_their_images_on_the_node() {
    let objects = built_objects();
    for (standby, active) in pairs() {
        let holder =
            &find(objects, standby, "DaemonSet", "standby-images")["spec"]["template"]["spec"];
        let existing = of_kind(objects, standby, "Deployment");
        let mut added = of_kind(objects, active, "Deployment");
        added.retain(|new| {
            !existing
                .iter()
                .any(|it| it["metadata"]["name"] == new["metadata"]["name"])
        });
        let mut needed = BTreeSet::new();
        for deployment in added {
            let pod = &deployment["spec"]["template"]["spec"];
            needed.extend(images(pod));
            assert_eq!(pod["tolerations"], holder["tolerations"], "{standby}");
            assert!(!pod.to_string().contains(r#""imagePullPolicy":"Always""#));
        }
        assert_eq!(images(holder), needed, "{standby}");
    }
}

#[test]
fn both_ends_of_the_replication_can_use_the_peer_relays() {
    // Its packet filter has no capabilities: `NewShieldsUpFilter` in tailscale/tailscale.
    let agents = read("flux/database/roles/standby/agents/deployment.yaml");
    assert!(
        !agents
            .lines()
            .any(|line| line.contains("value:") && line.contains("--shields-up"))
    );
    let page = read("docs/deploy/tailnet-policy.md");
    let mut blocks = page
        .split("```")
        .filter_map(|block| block.strip_prefix("json"));
    for environment in ["staging", "production"] {
        let policy: Json = serde_json::from_str(blocks.next().unwrap()).unwrap();
        let grants = policy["grants"].as_array().unwrap();
        let has = |list: &Json, tag: &str| {
            list.as_array()
                .unwrap()
                .contains(&format!("tag:{tag}-{environment}").into())
        };
        let relay = grants
            .iter()
            .find(|grant| grant["app"]["tailscale.com/cap/relay"].is_array())
            .unwrap();
        assert!(has(&relay["src"], "fdb") && has(&relay["src"], "fdb-dr"));
        assert!(has(&relay["dst"], "subnet-router"));
        assert!(!grants.iter().any(|grant| has(&grant["dst"], "fdb-dr")));
    }
}
