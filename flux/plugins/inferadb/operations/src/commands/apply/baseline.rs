//! What was wrong with an environment before a change, and what counts as worse. It has no I/O.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::kubernetes::Object;
use crate::status::{ClusterStatus, Problem, Severity, State};

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Baseline {
    /// The subjects that had errors, for each cluster that answered.
    errors: BTreeMap<String, BTreeSet<String>>,
    pub(super) passed_smoke: bool,
    /// The Kustomizations of the changed cluster that are not expected to become ready.
    pub(super) stuck: BTreeSet<String>,
    /// Whether the change only prepares one that Terraform has not begun.
    #[serde(default)]
    pub(super) is_preparation: bool,
}

impl Baseline {
    pub(super) fn new(clusters: &[ClusterStatus], passed_smoke: bool) -> Self {
        let subjects = |cluster: &ClusterStatus| {
            let subjects = errors(cluster).map(|problem| problem.subject.clone());
            (cluster.name.clone(), subjects.collect())
        };
        Self {
            errors: clusters
                .iter()
                .filter(|cluster| answers(cluster))
                .map(subjects)
                .collect(),
            passed_smoke,
            ..Self::default()
        }
    }

    /// Returns the first thing that is worse. The changed cluster must answer even if it did not
    /// before: otherwise nothing is known about the change.
    pub(super) fn regression(&self, changed: &str, clusters: &[ClusterStatus]) -> Option<String> {
        clusters.iter().find_map(|cluster| {
            let name = &cluster.name;
            let known = self.errors.get(name);
            if !answers(cluster) {
                return (known.is_some() || name == changed)
                    .then(|| format!("{name} does not answer"));
            }
            let known = known?;
            // A failing Kustomization shows no error while Flux retries it. So the baseline can
            // have missed its error, which would now look new.
            let is_stuck = |subject: &str| {
                let layer = subject.strip_prefix("Kustomization flux-system/");
                layer.is_some_and(|layer| self.stuck.contains(layer))
            };
            errors(cluster)
                .find(|problem| !known.contains(&problem.subject) && !is_stuck(&problem.subject))
                .map(|problem| format!("{} in {name}: {}", problem.subject, problem.cause))
        })
    }
}

fn answers(cluster: &ClusterStatus) -> bool {
    !matches!(cluster.state, State::Unreachable | State::NotFound)
}

fn errors(cluster: &ClusterStatus) -> impl Iterator<Item = &Problem> {
    let problems = cluster.problems.iter();
    problems.filter(|problem| problem.severity == Severity::Error)
}

/// Returns the Kustomizations that have never been ready, such as those without their images.
/// Failing and suspended ones only count if the release stays: a release that a standby has not
/// applied is untested.
pub(super) fn stuck(kustomizations: &[Object], changes_release: bool) -> BTreeSet<String> {
    let mut stuck = BTreeSet::new();
    // Each round adds the Kustomizations that depend on one from the round before.
    for _ in kustomizations {
        for object in kustomizations {
            let fails = object.condition("Ready").is_some_and(|ready| {
                ready.status == Some(false) && ready.reason != "DependencyNotReady"
            });
            let mut dependencies = object.items("/spec/dependsOn").iter();
            let waits =
                dependencies.any(|it| it["name"].as_str().is_some_and(|name| stuck.contains(name)));
            let is_held = fails || waits || object.is("/spec/suspend");
            if object.text("/status/lastAppliedRevision").is_none() || (is_held && !changes_release)
            {
                stuck.insert(object.name().to_owned());
            }
        }
    }
    stuck
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Describes the clusters `a` and `b` by their problems. Upper case is an error, lower case a
    /// warning, and `-` no answer.
    fn clusters(text: &str) -> Vec<ClusterStatus> {
        let problem = |letter: char| Problem {
            severity: if letter.is_lowercase() {
                Severity::Warning
            } else {
                Severity::Error
            },
            subject: letter.to_uppercase().to_string(),
            cause: String::new(),
        };
        let cluster = |(name, problems): (char, &str)| ClusterStatus {
            name: name.to_string(),
            state: if problems == "-" {
                State::Unreachable
            } else {
                State::Degraded
            },
            problems: problems.chars().map(problem).collect(),
            ..ClusterStatus::default()
        };
        ('a'..).zip(text.split('|')).map(cluster).collect()
    }

    #[test]
    fn new_errors_and_silence_are_worse_in_any_cluster() {
        for (before, after, is_worse) in [
            ("|", "x|x", false),
            ("XY|", "X|", false),
            ("-|", "X|", false),
            ("|-", "|-", false),
            ("x|", "X|", true),
            ("X|", "Y|", true),
            ("X|", "|X", true),
            ("|", "|-", true),
            ("-|", "-|", true),
        ] {
            let baseline = Baseline::new(&clusters(before), true);
            let regression = baseline.regression("a", &clusters(after));
            assert_eq!(regression.is_some(), is_worse, "{before} {after}");
        }
    }

    #[test]
    fn a_release_must_reach_every_layer_that_has_ever_worked() {
        let layer = |name: &str, spec, revision: Option<&str>| {
            let status = json!({ "lastAppliedRevision": revision });
            Object(json!({ "metadata": { "name": name }, "spec": spec, "status": status }))
        };
        let layers = [
            layer(
                "apps",
                json!({ "dependsOn": [{ "name": "database" }] }),
                Some("1"),
            ),
            layer("configs", json!({}), Some("1")),
            layer("database", json!({ "suspend": true }), Some("1")),
            layer("operations", json!({}), None),
        ];
        assert_eq!(
            Vec::from_iter(stuck(&layers, false)),
            ["apps", "database", "operations"]
        );
        assert_eq!(Vec::from_iter(stuck(&layers, true)), ["operations"]);
    }
}
