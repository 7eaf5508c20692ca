//! Checks and warnings for spot and autoscaling pools.

use std::collections::BTreeMap;

use clouds::{Cloud, MachineType, ProviderType};
use tf_provider::{Diagnostic, Diagnostics, Path, PlanContext, Value, path};

use super::context::Context;
use super::zones::region_zones;
use crate::cloud_blocks::Setting;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::groups::{DesiredGroup, GROUP_LABEL, desired_groups, node_template};
use crate::cluster::spec::machine_config::ConfigGenerator;
use crate::cluster::spec::nodes::{DesiredNode, reserved};
use crate::firewall::{ANYWHERE, allowed_cidrs};
use crate::provider_data::ProviderData;
use crate::{capabilities, diagnostics};

/// The autoscaler treats nodes as equal if their memory differs by less than this many thousandths
/// (`MaxCapacityMemoryDifferenceRatio` in kubernetes/autoscaler).
const MEMORY_TOLERANCE: u64 = 15;

fn pool_path(index: usize) -> Path {
    path!("worker_pool").element(index)
}

/// Checks the combinations of attributes in `worker_pool` blocks.
pub(super) fn validate_pools(config: &ClusterModel, diagnostics: &mut Diagnostics) {
    for (index, pool) in config.worker_pool.known().into_iter().flatten().enumerate() {
        if pool.count.is_null() && pool.autoscaling.is_null() && !config.lists_machines() {
            diagnostics.push(
                Diagnostic::error("Missing `count`")
                    .detail("Set `count`, or add an `autoscaling` block.")
                    .at(pool_path(index)),
            );
        }
        if let Some((min, max)) = pool
            .autoscaling
            .known()
            .and_then(|limits| limits.min.known().zip(limits.max.known()))
            && min > max
        {
            diagnostics.push(
                Diagnostic::error("`max` is less than `min`")
                    .detail(format!("Set `max` to {min} or more."))
                    .at(pool_path(index).attribute("autoscaling").attribute("max")),
            );
        }
        if pool
            .labels
            .known()
            .is_some_and(|labels| labels.contains_key(GROUP_LABEL))
        {
            diagnostics.push(
                Diagnostic::error(format!("The label `{GROUP_LABEL}` is reserved"))
                    .detail(
                        "The provider sets it on the nodes of spot and autoscaling pools. Choose \
                         another key.",
                    )
                    .at(pool_path(index).attribute("labels")),
            );
        }
    }
}

/// Refuses groups on clouds that have none.
pub(super) fn check_support(
    config: &ClusterModel,
    cloud: ProviderType,
    diagnostics: &mut Diagnostics,
) {
    let blocks = config.pools().flat_map(|(index, _, pool)| {
        [
            ("spot", pool.spot.is_known()),
            ("autoscaling", pool.autoscaling.is_known()),
        ]
        .map(|(block, is_set)| (is_set, pool_path(index).attribute(block)))
    });
    let supported = &cloud.descriptor().capabilities;
    capabilities::check(cloud, supported.groups, blocks, diagnostics);
    for (index, _, pool) in config.pools().filter(|_| supported.groups.is_supported()) {
        let Some(spot) = pool.spot.known() else {
            continue;
        };
        for (support, is_set, name) in [
            (
                supported.spot_max_price,
                spot.max_price.is_known(),
                "max_price",
            ),
            (
                supported.spot_on_demand_base,
                spot.on_demand_base.known().is_some_and(|base| *base > 0),
                "on_demand_base",
            ),
            (
                supported.spot_instance_types,
                spot.instance_types
                    .known()
                    .is_some_and(|types| !types.is_empty()),
                "instance_types",
            ),
        ] {
            capabilities::check(
                cloud,
                support,
                [(is_set, pool_path(index).attribute("spot").attribute(name))],
                diagnostics,
            );
        }
    }
}

/// Returns the planned groups that differ from the prior ones. Empty while a value is unknown.
fn changed_groups(
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
) -> BTreeMap<String, DesiredGroup> {
    let mut groups = desired_groups(plan).unwrap_or_default();
    let has_same_image = |prior: &&ClusterModel| {
        (&prior.talos_version, &prior.image) == (&plan.talos_version, &plan.image)
    };
    let before = prior
        .filter(has_same_image)
        .and_then(desired_groups)
        .unwrap_or_default();
    groups.retain(|name, group| before.get(name) != Some(group));
    groups
}

/// Returns the planned nodes, and those that the groups can launch, for the checks that all nodes
/// share. With `prior`, it leaves out the groups that stay as they are.
pub(super) fn with_groups(
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
) -> BTreeMap<String, DesiredNode> {
    let mut nodes = planned.clone();
    for group in changed_groups(prior, plan).values() {
        // Even a pool with one node has two during a replacement.
        let launched = (0..group.size.max.max(2)).map(|index| DesiredNode {
            index,
            ..group.node.clone()
        });
        nodes.extend(launched.map(|node| (node.name(), node)));
    }
    nodes
}

