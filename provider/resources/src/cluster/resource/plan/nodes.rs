//! Plans `nodes`: the result of the steps for each node.

use std::collections::BTreeMap;

use clouds::{MachineRole, machine_name};
use planner::{Action, ConfigChange, MachineId, Observation, Plan, Step};
use tf_provider::{Diagnostics, Value};

use crate::cluster::access::keyring::Keyring;
use crate::cluster::model::{ClusterModel, Node, pool_value};
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::nodes::DesiredNode;
use crate::cluster::spec::patches::has_write_only;
use crate::values::non_empty;

/// Returns the address of a listed machine.
fn address(node: &DesiredNode) -> Option<Value<String>> {
    Some(node.listed.as_ref()?.address.to_string().into())
}

/// Returns a node that the apply creates.
pub(super) fn new_node(
    plan: &ClusterModel,
    node: &DesiredNode,
    machine_type: Option<&String>,
) -> Node {
    Node {
        machine_type: machine_type.map_or_else(Value::unknown, |name| non_empty(name)),
        private_ip: address(node).unwrap_or_else(Value::unknown),
        talos_version: plan
            .talos_version_of(&node.pool)
            .map_or_else(Value::unknown, |version| version.to_string().into()),
        schematic_id: plan.new_node_schematic(&node.pool, node.index),
        reboots: 0.into(),
        ..unknown_node(node.role, &node.pool)
    }
}

/// Returns `nodes` for a plan without steps: the names, roles and pools, unless a count or the name
/// of a pool is unknown. Terraform needs known keys for a `for_each` over the nodes.
pub(super) fn unplanned_nodes(plan: &ClusterModel) -> Value<BTreeMap<String, Value<Node>>> {
    let nodes = || {
        let control_plane = plan.control_plane.known()?;
        let mut blocks = vec![(
            MachineRole::ControlPlane,
            "",
            &control_plane.count,
            &control_plane.machine,
        )];
        if !plan.worker_pool.is_null() {
            for pool in plan.worker_pool.known()? {
                if !pool.has_groups()? {
                    blocks.push((
                        MachineRole::Worker,
                        pool.name.as_str()?,
                        &pool.count,
                        &pool.machine,
                    ));
                }
            }
        }
        let mut nodes = BTreeMap::new();
        for (role, pool, count, machines) in blocks {
            let indexes: Vec<i64> = if count.is_null() {
                let listed = machines
                    .known()?
                    .iter()
                    .map(|machine| machine.index.known().copied());
                listed.collect::<Option<_>>()?
            } else {
                (0..*count.known()?).collect()
            };
            for index in indexes {
                let name = machine_name(role, pool, u32::try_from(index).ok()?);
                nodes.insert(name, unknown_node(role, pool).into());
            }
        }
        Some(nodes)
    };
    nodes().map_or_else(Value::unknown, Value::Known)
}

fn unknown_node(role: MachineRole, pool: &str) -> Node {
    Node {
        role: role.as_str().into(),
        pool: pool_value(role, pool),
        machine_type: Value::unknown(),
        zone: Value::unknown(),
        instance_id: Value::unknown(),
        private_ip: Value::unknown(),
        public_ip: Value::unknown(),
        talos_version: Value::unknown(),
        schematic_id: Value::unknown(),
        config: Value::unknown(),
        reboots: Value::unknown(),
    }
}

pub(super) struct PlannedNodes<'a> {
    pub(super) spec: &'a Spec,
    pub(super) keyring: &'a Keyring,
    pub(super) prior: &'a ClusterModel,
    pub(super) plan: &'a ClusterModel,
    pub(super) observed: &'a Observation,
    pub(super) steps: &'a Plan,
    /// Whether the planner was given the real zones for new machines.
    pub(super) knows_zones: bool,
    /// Whether the keyring is the real one, on which the fingerprints of configs depend.
    pub(super) knows_secrets: bool,
}

