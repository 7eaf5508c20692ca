//! Plans of `inferadb_cluster`.
//!
//! `config`, `talos_upgrade`, `kubernetes_upgrade` and `ingress_targets` have the checks that need only the configuration and
//! the state, `addresses`, `cloud`, `firewall`, `machine_types`, `quota` and `volumes` those that read the cloud or the cluster,
//! and `machine_configs` those of the generated configs. `nodes` plans the changes to each node, `extensions` the schematic,
//! `public_endpoint` the kind of the API load balancer, `integration` the cloud integration, and `credentials` the changes to
//! `kubeconfig` and `talosconfig`. `groups` has the checks and warnings for spot and autoscaling pools. Checks pass while a value
//! that they need is unknown. Terraform repeats them when it is known.

mod addresses;
mod cloud;
mod config;
mod credentials;
mod disk_key;
mod etcd_snapshots;
mod extensions;
mod firewall;
mod groups;
mod ingress_targets;
mod integration;
mod kubernetes_upgrade;
mod lost_quorum;
mod machine_configs;
mod machine_types;
mod nodes;
mod public_endpoint;
mod quota;
mod replacements;
mod talos_upgrade;
mod volumes;

use std::collections::BTreeMap;

use clouds::ResourceKind;
use tf_provider::{Diagnostics, PlanContext, Value};

use self::addresses::warn_about_addresses;
use self::cloud::{check_ingress, check_new_cluster};
pub(super) use self::config::validate;
use self::config::{check_capabilities, check_overlap, check_tags, check_update};
pub(super) use self::credentials::expiring_credentials;
use self::credentials::{plan_credentials, plan_new_credentials};
use self::extensions::plan_extensions;
use self::firewall::check_firewall;
use self::groups::{check_groups, warn_about_groups, with_groups};
use self::ingress_targets::check_ingress_targets;
use self::integration::check_public_buckets;
pub(super) use self::kubernetes_upgrade::check_kubernetes_step;
use self::kubernetes_upgrade::{check_cloud, warn_about_addons};
use self::lost_quorum::LostQuorum;
pub(super) use self::lost_quorum::{control_plane_names, lost_control_plane, lost_quorum};
use self::machine_configs::check_configs;
use self::machine_types::check_machine_types;
use self::nodes::{new_node, plan_nodes};
use self::public_endpoint::{has_private_nodes, plan_public_endpoint};
use self::quota::warn_about_quota;
use self::volumes::check_volumes;
use super::desired::desired_nodes;
use super::machine_config::ConfigInput;
use super::model::ClusterModel;
use super::region_context::{check_environment, parse_region_id};
use super::repair::{instances, nodes_to_replace};
use super::secrets;
use super::state::ClusterPrivate;
use crate::ids::MemberId;
use crate::ownership::{self, ReplacementKey};
use crate::provider_data::ProviderData;

/// Returns the key of a cluster in a plan or in the state. Builds the ID from the attributes, because `id` can be unknown in a
/// plan.
pub(super) fn replacement_key(model: &ClusterModel) -> ReplacementKey {
    let text = |value: &Value<String>| value.as_str().unwrap_or_default().to_owned();
    ReplacementKey::new(
        &model.name.as_str().map(|name| format!("{}/{name}", text(&model.region_id))).unwrap_or_default(),
        [
            ("public_endpoint", model.public_endpoint.known().map(ToString::to_string).unwrap_or_default()),
            ("talos_version", model.canonical_talos_version().unwrap_or_default()),
            ("pod_cidr", text(&model.pod_cidr)),
            ("service_cidr", text(&model.service_cidr)),
        ],
    )
}

