//! Reads what policies can select from pod templates and namespaces.

use std::collections::BTreeMap;

use serde_json::Value;

use super::policy::has_secret;
use super::ports::Protocol;
use super::selector::{Labels, NAMESPACE_LABEL, SERVICE_ACCOUNT};

pub(super) type NamedPorts = BTreeMap<String, (Protocol, u16)>;

/// Labels that Cilium leaves out of identities by default (`pkg/labelsfilter`), so that policies
/// cannot select them.
const IGNORED_PREFIXES: [&str; 14] = [
    "annotation",
    "apps.kubernetes.io/pod-index",
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-completion-index",
    "controller-revision-hash",
    "controller-uid",
    "etcd_node",
    "io.kubernetes",
    "k8s.io",
    "kubernetes.io",
    "pod-template-generation",
    "pod-template-hash",
    "statefulset.kubernetes.io/pod-name",
    "topology.kubernetes.io",
];

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Workload {
    /// Includes the service account.
    pub(super) labels: Labels,
    pub(super) ports: NamedPorts,
    pub(super) uses_host_network: bool,
    pub(super) has_secret: bool,
}

impl Workload {
    pub(super) fn parse(object: &Value) -> Option<Self> {
        let template = pod_template(object)?;
        let own_labels = &template["metadata"]["labels"];
        let spec = &template["spec"];
        let mut labels: Labels = strings(own_labels)
            .filter(|(key, _)| !key.starts_with("io.cilium.k8s"))
            .collect();
        let account = ["serviceAccountName", "serviceAccount"]
            .iter()
            .find_map(|key| spec[*key].as_str().filter(|name| !name.is_empty()));
        labels.insert(
            SERVICE_ACCOUNT.to_owned(),
            account.unwrap_or("default").to_owned(),
        );
        if let Some(name) = object["metadata"]["name"]
            .as_str()
            .filter(|_| object["kind"] == "Job")
        {
            labels.extend(
                ["job-name", "batch.kubernetes.io/job-name"]
                    .map(|key| (key.to_owned(), name.to_owned())),
            );
        }
        let containers = spec["containers"].as_array().into_iter().flatten();
        let ports: Vec<&Value> = containers
            .filter_map(|container| container["ports"].as_array())
            .flatten()
            .collect();
        Some(Workload {
            labels,
            ports: ports.iter().copied().filter_map(named_port).collect(),
            uses_host_network: spec["hostNetwork"] == true,
            has_secret: [
                own_labels,
                &spec["serviceAccountName"],
                &spec["hostNetwork"],
            ]
            .into_iter()
            .chain(ports)
            .any(has_secret),
        })
    }
}

/// Also finds the template of custom kinds that have it in the usual place.
pub(super) fn pod_template(object: &Value) -> Option<&Value> {
    let templates = [
        &object["spec"]["template"],
        &object["spec"]["jobTemplate"]["spec"]["template"],
    ];
    let pod = (object["kind"] == "Pod").then_some(object);
    templates
        .into_iter()
        .chain(pod)
        .find(|template| template["spec"]["containers"].is_array())
}

fn named_port(port: &Value) -> Option<(String, (Protocol, u16))> {
    let protocol = Protocol::parse(port["protocol"].as_str().unwrap_or("TCP"))?;
    let number = u16::try_from(port["containerPort"].as_u64()?).ok()?;
    Some((
        port["name"].as_str()?.to_ascii_lowercase(),
        (protocol, number),
    ))
}

/// Returns the labels that a Namespace gives to its pods.
pub(super) fn namespace_labels(namespace: &Value) -> Labels {
    strings(&namespace["metadata"]["labels"])
        .map(|(key, value)| (format!("{NAMESPACE_LABEL}{key}"), value))
        .collect()
}

pub(super) fn is_ignored_label(key: &str) -> bool {
    IGNORED_PREFIXES
        .iter()
        .any(|prefix| key.starts_with(prefix))
        || key.contains("beta.kubernetes.io")
}

fn strings(map: &Value) -> impl Iterator<Item = (String, String)> {
    map.as_object()
        .into_iter()
        .flatten()
        .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())))
}
