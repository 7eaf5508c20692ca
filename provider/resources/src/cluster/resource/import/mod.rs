//! Imports an existing cluster: reads its state from the cloud and from its nodes.
//!
//! | module | content |
//! | --- | --- |
//! | `nodes` | the existing nodes and their machine configs |
//! | `attributes` | the attributes, except for patches and `nodes` |
//! | `extensions` | the system extensions |
//! | `groups` | spot and autoscaling pools |
//! | `pool_versions` | the versions and extensions of single pools |
//! | `integration` | `cloud_integration` and the attributes that depend on it |
//! | `patches` | finds `config_patches`, by comparing the machine configs with those that the attributes generate |

mod attributes;
mod extensions;
mod groups;
mod integration;
mod nodes;
mod patches;
mod pool_versions;

use std::collections::BTreeMap;

use clouds::{AnchorResource, ResourceKind};
use nodes::ExistingNodes;
use patches::{Sample, is_same_config};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use super::without_control_plane;
use crate::cluster::access::existing::{has_control_plane, missing_cluster, read_keyring};
use crate::cluster::access::hostname;
use crate::cluster::access::machines::{GENERATION_TAG, generation_in};
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::access::secret_store;
use crate::cluster::model::{ClusterModel, node_state, parse_region_id};
use crate::cluster::spec::endpoints::client_endpoint;
use crate::cluster::spec::extensions::schematic_value;
use crate::cluster::spec::groups::desired_groups;
use crate::cluster::spec::machine_config::ConfigGenerator;
use crate::cluster::spec::nodes::{DesiredNode, desired_nodes};
use crate::cluster::state::private::ClusterPrivate;
use crate::ids::MemberId;
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

pub(super) async fn import(
    cx: &ReadContext<ProviderData>,
    id: &str,
) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    let id = MemberId::parse(id)
        .map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
    cx.provider_data
        .check_environment(&id.to_string(), &id.region.environment, "The import ID")?;
    let region_context = RegionContext::open(&cx.provider_data, id.region.clone()).await?;
    let cloud = region_context.cloud.as_ref();
    let summary = format!("Cannot import cluster `{id}`");
    let failed =
        |error: clouds::Error| Diagnostics::from(diagnostics::read_error(&summary, &error));

    let missing = || missing_cluster(&id, &region_context.account_id);
    let (anchor, ownership_id) = ownership::import(
        cloud,
        ResourceKind::Cluster,
        &region_context.scope(),
        &id.name,
    )
    .await
    .map_err(failed)?
    .ok_or_else(missing)?;
    if !anchor.finished {
        return Err(unfinished(&id, &anchor));
    }
    let (cluster, machines) =
        tokio::try_join!(cloud.read_cluster(&anchor.id), cloud.machines(&anchor.id))
            .map_err(failed)?;
    let cluster = cluster.ok_or_else(missing)?;
    let details = cloud
        .import_details(&cluster, &region_context.region)
        .await
        .map_err(failed)?;

    let mut model = attributes::of_cloud(cx, &region_context, &id, &cluster, &details);
    model.ownership_id = ownership_id.0.into();
    model.secrets_in_state = (!secret_store::is_used(&anchor)).into();
    model.deletion_protection = anchor.is_protected().into();
    if !has_control_plane(&machines) {
        let integration = cluster.integration.as_ref();
        model.cloud_cluster_id = integration.map(|it| it.cluster_id.clone()).into();
        cx.warn(without_control_plane::explain(
            &id.name,
            Diagnostic::warning,
        ));
        return Ok((model, ClusterPrivate::default()));
    }

    let keyring = read_keyring(cloud, &id, &anchor, &machines).await?;
    let bundle = &keyring.bundle;
    let generations = machines.iter().map(|machine| {
        (
            machine.name(),
            i64::from(generation_in(&machine.tags, GENERATION_TAG)),
        )
    });
    let generations: BTreeMap<_, _> = generations
        .filter(|(_, number)| *number > 0)
        .map(|(name, number)| (name, number.into()))
        .collect();
    let existing = nodes::read(cx, cloud, bundle, &id, machines).await?;
    attributes::add_those_of_nodes(
        cx,
        &region_context,
        &id,
        (&cluster, &details),
        bundle,
        &existing,
        &mut model,
    )
    .await?;
    extensions::set(cx, &region_context, &mut model, &existing).await;
    model.ca_generation = i64::from(keyring.generation).into();
    model.node_generations = (!generations.is_empty()).then_some(generations).into();
    set_hostname(&mut model, &anchor);
    let groups =
        groups::add_pools(&region_context, &anchor.id, &existing.version, &mut model).await?;
    pool_versions::set(&region_context, &mut model, &existing, &groups).await;
    set_patches(cx, &mut model, bundle, &existing, &groups)?;
    set_nodes(&mut model, bundle, &existing)?;
    Ok((
        model,
        ClusterPrivate {
            is_imported: true,
            ..ClusterPrivate::new(keyring)
        },
    ))
}