/// Plans a new cluster.
pub(super) async fn create(
    cx: &PlanContext<ProviderData>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<ReplacementKey, Diagnostics> {
    plan.status = ownership::READY.into();
    // A restored cluster keeps the contract of the old one.
    let contract = plan.canonical_talos_version().filter(|_| plan.restore_from.is_null());
    plan.config_contract = contract.map_or_else(Value::unknown, Value::from);
    plan.drift = Value::Known(Vec::new());
    plan.tags_all = cx.provider_data.tags_all(&plan.tags);
    plan.environment = cx.provider_data.environment().clone();
    plan_new_credentials(plan);
    let mut errors = Diagnostics::new();
    check_tags(plan, &mut errors);
    disk_key::check_region(plan, &mut errors);
    let cloud = parse_region_id(&plan.region_id).ok().map(|region_id| region_id.cloud_region.provider_type);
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
            machine_types.insert(name.clone(), cloud.descriptor().machine_type(&node.machine_type).to_owned());
        }
        let is_private = plan_public_endpoint(cx, &region_id, config, plan, &mut errors).await?;
        if let Some(planned) = &planned {
            check_firewall(cx, &region_id.cloud_region, None, plan, planned, is_private, &mut errors).await;
            check_ingress_targets(cx, cloud, None, plan, &with_groups(None, plan, planned));
        }
        check_groups(cx, None, plan, is_private, &mut errors).await?;
        check_environment(&cx.provider_data, &region_id)?;
        if let Some(name) = plan.name.as_str() {
            let id = MemberId { region: region_id.clone(), name: name.to_owned() };
            cx.provider_data.planned.add_create(ResourceKind::Cluster, &id.to_string())?;
            // `id` stays unknown, so that ephemeral resources and data sources that refer to it wait until the cluster exists.
        }
        check_ingress(cx, &region_id, &Value::Null, plan).await?;
        if let Some(network) = cx.provider_data.planned.network(&region_id) {
            check_overlap(plan, Some(&network.to_string()), &mut errors);
        }
        if let Some(connection) = cx.provider_data.connection_if_known(&region_id.cloud_region).await? {
            plan.account_id = connection.account_id.as_str().into();
            check_new_cluster(cx, &connection, &region_id, plan, planned.as_ref(), &mut errors).await?;
            check_public_buckets(connection.cloud.as_ref(), config, plan, &mut errors).await;
            if let Some(planned) = &planned {
                warn_about_quota(cx, connection.cloud.as_ref(), None, plan, planned).await;
                warn_about_addresses(cx, connection.cloud.as_ref(), &region_id, None, plan, planned).await;
            }
            etcd_snapshots::check_store(connection.cloud.as_ref(), None, plan, &mut errors).await?;
            etcd_snapshots::plan_restore(connection.cloud.as_ref(), plan, &mut errors).await;
        }
    }
    plan.nodes = match &planned {
        None => Value::unknown(),
        Some(planned) => planned
            .iter()
            .map(|(name, node)| (name.clone(), new_node(plan, node, machine_types.get(name)).into()))
            .collect::<BTreeMap<_, _>>()
            .into(),
    };
    if let (Some(planned), Some(input)) = (&planned, ConfigInput::new(plan)) {
        let secrets = secrets::placeholder()?;
        Box::pin(check_configs(cx, plan, &input.with_secrets(&secrets), planned, &mut errors)).await?;
    }
    errors.into_result()?;
    Ok(replacement_key(plan))
}

