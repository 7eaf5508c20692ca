//! The groups of one pool.

use clouds::{Group, GroupSpec, Replacement};
use planner::Trust;
use talos::lifecycle::{NodeReadiness, Operation};
use tf_provider::Diagnostics;

use crate::cluster::execute::run::{Context, Run};
use crate::cluster::execute::steps::create_machines::Boot;
use crate::cluster::spec::groups::node_template;
use crate::diagnostics;

pub(crate) struct PoolGroups<'a> {
    pub(crate) run: &'a Run<'a>,
    pub(crate) operation: Operation<'a>,
    pub(crate) readiness: NodeReadiness,
    /// One for each zone. Empty if the groups are deleted.
    pub(crate) specs: Vec<GroupSpec>,
}

impl<'a> PoolGroups<'a> {
    pub(crate) fn without_specs(cx: &Context<'a>) -> Result<Self, Diagnostics> {
        Ok(Self {
            run: cx.run,
            operation: cx.operation.clone(),
            readiness: cx.readiness()?,
            specs: Vec::new(),
        })
    }

    pub(crate) async fn new(
        cx: &Context<'a>,
        pool: &str,
        trust: Trust,
    ) -> Result<Self, Diagnostics> {
        let spec = cx.run.spec;
        let configs = cx.configs();
        let mut groups = Self::without_specs(cx)?;
        let Some(desired) = spec.groups.get(pool) else {
            return Ok(groups);
        };
        let node = &desired.node;
        let zones = cx
            .run
            .zones()
            .await?
            .remove(&node.pool_name())
            .unwrap_or_default();
        let installation = spec.installation_of(pool);
        let mut annotated = node.clone();
        annotated.annotations.extend(installation.annotations());
        let image_id = cx
            .run
            .images()
            .of_type(spec.machine_type(node), installation)
            .await?;
        let ingress = cx
            .run
            .region_context
            .region
            .ingress
            .as_ref()
            .filter(|_| spec.ingress);
        for zone in &zones {
            let part = desired.in_zone(zone, &zones);
            groups.specs.push(GroupSpec {
                machine: Boot {
                    node: &annotated,
                    zone,
                    image_id: image_id.clone(),
                    trust,
                }
                .spec(cx, &configs)?
                .0,
                revision: spec.revision(&configs, node, trust)?,
                pool_zones: zones.clone(),
                machine_types: desired.machine_types(spec.cloud()),
                size: part.size,
                initial_size: part.initial_size,
                spot: part.spot,
                node_template: desired
                    .is_autoscaled
                    .then(|| node_template(&configs, node))
                    .transpose()?,
                target_group_ids: ingress
                    .map_or_default(|ingress| ingress.target_group_ids.clone()),
                role: spec.group_role.clone(),
            });
        }
        Ok(groups)
    }

    pub(crate) async fn apply(&self, spec: &GroupSpec) -> Result<(), Diagnostics> {
        let pool = &spec.machine.pool;
        let zone = &spec.machine.zone;
        let applied = self
            .run
            .group_api()?
            .apply_group(&self.run.cluster_ref(), spec)
            .await;
        applied.map_err(|error| {
            diagnostics::apply_error(
                &format!("Cannot create or update pool `{pool}` in `{zone}`"),
                &error,
            )
            .into()
        })
    }

    pub(crate) async fn detach(
        &self,
        group: &Group,
        ids: &[String],
        replacement: Replacement,
    ) -> Result<(), Diagnostics> {
        tracing::info!(
            group = group.id,
            instances = ids.join(", "),
            "detaching instances to delete them"
        );
        let detached = self
            .run
            .group_api()?
            .detach_machines(group, ids, replacement)
            .await;
        detached.map_err(|error| {
            diagnostics::apply_error(
                &format!("Cannot detach nodes of pool `{}`", group.pool),
                &error,
            )
            .into()
        })
    }
}
