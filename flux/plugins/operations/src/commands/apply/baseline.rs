//! What was wrong with an environment before a change, and what counts as worse. It has no I/O.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::rollout::Database;
use crate::clients::kubernetes::Object;
use crate::health::status::{ClusterStatus, DatabaseHealth, Problem, State};

/// The subjects about which `status` only knows something while the database answers.
const OF_DATABASE: [&str; 3] = ["Backup", "Database", "Replication"];

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Baseline {
    /// The [`entries`] of each cluster that answered.
    errors: BTreeMap<String, BTreeSet<String>>,
    /// The clusters whose database did not answer.
    without_database: BTreeSet<String>,
    /// The checks of the smoke test that did not pass. `None` if it could not run.
    pub(super) failed_checks: Option<BTreeSet<String>>,
    /// That of the changed cluster.
    pub(super) database: Option<Database>,
    /// The Kustomizations of the changed cluster that are not expected to become ready.
    pub(super) stuck: BTreeSet<String>,
    /// Whether the change only prepares one that Terraform has not begun.
    pub(super) is_preparation: bool,
}

impl Baseline {
    pub(super) fn new(clusters: &[ClusterStatus], failed_checks: Option<BTreeSet<String>>) -> Self {
        let answering = clusters.iter().filter(|cluster| answers(cluster));
        let errors = |cluster: &ClusterStatus| {
            let entries = entries(cluster).into_iter().map(|(entry, _)| entry);
            (cluster.name.clone(), entries.collect())
        };
        let without_database = answering.clone().filter(|cluster| {
            let health = cluster.database.as_ref().map(|it| it.health);
            !matches!(
                health,
                Some(DatabaseHealth::Healthy | DatabaseHealth::Degraded)
            )
        });
        Self {
            errors: answering.map(errors).collect(),
            without_database: without_database.map(|it| it.name.clone()).collect(),
            failed_checks,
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
            let (_, problem) = entries(cluster).into_iter().find(|(entry, problem)| {
                !known.contains(entry) && !self.was_hidden(name, &problem.subject)
            })?;
            Some(describe(cluster, problem))
        })
    }

    /// Returns whether the baseline can have missed an error, which would now look new. A failing
    /// Kustomization shows no error while Flux retries it.
    fn was_hidden(&self, cluster: &str, subject: &str) -> bool {
        let layer = subject.strip_prefix("Kustomization flux-system/");
        layer.is_some_and(|layer| self.stuck.contains(layer))
            || self.without_database.contains(cluster) && OF_DATABASE.contains(&subject)
    }
}

/// Returns the errors of the clusters, one line for each.
pub(super) fn list(clusters: &[ClusterStatus]) -> Vec<String> {
    let lines = |cluster| errors(cluster).map(move |problem| describe(cluster, problem));
    clusters.iter().flat_map(lines).collect()
}

fn describe(cluster: &ClusterStatus, problem: &Problem) -> String {
    format!("{} in {}: {}", problem.subject, cluster.name, problem.cause)
}

/// Returns one entry for each thing that an error affects, with that error. Things that share a name
/// are numbered, so that one more of them is a new entry, and a replacement is not.
fn entries(cluster: &ClusterStatus) -> Vec<(String, &Problem)> {
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    let mut entries = Vec::new();
    for problem in &cluster.problems {
        let Some(kind) = &problem.kind else { continue };
        for name in &problem.affected {
            let count = counts.entry((kind, name)).or_default();
            *count += 1;
            entries.push((format!("{kind:?}: {name} #{count}"), problem));
        }
    }
    entries
}

fn answers(cluster: &ClusterStatus) -> bool {
    !matches!(cluster.state, State::Unreachable | State::NotFound)
}

fn errors(cluster: &ClusterStatus) -> impl Iterator<Item = &Problem> {
    let problems = cluster.problems.iter();
    problems.filter(|problem| problem.kind.is_some())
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
    use crate::health::status::ProblemKind::{Down, Failing, Full};

    /// Describes the clusters `a` and `b` by their problems. Upper case is an error, lower case a
    /// warning, and `-` no answer.
    fn clusters(text: &str) -> Vec<ClusterStatus> {
        let problem = |letter: char| {
            let mut problem =
                Problem::error(Failing, letter.to_uppercase().to_string(), String::new());
            problem.kind.take_if(|_| letter.is_lowercase());
            problem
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
            ("XX|", "X|", false),
            ("X|", "XX|", true),
            ("x|", "X|", true),
            ("X|", "Y|", true),
            ("X|", "|X", true),
            ("|", "|-", true),
            ("-|", "-|", true),
        ] {
            let baseline = Baseline::new(&clusters(before), None);
            let regression = baseline.regression("a", &clusters(after));
            assert_eq!(regression.is_some(), is_worse, "{before} {after}");
        }
    }

    #[test]
    fn another_kind_of_error_is_worse_unless_an_earlier_error_hid_it() {
        use DatabaseHealth::{Degraded, Unavailable};

        let cluster = |health, kind| {
            let mut clusters = clusters("");
            clusters[0].database.get_or_insert_default().health = health;
            clusters[0].problems = vec![Problem::error(kind, "Database".to_owned(), String::new())];
            clusters
        };
        for (health, before, after, is_worse) in [
            (Degraded, Failing, Down, true),
            (Degraded, Full, Full, false),
            (Degraded, Full, Failing, true),
            (Unavailable, Down, Failing, false),
        ] {
            let case = format!("{before:?}, {after:?}");
            let baseline = Baseline::new(&cluster(health, before), None);
            let regression = baseline.regression("", &cluster(Degraded, after));
            assert_eq!(regression.is_some(), is_worse, "{case}");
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
