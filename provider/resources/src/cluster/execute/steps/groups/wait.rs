//! Waits for the nodes that groups launch.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::{Group, GroupMachine, GroupSpec, Groups, Replacement};
use talos::kubernetes::{NO_NETWORK, Node};
use talos::lifecycle::{self, NodeReadiness};
use tf_provider::Diagnostics;
use tokio::time::{Instant, sleep};

use super::pool::PoolGroups;
use crate::cluster::access::machines::launched_node;
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::spec::groups::is_outdated;
use crate::diagnostics;

/// After this many failed launches in a row, the apply stops. A single one can be bad luck, or
/// older than the apply.
const MAX_FAILED_LAUNCHES: usize = 3;

const FIRST_PAUSE: Duration = Duration::from_millis(300);
const LONGEST_PAUSE: Duration = Duration::from_secs(10);

/// Paces the checks of a wait until the deadline of the apply.
pub(crate) struct Wait<'a> {
    groups: &'a PoolGroups<'a>,
    step: &'static str,
    started: Instant,
    status: String,
}

impl<'a> Wait<'a> {
    pub(crate) fn new(groups: &'a PoolGroups<'a>, step: &'static str) -> Self {
        Self {
            groups,
            step,
            started: Instant::now(),
            status: String::new(),
        }
    }

    /// Sleeps until the next check. `status` is the reason.
    pub(crate) async fn pause(&mut self, status: String) -> Result<(), Diagnostics> {
        let operation = &self.groups.operation;
        let elapsed = self.started.elapsed();
        let pause = (elapsed / 10).clamp(FIRST_PAUSE, LONGEST_PAUSE);
        // Fail shortly before the deadline. Otherwise, the apply's general timeout would hide the
        // cause.
        if Instant::now() + pause * 2 >= operation.deadline {
            return Err(lifecycle_error(lifecycle::Error::Timeout {
                step: self.step,
                elapsed,
                status,
            }));
        }
        if status != self.status {
            (operation.progress)(&format!("{}: {status}", self.step));
            self.status = status;
        }
        sleep(pause).await;
        Ok(())
    }
}

impl PoolGroups<'_> {
    /// Waits until each planned group of a pool has all its nodes, and they are ready. Each check
    /// starts anew, because nodes can be interrupted at any time. Outdated nodes that are not ready
    /// are detached, so that others replace them. Returns the groups of the last check.
    pub(crate) async fn wait_for_nodes(&self, pool: &str) -> Result<Groups, Diagnostics> {
        let mut wait = Wait::new(self, "Waiting for the nodes of a pool");
        let mut failures: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        loop {
            let groups = self.run.groups().await?;
            let nodes = Box::pin(self.operation.check_kubernetes_nodes())
                .await
                .map_err(lifecycle_error)?;
            let mut problems = Vec::new();
            for spec in &self.specs {
                let zone = &spec.machine.zone;
                let Some(group) = groups.of_pool(pool).find(|group| group.zone == *zone) else {
                    problems.push(format!("its group in `{zone}` does not exist"));
                    continue;
                };
                let desired = group.desired.max(spec.size.min) as usize;
                if group.machines.len() < desired {
                    if let Some(cause) = self
                        .check_launches(group, failures.entry(zone.clone()).or_default())
                        .await?
                    {
                        // First in the list, because only three problems are shown.
                        problems.insert(0, cause);
                    }
                    problems.push(format!(
                        "{} of {desired} instances run in `{zone}`",
                        group.machines.len()
                    ));
                }
                if group.detaching > 0 {
                    problems.push(format!(
                        "an instance in `{zone}` is leaving the ingress load balancer"
                    ));
                }
                problems.extend(self.check_nodes(spec, group, &nodes).await?);
            }
            if problems.is_empty() {
                return Ok(groups);
            }
            problems.truncate(3);
            wait.pause(format!("pool `{pool}`: {}", problems.join("; ")))
                .await?;
        }
    }

    /// Returns a sentence for each node that is not ready, and detaches the outdated ones among
    /// them.
    async fn check_nodes(
        &self,
        spec: &GroupSpec,
        group: &Group,
        nodes: &BTreeMap<String, Node>,
    ) -> Result<Vec<String>, Diagnostics> {
        // An outdated node would be detached below, although its pods may still serve.
        let lacks_network = |machine: &GroupMachine, node: &Node| {
            node.network_problem.is_some()
                && self.readiness == NodeReadiness::Ready
                && !is_outdated(machine, &spec.revision, &spec.machine_types)
        };
        let problem = |machine: &GroupMachine| match launched_node(machine, nodes) {
            _ if !machine.is_in_service => Some("is starting"),
            None => Some("is not registered"),
            Some(node) if !node.ready && self.readiness == NodeReadiness::Ready => {
                Some("is not ready")
            }
            Some(node) if lacks_network(machine, node) => Some(NO_NETWORK),
            Some(node) if node.uninitialized => Some("waits for the cloud controller manager"),
            Some(_) => None,
        };
        let unready: Vec<(&GroupMachine, &str)> = group
            .machines
            .iter()
            .filter_map(|it| Some((it, problem(it)?)))
            .collect();
        // An outdated node may never become ready. Waiting for it would block the change that
        // repairs the pool.
        let broken = unready.iter().filter(|(it, _)| {
            it.is_in_service && is_outdated(it, &spec.revision, &spec.machine_types)
        });
        let broken: Vec<String> = broken.map(|(machine, _)| machine.id.clone()).collect();
        if !broken.is_empty() {
            self.detach(group, &broken, Replacement::Launch).await?;
        }
        Ok(unready
            .iter()
            .map(|(machine, problem)| format!("`{}` {problem}", machine.id))
            .collect())
    }

    /// Fails if a group keeps failing to launch instances, instead of waiting for the timeout.
    ///
    /// `failures` are the IDs of the group's attempts since its last success. A temporary failure
    /// does not count, and its cause is returned.
    async fn check_launches(
        &self,
        group: &Group,
        failures: &mut BTreeSet<String>,
    ) -> Result<Option<String>, Diagnostics> {
        let summary = format!(
            "Cannot launch the nodes of pool `{}` in `{}`",
            group.pool, group.zone
        );
        let failed =
            |error: &clouds::Error| Diagnostics::from(diagnostics::apply_error(&summary, error));
        let Some(failure) = self
            .run
            .group_api()?
            .launch_failure(group)
            .await
            .map_err(|error| failed(&error))?
        else {
            failures.clear();
            return Ok(None);
        };
        if failure.is_temporary {
            return Ok(Some(failure.cause));
        }
        if failures.insert(failure.id) {
            tracing::warn!(group = group.id, error = %failure.error, "cannot launch an instance");
        }
        if failures.len() >= MAX_FAILED_LAUNCHES {
            Err(failed(&failure.error))
        } else {
            Ok(None)
        }
    }
}