impl PlannedNodes<'_> {
    pub(super) fn all(&self) -> Result<BTreeMap<String, Node>, Diagnostics> {
        let mut actions: BTreeMap<&MachineId, Vec<Action>> = BTreeMap::new();
        for planned in &self.steps.steps {
            let Step::Nodes {
                action, targets, ..
            } = &planned.step
            else {
                continue;
            };
            for target in targets {
                actions.entry(&target.id).or_default().push(*action);
            }
        }
        let mut nodes = BTreeMap::new();
        for machine in &self.steps.result.machines {
            let name = machine.node.to_string();
            let Some(desired) = self.spec.nodes.get(&name) else {
                continue;
            };
            // A listed machine can have had another name.
            let former = desired
                .listed
                .as_ref()
                .and_then(|_| self.prior.name_of(&machine.id.0));
            let node = match self
                .prior
                .node(former.unwrap_or(&name))
                .filter(|node| node.instance_id.as_str() == Some(&machine.id.0))
            {
                Some(existing) => self.changed(
                    existing,
                    desired,
                    machine,
                    actions.get(&machine.id).map_or(&[], Vec::as_slice),
                )?,
                None => self.replaced(desired, machine),
            };
            nodes.insert(name, node);
        }
        Ok(nodes)
    }

    fn replaced(&self, desired: &DesiredNode, machine: &planner::Machine) -> Node {
        let mut node = new_node(self.plan, desired, Some(&machine.machine_type));
        if self.knows_zones {
            node.zone = machine.zone.as_str().into();
        }
        // These values are unknown in two cases: an unhealthy machine may recover before the apply
        // and stay, and a machine of an interrupted apply may already have rebooted.
        if self
            .observed
            .machines
            .iter()
            .any(|old| old.id == machine.id || (old.node == machine.node && old.is_unhealthy))
        {
            node.talos_version = Value::unknown();
            node.schematic_id = Value::unknown();
            node.reboots = Value::unknown();
        }
        node
    }

    fn changed(
        &self,
        existing: &Node,
        desired: &DesiredNode,
        machine: &planner::Machine,
        actions: &[Action],
    ) -> Result<Node, Diagnostics> {
        let mut node = existing.clone();
        for action in actions {
            match action {
                Action::Start => {
                    node.instance_id = Value::unknown();
                    node.private_ip = Value::unknown();
                    node.public_ip = Value::unknown();
                }
                Action::Contact if node.talos_version.is_null() => {
                    node.talos_version = Value::unknown();
                    node.schematic_id = Value::unknown();
                }
                Action::Rebuild => {
                    node.instance_id = Value::unknown();
                    node.talos_version = format!("v{}", machine.talos).into();
                }
                Action::UpgradeTalos => {
                    node.talos_version = format!("v{}", machine.talos).into();
                    node.schematic_id = self
                        .plan
                        .node_schematic(&desired.pool, Some(desired.index))
                        .unwrap_or(node.schematic_id);
                }
                Action::Configure(ConfigChange::Unknown) => node.reboots = Value::unknown(),
                _ => {}
            }
            if let Some(reboots) = node
                .reboots
                .known_mut()
                .filter(|_| action.reboots() && *action != Action::Rebuild)
            {
                *reboots += 1;
            }
        }
        node.pool = pool_value(desired.role, &desired.pool);
        node.private_ip = address(desired).unwrap_or(node.private_ip);
        // All configs contain the endpoint and the CAs, and those of the control plane the issuer.
        let has_new_issuer = desired.is_control_plane() && self.plan.oidc_issuer_url.is_unknown();
        if self.plan.load_balancer_endpoint.is_unknown()
            || has_new_issuer
            || self.keyring.is_rotating()
            || (!self.knows_secrets && !self.steps.steps.is_empty())
        {
            node.config = Value::unknown();
        } else if self.knows_secrets && machine.config == ConfigChange::None && machine.is_verified
        {
            let config = self.spec.configs(&self.keyring.bundle).node_config(
                desired,
                &machine.zone,
                &machine.machine_type,
            )?;
            // An ephemeral value can differ in the apply, whose plan must have the same result.
            let may_differ = !actions.is_empty() && has_write_only(config.to_yaml());
            node.config = if may_differ {
                Value::unknown()
            } else {
                config.fingerprint().into()
            };
        }
        Ok(node)
    }
}
