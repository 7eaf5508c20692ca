//! Label selectors. As in Cilium, a pod's namespace, the labels of that namespace and its service
//! account are labels too. The analysis takes selectors apart to find the peers that they name, so
//! they are not those of `kube`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::problem::{Problem, items};

pub(super) type Labels = BTreeMap<String, String>;

pub(super) const NAMESPACE: &str = "io.kubernetes.pod.namespace";
/// The prefix of the labels of a pod's namespace.
pub(super) const NAMESPACE_LABEL: &str = "io.cilium.k8s.namespace.labels.";
pub(super) const NAMESPACE_NAME: &str =
    "io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name";
pub(super) const SERVICE_ACCOUNT: &str = "io.cilium.k8s.policy.serviceaccount";
const CLUSTER: &str = "io.cilium.k8s.policy.cluster";

pub(super) const AMBIGUOUS_LABEL: &str = "one label with and without `any:`";

/// Labels of peers that are not pods.
pub(super) const WORLD: &str = "reserved:world";
pub(super) const HOST: &str = "reserved:host";
pub(super) const REMOTE_NODE: &str = "reserved:remote-node";
pub(super) const API_SERVER: &str = "reserved:kube-apiserver";
pub(super) const INGRESS: &str = "reserved:ingress";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Requirement {
    pub(super) key: String,
    /// Empty if any value matches.
    pub(super) values: BTreeSet<String>,
    pub(super) is_negated: bool,
}

impl Requirement {
    pub(super) fn is_about_namespace(&self) -> bool {
        self.key == NAMESPACE || self.key.starts_with(NAMESPACE_LABEL)
    }

    fn matches(&self, labels: &Labels) -> bool {
        labels
            .get(&self.key)
            .is_some_and(|value| self.values.is_empty() || self.values.contains(value))
            != self.is_negated
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Selector(pub(super) Vec<Requirement>);

impl Selector {
    /// Parses a selector, and adds `prefix` to its keys.
    pub(super) fn parse(selector: &Value, prefix: &str) -> Result<Self, Problem> {
        const INVALID: Problem = Problem::Invalid("a selector is malformed");
        let labels = &selector["matchLabels"];
        if [selector, labels]
            .iter()
            .any(|value| !value.is_object() && !value.is_null())
        {
            return Err(INVALID);
        }
        let text = |value: &Value| value.as_str().map(str::to_owned).ok_or(INVALID);
        let mut requirements = Vec::new();
        for (key, value) in labels.as_object().into_iter().flatten() {
            // Cilium adds `any:` to keys without a source while it iterates over a Go map, so
            // either value can win.
            if labels
                .get(format!("any:{key}"))
                .is_some_and(|other| other != value)
            {
                return Err(Problem::Unsupported(AMBIGUOUS_LABEL));
            }
            requirements.push(Requirement {
                key: parse_key(key, prefix)?,
                values: [text(value)?].into(),
                is_negated: false,
            });
        }
        for expression in items(&selector["matchExpressions"])? {
            let values = items(&expression["values"])?
                .iter()
                .map(text)
                .collect::<Result<BTreeSet<_>, _>>()?;
            let is_negated = match (expression["operator"].as_str(), values.is_empty()) {
                (Some("In"), false) | (Some("Exists"), true) => false,
                (Some("NotIn"), false) | (Some("DoesNotExist"), true) => true,
                _ => return Err(INVALID),
            };
            requirements.push(Requirement {
                key: parse_key(&text(&expression["key"])?, prefix)?,
                values,
                is_negated,
            });
        }
        Ok(Selector(requirements))
    }

    /// Selects what has a label.
    pub(super) fn having(key: &str) -> Self {
        Selector(vec![Requirement {
            key: key.to_owned(),
            values: BTreeSet::new(),
            is_negated: false,
        }])
    }

    /// Restricts it to a namespace. Cluster-wide policies have an empty one.
    pub(super) fn in_namespace(mut self, namespace: &str) -> Self {
        if !namespace.is_empty() {
            self.0.push(Requirement {
                key: NAMESPACE.to_owned(),
                values: [namespace.to_owned()].into(),
                is_negated: false,
            });
        }
        self
    }

    pub(super) fn has_reserved_key(&self) -> bool {
        self.0
            .iter()
            .any(|requirement| requirement.key.starts_with("reserved:"))
    }

    pub(super) fn matches(&self, labels: &Labels) -> bool {
        self.0.iter().all(|requirement| requirement.matches(labels))
    }
}

/// Removes the source of a label, such as `k8s:`.
fn parse_key(key: &str, prefix: &str) -> Result<String, Problem> {
    let key = match key.split_once(':') {
        None => key,
        Some(("k8s" | "any", key)) => key,
        Some(_) if [WORLD, HOST, REMOTE_NODE, API_SERVER, INGRESS].contains(&key) => key,
        Some(_) => return Err(Problem::Unsupported("labels that are not from Kubernetes")),
    };
    // The name of the cluster is in the configuration of Cilium.
    if key == CLUSTER {
        Err(Problem::Unsupported("cluster names"))
    } else {
        Ok(format!("{prefix}{key}"))
    }
}
