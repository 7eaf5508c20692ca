//! Rule `monitor`. A target that Prometheus cannot reach fires `TargetDown` for ever. Some charts
//! add monitors unasked, so the rule also reads rendered releases.

use inferadb_fleet::checks::{Checker, Violation, admits_ingress, selects_pods};
use inferadb_fleet::kubernetes::object::Object;
use inferadb_go_compat::field_path::parse_path;
use serde_json::{Value as Json, json};

use super::apps::{items, pod_template};

const GROUP: &str = "monitoring.coreos.com";

/// A workload, and the name or the number of a port of its pods.
type Target<'o> = (&'o Object, &'o Json);

pub(super) fn find_blocked_ports<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    // The operator creates these pods, so no manifest has them.
    let labels = json!({ "app.kubernetes.io/name": "prometheus" });
    let prometheus = pod("monitoring", &labels);
    let mut violations = Vec::new();
    for cluster in checker.clusters() {
        let subjects = || {
            let all = checker.subjects();
            all.filter(|subject| subject.cluster.name == cluster.name)
        };
        let objects: Vec<&Object> = subjects().map(|subject| subject.object).collect();
        if !objects.iter().any(|object| is_our_prometheus(object)) {
            continue;
        }
        for subject in subjects().filter(|subject| subject.object.group() == GROUP) {
            let is_blocked = |(workload, port): &Target<'_>| {
                admits_ingress(&objects, &prometheus, workload, port) == Some(false)
            };
            let mut targets = targets(subject.object, &objects).into_iter();
            if let Some((workload, port)) = targets.find(is_blocked) {
                let port = port
                    .as_str()
                    .map_or_else(|| port.to_string(), str::to_owned);
                let message = format!(
                    "no network policy lets Prometheus reach port `{port}` of the {} `{}`. Allow \
                     the pods `app.kubernetes.io/name: prometheus` of the namespace `monitoring`, \
                     or remove the monitor.",
                    workload.kind(),
                    workload.name()
                );
                violations.push(checker.violation(subject, &parse_path("spec"), message));
            }
        }
    }
    violations
}

/// Other repositories have other policies, and their Prometheus may have further labels.
fn is_our_prometheus(object: &Object) -> bool {
    object.kind() == "CiliumNetworkPolicy"
        && (object.namespace(), object.name()) == ("monitoring", "allow-host-targets")
}

fn pod(namespace: &str, labels: &Json) -> Object {
    let metadata = json!({ "namespace": namespace, "labels": labels });
    Object(json!({ "kind": "Pod", "metadata": metadata, "spec": { "containers": [] } }))
}

fn targets<'o>(monitor: &'o Object, objects: &[&'o Object]) -> Vec<Target<'o>> {
    let spec = &monitor.0["spec"];
    let scope = &spec["namespaceSelector"];
    let in_scope = objects.iter().copied().filter(|object| {
        scope["any"] == true
            || match scope["matchNames"].as_array() {
                Some(names) => names.iter().any(|name| name == object.namespace()),
                None => object.namespace() == monitor.namespace(),
            }
    });
    let mut targets = Vec::new();
    for object in in_scope {
        let (workloads, ports) = match (monitor.kind(), object.kind()) {
            ("PodMonitor", _) if selects_pods(&spec["selector"], object) => {
                let endpoints = items(&spec["podMetricsEndpoints"]);
                let ports = endpoints.filter_map(|endpoint| {
                    let fields = ["port", "portNumber", "targetPort"];
                    fields.into_iter().find_map(|field| endpoint.get(field))
                });
                (vec![object], ports.collect())
            }
            ("ServiceMonitor", "Service") => backends(spec, object, objects),
            _ => continue,
        };
        for workload in workloads
            .into_iter()
            .filter(|workload| has_own_address(workload))
        {
            targets.extend(ports.iter().map(|port| (workload, *port)));
        }
    }
    targets
}

/// Returns the workloads and their ports that a ServiceMonitor finds through a Service.
fn backends<'o>(
    monitor: &'o Json,
    service: &'o Object,
    objects: &[&'o Object],
) -> (Vec<&'o Object>, Vec<&'o Json>) {
    let spec = &service.0["spec"];
    let labelled_alike = pod(service.namespace(), &service.0["metadata"]["labels"]);
    if !spec["selector"].is_object() || !selects_pods(&monitor["selector"], &labelled_alike) {
        return Default::default();
    }
    let selector = json!({ "matchLabels": spec["selector"] });
    let workloads = objects.iter().copied().filter(|object| {
        object.namespace() == service.namespace() && selects_pods(&selector, object)
    });
    let ports = items(&monitor["endpoints"]).filter_map(|endpoint| {
        let Some(name) = endpoint.get("port") else {
            return endpoint.get("targetPort");
        };
        let port = items(&spec["ports"]).find(|port| port["name"] == *name)?;
        port.get("targetPort").or(port.get("port"))
    });
    (workloads.collect(), ports.collect())
}

/// Policies do not apply to the host network.
fn has_own_address(workload: &Object) -> bool {
    pod_template(&workload.0).is_some_and(|(template, _)| template["spec"]["hostNetwork"] != true)
}
