//! Finds the pods of a cluster: one for each workload.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use test_support::repository;

use super::cluster::{Cluster, values_of};
use super::{items, operators, text};

/// Namespaces that Kubernetes and flux-operator create, and one that somebody creates by hand.
const OTHER_NAMESPACES: [&str; 6] = [
    "default",
    "flux-system",
    "kube-node-lease",
    "kube-public",
    "kube-system",
    "unknown",
];

#[derive(Clone)]
pub(crate) struct Pod {
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) labels: Value,
    pub(crate) service_account: String,
    /// As in a container's `ports`.
    pub(crate) ports: Vec<Value>,
    /// Names or numbers.
    pub(crate) probe_ports: Vec<Value>,
    /// Policies do not apply to such a pod: it is part of its node.
    pub(crate) uses_host_network: bool,
    /// The HelmRelease, if its chart is not rendered.
    pub(crate) stands_in_for: Option<String>,
}

impl Pod {
    pub(crate) fn new(namespace: &str, name: &str, template: &Value) -> Self {
        let spec = &template["spec"];
        let containers = || items(&spec["containers"]).chain(items(&spec["initContainers"]));
        let probes = containers()
            .flat_map(|one| values_of(one, &["livenessProbe", "readinessProbe", "startupProbe"]));
        Pod {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            labels: template["metadata"]["labels"].clone(),
            service_account: text(&spec["serviceAccountName"]).to_owned(),
            ports: items(&spec["containers"])
                .flat_map(|container| items(&container["ports"]))
                .cloned()
                .collect(),
            probe_ports: probes
                .flat_map(|probe| values_of(probe, &["port"]))
                .cloned()
                .collect(),
            uses_host_network: spec["hostNetwork"] == true,
            stands_in_for: None,
        }
    }

    pub(crate) fn with_labels(mut self, labels: &Value) -> Self {
        for (key, value) in labels.as_object().into_iter().flatten() {
            self.labels[key] = value.clone();
        }
        self
    }

    /// Adds TCP ports, from a map of names to numbers.
    pub(crate) fn with_ports(mut self, ports: &Value) -> Self {
        let ports = ports.as_object().into_iter().flatten();
        self.ports
            .extend(ports.map(|(name, number)| json!({"name": name, "containerPort": number})));
        self
    }

    pub(crate) fn with_probe(mut self, port: u16) -> Self {
        self.probe_ports.push(port.into());
        self
    }

    pub(crate) fn id(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }

    /// Returns the number of a port that is given by name or by number.
    pub(crate) fn port(&self, port: &Value) -> Option<u16> {
        let named =
            || self.ports.iter().find(|one| one["name"] == *port)?["containerPort"].as_u64();
        port.as_u64()
            .or_else(named)
            .map(|number| u16::try_from(number).unwrap())
    }
}

pub(crate) fn find(cluster: &Cluster, not_rendered: &[&Value]) -> Vec<Pod> {
    let mut pods: Vec<Pod> = cluster.objects.iter().filter_map(from_workload).collect();
    pods.extend(not_rendered.iter().copied().flat_map(stand_ins));
    pods.extend(operators::pods(cluster));

    // A pod without labels shows what a namespace allows by default.
    let namespaces = cluster
        .of_kind("Namespace")
        .into_iter()
        .map(|namespace| text(&namespace["metadata"]["name"]));
    let namespaces: BTreeSet<&str> = namespaces.chain(OTHER_NAMESPACES).collect();
    pods.extend(
        namespaces
            .iter()
            .map(|namespace| Pod::new(namespace, "other", &Value::Null)),
    );
    pods
}

pub(crate) fn from_workload(object: &Value) -> Option<Pod> {
    let template = match text(&object["kind"]) {
        "Pod" => object,
        "DaemonSet" | "Deployment" | "Job" | "ReplicaSet" | "StatefulSet" => {
            &object["spec"]["template"]
        }
        "CronJob" => &object["spec"]["jobTemplate"]["spec"]["template"],
        _ => return None,
    };
    Some(Pod::new(
        text(&object["metadata"]["namespace"]),
        text(&object["metadata"]["name"]),
        template,
    ))
}

fn stand_ins(release: &Value) -> Vec<Pod> {
    let file = "flux/plugins/flux-inferadb/tests/plugin/live/network_access/stand_ins.yaml";
    let all: Value =
        serde_saphyr::from_str(&std::fs::read_to_string(repository().join(file)).unwrap()).unwrap();
    let namespace = text(&release["metadata"]["namespace"]);
    let name = text(&release["metadata"]["name"]);
    let Some(workloads) = all[name].as_object() else {
        panic!(
            "The chart of HelmRelease {name} is not rendered. Add it to \
             acceptance-tests/tools/go-modules/charts, or its workloads to {file}."
        );
    };
    let is_enabled = |pod: &Value| {
        pod["if"]
            .as_str()
            .is_none_or(|path| release["spec"]["values"].pointer(path) == Some(&json!(true)))
    };
    let stand_in = |(workload, pod): (&String, &Value)| Pod {
        stands_in_for: Some(name.to_owned()),
        uses_host_network: release["spec"]["values"]["hostNetwork"] == true,
        ..Pod::new(namespace, workload, &Value::Null)
            .with_labels(&pod["labels"])
            .with_ports(&pod["ports"])
    };
    workloads
        .iter()
        .filter(|(_, pod)| is_enabled(pod))
        .map(stand_in)
        .collect()
}
