//! Plans of `inferadb_cluster`.
//!
//! `config`, `talos_upgrade`, `kubernetes_upgrade` and `ingress_targets` have the checks that need
//! only the configuration and the state, `addresses`, `cloud`, `firewall`, `machine_types` and
//! `quota` those that read the cloud, and `machine_configs` those of the
//! generated configs. `steps` asks the planner, `nodes` shows its result for each node,
//! `config_changes` for each setting, `config_effects` what such a change loses or fails to do,
//! `extensions` the schematic, `public_endpoint` the kind of the API load balancer, `integration`
//! the cloud integration, and `credentials` the changes to `kubeconfig` and `talosconfig`. `groups`
//! has the checks and warnings for spot and autoscaling pools, and `listed_config`, `listed` and
//! `erasures` those for machines that the user lists. Checks pass while a value that they need is
//! unknown. Terraform repeats them when it is known.

mod addresses;
pub(super) mod adoption;
mod cloud;
mod cloud_id;
pub(super) mod config;
mod config_changes;
mod config_effects;
pub(super) mod credentials;
mod disk_encryption;
mod disk_key;
pub(super) mod erasures;
mod etcd_snapshots;
mod extensions;
mod firewall;
mod groups;
mod host_firewall;
mod ingress_targets;
mod integration;
pub(super) mod keys;
mod kubernetes_upgrade;
pub(super) mod listed;
mod listed_config;
mod machine_configs;
mod machine_types;
mod nodes;
mod pod_blocks;
mod pool_versions;
mod public_endpoint;
mod quota;
mod replacements;
mod rollout;
mod steps;
mod talos_upgrade;
mod unstored_patches;
mod warnings;
mod zones;

use std::collections::BTreeMap;

use clouds::ResourceKind;
use planner::Approval;
use tf_provider::{Diagnostics, PlanContext, Value};

use self::addresses::warn_about_addresses;
use self::cloud::check_new_cluster;
use self::config::{check_capabilities, check_overlap, check_tags, check_update};
use self::credentials::{plan_credentials, plan_new_credentials};
use self::extensions::plan_extensions;
use self::firewall::check_firewall;
use self::groups::{check_groups, warn_about_groups, with_groups};
use self::ingress_targets::{check_ingress_targets, note_ingress};
use self::integration::check_public_buckets;
use self::kubernetes_upgrade::{check_cloud, warn_about_addons};
use self::machine_configs::check_configs;
use self::machine_types::check_machine_types;
use self::nodes::new_node;
use self::public_endpoint::{has_private_nodes, plan_public_endpoint};
use self::quota::warn_about_quota;
use self::replacements::check_generations;
use self::steps::check_new_steps;
use super::delete::replacement_key;
use crate::cluster::access::region_context::check_environment;
use crate::cluster::access::secrets;
use crate::cluster::model::{ClusterModel, Rollout, parse_region_id};
use crate::cluster::spec::endpoints::client_endpoint;
use crate::cluster::spec::machine_config::ConfigInput;
use crate::cluster::spec::nodes::desired_nodes;
use crate::cluster::state::private::ClusterPrivate;
use crate::ids::MemberId;
use crate::ownership::{self, ReplacementKey};
use crate::provider_data::ProviderData;
use crate::safeguards::Disruption;