fn set_hostname(model: &mut ClusterModel, anchor: &AnchorResource) {
    model.api_hostname = hostname::read(anchor).map(str::to_owned).into();
    model.endpoint = client_endpoint(model);
    if let Some(names) = model.cert_sans.known_mut() {
        names.retain(|name| *name != model.api_hostname);
    }
}

/// Sets `config_patches` of the cluster, the control plane and the pools.
fn set_patches(
    cx: &ReadContext<ProviderData>,
    model: &mut ClusterModel,
    bundle: &SecretsBundle,
    existing: &ExistingNodes,
    groups: &[groups::GroupSample],
) -> Result<(), Diagnostics> {
    let (configs, planned) = planned_configs(model, bundle)?;
    let nodes = existing.samples();
    let nodes: Vec<_> = nodes
        .filter_map(|node| Some((node, configs.as_patched(node.config.clone()?))))
        .collect();
    let mut samples = Vec::new();
    for (node, config) in &nodes {
        let Some(desired) = planned.get(&node.name) else {
            continue;
        };
        let machine = &node.machine;
        let generated = configs.node_config(desired, &machine.zone, &machine.machine_type)?;
        samples.push(Sample {
            pool: &machine.pool,
            node: &node.name,
            generated: configs.as_patched(generated),
            existing: config,
            is_live: node.is_live,
        });
    }
    let desired_groups = desired_groups(model).unwrap_or_default();
    for groups::GroupSample { group, config } in groups {
        let Some(desired) = desired_groups.get(&group.pool) else {
            continue;
        };
        // With the annotations that the provider adds to templates.
        let node = DesiredNode {
            annotations: config.detect_inputs().annotations,
            ..desired.node.clone()
        };
        let generated = configs.node_config(&node, &group.zone, &node.machine_type)?;
        samples.push(Sample {
            pool: &group.pool,
            node: &group.id,
            generated,
            existing: config,
            is_live: false,
        });
    }
    let versions = model
        .pools()
        .filter_map(|(_, name, _)| model.talos_version_of(name));
    let newest = versions.fold(existing.version.clone(), Ord::max);
    let patches = patches::find(cx, &samples, &newest, bundle)?;
    model.add_unstored(patches.unstored);
    model.config_patches = patches.cluster;
    if let Some(control_plane) = model.control_plane.known_mut() {
        control_plane.config_patches = patches.pools.get("").cloned().unwrap_or_else(patches::none);
    }
    for pool in model.worker_pool.known_mut().into_iter().flatten() {
        pool.config_patches = pool
            .name
            .as_str()
            .and_then(|name| patches.pools.get(name).cloned())
            .unwrap_or_else(patches::none);
    }
    Ok(())
}

/// Sets `nodes`. The config of a node is null if it cannot be read, so that the next apply updates
/// it.
fn set_nodes(
    model: &mut ClusterModel,
    bundle: &SecretsBundle,
    existing: &ExistingNodes,
) -> Result<(), Diagnostics> {
    let (configs, planned) = planned_configs(model, bundle)?;
    let mut nodes = BTreeMap::new();
    for node in &existing.nodes {
        let machine = &node.machine;
        let generated = match planned.get(&node.name) {
            Some(desired) => {
                Some(configs.node_config(desired, &machine.zone, &machine.machine_type)?)
            }
            None => None,
        };
        let config = match (&node.config, generated) {
            (Some(config), Some(generated))
                if is_same_config(config, &generated, node.is_live, &existing.version) =>
            {
                generated.fingerprint().into()
            }
            (Some(config), _) if node.is_live => config.fingerprint().into(),
            _ => Value::Null,
        };
        let version = node.version.as_deref().unwrap_or(&existing.version_text);
        let mut state = node_state(machine, version);
        state.config = config;
        let cloud = parse_region_id(&model.region_id)?
            .cloud_region
            .provider_type;
        state.schematic_id = schematic_value(cloud, node.schematic.as_deref());
        nodes.insert(node.name.clone(), state.into());
    }
    model.nodes = nodes.into();
    Ok(())
}

type PlannedConfigs<'b> = (ConfigGenerator<'b>, BTreeMap<String, DesiredNode>);

fn planned_configs<'b>(
    model: &ClusterModel,
    bundle: &'b SecretsBundle,
) -> Result<PlannedConfigs<'b>, Diagnostics> {
    Ok((
        ConfigGenerator::new(model, bundle)?,
        desired_nodes(model).unwrap_or_default(),
    ))
}

fn unfinished(id: &MemberId, anchor: &AnchorResource) -> Diagnostics {
    Diagnostic::error(format!("Cluster `{id}` is unfinished"))
        .detail(format!(
            "`{}` exists, but the creation of the cluster was interrupted. Do not import it. \
             Apply its configuration, which resumes the creation. To delete the cluster, destroy \
             it after that.",
            anchor.id
        ))
        .into()
}