/// Refuses groups whose nodes cannot work. `is_private` says whether the nodes have no public
/// addresses.
pub(super) async fn check_groups(
    context: Context<'_>,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let Context {
        cx, prior, plan, ..
    } = context;
    let Some(region_id) = context.region_id else {
        return Ok(());
    };
    let groups = desired_groups(plan).unwrap_or_default();
    let cloud_region = &region_id.cloud_region;
    if groups.is_empty() || !cloud_region.descriptor().capabilities.groups.is_supported() {
        return Ok(());
    }
    let lacks_integration = matches!(plan.cloud_integration, Value::Null | Value::Known(false));
    if prior.is_some_and(groups_use_managed_profile)
        && !plan.setting(Setting::WorkerIdentity).is_null()
    {
        let path = plan.setting_path(Setting::WorkerIdentity);
        errors.push(
            Diagnostic::error(format!(
                "Cannot set `{path}` while spot or autoscaling pools exist"
            ))
            .detail(format!(
                "The provider would delete the identity that their nodes use. First apply \
                 without `{path}`, and with `count` instead of the `spot` and `autoscaling` \
                 blocks. That moves the pods to on-demand nodes. Then set `{path}`, and add \
                 the blocks again."
            ))
            .at(path),
        );
    }
    for (name, group) in &groups {
        let path = group.node.config_path();
        if lacks_integration && group.is_autoscaled {
            errors.push(
                Diagnostic::error("`autoscaling` requires `cloud_integration`")
                    .detail(
                        "The cluster autoscaler needs a role in the cloud, and the provider IDs \
                         of the nodes. Set `cloud_integration = true`.",
                    )
                    .at(path.clone().attribute("autoscaling")),
            );
        } else if lacks_integration
            && prior
                .and_then(|prior| prior.pool(name))
                .is_none_or(|pool| pool.spot.is_null())
        {
            cx.warn(
                Diagnostic::warning(format!(
                    "Interrupted nodes of pool `{name}` stay in Kubernetes"
                ))
                .detail(
                    "Without the cloud controller manager, their Node objects remain until \
                     an apply changes the cluster. Set `cloud_integration = true`.",
                )
                .at(path.clone().attribute("spot")),
            );
        }
        if let Some((key, _)) = reserved(&group.node).next() {
            errors.push(
                Diagnostic::error(format!(
                    "Nodes of pool `{name}` cannot have the label `{key}`"
                ))
                .detail(
                    "Kubernetes does not let a kubelet set this label. The provider cannot \
                     set it either, because these nodes join between applies. Choose another \
                     key.",
                )
                .at(path.attribute("labels")),
            );
        }
    }
    // Without a connection, the topology is unknown too.
    let Some(connection) = context.connection else {
        return Ok(());
    };
    let cidrs = allowed_cidrs(&plan.kubernetes_api_allowed_cidrs);
    if !context.is_private && cidrs.is_some_and(|cidrs| !cidrs.iter().any(|cidr| cidr == ANYWHERE))
    {
        errors.push(
            Diagnostic::error(
                "Nodes of spot and autoscaling pools cannot reach a restricted Kubernetes API",
            )
            .detail(format!(
                "In a public region, each node needs a firewall rule for its public address, \
                 but these nodes start between applies. Allow `{ANYWHERE}`, or use a region \
                 with `topology = \"private\"`."
            ))
            .at(path!("kubernetes_api_allowed_cidrs")),
        );
    }
    for group in changed_groups(prior, plan)
        .values()
        .filter(|group| !group.other_types.is_empty())
    {
        let zones = if group.node.zones.is_empty() {
            region_zones(cx, connection, region_id)
                .await?
                .unwrap_or_default()
        } else {
            group.node.zones.clone()
        };
        check_instance_types(cx, connection.cloud.as_ref(), group, &zones, errors).await?;
    }
    Ok(())
}

/// Returns whether a cluster has groups whose nodes get the instance profile that the provider has
/// created.
fn groups_use_managed_profile(model: &ClusterModel) -> bool {
    let has_managed_profile =
        model.has_integration() && model.setting(Setting::WorkerIdentity).is_null();
    has_managed_profile && desired_groups(model).is_some_and(|groups| !groups.is_empty())
}