/// Plans a new cluster.
pub(super) async fn create(
    cx: &PlanContext<ProviderData>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<ReplacementKey, Diagnostics> {
    plan.status = ownership::READY.into();
    // A restored cluster keeps the contract of the old one.
    let contract = plan
        .canonical_talos_version()
        .filter(|_| plan.restore_from.is_null());
    plan.config_contract = super::adoption::config_contract(plan)
        .unwrap_or_else(|| contract.map_or_else(Value::unknown, Value::from));
    plan.drift = Value::Known(Vec::new());
    plan.rollout = Rollout::empty(&Value::Null).into();
    plan.tags_all = cx.provider_data.tags_all(&plan.tags);
    plan.environment = cx.provider_data.environment().clone();
    plan.unstored_patches = unstored_patches::planned(plan);
    plan_new_credentials(plan);
    let mut errors = Diagnostics::new();
    check_tags(plan, &mut errors);
    check_generations(plan, &mut errors);
    disk_key::check_region(plan, &mut errors);
    let cloud = parse_region_id(&plan.region_id)
        .ok()
        .map(|region_id| region_id.cloud_region.provider_type);
    plan_extensions(cx, cloud, None, config, plan).await?;
    let planned = desired_nodes(plan);
    let mut machine_types = BTreeMap::new();
    if plan.region_id.is_known() {
        let region_id = parse_region_id(&plan.region_id)?;
        let cloud = region_id.cloud_region.provider_type;
        plan.provider_type = cloud.as_str().into();
        plan.provider_region = region_id.cloud_region.provider_region.as_str().into();
        check_capabilities(config, cloud, &mut errors);
        integration::plan_new(&region_id, config, plan, &mut errors);
        for (name, node) in planned.iter().flatten() {
            machine_types.insert(
                name.clone(),
                cloud
                    .descriptor()
                    .machine_type(&node.machine_type)
                    .to_owned(),
            );
        }
        let is_private = plan_public_endpoint(cx, &region_id, config, plan, &mut errors).await?;
        if let Some(planned) = &planned {
            check_firewall(cx, &region_id, None, plan, planned, is_private, &mut errors).await;
            check_ingress_targets(cx, cloud, None, plan, &with_groups(None, plan, planned));
        }
        check_groups(cx, None, plan, is_private, &mut errors).await?;
        check_environment(&cx.provider_data, &region_id)?;
        if let Some(name) = plan.name.as_str() {
            let id = MemberId {
                region: region_id.clone(),
                name: name.to_owned(),
            };
            cx.provider_data
                .planned
                .add_create(ResourceKind::Cluster, &id.to_string())?;
            // `id` stays unknown, so that ephemeral resources and data sources that refer to it
            // wait until the cluster exists.
        }
        note_ingress(cx, &region_id, None, plan);
        if let Some(network) = cx.provider_data.planned.network(&region_id) {
            check_overlap(plan, Some(&network.to_string()), &mut errors);
        }
        if let Some(connection) = cx
            .provider_data
            .connection_if_known(&region_id.cloud_region)
            .await?
        {
            plan.account_id = connection.account_id.as_str().into();
            check_new_cluster(
                cx,
                &connection,
                &region_id,
                plan,
                planned.as_ref(),
                &mut errors,
            )
            .await?;
            check_public_buckets(connection.cloud.as_ref(), config, plan, &mut errors).await;
            errors.extend(
                cloud_id::check_cloud_id(cx, connection.cloud.as_ref(), &region_id, plan)
                    .await
                    .err(),
            );
            if let Some(planned) = &planned {
                warn_about_quota(
                    cx,
                    connection.cloud.as_ref(),
                    None,
                    plan,
                    planned,
                    is_private,
                )
                .await;
                warn_about_addresses(
                    cx,
                    connection.cloud.as_ref(),
                    &region_id,
                    None,
                    plan,
                    planned,
                )
                .await;
            }
            etcd_snapshots::check_store(&cx.provider_data, None, plan, &mut errors).await?;
            etcd_snapshots::plan_restore(cx, plan, &mut errors).await;
        }
    }
    errors.extend(secrets::check_generation_of_user(plan).err());
    pool_versions::check(None, plan, &mut errors);
    plan.nodes = match &planned {
        None => Value::unknown(),
        Some(planned) => planned
            .iter()
            .map(|(name, node)| {
                (
                    name.clone(),
                    new_node(plan, node, machine_types.get(name)).into(),
                )
            })
            .collect::<BTreeMap<_, _>>()
            .into(),
    };
    if let (Some(planned), Some(input)) = (&planned, ConfigInput::new(plan)) {
        let secrets = secrets::placeholder()?;
        Box::pin(check_configs(
            cx,
            None,
            plan,
            &input.with_secrets(&secrets),
            planned,
            &mut errors,
        ))
        .await?;
    }
    errors.into_result()?;
    Box::pin(adoption::plan_adoption(cx, plan)).await?;
    Box::pin(check_new_steps(cx, plan)).await?;
    Ok(replacement_key(plan))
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
        // `read` does this too, but Terraform does not call it with `-refresh=false`.
        cx.provider_data
            .planned
            .add_state(prior.ownership_id.require("ownership_id")?);
        super::delete::check_protection(prior)?;
        rollout::check_limit(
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
    let planned = desired_nodes(plan);
    let region_id = parse_region_id(&plan.region_id)?;
    let cloud = region_id.cloud_region.provider_type;
    let expiring = private
        .map(|private| private.expiring.clone())
        .unwrap_or_default();
    plan_credentials(cloud, prior, &expiring, plan, planned.as_ref());
    check_update(prior, plan, cloud)?;
    plan_extensions(cx, Some(cloud), Some(prior), config, plan).await?;
    warn_about_addons(cx, prior, plan);
    disk_key::warn_about_change(cx, prior, plan);
    etcd_snapshots::warn_about_restore(cx, prior, plan).await;
    let mut errors = Diagnostics::new();
    check_tags(plan, &mut errors);
    check_generations(plan, &mut errors);
    disk_key::check_region(plan, &mut errors);
    keys::warn_about_move(cx, prior, plan);
    if let Some(keyring) = private
        .filter(|it| !it.is_assumed)
        .and_then(|it| it.keyring.as_ref())
    {
        errors.extend(secrets::check_those_of_user(plan, keyring).err());
    }
    let secrets = private.and_then(ClusterPrivate::bundle);
    integration::plan_existing(cx, &region_id, secrets, (prior, config), plan, &mut errors);
    check_overlap(plan, None, &mut errors);
    check_capabilities(config, cloud, &mut errors);
    note_ingress(cx, &region_id, Some(prior), plan);
    let (Some(planned), Some(input)) = (planned, ConfigInput::new(plan)) else {
        // A value that the machine configs need is unknown, such as a version.
        errors.into_result()?;
        return Box::pin(unstored_patches::plan_update(
            cx,
            private,
            (prior, config),
            plan,
        ))
        .await;
    };
    check_firewall(
        cx,
        &region_id,
        Some(prior),
        plan,
        &planned,
        has_private_nodes(prior),
        &mut errors,
    )
    .await;
    check_ingress_targets(
        cx,
        cloud,
        Some(prior),
        plan,
        &with_groups(None, plan, &planned),
    );
    check_groups(cx, Some(prior), plan, has_private_nodes(prior), &mut errors).await?;
    if let Some(connection) = cx
        .provider_data
        .connection_if_known(&region_id.cloud_region)
        .await?
    {
        check_machine_types(
            cx,
            &connection,
            &region_id,
            Some(prior),
            plan,
            &planned,
            &mut errors,
        )
        .await?;
        warn_about_quota(
            cx,
            connection.cloud.as_ref(),
            Some(prior),
            plan,
            &planned,
            has_private_nodes(prior),
        )
        .await;
        warn_about_addresses(
            cx,
            connection.cloud.as_ref(),
            &region_id,
            Some(prior),
            plan,
            &planned,
        )
        .await;
        if !prior.has_integration() {
            check_public_buckets(connection.cloud.as_ref(), config, plan, &mut errors).await;
            errors.extend(
                cloud_id::check_cloud_id(cx, connection.cloud.as_ref(), &region_id, plan)
                    .await
                    .err(),
            );
        }
        check_cloud(connection.cloud.as_ref(), prior, plan, &mut errors).await;
        etcd_snapshots::check_store(&cx.provider_data, Some(prior), plan, &mut errors).await?;
    }
    pool_versions::check(Some(prior), plan, &mut errors);
    if let Some(secrets) = secrets {
        check_configs(
            cx,
            Some(prior),
            plan,
            &input.with_secrets(secrets),
            &planned,
            &mut errors,
        )
        .await?;
    }
    errors.into_result()?;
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
