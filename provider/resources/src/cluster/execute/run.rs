//! What the steps of an apply work with.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use clouds::{Cloud, ClusterRef, ClusterState, GroupApi, Groups, Machine};
use planner::listed::Erasures;
use planner::{Approval, NodeName, Observation, PoolName};
use talos::config::MachineConfig;
use talos::kubernetes::{NO_NETWORK, Node};
use talos::lifecycle;
use talos::lifecycle::{NodeReadiness, Operation};
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::Instant;

use super::errors::{lifecycle_error, lost_volume, short_wait_error};
use crate::capabilities::require;
use crate::cluster::access::groups::current_groups;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::machines::{require_address, talos_address};
use crate::cluster::access::region_context::{RegionContext, usable_zones};
use crate::cluster::observe::facts::{Facts, MachineFacts};
use crate::cluster::observe::journal::Journal;
use crate::cluster::snapshots::restore::Restore;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::machine_config::{ConfigGenerator, PLACEHOLDER_ZONE};
use crate::cluster::spec::nodes::DesiredNode;
use crate::cluster::spec::planning::Zones;
use crate::cluster::state::recorder::StateRecorder;
use crate::diagnostics;
use crate::provider_data::ProviderData;

/// How long a node or the Kubernetes API may take to respond again.
pub(crate) const RESPONSE_TIMEOUT: Duration = Duration::from_mins(5);
/// How long a node may take to boot and become healthy. Bare-metal instances take longest.
pub(crate) const BOOT_TIMEOUT: Duration = Duration::from_mins(20);

/// What stays the same during an apply.
pub(crate) struct Run<'a> {
    pub(crate) provider: &'a ProviderData,
    pub(crate) spec: &'a Spec,
    pub(crate) mode: Mode<'a>,
    /// The listed machines whose disks the plan has named.
    pub(crate) erasures: &'a Erasures,
    pub(crate) region_context: &'a RegionContext,
    pub(crate) cluster: &'a ClusterState,
    pub(crate) recorder: &'a StateRecorder<'a>,
    pub(crate) journal: Mutex<Journal>,
    pub(crate) deadline: Instant,
}

pub(crate) enum Mode<'a> {
    Create {
        restore: Option<&'a Restore>,
        /// Whether an interrupted apply has begun the creation.
        is_resumed: bool,
    },
    Update {
        /// The spec of the state.
        prior: Option<&'a Spec>,
        /// What the plan was based on.
        facts: Option<&'a Facts>,
        approval: &'a Approval,
        /// Records that the cluster has `cloud_integration`.
        record_integration: &'a (dyn Fn() + Sync),
    },
}

impl Run<'_> {
    pub(crate) fn cloud(&self) -> &dyn Cloud {
        self.region_context.cloud.as_ref()
    }

    /// Returns the cluster that machines belong to.
    pub(crate) fn cluster_ref(&self) -> ClusterRef {
        ClusterRef {
            scope: self.region_context.scope(),
            name: self.spec.id.name.clone(),
            anchor_id: self.cluster.anchor_id.clone(),
        }
    }

    /// Returns the name of the cluster in progress lines.
    pub(crate) fn label(&self) -> String {
        format!("{}/{}", self.spec.id.region.name, self.spec.id.name)
    }

    pub(crate) fn is_creating(&self) -> bool {
        matches!(self.mode, Mode::Create { .. })
    }

    pub(crate) fn prior(&self) -> Option<&Spec> {
        match self.mode {
            Mode::Create { .. } => None,
            Mode::Update { prior, .. } => prior,
        }
    }

    pub(crate) fn journal(&self) -> MutexGuard<'_, Journal> {
        self.journal.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) async fn zones(&self) -> Result<Zones, Diagnostic> {
        let zones: Vec<String> = self
            .region_context
            .region
            .subnets
            .iter()
            .map(|subnet| subnet.zone.clone())
            .collect();
        usable_zones(self.cloud(), self.spec, &zones).await
    }

    /// Returns the API for the steps that change groups.
    pub(crate) fn group_api(&self) -> Result<&dyn GroupApi, Diagnostic> {
        require(self.cloud().groups(), "spot and autoscaling pools")
    }

    /// Returns the cluster's groups as they are now.
    pub(crate) async fn groups(&self) -> Result<Groups, Diagnostics> {
        let groups = current_groups(self.cloud(), &self.cluster.anchor_id).await;
        groups.map_err(|error| {
            diagnostics::apply_error("Cannot read the spot and autoscaling pools", &error).into()
        })
    }

    pub(crate) async fn tag(
        &self,
        machine: &Machine,
        key: &str,
        value: &str,
    ) -> Result<(), Diagnostics> {
        let tagged = self.cloud().tag_machine(&machine.id, key, value).await;
        tagged.map_err(|error| {
            diagnostics::apply_error(&format!("Cannot tag node `{}`", machine.name()), &error)
                .into()
        })
    }

    pub(crate) fn is_on_docker(&self) -> bool {
        self.cloud().container_host().is_some()
    }

    /// Waits for nodes. Fails early if the cloud reports that one of their machines has crashed,
    /// instead of waiting for the timeout.
    pub(crate) async fn unless_crashed<T>(
        &self,
        ids: &[String],
        wait: impl Future<Output = Result<T, Diagnostics>>,
    ) -> Result<T, Diagnostics> {
        let Some(host) = self.cloud().container_host() else {
            return wait.await;
        };
        tokio::select! {
            result = wait => result,
            error = host.watch_machines(ids) => {
                Err(diagnostics::apply_error(&format!("A node of cluster `{}` crashed", self.spec.id.name), &error).into())
            }
        }
    }
}