/// Plans the update or the replacement of a cluster.
pub(super) async fn update(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    prior: &ClusterModel,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    plan.status = ownership::READY.into();
    plan.tags_all = cx.provider_data.tags_all(&plan.tags);
    let is_replaced = plan.name != prior.name
        || plan.region_id != prior.region_id
        || plan.pod_cidr != prior.pod_cidr
        || plan.service_cidr != prior.service_cidr;
    if is_replaced {
        // `read` does this too, but Terraform does not call it with `-refresh=false`.
        cx.provider_data.planned.add_state(prior.ownership_id.as_str().unwrap_or_default());
        super::delete::check_protection(prior)?;
        super::volumes::warn_before_destroy(cx, prior).await;
        // Terraform then plans the create.
        return Ok(());
    }
    plan.drift = super::copies::remaining_drift(&prior.drift);
    plan_endpoints(prior, plan);
    let planned = desired_nodes(plan);
    let region_id = parse_region_id(&plan.region_id)?;
    let cloud = region_id.cloud_region.provider_type;
    let observations = private.map(|private| private.observations.clone()).unwrap_or_default();
    plan_credentials(cloud, prior, &observations.expiring, plan, planned.as_ref());
    check_update(prior, plan, cloud)?;
    plan_extensions(cx, Some(cloud), Some(prior), config, plan).await?;
    warn_about_addons(cx, prior, plan);
    disk_key::warn_about_change(cx, prior, plan);
    etcd_snapshots::warn_about_restore(cx, prior, plan);
    let mut errors = Diagnostics::new();
    check_tags(plan, &mut errors);
    disk_key::check_region(plan, &mut errors);
    let secrets = private.and_then(|private| private.bundle.as_ref());
    integration::plan_existing(cx, &region_id, secrets, (prior, config), plan, &mut errors);
    check_overlap(plan, None, &mut errors);
    check_capabilities(config, cloud, &mut errors);
    check_ingress(cx, &region_id, &prior.ingress, plan).await?;
    let (Some(planned), Some(input)) = (planned, ConfigInput::new(plan)) else {
        // A value that the machine configs need is unknown, such as a version.
        plan.nodes = Value::unknown();
        return errors.into_result();
    };
    check_firewall(cx, &region_id.cloud_region, Some(prior), plan, &planned, has_private_nodes(prior), &mut errors).await;
    check_ingress_targets(cx, cloud, Some(prior), plan, &with_groups(None, plan, &planned));
    check_groups(cx, Some(prior), plan, has_private_nodes(prior), &mut errors).await?;
    let unhealthy = nodes_to_replace(plan, &planned, &instances(prior), &observations.unhealthy);
    if let Some(warning) = unhealthy.warning(prior.name.as_str().unwrap_or_default()) {
        cx.warn(warning);
    }
    let renews_talosconfig = planned.iter().any(|(name, node)| node.is_control_plane() && unhealthy.replace.contains(name));
    if renews_talosconfig && plan.talosconfig.is_known() {
        plan.talosconfig = Value::unknown();
    }
    if let Some(connection) = cx.provider_data.connection_if_known(&region_id.cloud_region).await? {
        check_machine_types(cx, &connection, &region_id, Some(prior), plan, &planned, &mut errors).await?;
        warn_about_quota(cx, connection.cloud.as_ref(), Some(prior), plan, &planned).await;
        warn_about_addresses(cx, connection.cloud.as_ref(), &region_id, Some(prior), plan, &planned).await;
        if !prior.has_integration() {
            check_public_buckets(connection.cloud.as_ref(), config, plan, &mut errors).await;
        }
        check_cloud(connection.cloud.as_ref(), prior, plan, &mut errors).await;
        etcd_snapshots::check_store(connection.cloud.as_ref(), Some(prior), plan, &mut errors).await?;
    }
    Box::pin(check_volumes(cx, prior, plan, &planned, secrets, &mut errors)).await?;
    if let Some(secrets) = secrets {
        check_configs(cx, plan, &input.with_secrets(secrets), &planned, &mut errors).await?;
    }
    errors.into_result()?;
    // The plan only warns, because Terraform also runs it before a destroy. The apply fails.
    if let Some(existing) = observations.without_quorum {
        let lost = LostQuorum::new(prior, existing);
        cx.warn(lost.warning());
        // To destroy the cluster, users must be able to disable its protection. Without changes to nodes, the apply does only
        // that.
        if prior.deletion_protection.known() == Some(&true) && plan.deletion_protection.known() == Some(&false) {
            plan.nodes = prior.nodes.clone();
            plan.drift = prior.drift.clone();
            plan.kubeconfig = prior.kubeconfig.clone();
            plan.talosconfig = prior.talosconfig.clone();
            return Ok(());
        }
    }
    warn_about_groups(cx, prior, plan, secrets);
    plan.nodes = plan_nodes(cx, private, prior, plan, &region_id, &planned, &unhealthy)?.into();
    Ok(())
}

/// Plans unknown endpoints if the API load balancer is missing, because a new one gets another address.
fn plan_endpoints(prior: &ClusterModel, plan: &mut ClusterModel) {
    if prior.endpoint.is_null() {
        plan.endpoint = Value::unknown();
        plan.internal_endpoint = Value::unknown();
        plan.talos_endpoint = Value::unknown();
    }
}
