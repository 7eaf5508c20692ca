//! The quota and the limit range of the namespace `inferadb` fit what runs in it.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use test_support::resources::quantity;

use crate::tree::{BuiltObject, built_objects, clusters};

fn containers(pod: &Json) -> impl Iterator<Item = &Json> {
    ["containers", "initContainers"]
        .into_iter()
        .flat_map(|list| pod["spec"][list].as_array().into_iter().flatten())
}

/// Adds the default surge of a rolling update.
fn with_surge(replicas: u64) -> u64 {
    replicas + replicas.div_ceil(4)
}

/// A person can replace all processes at once with `processGroupsToRemove`, and the new ones start
/// first.
fn processes(cluster: &Json, classes: &[&str]) -> u64 {
    let count = |class: &&str| {
        cluster["processCounts"][*class]
            .as_i64()
            .unwrap_or_else(|| panic!("no count for {class}"))
    };
    2 * classes
        .iter()
        .map(|class| u64::try_from(count(class)).unwrap_or(0))
        .sum::<u64>()
}

/// Returns the pod template of an object, and the largest number of its pods that exist at the same
/// time.
fn pods(built: &BuiltObject, namespace: &[&BuiltObject]) -> Option<(Json, u64)> {
    let spec = &built.object["spec"];
    let targeting = |kind: &str, field: &str| {
        namespace.iter().find(|other| {
            other.kind() == kind && other.object["spec"][field]["name"] == built.name()
        })
    };
    Some(match built.kind() {
        "Deployment" | "StatefulSet" => {
            let autoscaler = targeting("HorizontalPodAutoscaler", "scaleTargetRef");
            let replicas = autoscaler
                .map_or(
                    &spec["replicas"],
                    |other| &other.object["spec"]["maxReplicas"],
                )
                .as_u64()
                .unwrap_or(1);
            // The canary keeps running while Flagger rolls out the primary.
            let canary = if targeting("Canary", "targetRef").is_some() {
                replicas
            } else {
                0
            };
            (spec["template"].clone(), with_surge(replicas) + canary)
        }
        "Job" => (spec["template"].clone(), 1),
        "CronJob" => (spec["jobTemplate"]["spec"]["template"].clone(), 1),
        "FoundationDBCluster" => (
            spec["processes"]["general"]["podTemplate"].clone(),
            processes(spec, &["storage", "log", "stateless"]),
        ),
        // Charts are not rendered here, so assume one large controller.
        "HelmRelease" => {
            let resources =
                json!({"requests": {"cpu": "1", "memory": "2Gi"}, "limits": {"memory": "4Gi"}});
            (
                json!({"spec": {"containers": [{"resources": resources}]}}),
                with_surge(1),
            )
        }
        _ => return None,
    })
}

/// Returns the need for each resource of a quota, in thousandths. Init containers count as if they
/// kept running.
fn need(namespace: &[&BuiltObject]) -> BTreeMap<String, u64> {
    let mut need = BTreeMap::new();
    let mut add =
        |resource: &str, amount: u64| *need.entry(resource.to_owned()).or_default() += amount;
    for (pod, count) in namespace.iter().filter_map(|built| pods(built, namespace)) {
        add("pods", 1000 * count);
        for container in containers(&pod) {
            for (bound, resource) in [
                ("requests", "cpu"),
                ("requests", "memory"),
                ("limits", "memory"),
            ] {
                add(
                    &format!("{bound}.{resource}"),
                    count * quantity(&container["resources"][bound][resource]),
                );
            }
        }
    }
    for cluster in namespace
        .iter()
        .filter(|built| built.kind() == "FoundationDBCluster")
    {
        // Not their size: the operator replaces a process whose claim it cannot update for two
        // hours.
        add(
            "persistentvolumeclaims",
            1000 * processes(&cluster.object["spec"], &["storage", "log"]),
        );
    }
    need
}

fn namespace<'a>(objects: &'a [BuiltObject], cluster: &str) -> Vec<&'a BuiltObject> {
    objects
        .iter()
        .filter(|built| built.cluster == cluster && built.namespace() == "inferadb")
        .collect()
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_quota_fits_the_largest_rollout() {
    let objects = built_objects();
    for cluster in clusters() {
        let namespace = namespace(objects, cluster);
        let need = need(&namespace);
        let quota = namespace
            .iter()
            .find(|built| built.kind() == "ResourceQuota")
            .unwrap();
        let hard = quota.object["spec"]["hard"].as_object().unwrap();
        assert_eq!(
            hard.len(),
            need.len(),
            "{cluster}: the quota must limit {:?}",
            need.keys()
        );
        for (resource, limit) in hard {
            let needed = need[resource];
            let is_size = resource.ends_with("memory");
            let shown = if is_size {
                format!("{}Gi", needed.div_ceil(1000 << 30))
            } else {
                needed.div_ceil(1000).to_string()
            };
            assert!(
                needed <= quantity(limit),
                "{cluster}: {resource} is {limit}, but needs {shown}"
            );
            assert!(
                quantity(limit) <= 3 * needed,
                "{cluster}: {resource} is {limit}, far more than the need of {shown}"
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn containers_are_within_the_limit_range() {
    let objects = built_objects();
    for cluster in clusters() {
        let namespace = namespace(objects, cluster);
        let range = namespace
            .iter()
            .find(|built| built.kind() == "LimitRange")
            .unwrap();
        let maximum = quantity(&range.object["spec"]["limits"][0]["max"]["memory"]);
        for (pod, _) in namespace.iter().filter_map(|built| pods(built, &namespace)) {
            for container in containers(&pod) {
                let limit = &container["resources"]["limits"]["memory"];
                assert!(
                    quantity(limit) <= maximum,
                    "{cluster}: container {} has a limit of {limit}",
                    container["name"]
                );
            }
        }
    }
}
