//! `chaos`. The tests with FoundationDB measure what its faults do.

use serde_json::json;
use test_support::api_server::wait_until;

use super::world::{NYC1, World};
use crate::database::cluster::{self, Cluster, PODS};

const POLICY: &str = "/apis/cilium.io/v2/namespaces/inferadb/ciliumnetworkpolicies/inferadb-chaos";
const LOSE_ZONE: &str = "chaos lose-zone production nyc1 --zone a --allow-production --yes";

fn add_server(cluster: &Cluster, class: &str, zone: &str, uid: &str) {
    let name = format!("{class}-{zone}");
    let labels = json!({ "foundationdb.org/fdb-cluster-name": "inferadb-fdb", "foundationdb.org/fdb-process-class": class });
    let mut pod = cluster::pod(&name, &labels, &["foundationdb"]);
    pod["metadata"]["uid"] = json!(uid);
    pod["spec"] = json!({ "nodeName": zone });
    pod["status"]["conditions"] = json!([{ "type": "Ready", "status": "True" }]);
    cluster.put(&format!("{PODS}/{name}"), &pod);
}

#[test]
fn chaos_in_production_needs_a_flag() {
    let world = World::new(2);
    for fault in [
        "partition",
        "kill-process",
        "disconnect-tailscale",
        "lose-zone",
    ] {
        world
            .run_without_changes(&format!("chaos {fault} production nyc1 --yes"))
            .exits(2)
            .says("`--allow-production`");
    }
}

#[test]
fn a_pod_must_restart_while_another_zone_is_lost() {
    let world = World::replicating(2);
    let nyc1 = &world.fork.clusters[NYC1];
    for zone in ["a", "b", "c"] {
        let labels = json!({ "topology.kubernetes.io/zone": zone });
        let node = json!({ "metadata": { "name": zone, "labels": labels } });
        nyc1.put(&format!("/api/v1/nodes/{zone}"), &node);
        for class in ["log", "stateless"] {
            add_server(nyc1, class, zone, "old");
        }
    }
    std::thread::scope(|scope| {
        scope.spawn(|| {
            wait_until("the pod is deleted", || {
                nyc1.get(&format!("{PODS}/stateless-b"))
                    .map_or(Ok(()), |pod| Err(pod.to_string()))
            });
            assert!(nyc1.get(POLICY).is_some());
            add_server(nyc1, "stateless", "b", "new");
        });
        world
            .run(&format!("{LOSE_ZONE} --duration 5s"))
            .exits(0)
            .says("Isolate 2 pods in a for 5s, and restart stateless-b");
    });

    world
        .run(&format!("{LOSE_ZONE} --duration 1s"))
        .exits(1)
        .says("stateless-b did not run again while a was isolated");
    assert!(nyc1.get(POLICY).is_none());
}
