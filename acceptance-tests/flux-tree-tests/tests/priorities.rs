//! Nothing that neither pages nor serves can evict an app.

use std::collections::BTreeSet;

use crate::apps::of_kind;
use crate::objects::mappings;
use crate::privileges::is_on_control_plane;
use crate::tree::{built_objects, objects_on_other_clouds};

/// The starts of the names of all that may preempt a pod on a worker.
const ESSENTIAL: &[&str] = &[
    // Requests need them.
    "cert-manager",
    "envoy-gateway",
    "external-secrets",
    "inferadb-",
    "pod-identity-webhook",
    "prometheus-adapter",
    "public",
    "region-gate",
    "valkey",
    // Nodes, pods and volumes need them.
    "csi-",
    "flux-operator",
    "kubelet-serving-cert-approver",
    "kyverno",
    "local-path-provisioner",
    "preemption-handler",
    // They protect the data.
    "default", // the ProxyClass of Tailscale, which carries the replication
    "dr-agent",
    "fdb-",
    "tailscale",
    // They page.
    "blackbox-exporter",
    "kube-prometheus-stack",
    "probe",
];

#[test]
#[ignore = "needs flux-oracle"]
fn only_what_pages_or_serves_can_preempt() {
    let classes = of_kind(built_objects(), "prod-nyc1", "PriorityClass").into_iter();
    let harmless = classes.filter(|class| class["preemptionPolicy"] == "Never");
    let harmless: Vec<_> = harmless.map(|class| &class["metadata"]["name"]).collect();
    let mut preempting = BTreeSet::new();
    let elsewhere = objects_on_other_clouds();
    for built in built_objects().iter().chain(&elsewhere) {
        let on_workers = mappings(&built.object)
            .into_iter()
            .filter(|pod| !is_on_control_plane(pod));
        let mut fields = on_workers.flat_map(|pod| pod.as_object().unwrap());
        let can_preempt = fields.any(|(key, class)| {
            key.ends_with("riorityClassName") && class.is_string() && !harmless.contains(&class)
        });
        if can_preempt
            && !ESSENTIAL
                .iter()
                .any(|start| built.name().starts_with(start))
        {
            preempting.insert(built.name());
        }
    }
    assert_eq!(
        preempting,
        BTreeSet::new(),
        "give them the class `auxiliary` or `background`"
    );
}
