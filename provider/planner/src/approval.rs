//! The disruptions that a user has seen in a plan. The apply causes no others.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::addon::Addons;
use crate::identity::MachineId;
use crate::observation::{ConfigChange, Observation};
use crate::outline::Outline;
use crate::plan::Plan;
use crate::step::Step;

/// What an apply may disrupt. The default allows only steps that take nothing out of service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Approval {
    /// The machines that the plan saw.
    known: BTreeSet<MachineId>,
    /// The machines that the plan saw as unhealthy. The apply repairs no others.
    unhealthy: BTreeSet<MachineId>,
    /// The existing machines that the plan deletes. IDs, so that the approval of one deletion does
    /// not extend to the machine's replacement.
    deleted: BTreeSet<MachineId>,
    /// The nodes that lose a machine which the apply itself creates.
    deleted_later: BTreeSet<String>,
    /// The nodes that reboot or are deleted.
    stopped: BTreeSet<String>,
    /// The nodes in `stopped`, and the nodes that are only drained.
    drained: BTreeSet<String>,
    /// The spot and autoscaling pools that lose nodes.
    pools: BTreeSet<String>,
    interrupts_api: bool,
    /// The add-ons that the plan saw as outdated.
    addons: Addons,
    /// The paths of the settings that nodes may lose.
    pub removed_paths: BTreeSet<String>,
    /// Whether the plan ends before a step that exceeds the limit of disruption.
    pub is_partial: bool,
    /// Whether a step of the plan [disrupts](Step::disrupts) the cluster.
    pub disrupts: bool,
    /// The lines that the user has seen.
    pub outline: Outline,
}

impl Approval {
    /// Approves the plan for this observation.
    pub fn of(observed: &Observation, plan: &Plan) -> Self {
        let mut approval = Self {
            addons: observed.outdated_addons(),
            ..Self::default()
        };
        for machine in &observed.machines {
            approval.known.insert(machine.id.clone());
            approval
                .unhealthy
                .extend(machine.is_unhealthy.then(|| machine.id.clone()));
        }
        for planned in &plan.steps {
            approval.interrupts_api |= planned.interrupts_api;
            approval.disrupts |= planned.step.disrupts();
            match &planned.step {
                Step::Nodes {
                    action, targets, ..
                } if action.drains() || action.deletes() => {
                    let nodes = || targets.iter().map(|target| target.node.to_string());
                    approval.drained.extend(nodes());
                    if action.reboots() || action.deletes() {
                        approval.stopped.extend(nodes());
                    }
                    for target in targets.iter().filter(|_| action.deletes()) {
                        if approval.known.contains(&target.id) {
                            approval.deleted.insert(target.id.clone());
                        } else {
                            approval.deleted_later.insert(target.node.to_string());
                        }
                    }
                }
                Step::RollGroups { pool, .. } | Step::RemoveGroups { pool, .. } => {
                    approval.pools.insert(pool.clone());
                }
                // Until a group has the new settings, it can launch nodes with the old ones. The
                // apply has to replace those, and would otherwise stop for lack of approval.
                Step::ApplyGroups { pool, trust, .. }
                    if observed
                        .groups
                        .iter()
                        .any(|group| group.pool == *pool && group.launches != Some(*trust)) =>
                {
                    approval.pools.insert(pool.clone());
                }
                _ => {}
            }
        }
        approval
    }

    /// Returns the approval of a refused plan, which allows no disruption.
    ///
    /// It keeps the unhealthy machines. Otherwise, the apply would take them for healthy and wait
    /// for them, instead of refusing as the plan did.
    pub fn of_refusal(unhealthy: impl Iterator<Item = MachineId>) -> Self {
        Self {
            unhealthy: unhealthy.collect(),
            ..Self::default()
        }
    }

    /// Lets a node reboot that the apply adds. The plan cannot know which Talos is on its disk.
    pub fn allow_reboot(&mut self, node: &str) {
        self.stopped.insert(node.to_owned());
    }

    /// Lets the only API server restart.
    pub fn allow_api_outage(&mut self) {
        self.interrupts_api = true;
    }

    /// Returns the spot and autoscaling pools that may lose nodes.
    pub fn pools(&self) -> &BTreeSet<String> {
        &self.pools
    }

    /// Leaves the repairs that the plan has not shown to the next plan. Their machines have become
    /// unhealthy since the plan, or the recovery of other machines has made the repairs possible.
    ///
    /// A repair deletes the machine. That is not approved, so it would stop the whole apply.
    pub fn defer_repairs(&self, observed: &mut Observation) {
        for machine in &mut observed.machines {
            machine.is_unhealthy &= self.unhealthy.contains(&machine.id);
        }
        observed.deferred_repairs = &self.unhealthy - &self.deleted;
    }

    /// Leaves an add-on to the next plan if this plan has not shown it, and no config changes it.
    ///
    /// For example, a plan without the cluster's secrets cannot see that Cilium is old, and only
    /// adds a node. Its apply must not restart the network.
    pub fn defer_addons(&self, observed: &mut Observation) {
        for machine in &mut observed.machines {
            if machine.config == ConfigChange::None {
                machine.changed_addons = &machine.changed_addons & &self.addons;
            }
        }
    }

    /// Returns the disruptions of a later plan that are not approved, such as `reboot general-0`.
    /// A partial approval expects some, so only the next step counts.
    pub fn excess(&self, plan: &Plan) -> BTreeSet<String> {
        let mut excess = BTreeSet::new();
        let checked = if self.is_partial {
            // Holders would empty the announced nodes, although their deletion is not approved.
            let steps = plan.steps.iter();
            1 + steps
                .take_while(|planned| planned.step.announces_departures())
                .count()
        } else {
            plan.steps.len()
        };
        for planned in plan.steps.iter().take(checked) {
            if self.is_partial && planned.step.begins_replacement() {
                excess.insert("begin to replace nodes".to_owned());
            }
            if planned.interrupts_api && !self.interrupts_api {
                excess.insert("restart the only API server".to_owned());
            }
            match &planned.step {
                Step::Nodes {
                    action, targets, ..
                } => {
                    for target in targets {
                        let node = target.node.to_string();
                        // The plan cannot know the ID of a machine that the apply creates. Without
                        // this, the apply would stop at a deletion that the plan has shown.
                        let is_own =
                            !self.known.contains(&target.id) && self.deleted_later.contains(&node);
                        if action.deletes() && !self.deleted.contains(&target.id) && !is_own {
                            excess.insert(format!("delete {node}"));
                        } else if action.reboots() && !self.stopped.contains(&node) {
                            excess.insert(format!("reboot {node}"));
                        } else if action.drains() && !self.drained.contains(&node) {
                            excess.insert(format!("drain {node}"));
                        }
                    }
                }
                Step::RollGroups { pool, .. } | Step::RemoveGroups { pool, .. }
                    if !self.pools.contains(pool) =>
                {
                    excess.insert(format!("delete nodes of pool {pool}"));
                }
                _ => {}
            }
        }
        excess
    }
}
