//! Sums of the CPU and memory that pods request, and what nodes have for them.

use serde_json::{Value as Json, json};

/// The resources that decide whether a pod fits.
pub const RESOURCES: [&str; 2] = ["cpu", "memory"];
/// The releases with a pod on every node.
pub const DAEMONS: [&str; 2] = ["alloy", "node-exporter"];

const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";

/// Parses a Kubernetes quantity into thousandths.
pub fn quantity(value: &Json) -> u64 {
    let text = value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned);
    let (number, unit) = text.split_at(
        text.find(|character: char| !character.is_ascii_digit())
            .unwrap_or(text.len()),
    );
    let factor: u64 = match unit {
        "m" => 1,
        "" => 1000,
        "Mi" => 1000 << 20,
        "Gi" => 1000 << 30,
        "Ti" => 1000 << 40,
        _ => panic!("unsupported quantity {text}"),
    };
    number.parse::<u64>().unwrap() * factor
}

/// Sums all requests for a resource in an object, in thousandths. Init containers and jobs count as
/// if they kept running.
pub fn requests(value: &Json, resource: &str) -> u64 {
    match value {
        Json::Array(items) => items.iter().map(|item| requests(item, resource)).sum(),
        Json::Object(fields) => {
            let own = value["resources"]["requests"]
                .get(resource)
                .map_or(0, quantity);
            let processes = fields.get("processCounts").and_then(Json::as_object);
            let processes = processes.map(|counts| counts.values().filter_map(Json::as_u64).sum());
            let copies = processes
                .or(["replicas", "replicaCount", "agentCount"]
                    .iter()
                    .find_map(|key| value[key].as_u64()))
                .unwrap_or(1);
            copies
                * (own
                    + fields
                        .values()
                        .map(|field| requests(field, resource))
                        .sum::<u64>())
        }
        _ => 0,
    }
}

/// Like [`requests`], without what a `nodeSelector` keeps on the control plane.
pub fn requests_on_workers(value: &Json, resource: &str) -> u64 {
    fn strip(value: &mut Json) {
        let selects = |it: &Json| it["nodeSelector"][CONTROL_PLANE].is_string();
        if selects(value) || selects(&value["global"]) {
            // Trivy's server and scans are not the operator's pods.
            *value = json!({ "trivy": value["trivy"] });
        } else if let Some(fields) = value.as_object_mut() {
            fields.values_mut().for_each(strip);
        }
    }
    let mut value = value.clone();
    strip(&mut value);
    requests(&value, resource)
}

/// Returns what a node has left for the tree's pods, in thousandths. `facts` are those of its
/// instance type in `terraform/prices.yaml`.
pub fn allocatable(facts: &Json, resource: &str) -> u64 {
    // The hypervisor and the kernel keep up to 5% of the memory.
    let capacity = if resource == "cpu" {
        quantity(&facts["vcpus"])
    } else {
        (quantity(&facts["memory_gib"]) << 30) / 100 * 95
    };
    let reserved_by_talos = json!({"cpu": "50m", "memory": "484Mi"});
    // The defaults of the charts of Cilium and the EBS CSI driver.
    let defaults = json!({"cpu": "130m", "memory": "130Mi"});
    capacity - quantity(&reserved_by_talos[resource]) - quantity(&defaults[resource])
}

/// Returns the requests that are not in the tree: those of Flux' controllers, of CoreDNS, and the
/// defaults of charts.
pub fn requests_outside_of_tree(resource: &str) -> u64 {
    quantity(&json!({"cpu": "1200m", "memory": "2Gi"})[resource])
}