/// Checks that all instance types exist in the zones of the pool and can boot the same image. Warns
/// if the autoscaler would misjudge their size.
async fn check_instance_types(
    cx: &PlanContext<ProviderData>,
    cloud: &dyn Cloud,
    group: &DesiredGroup,
    zones: &[String],
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let attribute = group
        .node
        .config_path()
        .attribute("spot")
        .attribute("instance_types");
    let mut types = Vec::new();
    for name in group.machine_types(cloud.cloud_region().provider_type) {
        let failed = |error| {
            diagnostics::read_error(&format!("Cannot look up machine type `{name}`"), &error)
                .at(attribute.clone())
        };
        let machine_type = cloud.machine_type(&name).await.map_err(failed)?;
        types.push((name, machine_type));
    }
    // Another check refuses a wrong `machine_type`.
    let [(_, Some(first)), others @ ..] = types.as_slice() else {
        return Ok(());
    };
    for (name, other) in others {
        let refused = |summary: String| {
            Diagnostic::error(summary)
                .detail("Remove it from `instance_types`.")
                .at(attribute.clone())
        };
        match other {
            None => errors.push(refused(format!(
                "Instance type `{name}` does not exist in `{}`",
                cloud.cloud_region()
            ))),
            Some(other) if other.architecture != first.architecture => {
                errors.push(refused(format!(
                    "Instance type `{name}` is for `{}`, but `machine_type` is for `{}`",
                    other.architecture, first.architecture
                )));
            }
            Some(other) => {
                errors.extend(
                    unavailable_in_zones(first, other, zones)
                        .map(|error| error.at(attribute.clone())),
                );
                let has_less_memory =
                    other.memory_mib * 1000 < first.memory_mib * (1000 - MEMORY_TOLERANCE);
                if group.is_autoscaled && (other.vcpus < first.vcpus || has_less_memory) {
                    cx.warn(
                        Diagnostic::warning(format!(
                            "Instance type `{name}` is smaller than `{}`",
                            first.name
                        ))
                        .detail(
                            "The cluster autoscaler assumes that all nodes have the size of \
                             `machine_type`, so it may add nodes that are too small for a \
                             pod. Use types with the same vCPUs and memory.",
                        )
                        .at(attribute.clone()),
                    );
                }
            }
        }
    }
    Ok(())
}

/// Returns the error for an instance type that a group could not launch. A pool has a group in each
/// of its zones that offers `machine_type`.
fn unavailable_in_zones(
    machine_type: &MachineType,
    other: &MachineType,
    zones: &[String],
) -> Option<Diagnostic> {
    let missing = zones
        .iter()
        .filter(|zone| machine_type.zones.contains(zone) && !other.zones.contains(zone));
    let missing: Vec<String> = missing.map(|zone| format!("`{zone}`")).collect();
    (!missing.is_empty()).then(|| {
        Diagnostic::error(format!(
            "Instance type `{}` is not available in {}",
            other.name,
            missing.join(", ")
        ))
        .detail(
            "Remove it from `instance_types`, or set `zones` to zones that offer all types \
             of the pool.",
        )
    })
}

/// Checks that the labels and taints of each autoscaling pool fit into the tags that the autoscaler
/// reads.
pub(super) fn check_node_templates(
    cloud: &dyn Cloud,
    plan: &ClusterModel,
    configs: &ConfigGenerator<'_>,
    errors: &mut Diagnostics,
) {
    let user_tags = plan.tags_all.known().map_or(0, BTreeMap::len);
    for (name, group) in desired_groups(plan)
        .iter()
        .flatten()
        .filter(|(_, group)| group.is_autoscaled)
    {
        // Another check reports an invalid config.
        let Ok(template) = node_template(configs, &group.node) else {
            continue;
        };
        if let Some(api) = cloud.groups()
            && let Err(problem) = api.check_node_template(&template, user_tags)
        {
            errors.push(
                Diagnostic::error(format!(
                    "The labels and taints of pool `{name}` do not fit into tags"
                ))
                .detail(format!(
                    "The cluster autoscaler reads them from the tags of the pool's groups. \
                     {problem}"
                ))
                .at(group.node.config_path().attribute("labels")),
            );
        }
    }
}

/// Warns about new limits, and about nodes that the cloud replaces by itself. The steps show
/// neither.
pub(super) fn warn_about_groups(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    plan: &ClusterModel,
) {
    let (Some(before), Some(after), Some(cluster)) = (
        desired_groups(prior),
        desired_groups(plan),
        plan.name.as_str(),
    ) else {
        return;
    };
    let on_demand_base = |group: &DesiredGroup| group.spot.as_ref().map(|spot| spot.on_demand_base);
    let mut lines = Vec::new();
    for (name, old, new) in after
        .iter()
        .filter_map(|(name, new)| Some((name, before.get(name)?, new)))
    {
        if old.size != new.size && new.is_autoscaled {
            lines.push(format!(
                "- Resize pool {name} to {} to {} nodes",
                new.size.min, new.size.max
            ));
        }
        if on_demand_base(old) != on_demand_base(new) {
            lines.push(format!(
                "- Change the share of Spot Instances in pool {name} (the cloud replaces nodes, \
                 and only the node termination handler drains them)"
            ));
        }
    }
    if !lines.is_empty() {
        let summary = format!("Spot and autoscaling pools of cluster `{cluster}` will change");
        cx.warn(Diagnostic::warning(summary).detail(lines.join("\n")));
    }
}
