//! The script that drains preempted nodes on Google Cloud, with fixed responses in place of curl.

use std::process::Command;

use serde_json::{Value as Json, json};
use test_support::repository;

/// Prints the path and the body of each change. A budget refuses each eviction.
const ONE_ROUND: &str = r#"
exec 3>&1 >/dev/null
sleep() { exit 0; }
curl() {
  case "$*" in
    *Metadata-Flavor*/instance/preempted) echo "$PREEMPTED" ;;
    */eviction) echo "${!#}" >&3; return 22 ;;
    *PATCH*/nodes/spot-1) echo "${@: -2:1}" | jq -c .spec >&3 ;;
    */nodes/spot-1) echo "$NODE" ;;
    *nodeName%3Dspot-1) echo "$PODS" ;;
  esac
}
source flux/clouds/gcp/controllers/preemption-handler/drain.sh
"#;

fn changes(preempted: &str, node: &Json) -> Vec<String> {
    let pod = |name, kind| json!({ "metadata": { "namespace": "n", "name": name, "ownerReferences": [{ "kind": kind }] } });
    let pods = [
        pod("a", "ReplicaSet"),
        pod("b", "DaemonSet"),
        pod("c", "Node"),
        pod("d", "Job"),
    ];
    let output = Command::new("bash")
        .args(["-c", ONE_ROUND])
        .current_dir(repository())
        .env("KUBERNETES_SERVICE_HOST", "api")
        .env("KUBERNETES_SERVICE_PORT", "443")
        .env("NODE_NAME", "spot-1")
        .env("PREEMPTED", preempted)
        .env("NODE", node.to_string())
        .env("PODS", json!({ "items": pods }).to_string())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .map(String::from)
        .collect()
}

#[test]
#[ignore = "needs jq"]
fn drains_a_preempted_node_and_removes_only_its_own_cordon() {
    let expected = [
        r#"{"unschedulable":true}"#,
        "https://api:443/api/v1/namespaces/n/pods/a/eviction",
        "https://api:443/api/v1/namespaces/n/pods/d/eviction",
    ];
    assert_eq!(changes("TRUE", &json!({})), expected);
    let mut cordoned = json!({ "spec": { "unschedulable": true } });
    assert_eq!(changes("FALSE", &cordoned), [] as [String; 0]);
    cordoned["metadata"] = json!({ "annotations": { "inferadb.com/preempted": "true" } });
    assert_eq!(changes("", &cordoned), [] as [String; 0]);
    assert_eq!(changes("FALSE", &cordoned), [r#"{"unschedulable":false}"#]);
}
