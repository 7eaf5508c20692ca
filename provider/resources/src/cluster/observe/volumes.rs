//! In which pools and zones the pod of a volume can run, also on nodes that do not exist yet.

use std::collections::{BTreeMap, BTreeSet};

use planner::PoolName;
use talos::kubernetes::Constraints;
use talos::secrets::SecretsBundle;
use tf_provider::Diagnostics;

use super::workloads::{Labels, WorkloadFacts};
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::machine_config::{MACHINE_TYPE_LABEL, NODE_LABEL, PLACEHOLDER_ZONE};

/// Pools, each in one zone or in any.
pub(super) type Places = BTreeSet<(PoolName, Option<String>)>;

/// The labels and taints that a spec gives the nodes of a pool.
struct Template {
    pool: PoolName,
    labels: Labels,
    taints: Vec<String>,
}

/// The templates of a spec, by the name of the pool.
pub(super) struct Templates(BTreeMap<String, Template>);

impl Templates {
    pub(super) fn of(spec: &Spec, secrets: &SecretsBundle) -> Result<Self, Diagnostics> {
        let configs = spec.configs(secrets);
        let mut templates = BTreeMap::new();
        for node in spec.first_nodes() {
            let machine_type = spec.machine_type(node);
            let mut inputs = configs
                .node_config(node, PLACEHOLDER_ZONE, machine_type)?
                .detect_inputs();
            inputs.labels.remove(NODE_LABEL);
            inputs
                .labels
                .insert(MACHINE_TYPE_LABEL.to_owned(), machine_type.to_owned());
            inputs.labels.extend(node.labels.clone());
            let template = Template {
                pool: node.pool_name(),
                labels: inputs.labels,
                taints: inputs.taints,
            };
            templates.insert(node.pool.clone(), template);
        }
        Ok(Self(templates))
    }

    /// Returns the places that meet the constraints. `prior` has the templates from which the
    /// existing nodes got their labels.
    pub(super) fn places(
        &self,
        prior: &Self,
        facts: &WorkloadFacts,
        constraints: &Constraints,
    ) -> Places {
        // CSI drivers have labels of their own, such as `topology.ebs.csi.aws.com/zone`.
        let of_zones = || {
            constraints
                .requirements()
                .filter(|it| it.key.ends_with("/zone"))
        };
        let zones: BTreeSet<_> = of_zones()
            .flat_map(|it| &it.values)
            .map(Some)
            .chain([None])
            .collect();
        let mut places = Places::new();
        for (name, template) in &self.0 {
            if !template
                .taints
                .iter()
                .all(|taint| constraints.tolerates(taint))
            {
                continue;
            }
            for mut labels in prior.labels_of_others(facts, name) {
                labels.extend(template.labels.clone());
                for zone in &zones {
                    let value = zone.map_or(PLACEHOLDER_ZONE, String::as_str);
                    labels.extend(of_zones().map(|it| (it.key.clone(), value.to_owned())));
                    if constraints.selects(None, &labels) {
                        places.insert((template.pool.clone(), zone.cloned()));
                    }
                }
            }
        }
        places
    }

    /// Returns the labels that kubelets, controllers and users have set on the nodes of a pool.
    ///
    /// A pool without nodes is expected to get those that all workers have. Otherwise, a volume
    /// that selects by such a label would look stranded by every renamed pool.
    fn labels_of_others(&self, facts: &WorkloadFacts, pool: &str) -> Vec<Labels> {
        let of_pool = |pool: &str| {
            let own = self.0.get(pool);
            let mut all: Vec<Labels> = facts
                .labels
                .get(pool)
                .into_iter()
                .flatten()
                .cloned()
                .collect();
            for labels in &mut all {
                labels.retain(|key, _| own.is_none_or(|own| !own.labels.contains_key(key)));
            }
            all
        };
        if facts.labels.contains_key(pool) {
            return of_pool(pool);
        }
        let workers = facts
            .labels
            .keys()
            .filter(|pool| !pool.is_empty())
            .flat_map(|pool| of_pool(pool));
        let common = workers.reduce(|mut common, labels| {
            common.retain(|key, value| labels.get(key) == Some(value));
            common
        });
        vec![common.unwrap_or_default()]
    }
}
