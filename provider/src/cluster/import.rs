//! Imports an existing cluster: reads its state from the cloud and from its nodes.
//!
//! | module | content |
//! | --- | --- |
//! | `nodes` | the existing nodes and their machine configs |
//! | `attributes` | the attributes, except for patches and `nodes` |
//! | `extensions` | the system extensions |
//! | `groups` | spot and autoscaling pools |
//! | `integration` | `cloud_integration` and the attributes that depend on it |
//! | `patches` | finds `config_patches`, by comparing the machine configs with those that the attributes generate |
//! | `talosconfig` | reads the secrets through the Talos API if the cloud does not return user data |

mod attributes;
mod extensions;
mod groups;
mod integration;
mod nodes;
mod patches;
mod talosconfig;

use std::collections::BTreeMap;

use clouds::{AnchorResource, Cloud, Machine, MachineRole, ResourceKind};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use super::desired::{DesiredNode, desired_nodes};
use super::extensions::schematic_value;
use super::groups::desired_groups;
use super::machine_config::ConfigGenerator;
use super::model::ClusterModel;
use super::region_context::{RegionContext, parse_region_id};
use super::secrets;
use super::state::{ClusterPrivate, node_state};
use crate::diagnostics;
use crate::ids::MemberId;
use crate::ownership;
use crate::provider_data::ProviderData;
use nodes::ExistingNodes;
use patches::{Sample, is_same_config};

pub(super) async fn import(cx: &ReadContext<ProviderData>, id: &str) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    let id = MemberId::from_import(id).map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
    cx.provider_data.check_environment(&id.to_string(), &id.region.environment, "The import ID")?;
    let region_context = RegionContext::open(&cx.provider_data, &id.region.to_string().into()).await?;
    let cloud = region_context.cloud.as_ref();
    let summary = format!("Cannot import cluster `{id}`");
    let failed = |error: clouds::Error| Diagnostics::from(diagnostics::read_error(&summary, &error));

    let missing = || missing(&id, &region_context.account_id);
    let (anchor, ownership_id) = ownership::import(cloud, ResourceKind::Cluster, &region_context.scope(), &id.name)
        .await
        .map_err(failed)?
        .ok_or_else(missing)?;
    if !anchor.finished {
        return Err(unfinished(&id, &anchor));
    }
    let (cluster, machines) = tokio::try_join!(cloud.read_cluster(&anchor.id), cloud.machines(&anchor.id)).map_err(failed)?;
    let cluster = cluster.ok_or_else(missing)?;
    let details = cloud.import_details(&cluster, &region_context.region).await.map_err(failed)?;

    let bundle = read_secrets(cloud, &id, &machines).await?;
    let existing = nodes::read(cx, cloud, &bundle, &id, machines).await?;
    let mut model = attributes::read(cx, &region_context, &id, &cluster, &details, &bundle, &existing).await?;
    extensions::set(cx, &region_context, &mut model, &existing).await;
    model.ownership_id = ownership_id.0.into();
    model.deletion_protection = anchor.is_protected().into();
    let groups = groups::add_pools(&region_context, &anchor.id, &existing.version, &mut model).await?;
    set_patches(cx, &mut model, &bundle, &existing, &groups)?;
    set_nodes(&mut model, &bundle, &existing)?;
    Ok((model, ClusterPrivate::new(bundle)))
}

