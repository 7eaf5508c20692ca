//! Plans of `inferadb_cluster`.
//!
//! [`create`] and [`update`] plan the computed attributes, and then run the list in `checks`. Each
//! check reads the same `context`. `steps` asks the planner, `nodes` shows its result for each
//! node, `config_changes` for each setting, and `config_effects` what such a change loses or fails
//! to do. `listed_config`, `listed`, `erasures` and `machine_effects` are about machines
//! that the user lists.

mod addons;
mod addresses;
pub(super) mod adoption;
mod checks;
mod cloud;
mod cloud_id;
pub(super) mod config;
mod config_changes;
mod config_contract;
mod config_effects;
mod context;
pub(super) mod credentials;
mod disk_encryption;
mod disk_key;
pub(super) mod erasures;
mod etcd_snapshots;
pub(super) mod exposure;
mod extensions;
mod firewall;
mod groups;
mod host_firewall;
mod image_changes;
mod ingress_targets;
mod integration;
pub(super) mod keys;
mod kubernetes_upgrade;
mod limit;
pub(super) mod listed;
mod listed_config;
mod machine_configs;
mod machine_effects;
mod machine_types;
mod nodes;
mod pod_blocks;
mod pool_versions;
mod public_endpoint;
mod quota;
mod replacements;
mod rollout;
mod spent_entries;
mod steps;
mod talos_upgrade;
mod unstored_patches;
mod warnings;
mod zones;

use std::collections::BTreeMap;

use clouds::{ProviderType, ResourceKind};
use planner::Approval;
use provider_requests::Disruption;
use tf_provider::{Diagnostics, PlanContext, Value};

use self::config::check_update;
use self::context::Context;
use self::credentials::{plan_credentials, plan_new_credentials};
use self::extensions::plan_extensions;
use self::groups::warn_about_groups;
use self::kubernetes_upgrade::warn_about_addons;
use self::nodes::{new_node, unplanned_nodes};
use self::public_endpoint::{has_private_nodes, plan_public_endpoint};
use self::steps::check_new_steps;
use super::delete::replacement_key;
use crate::cluster::access::region_context::check_environment;
use crate::cluster::access::secrets;
use crate::cluster::model::{ClusterModel, Node, Rollout, parse_region_id};
use crate::cluster::spec::endpoints::client_endpoint;
use crate::cluster::spec::nodes::{DesiredNode, desired_nodes};
use crate::cluster::state::private::ClusterPrivate;
use crate::ownership::{self, ReplacementKey};
use crate::provider_data::ProviderData;

