//! Updates a cluster in place.

use clouds::{AnchorTag, ClusterState, OwnershipId};
use tf_provider::{ApplyContext, Diagnostic, Diagnostics};

use super::bootstrap::{rejoin_learners, wait_for_voters};
use super::change_disks::change_disks;
use super::cluster_context::ClusterContext;
use super::copies::select_nodes;
use super::create::{cluster_spec, final_state, modified_by_another_run};
use super::desired::require_desired_nodes;
use super::enable_integration::enable_integration;
use super::groups::apply_groups;
use super::machine_config::ConfigGenerator;
use super::model::ClusterModel;
use super::plan::lost_quorum;
use super::region_context::{RegionContext, parse_region_id};
use super::repair::delete_unhealthy;
use super::replace_nodes::{finish_replacements, replace_nodes};
use super::scale::scale;
use super::shrink_control_plane::shrink_control_plane;
use super::state::{ClusterPrivate, StateRecorder};
use super::taints::update_taints;
use super::upgrade_kubernetes::{precedes_talos, upgrade_kubernetes};
use super::upgrade_talos::upgrade_talos;
use super::{ClusterResource, etcd_snapshots, lost_machines, rolling_update, secrets, token_issuer};
use crate::deletion_protection;
use crate::diagnostics;
use crate::ownership;

/// Updates the firewall and the load balancer, and replaces lost nodes. Then updates the existing nodes, creates additional
/// workers, and deletes surplus ones last.
pub(super) async fn update(
    cx: &ApplyContext<ClusterResource>,
    private: Option<ClusterPrivate>,
    prior: ClusterModel,
    mut plan: ClusterModel,
) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    let secrets = private.as_ref().and_then(|private| private.bundle.as_ref());
    etcd_snapshots::change_bucket(&cx.provider_data, secrets, &prior, &plan).await?;
    // These settings do not concern the nodes. Users can change them even if etcd has lost its quorum.
    let with_planned_settings = ClusterModel {
        deletion_protection: plan.deletion_protection.clone(),
        delete_volumes: plan.delete_volumes.clone(),
        drain_timeout: plan.drain_timeout.clone(),
        timeouts: plan.timeouts.clone(),
        etcd_snapshots: plan.etcd_snapshots.clone(),
        restore_from: plan.restore_from.clone(),
        ..prior.clone()
    };
    if with_planned_settings == plan {
        update_protection(cx, &prior, &plan).await?;
        return Ok((plan, private.unwrap_or_default()));
    }
    let planned = require_desired_nodes(&plan)?;
    let region_id = parse_region_id(&plan.region_id)?;
    if let Some(lost) = lost_quorum(&cx.provider_data, &prior, &region_id, secrets).await? {
        return Err(lost.error().into());
    }
    let region_context = RegionContext::open(&cx.provider_data, &plan.region_id).await?;
    let name = plan.name.as_str().unwrap_or_default().to_owned();
    let cloud = region_context.cloud.as_ref();
    let summary = format!("Cannot update cluster `{name}`");
    let failed = |error: clouds::Error| Diagnostics::from(diagnostics::apply_error(&summary, &error));

    let ownership_id = OwnershipId(prior.ownership_id.as_str().unwrap_or_default().to_owned());
    let anchor = ownership::owned_cluster(cloud, &ownership_id.0, prior.security_group_id.as_str()).await.map_err(failed)?;
    let anchor = anchor.ok_or_else(|| modified_by_another_run(&name))?;
    deletion_protection::apply(cloud, &anchor, &plan.deletion_protection).await.map_err(failed)?;
    let (mut existing, spares) = select_nodes(cloud.machines(&anchor.id).await.map_err(failed)?, &prior);
    let bundle = match private.and_then(|private| private.bundle) {
        Some(bundle) => bundle,
        None => secrets::read_back(cloud, &existing).await?.ok_or_else(|| missing_secrets(&name))?,
    };

    // The state starts with the prior values. Each step records what it has changed.
    let recorder = StateRecorder::new(cx, prior.clone(), ClusterPrivate::new(bundle.clone()));
    let observer = |cluster: &ClusterState| recorder.set_cluster(cluster);
    let apply = clouds::ApplyContext::new(&ownership_id, Some(&anchor)).observed_by(&observer);
    let cluster = cloud.apply_cluster(&cluster_spec(&region_context, &plan)?, &apply).await.map_err(failed)?;
    recorder.update(|model, _| {
        model.kubernetes_api_allowed_cidrs = plan.kubernetes_api_allowed_cidrs.clone();
        model.talos_api_allowed_cidrs = plan.talos_api_allowed_cidrs.clone();
        model.tags = plan.tags.clone();
        model.tags_all = plan.tags_all.clone();
        model.drain_timeout = plan.drain_timeout.clone();
        model.delete_volumes = plan.delete_volumes.clone();
        model.control_plane_instance_profile = plan.control_plane_instance_profile.clone();
        model.worker_instance_profile = plan.worker_instance_profile.clone();
        model.permissions_boundary = plan.permissions_boundary.clone();
        model.disk_kms_key_arn = plan.disk_kms_key_arn.clone();
    });

    token_issuer::apply(&region_context, &cluster, &mut plan, &bundle).await?;

    // A new load balancer has another address than the one in the plan.
    let recorded = recorder.current().0;
    let plan = ClusterModel {
        endpoint: recorded.endpoint,
        internal_endpoint: recorded.internal_endpoint,
        talos_endpoint: recorded.talos_endpoint,
        ..plan
    };
    let configs = ConfigGenerator::new(&plan, &bundle)?;
    let cluster_context = ClusterContext {
        region_context: &region_context,
        cluster: &cluster,
        configs: &configs,
        recorder: &recorder,
        planned: &planned,
    };
    cluster_context.start_stopped(&plan, &mut existing, &spares).await?;
    let has_snapshot =
        Box::pin(etcd_snapshots::take_before_changes(&cluster_context, &prior, &plan, &existing, cx.deadline)).await?;
    let has_rejoined = Box::pin(rejoin_learners(&cluster_context, existing.iter().chain(&spares), cx.deadline)).await?;
    // New machines join with the Kubernetes version of the others, because no kubelet may be newer than an API server. The
    // upgrade follows.
    let running = if precedes_talos(&plan) { &plan } else { &prior };
    let joining = ClusterModel { kubernetes_version: running.kubernetes_version.clone(), ..plan.clone() };
    let joining_configs = ConfigGenerator::new(&joining, &bundle)?;
    let joining_context = ClusterContext { configs: &joining_configs, ..cluster_context };
    // Before any node is created, because a new API server issues tokens that the others have to accept.
    let all: Vec<_> = existing.iter().chain(&spares).cloned().collect();
    Box::pin(enable_integration(&joining_context, &plan, &all, cx.deadline)).await?;
    Box::pin(finish_replacements(&joining_context, &plan, &mut existing, spares, cx.deadline)).await?;
    Box::pin(delete_unhealthy(&cluster_context, &prior, &plan, &mut existing, cx.deadline)).await?;
    Box::pin(lost_machines::replace_control_plane(&joining_context, &prior, &plan, &mut existing, cx.deadline)).await?;
    // Before the updates, so that no node is updated only to be deleted.
    Box::pin(shrink_control_plane(&cluster_context, &plan, &mut existing, cx.deadline)).await?;
    if has_rejoined {
        Box::pin(wait_for_voters(&cluster_context, &existing, cx.deadline)).await?;
    }
    let grown_disks = Box::pin(change_disks(&cluster_context, &prior, &existing, cx.deadline)).await?;
    // The order in which the nodes never run an unsupported combination of versions.
    if precedes_talos(&plan) {
        Box::pin(upgrade_kubernetes(&cluster_context, &plan, &existing, cx.deadline)).await?;
    }
    Box::pin(lost_machines::replace_workers(&joining_context, &prior, &plan, &mut existing, cx.deadline)).await?;
    Box::pin(upgrade_talos(&cluster_context, &plan, &mut existing, cx.deadline)).await?;
    Box::pin(upgrade_kubernetes(&cluster_context, &plan, &existing, cx.deadline)).await?;
    Box::pin(rolling_update::update_configs(&cluster_context, &plan, &existing, &grown_disks, cx.deadline)).await?;
    // After the upgrades, so that no group launches a kubelet that is newer than an API server.
    let groups = Box::pin(apply_groups(&cluster_context, Some(&prior), &plan, cx.deadline)).await?;
    let machines = Box::pin(scale(&cluster_context, &prior, &plan, existing, cx.deadline)).await?;
    update_taints(&cluster_context, &prior, &plan, cx.deadline).await?;
    let machines = Box::pin(replace_nodes(&cluster_context, &plan, machines, cx.deadline)).await?;
    Box::pin(groups.finish(Some(&prior), &plan)).await?;
    lost_machines::delete_kubernetes_nodes(&cluster_context, &machines, cx.deadline).await?;
    cluster_context.delete_unused_images().await;
    if has_snapshot {
        Box::pin(etcd_snapshots::delete_old(&cluster_context, &plan)).await;
    }
    // Somebody may have removed the tag. Without it, another state could adopt the cluster.
    if !anchor.finished {
        cloud.tag_anchor(&anchor, &AnchorTag::Finished).await.map_err(failed)?;
    }
    recorder.finish_update(&plan);
    final_state(&recorder, &plan, &bundle)
}

