//! What a plan changes in the machine configs of each pool.

use std::collections::{BTreeMap, BTreeSet};

use planner::{ConfigChange, Observation, PoolName};
use talos::config::{Change, Edit, MachineConfig};
use tf_provider::Diagnostics;

use crate::cluster::execute::refusals::quoted;
use crate::cluster::model::ClusterModel;
use crate::cluster::observe::compare::Comparison;
use crate::cluster::observe::configs::{comparable, specified_config};
use crate::cluster::spec::machine_config::PLACEHOLDER_ZONE;
use crate::cluster::spec::nodes::DesiredNode;
use crate::cluster::spec::patches::visible_changes;

/// A config before and after the apply.
pub(super) struct Transition {
    pub(super) node: DesiredNode,
    pub(super) running: MachineConfig,
    pub(super) next: MachineConfig,
    /// What the state's attributes give the node without any patch.
    pub(super) unpatched: Option<MachineConfig>,
    pub(super) changes: BTreeSet<Change>,
    /// Whether the provider opens its own connections to the node's Talos API.
    pub(super) is_reached_directly: bool,
}

/// The configs that change: one for each named node, and one for each spot or autoscaling pool.
pub(super) struct ConfigChanges(pub(super) Vec<Transition>);

impl ConfigChanges {
    pub(super) fn of(
        comparison: &Comparison<'_>,
        observed: &Observation,
        state: &ClusterModel,
    ) -> Result<Self, Diagnostics> {
        let Comparison {
            spec,
            prior,
            keyring,
            facts,
            ..
        } = *comparison;
        let bundle = &keyring.bundle;
        let transition =
            |node: DesiredNode, [running, specified]: [&MachineConfig; 2], place: [&str; 2]| {
                let [running, next] = comparable(spec, keyring, running, specified);
                let unpatched = prior.and_then(|prior| {
                    let named = prior.nodes.get(&node.name());
                    let mut before = named
                        .or(prior.groups.get(&node.pool).map(|it| &it.node))?
                        .clone();
                    before.patches.clear();
                    let config = prior
                        .configs(bundle)
                        .node_config(&before, place[0], place[1])
                        .ok()?;
                    let [_, unpatched] = comparable(spec, keyring, &running, &config);
                    Some(unpatched)
                });
                Transition {
                    changes: visible_changes(
                        &running,
                        &next,
                        &spec.installation_of(&node.pool).version,
                    ),
                    node,
                    running,
                    next,
                    unpatched,
                    is_reached_directly: false,
                }
            };
        let mut transitions = Vec::new();
        for (machine, observed) in facts.machines.iter().zip(&observed.machines) {
            if observed.config == ConfigChange::None {
                continue;
            }
            let specified = specified_config(spec, bundle, machine)?;
            let running = comparison.running_config(machine, specified.as_ref());
            if let (Some(node), Some(running), Some(specified)) =
                (spec.node(&observed.node), running, specified)
            {
                transitions.push(Transition {
                    is_reached_directly: machine
                        .talos
                        .as_ref()
                        .is_none_or(|it| !it.address.contains('/')),
                    ..transition(
                        node,
                        [&running, &specified],
                        [&machine.zone, &machine.machine_type],
                    )
                });
            }
        }
        // The nodes of groups are not asked, so only a state with all patches says what they run.
        if let Some(prior) = prior.filter(|_| state.unstored().is_empty()) {
            for (pool, group) in &spec.groups {
                let Some(before) = prior.groups.get(pool).filter(|it| it.node != group.node) else {
                    continue;
                };
                let place = [PLACEHOLDER_ZONE, &group.node.machine_type];
                let running =
                    prior
                        .configs(bundle)
                        .node_config(&before.node, place[0], place[1])?;
                let specified =
                    spec.configs(bundle)
                        .node_config(&group.node, place[0], place[1])?;
                transitions.push(transition(
                    group.node.clone(),
                    [&running, &specified],
                    place,
                ));
            }
        }
        Ok(Self(transitions))
    }

    /// Returns the paths with this edit in any pool.
    pub(super) fn paths(&self, edit: Edit) -> BTreeSet<String> {
        let changes = self.0.iter().flat_map(|it| &it.changes);
        changes
            .filter(|it| it.edit == edit)
            .map(|it| it.path.clone())
            .collect()
    }

    /// Returns a sentence for each kind of edit in these pools. It names the pools, unless all of
    /// them have the edits.
    pub(super) fn describe(&self, pools: &BTreeSet<PoolName>) -> Vec<String> {
        let mut pools_by_change: BTreeMap<&Change, BTreeSet<PoolName>> = BTreeMap::new();
        for transition in self
            .0
            .iter()
            .filter(|it| pools.contains(&it.node.pool_name()))
        {
            for change in &transition.changes {
                pools_by_change
                    .entry(change)
                    .or_default()
                    .insert(transition.node.pool_name());
            }
        }
        let mut sentences: BTreeMap<_, Vec<&String>> = BTreeMap::new();
        for (change, affected) in &pools_by_change {
            sentences
                .entry((change.edit, affected))
                .or_default()
                .push(&change.path);
        }
        let sentence = |((edit, affected), paths): ((Edit, &BTreeSet<PoolName>), Vec<&String>)| {
            let verb = match edit {
                Edit::Add => "Adds",
                Edit::Change => "Changes",
                Edit::Remove => "Removes",
            };
            if affected == pools {
                format!("{verb} {}.", quoted(paths))
            } else {
                format!("{verb} {} in {}.", quoted(paths), quoted(affected))
            }
        };
        sentences.into_iter().map(sentence).collect()
    }
}