/// A cluster just before a step. The three lists of machines have the same order.
pub(crate) struct Observed {
    pub(crate) machines: Vec<Machine>,
    pub(crate) facts: Facts,
    pub(crate) observation: Observation,
}

/// A machine just before a step.
#[derive(Clone, Copy)]
pub(crate) struct ObservedNode<'a> {
    pub(crate) machine: &'a Machine,
    pub(crate) facts: &'a MachineFacts,
    pub(crate) state: &'a planner::Machine,
}

impl Observed {
    pub(crate) fn nodes(&self) -> Vec<ObservedNode<'_>> {
        let all = self
            .machines
            .iter()
            .zip(&self.facts.machines)
            .zip(&self.observation.machines);
        all.map(|((machine, facts), state)| ObservedNode {
            machine,
            facts,
            state,
        })
        .collect()
    }

    /// Returns the Talos API addresses of the machines that meet a condition.
    pub(crate) fn addresses(&self, condition: impl Fn(&planner::Machine) -> bool) -> Vec<String> {
        self.nodes()
            .iter()
            .filter(|node| condition(node.state))
            .filter_map(|node| talos_address(node.machine))
            .collect()
    }
}

impl ObservedNode<'_> {
    pub(crate) fn name(&self) -> String {
        self.machine.name()
    }

    pub(crate) fn is_control_plane(&self) -> bool {
        self.state.node.is_control_plane()
    }

    pub(crate) fn address(&self) -> Result<String, Diagnostics> {
        require_address(self.machine)
    }

    /// Returns the machine config that it runs.
    pub(crate) fn config(&self) -> Result<MachineConfig, Diagnostic> {
        self.facts.config().ok_or_else(|| {
            Diagnostic::error(format!(
                "Cannot read the machine config of node `{}`",
                self.name()
            ))
            .detail(
                "The node was not changed. Check it with `talosctl get machineconfig`, and \
                 apply again.",
            )
        })
    }
}

/// What a step needs.
#[derive(Clone)]
pub(crate) struct Context<'a> {
    pub(crate) run: &'a Run<'a>,
    pub(crate) observed: &'a Observed,
    pub(crate) keyring: &'a Keyring,
    /// The clients and the deadline. The progress lines have the number of the step.
    pub(crate) operation: Operation<'a>,
}