/// Updates only the deletion protection.
async fn update_protection(
    cx: &ApplyContext<ClusterResource>,
    prior: &ClusterModel,
    plan: &ClusterModel,
) -> Result<(), Diagnostics> {
    if prior.deletion_protection == plan.deletion_protection {
        return Ok(());
    }
    let name = plan.name.as_str().unwrap_or_default();
    let summary = format!("Cannot update the deletion protection of cluster `{name}`");
    let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
    let region_id = parse_region_id(&prior.region_id)?;
    let id = prior.id.as_str().unwrap_or_default();
    let connection = cx.provider_data.connection_for(id, &region_id.cloud_region, &prior.environment, &prior.account_id).await?;
    let ownership_id = prior.ownership_id.as_str().unwrap_or_default();
    let anchor =
        ownership::owned_cluster(&*connection.cloud, ownership_id, prior.security_group_id.as_str()).await.map_err(failed)?;
    let anchor = &anchor.ok_or_else(|| modified_by_another_run(name))?;
    deletion_protection::apply(&*connection.cloud, anchor, &plan.deletion_protection).await.map_err(failed)?;
    Ok(())
}

fn missing_secrets(name: &str) -> Diagnostics {
    Diagnostic::error(format!("The state has no secrets of cluster `{name}`"))
        .detail(
            "They cannot be read from the user data of the control-plane nodes either. Nothing was changed. Restore a state file \
             that has them.",
        )
        .into()
}
