//! The hard constraints by which the scheduler chooses nodes: selectors, affinities and taints
//! (`scheduling/corev1` in k8s.io/component-helpers).

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1 as corev1;
use serde::{Deserialize, Serialize};

/// The only field that node selectors can match. It is treated like a label.
pub(super) const NAME_FIELD: &str = "metadata.name";

/// A condition on one label of a node. `kube` cannot evaluate it, because it lacks `Gt` and `Lt`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Requirement {
    /// The key of the label.
    pub key: String,
    pub(super) operator: String,
    /// The operands.
    pub values: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Toleration {
    /// The key of the taint. `None` matches any value, here and in the other fields.
    key: Option<String>,
    value: Option<String>,
    effect: Option<String>,
}

/// What a volume and its pod require of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Constraints {
    /// In each selector, a node has to meet all requirements of one term.
    selectors: Vec<Vec<Vec<Requirement>>>,
    /// `None` without a pod.
    tolerations: Option<Vec<Toleration>>,
}

impl Requirement {
    fn equals((key, value): (String, String)) -> Self {
        Self {
            key,
            operator: "In".to_owned(),
            values: vec![value],
        }
    }

    fn is_met_by(&self, value: Option<&String>) -> bool {
        let is_listed = value.is_some_and(|value| self.values.contains(value));
        let number = |text: Option<&String>| text?.parse::<i64>().ok();
        let numbers = || number(value).zip(number(self.values.first()));
        match self.operator.as_str() {
            "In" => is_listed,
            "NotIn" => !is_listed,
            "Exists" => value.is_some(),
            "DoesNotExist" => value.is_none(),
            "Gt" => numbers().is_some_and(|(value, limit)| value > limit),
            "Lt" => numbers().is_some_and(|(value, limit)| value < limit),
            // The API refuses other operators.
            _ => false,
        }
    }
}

impl Constraints {
    pub(super) fn of_pod(pod: corev1::PodSpec) -> Self {
        let toleration = |it: corev1::Toleration| Toleration {
            key: it.key.filter(|key| !key.is_empty()),
            value: (it.operator.as_deref() != Some("Exists")).then(|| it.value.unwrap_or_default()),
            effect: it.effect.filter(|effect| !effect.is_empty()),
        };
        let labels = pod.node_selector.into_iter().flatten();
        let constraints = Self {
            selectors: labels
                .map(|label| vec![vec![Requirement::equals(label)]])
                .collect(),
            tolerations: Some(
                pod.tolerations
                    .into_iter()
                    .flatten()
                    .map(toleration)
                    .collect(),
            ),
        };
        constraints.and(pod.affinity.and_then(|it| {
            it.node_affinity?
                .required_during_scheduling_ignored_during_execution
        }))
    }

    pub(super) fn and(mut self, selector: Option<corev1::NodeSelector>) -> Self {
        let term = |term: corev1::NodeSelectorTerm| {
            let all = term
                .match_expressions
                .into_iter()
                .chain(term.match_fields)
                .flatten();
            all.map(|it| Requirement {
                key: it.key,
                operator: it.operator,
                values: it.values.unwrap_or_default(),
            })
            .collect()
        };
        self.selectors
            .extend(selector.map(|it| it.node_selector_terms.into_iter().map(term).collect()));
        self
    }

    /// Returns the requirements of all selectors.
    pub fn requirements(&self) -> impl Iterator<Item = &Requirement> {
        self.selectors.iter().flatten().flatten()
    }

    /// Returns whether a node with these labels fits. A node that does not exist yet has no name.
    pub fn selects(&self, name: Option<&String>, labels: &BTreeMap<String, String>) -> bool {
        let is_met = |it: &Requirement| {
            it.is_met_by(if it.key == NAME_FIELD {
                name
            } else {
                labels.get(&it.key)
            })
        };
        self.selectors.iter().all(|terms| {
            terms
                .iter()
                .any(|term| !term.is_empty() && term.iter().all(is_met))
        })
    }

    /// Returns whether the pod can run despite a taint, which is `KEY=VALUE:EFFECT` or
    /// `KEY:EFFECT`.
    pub fn tolerates(&self, taint: &str) -> bool {
        let (label, effect) = taint.rsplit_once(':').unwrap_or((taint, ""));
        let (key, value) = label.split_once('=').unwrap_or((label, ""));
        let matches = |it: &Toleration| {
            [(&it.key, key), (&it.value, value), (&it.effect, effect)]
                .into_iter()
                .all(|(tolerated, actual)| tolerated.as_ref().is_none_or(|it| it == actual))
        };
        effect == "PreferNoSchedule"
            || self
                .tolerations
                .as_ref()
                .is_none_or(|all| all.iter().any(matches))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    fn pod(spec: Json) -> Constraints {
        Constraints::of_pod(serde_json::from_value(spec).unwrap())
    }

    #[test]
    fn a_node_meets_the_selector_and_one_term_of_the_affinity() {
        let term = |operator, value| json!({ "matchExpressions": [{ "key": "size", "operator": operator, "values": [value] }] });
        let required = json!({ "nodeSelectorTerms": [term("Gt", "8"), term("In", "2"), {}] });
        let affinity = json!({ "requiredDuringSchedulingIgnoredDuringExecution": required });
        let pod = pod(
            json!({ "nodeSelector": { "pool": "db" }, "affinity": { "nodeAffinity": affinity } }),
        );
        for (pool, size, fits) in [
            ("db", "16", true),
            ("db", "2", true),
            ("db", "8", false),
            ("web", "2", false),
        ] {
            let labels = [("pool", pool), ("size", size)]
                .map(|(key, value)| (key.to_owned(), value.to_owned()));
            assert_eq!(pod.selects(None, &labels.into()), fits, "{pool} {size}");
        }
    }

    #[test]
    fn a_toleration_matches_the_parts_that_it_names() {
        let exact = json!({ "key": "a", "value": "b", "effect": "NoSchedule" });
        let pod = pod(json!({ "tolerations": [exact, { "key": "c", "operator": "Exists" }] }));
        for taint in ["a=b:NoSchedule", "c=d:NoExecute", "e:PreferNoSchedule"] {
            assert!(pod.tolerates(taint), "{taint}");
        }
        for taint in ["a=b:NoExecute", "a:NoSchedule", "e:NoSchedule"] {
            assert!(!pod.tolerates(taint), "{taint}");
        }
    }
}