/// Reads the secrets from the user data of a control-plane node, or from a node with the credentials in `TALOSCONFIG`.
pub(super) async fn read_secrets(cloud: &dyn Cloud, id: &MemberId, machines: &[Machine]) -> Result<SecretsBundle, Diagnostics> {
    if !machines.iter().any(|machine| machine.role == MachineRole::ControlPlane) {
        return Err(Diagnostic::error(format!("Cluster `{id}` has no control-plane nodes"))
            .detail(
                "The provider reads the cluster's secrets from these nodes. If the creation of the cluster was interrupted, apply its \
                 configuration. If the nodes were deleted, replace the cluster with `terraform apply -replace=ADDRESS`. If no state \
                 manages the cluster, delete it in the cloud and create a new one.",
            )
            .into());
    }
    let from_cloud = secrets::read_back(cloud, machines).await;
    if let Ok(Some(bundle)) = from_cloud {
        return Ok(bundle);
    }
    if let Some(bundle) = talosconfig::read_secrets(machines).await? {
        return Ok(bundle);
    }
    let next_step = format!(
        "The cluster's secrets are required. Allow access to the user data of the control-plane nodes, or set the environment variable \
         `TALOSCONFIG` to a talosconfig of this cluster with the role `os:admin`. Someone who has access to the user data can create \
         it with `terraform-provider-inferadb talosconfig {id}`."
    );
    match from_cloud {
        Err(errors) => Err(errors
            .into_iter()
            .map(|error| {
                let detail = format!("{}\n\n{next_step}", error.detail_text());
                error.detail(detail)
            })
            .collect::<Vec<_>>()
            .into()),
        Ok(_) => Err(Diagnostic::error(format!("Cannot read the secrets of cluster `{id}`"))
            .detail(format!("The cloud returns no user data for its control-plane nodes.\n\n{next_step}"))
            .into()),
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
    let mut samples = Vec::new();
    for node in existing.samples() {
        let (Some(desired), Some(config)) = (planned.get(&node.name), &node.config) else { continue };
        let machine = &node.machine;
        let generated = configs.node_config(desired, &machine.zone, &machine.machine_type)?;
        samples.push(Sample { pool: &machine.pool, node: &node.name, generated, existing: config, is_live: node.is_live });
    }
    let desired_groups = desired_groups(model).unwrap_or_default();
    for groups::GroupSample { group, config } in groups {
        let Some(desired) = desired_groups.get(&group.pool) else { continue };
        let generated = configs.node_config(&desired.node, &group.zone, &desired.node.machine_type)?;
        samples.push(Sample { pool: &group.pool, node: &group.id, generated, existing: config, is_live: false });
    }
    let patches = patches::find(cx, &samples, &existing.version, bundle)?;
    model.config_patches = patches.cluster;
    if let Some(control_plane) = model.control_plane.known_mut() {
        control_plane.config_patches = patches.pools.get("").cloned().unwrap_or_else(patches::none);
    }
    for pool in model.worker_pool.known_mut().into_iter().flatten() {
        pool.config_patches = pool.name.as_str().and_then(|name| patches.pools.get(name).cloned()).unwrap_or_else(patches::none);
    }
    Ok(())
}

/// Sets `nodes`. The config of a node is null if it cannot be read, so that the next apply updates it.
fn set_nodes(model: &mut ClusterModel, bundle: &SecretsBundle, existing: &ExistingNodes) -> Result<(), Diagnostics> {
    let (configs, planned) = planned_configs(model, bundle)?;
    let mut nodes = BTreeMap::new();
    for node in &existing.nodes {
        let machine = &node.machine;
        let generated = match planned.get(&node.name) {
            Some(desired) => Some(configs.node_config(desired, &machine.zone, &machine.machine_type)?),
            None => None,
        };
        let config = match (&node.config, generated) {
            (Some(config), Some(generated)) if is_same_config(config, &generated, node.is_live, &existing.version) => {
                generated.fingerprint().into()
            }
            (Some(config), _) if node.is_live => config.fingerprint().into(),
            _ => Value::Null,
        };
        let version = node.version.as_deref().unwrap_or(&existing.version_text);
        let mut state = node_state(machine, version, "", 0);
        state.config = config;
        let cloud = parse_region_id(&model.region_id)?.cloud_region.provider_type;
        state.schematic_id = schematic_value(cloud, node.schematic.as_deref());
        nodes.insert(node.name.clone(), state.into());
    }
    model.nodes = nodes.into();
    Ok(())
}

type PlannedConfigs<'b> = (ConfigGenerator<'b>, BTreeMap<String, DesiredNode>);

fn planned_configs<'b>(model: &ClusterModel, bundle: &'b SecretsBundle) -> Result<PlannedConfigs<'b>, Diagnostics> {
    Ok((ConfigGenerator::new(model, bundle)?, desired_nodes(model).unwrap_or_default()))
}

pub(super) fn missing(id: &MemberId, account: &str) -> Diagnostics {
    Diagnostic::error(format!("Cluster `{id}` does not exist"))
        .detail(format!(
            "Account `{account}` has no resource in `{}` with the tags of cluster `{}` in region `{}`, environment `{}`.",
            id.region.cloud_region, id.name, id.region.name, id.region.environment,
        ))
        .into()
}

fn unfinished(id: &MemberId, anchor: &AnchorResource) -> Diagnostics {
    Diagnostic::error(format!("Cluster `{id}` is unfinished"))
        .detail(format!(
            "`{}` exists, but the creation of the cluster was interrupted. Do not import it. Apply its configuration, which resumes the \
             creation. To delete the cluster, destroy it after that.",
            anchor.id
        ))
        .into()
}
