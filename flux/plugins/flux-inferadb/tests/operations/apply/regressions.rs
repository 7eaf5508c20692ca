//! What `apply` counts as worse in a region that already had errors.

use serde_json::{Value, json};

use super::production::Production;

const ETCD: &str = "[+]ping ok\n[-]etcd failed: reason withheld\n";

/// Returns nodes of a spot pool that are not ready.
fn nodes(names: &[&str]) -> String {
    let node = |name: &&str| json!({ "metadata": { "name": name } });
    names.iter().map(node).collect::<Value>().to_string()
}

/// Returns pods of one Deployment that cannot be scheduled, by the hashes of their ReplicaSets.
fn pods(hashes: &[&str]) -> String {
    let pod = |(index, hash): (usize, &&str)| {
        let metadata = json!({
            "namespace": "shop",
            "name": format!("web-{hash}-{index}"),
            "labels": { "pod-template-hash": hash },
            "ownerReferences": [{ "kind": "ReplicaSet", "name": format!("web-{hash}") }],
        });
        let condition = json!({ "type": "PodScheduled", "status": "False" });
        json!({ "metadata": metadata, "status": { "conditions": [condition] } })
    };
    let pods = hashes.iter().enumerate().map(pod);
    pods.collect::<Value>().to_string()
}

#[test]
#[ignore = "needs kustomize"]
fn an_error_that_spreads_stops_it_before_the_next_region() {
    let production = Production::new();
    let write = |file: &str, text: &str| {
        production
            .workspace
            .write(&format!("home/sfo1.{file}"), text)
    };
    let stops = |problem: &str| {
        production
            .apply("--yes --timeout 3s")
            .exits(1)
            .says(problem);
        assert_eq!(production.applied(), "sfo1");
    };
    write("readyz", ETCD);
    write("nodes", &nodes(&["ip-a"]));
    write("pods", &pods(&["old"]));
    production.change("update", 2);
    write("effect", "echo '[-]informer-sync failed' >>sfo1.readyz");
    stops("these checks of /readyz fail: etcd, informer-sync");

    write("readyz", ETCD);
    write("nodes", &nodes(&["ip-a", "ip-b"]));
    stops("Node ip-b in prod-sfo1");

    write("nodes", &nodes(&["ip-b"]));
    write("pods", &pods(&["old", "old"]));
    stops("Pod shop/web-old-0 and 1 more in prod-sfo1");

    // The first check still fails, the node has a successor, and the rollout has stalled.
    write("pods", &pods(&["new", "old"]));
    production.apply("--yes").exits(0);
    assert_eq!(production.applied(), "sfo1 nyc1");
}