impl<'a> Context<'a> {
    pub(crate) fn configs(&self) -> ConfigGenerator<'a> {
        self.run.spec.configs(&self.keyring.bundle)
    }

    pub(crate) fn report(&self, line: &str) {
        (self.operation.progress)(line);
    }

    /// Returns the operation with a deadline at most `time` from now.
    ///
    /// Otherwise, one node that does not respond could keep a running cluster half changed until
    /// the apply times out. A new cluster gets the whole timeout, because it serves no one yet.
    pub(crate) fn within(&self, time: Duration) -> Operation<'a> {
        let deadline = self.run.deadline;
        self.operation.with_deadline(if self.run.is_creating() {
            deadline
        } else {
            deadline.min(Instant::now() + time)
        })
    }

    /// Converts the error of a wait [`Context::within`] some time.
    pub(crate) fn wait_error(&self, error: lifecycle::Error) -> Diagnostics {
        // Only if the apply's own deadline has ended the wait does a longer `timeouts` help.
        if self.run.deadline.duration_since(Instant::now()) < Duration::from_secs(10) {
            return lifecycle_error(error);
        }
        // No apply replaces a ready node: a broken release of the CNI would cost all of them.
        let next_step = if error.to_string().contains(NO_NETWORK) {
            "Repair the CNI, or delete its pod on that node. Then apply again."
        } else if self.run.spec.lists_machines() {
            "Check the machines' consoles, and that Terraform can reach them. To remove a machine \
             that is gone for good, remove its block and list its node in `accept_unreachable`."
        } else if self.run.is_on_docker() {
            "Check the nodes' containers with `docker ps --all` and `docker logs`. An apply \
             replaces a node that has been unhealthy for ten minutes."
        } else {
            "Check that the nodes run and that Terraform can reach them. An apply replaces a \
             node that has been unhealthy for ten minutes."
        };
        short_wait_error(error, next_step)
    }

    pub(crate) async fn kubernetes_nodes(&self) -> Result<BTreeMap<String, Node>, Diagnostics> {
        self.within(RESPONSE_TIMEOUT)
            .list_kubernetes_nodes()
            .await
            .map_err(|error| self.wait_error(error))
    }

    /// Asks a node for its name in Kubernetes.
    pub(crate) async fn kubernetes_name(
        &self,
        node: ObservedNode<'_>,
    ) -> Result<String, Diagnostics> {
        let names = self
            .within(RESPONSE_TIMEOUT)
            .node_names(&[node.address()?])
            .await
            .map_err(|error| self.wait_error(error))?;
        Ok(names.into_values().collect())
    }

    pub(crate) fn desired(&self, node: &NodeName) -> Result<DesiredNode, Diagnostic> {
        self.run.spec.node(node).ok_or_else(|| {
            Diagnostic::error(format!("Node `{node}` is not in the configuration")).bug()
        })
    }

    /// Returns the machine config that a node should have in the end.
    pub(crate) fn specified(&self, node: ObservedNode<'_>) -> Result<MachineConfig, Diagnostics> {
        self.configs().node_config(
            &self.desired(&node.state.node)?,
            &node.machine.zone,
            &node.machine.machine_type,
        )
    }

    /// Returns the state that nodes can reach.
    ///
    /// Without a CNI, no node becomes ready, and a wait for that would time out. Helm can also
    /// install the CNI, so the machine config alone does not decide it.
    pub(crate) fn readiness(&self) -> Result<NodeReadiness, Diagnostics> {
        if self.observed.facts.has_ready_nodes && !self.run.is_creating() {
            return Ok(NodeReadiness::Ready);
        }
        let first = self.run.spec.first_control_plane();
        let node = self.desired(&NodeName {
            pool: PoolName::ControlPlane,
            index: first.map_or(0, |node| node.index),
        })?;
        Ok(NodeReadiness::with_cni(
            self.configs()
                .node_config(&node, PLACEHOLDER_ZONE, &node.machine_type)?
                .installs_cni(),
        ))
    }

    /// Applies a config without a reboot.
    pub(crate) async fn replace_config(
        &self,
        node: ObservedNode<'_>,
        config: &MachineConfig,
    ) -> Result<(), Diagnostics> {
        let warnings = self
            .within(RESPONSE_TIMEOUT)
            .replace_config(&node.address()?, config.to_yaml())
            .await
            .map_err(|error| self.wait_error(error))?;
        self.show_warnings(node, warnings);
        Ok(())
    }

    /// Shows Talos' warnings about a config, each for the first node that has it.
    pub(crate) fn show_warnings(&self, node: ObservedNode<'_>, mut warnings: Vec<String>) {
        warnings.retain(|warning| self.run.journal().warnings.insert(warning.clone()));
        if !warnings.is_empty() {
            let summary = format!(
                "Talos warns about the machine config of node `{}`",
                node.name()
            );
            self.run
                .recorder
                .warn(Diagnostic::warning(summary).detail(warnings.join("\n")));
        }
    }

    /// Runs `change`, which gives a node this config and checks it.
    ///
    /// Meanwhile, the state has the node as unverified. Otherwise, after a kill or a failure, the
    /// next apply would take the config for proven, and give it to the next node.
    pub(crate) async fn change_config(
        &self,
        node: ObservedNode<'_>,
        config: &MachineConfig,
        change: impl Future<Output = Result<(), Diagnostics>>,
    ) -> Result<(), Diagnostics> {
        let running = node.facts.config();
        // The node could not unlock the volume with this config, and would not boot again.
        if let Some(volume) = running.and_then(|running| running.volume_lost_with(config)) {
            return Err(lost_volume(&format!("node `{}`", node.name()), &volume).into());
        }
        self.run.recorder.set_config(node.machine, None);
        self.run
            .journal()
            .configs
            .insert(node.machine.id.clone(), config.clone());
        change.await?;
        self.run
            .recorder
            .set_config(node.machine, node.state.is_verified.then_some(config));
        Ok(())
    }
}