/// Plans a new cluster.
pub(super) async fn create(
    cx: &PlanContext<ProviderData>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<ReplacementKey, Diagnostics> {
    plan.status = ownership::READY.into();
    let mut errors = Diagnostics::new();
    let restored = (!plan.restore_from.is_null()).then(Value::unknown);
    let existing = super::adoption::config_contract(plan).or(restored);
    config_contract::plan_new(config, existing, plan, &mut errors);
    plan.drift = Value::Known(Vec::new());
    plan.rollout = Rollout::empty(&Value::Null).into();
    plan.tags_all = cx.provider_data.tags_all(&plan.tags);
    plan.environment = cx.provider_data.environment().clone();
    plan.unstored_patches = unstored_patches::planned(plan);
    plan_new_credentials(plan);
    let region_id = plan
        .region_id
        .is_known()
        .then(|| parse_region_id(&plan.region_id))
        .transpose()?;
    let cloud = region_id.as_ref().map(|it| it.cloud_region.provider_type);
    plan_extensions(cx, cloud, None, config, plan).await?;
    let nodes = desired_nodes(plan);
    let (mut is_private, mut connection) = (false, None);
    if let Some(region_id) = &region_id {
        let cloud_region = &region_id.cloud_region;
        plan.provider_type = cloud_region.provider_type.as_str().into();
        plan.provider_region = cloud_region.provider_region.as_str().into();
        keys::plan_location(cloud_region.provider_type, config, plan);
        integration::plan_new(region_id, config, plan, &mut errors);
        is_private = plan_public_endpoint(cx, region_id, config, plan, &mut errors).await?;
        check_environment(&cx.provider_data, region_id)?;
        // `id` stays unknown, so that ephemeral resources and data sources that refer to it wait
        // until the cluster exists.
        if let Some(id) = plan.configured_id() {
            cx.provider_data
                .planned
                .add_create(ResourceKind::Cluster, &id)?;
        }
        connection = cx.provider_data.connection_if_known(cloud_region).await?;
    }
    if let Some(connection) = &connection {
        plan.account_id = connection.account_id.as_str().into();
        etcd_snapshots::plan_restore(cx, config, plan, &mut errors).await;
    }
    errors.extend(secrets::check_generation_of_user(plan).err());
    plan.nodes = nodes.as_ref().map_or_else(
        || unplanned_nodes(plan),
        |nodes| new_nodes(cloud, plan, nodes).into(),
    );
    let context = Context {
        cx,
        prior: None,
        config,
        plan,
        region_id: region_id.as_ref(),
        connection: connection.as_ref(),
        nodes: nodes.as_ref(),
        is_private,
        secrets: None,
    };
    Box::pin(checks::run(context, errors)).await?;
    Box::pin(adoption::plan_adoption(cx, plan)).await?;
    Box::pin(check_new_steps(cx, plan)).await?;
    Ok(replacement_key(plan))
}

fn new_nodes(
    cloud: Option<ProviderType>,
    plan: &ClusterModel,
    nodes: &BTreeMap<String, DesiredNode>,
) -> BTreeMap<String, Value<Node>> {
    let entry = |(name, node): (&String, &DesiredNode)| {
        let machine_type =
            cloud.map(|it| it.descriptor().machine_type(&node.machine_type).to_owned());
        (
            name.clone(),
            new_node(plan, node, machine_type.as_ref()).into(),
        )
    };
    nodes.iter().map(entry).collect()
}

/// Plans the update or the replacement of a cluster.
pub(super) async fn update(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    prior: &ClusterModel,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<Option<Approval>, Diagnostics> {
    plan.status = ownership::READY.into();
    plan.tags_all = cx.provider_data.tags_all(&plan.tags);
    let is_moved = plan.name != prior.name || plan.region_id != prior.region_id;
    if prior.was_imported_without_control_plane() && !is_moved {
        super::without_control_plane::plan(cx, prior, plan);
        return Ok(None);
    }
    let is_replaced =
        is_moved || plan.pod_cidr != prior.pod_cidr || plan.service_cidr != prior.service_cidr;
    if is_replaced {
        // No update follows, so the other clusters must not wait for one.
        cx.provider_data.gate.cancel(prior.id.require("id")?);
        // `read` does this too, but Terraform does not call it with `-refresh=false`.
        cx.provider_data
            .planned
            .add_state(prior.ownership_id.require("ownership_id")?);
        super::delete::check_protection(prior)?;
        super::cluster_hold::check_plan(cx, private, prior)?;
        limit::check_limit(
            cx,
            plan,
            Disruption::Replace,
            "The plan replaces the whole cluster.",
        )?;
        cx.provider_data.destructions.add_replacement(
            ResourceKind::Cluster,
            prior.id.require("id")?,
            plan.configured_id(),
        )?;
        super::volumes::warn_before_destroy(cx, prior).await;
        // Terraform then plans the create.
        return Ok(None);
    }
    plan.drift = super::copies::remaining_drift(&prior.drift);
    plan_endpoints(prior, plan);
    let nodes = desired_nodes(plan);
    let region_id = parse_region_id(&plan.region_id)?;
    let cloud = region_id.cloud_region.provider_type;
    let expiring = private.map_or_default(|private| private.expiring.clone());
    plan_credentials(cloud, prior, &expiring, plan, nodes.as_ref());
    check_update(prior, plan, cloud)?;
    plan_extensions(cx, Some(cloud), Some(prior), config, plan).await?;
    warn_about_addons(cx, prior, plan);
    disk_key::warn_about_change(cx, prior, plan);
    etcd_snapshots::warn_about_restore(cx, prior, plan).await;
    let mut errors = Diagnostics::new();
    keys::warn_about_move(cx, prior, plan);
    if let Some(keyring) = private
        .filter(|it| !it.is_assumed)
        .and_then(|it| it.keyring.as_ref())
    {
        errors.extend(secrets::check_those_of_user(plan, keyring).err());
    }
    let secrets = private.and_then(ClusterPrivate::bundle);
    integration::plan_existing(cx, &region_id, secrets, (prior, config), plan, &mut errors);
    let connection = cx
        .provider_data
        .connection_if_known(&region_id.cloud_region)
        .await?;
    let context = Context {
        cx,
        prior: Some(prior),
        config,
        plan,
        region_id: Some(&region_id),
        connection: connection.as_ref(),
        nodes: nodes.as_ref(),
        is_private: has_private_nodes(prior),
        secrets,
    };
    Box::pin(checks::run(context, errors)).await?;
    exposure::warn(context, private.is_some_and(|private| !private.is_assumed)).await;
    warn_about_groups(cx, prior, plan);
    Box::pin(unstored_patches::plan_update(
        cx,
        private,
        (prior, config),
        plan,
    ))
    .await
}

/// Plans unknown endpoints if the API load balancer is missing, because a new one gets another
/// address.
fn plan_endpoints(prior: &ClusterModel, plan: &mut ClusterModel) {
    if prior.load_balancer_endpoint.is_null() {
        plan.load_balancer_endpoint = Value::unknown();
        plan.internal_endpoint = Value::unknown();
        plan.talos_endpoint = Value::unknown();
    }
    plan.endpoint = client_endpoint(plan);
}
