//! Compares the health of a cluster's workloads before and after an update.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::wait::{Check, first_few};
use super::{Error, Operation};
use crate::kubernetes::{Availability, HealthCheck};

/// How long the API may take to list the workloads before an update.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// What was healthy before an update. The default demands nothing.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Baseline {
    /// The workloads with an available pod.
    replicas: BTreeMap<String, Availability>,
    /// The keys of the health checks that passed.
    passed_checks: BTreeSet<String>,
    /// Whether the nodes are updated, and only the comparison has not succeeded yet.
    #[serde(default)]
    pub is_due: bool,
}

impl Baseline {
    /// Demands nothing of the Deployments and StatefulSets in a namespace.
    pub fn excuse(&mut self, namespace: &str) {
        let prefixes = ["Deployment", "StatefulSet"].map(|kind| format!("{kind} `{namespace}/"));
        self.replicas
            .retain(|name, _| !prefixes.iter().any(|prefix| name.starts_with(prefix)));
    }
}

impl Operation<'_> {
    /// Reads which workloads are available, and which of the checks pass.
    pub async fn read_baseline(&self, checks: &[HealthCheck]) -> Result<Baseline, Error> {
        let read = || async {
            let mut replicas = self.kubernetes.availability().await?;
            replicas.retain(|_, replicas| replicas.available > 0);
            let mut passed_checks = BTreeSet::new();
            for check in checks {
                match self.kubernetes.health_problem(check).await {
                    Ok(None) => drop(passed_checks.insert(check.key())),
                    Err(error) if error.is_transient() => return Err(error),
                    Ok(Some(_)) | Err(_) => {}
                }
            }
            Ok(Check::Ready(Baseline {
                replicas,
                passed_checks,
                is_due: false,
            }))
        };
        self.within(READ_TIMEOUT)
            .poll_kubernetes("Reading the workloads", Duration::ZERO, read)
            .await
    }

    /// Waits until no workload has fewer pods than in the baseline, and until the checks that passed
    /// then pass again. Waits for each at most for [`Operation::drain_timeout`].
    pub async fn wait_for_baseline(
        &self,
        baseline: &Baseline,
        checks: &[HealthCheck],
    ) -> Result<(), Error> {
        let compare = || async {
            let current = self.kubernetes.availability().await?;
            let describe = |(name, now): (&String, &Availability)| {
                let before = baseline.replicas.get(name)?;
                let (available, had) = (now.available, before.available);
                now.is_worse_than(*before)
                    .then(|| format!("{name} has {available} available pods, and had {had}"))
            };
            let worse: Vec<String> = current.iter().filter_map(describe).collect();
            Ok(if worse.is_empty() {
                Check::Ready(())
            } else {
                Check::Pending(first_few(&worse))
            })
        };
        if !baseline.replicas.is_empty() {
            self.within(self.drain_timeout)
                .poll_kubernetes("Waiting for the workloads", self.drain_timeout, compare)
                .await?;
        }
        let mut passed = checks.to_vec();
        passed.retain(|check| baseline.passed_checks.contains(&check.key()));
        self.wait_for_health_checks(&passed).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excuse_covers_only_its_namespace_and_no_daemon_set() {
        let kept = ["DaemonSet `cache/agent`", "StatefulSet `cache-eu/data`"];
        let excused = ["Deployment `cache/web`", "StatefulSet `cache/data`"];
        let pods = Availability {
            available: 1,
            desired: 1,
        };
        let names = kept.into_iter().chain(excused);
        let mut baseline = Baseline {
            replicas: names.map(|name| (name.to_owned(), pods)).collect(),
            ..Baseline::default()
        };
        baseline.excuse("cache");
        assert_eq!(Vec::from_iter(baseline.replicas.keys()), kept);
    }
}
