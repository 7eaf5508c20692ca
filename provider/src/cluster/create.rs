//! Creates a cluster, or resumes an interrupted creation.

use std::collections::BTreeMap;

use clouds::{AnchorResource, AnchorTag, Cloud, ClusterSpec, ClusterState, IntegrationSpec, OwnershipId, RegionState, Topology};
use ipnet::Ipv4Net;
use talos::secrets::SecretsBundle;
use talos::version::KubernetesVersion;
use tf_provider::{ApplyContext, Diagnostic, Diagnostics, Path, Value, path};

use super::bootstrap::{Creation, bootstrap};
use super::cluster_context::ClusterContext;
use super::desired::require_desired_nodes;
use super::groups::apply_groups;
use super::labels::update_labels;
use super::machine_config::ConfigGenerator;
use super::model::ClusterModel;
use super::provision::Keep;
use super::region_context::RegionContext;
use super::restore::{self, Restore};
use super::state::{ClusterPrivate, StateRecorder};
use super::{ClusterResource, credentials, etcd_snapshots, secrets, token_issuer};
use crate::cidr;
use crate::deletion_protection;
use crate::diagnostics;
use crate::firewall::allowed_cidrs;
use crate::ownership::{self, Decision};
use crate::values::string_map;

pub(super) async fn create(
    cx: &ApplyContext<ClusterResource>,
    plan: ClusterModel,
) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    let planned = require_desired_nodes(&plan)?;
    let region_context = RegionContext::open(&cx.provider_data, &plan.region_id).await?;
    check_network_overlap(&region_context, &plan)?;
    check_kubernetes(region_context.cloud.as_ref(), &plan).await?;
    let restore = Restore::open(region_context.cloud.as_ref(), &plan).await?;
    let mut plan = ClusterModel { config_contract: restore::config_contract(restore.as_ref(), &plan), ..plan };
    let name = plan.name.as_str().unwrap_or_default().to_owned();
    let cloud = region_context.cloud.as_ref();
    let summary = format!("Cannot create cluster `{name}`");
    let failed = |error: clouds::Error| Diagnostics::from(diagnostics::apply_error(&summary, &error));

    let anchors = ownership::clusters(cloud, &region_context.anchor).await.map_err(failed)?;
    let ownership_id = OwnershipId::random();
    let anchor = match ownership::decide(&anchors, &region_context.scope(), &name) {
        Decision::Finished(anchor) => {
            let import_id = region_context.cluster_id(&name).to_string();
            return Err(ownership::already_exists(anchor, &import_id).into());
        }
        Decision::New => None,
        Decision::Adopt { anchor, duplicates } => {
            ownership::adopt(cloud, anchor, &duplicates, &ownership_id).await?;
            Some(AnchorResource { ownership_id: Some(ownership_id.clone()), ..anchor.clone() })
        }
    };

    let recorder = StateRecorder::new(cx, initial_state(&region_context, &ownership_id, &plan), ClusterPrivate::default());
    if let Some(anchor) = &anchor {
        recorder.set_cluster(&ClusterState { anchor_id: anchor.id.clone(), ..ClusterState::default() });
    }
    let existing = match &anchor {
        Some(anchor) => cloud.machines(&anchor.id).await.map_err(failed)?,
        None => Vec::new(),
    };
    let creation = if existing.is_empty() { Creation::New } else { Creation::Resumed };
    let spec = cluster_spec(&region_context, &plan)?;
    let observer = |cluster: &ClusterState| recorder.set_cluster(cluster);
    let apply = clouds::ApplyContext::new(&ownership_id, anchor.as_ref()).observed_by(&observer);
    let apply_cluster = async { cloud.apply_cluster(&spec, &apply).await.map_err(failed) };
    let get_secrets = async {
        match restore::choose_secrets(secrets::read_back(cloud, &existing).await?, restore.as_ref(), &existing)? {
            Some(bundle) => Ok(bundle),
            None => secrets::generate().await,
        }
    };
    let (cluster, bundle) = tokio::try_join!(apply_cluster, get_secrets)?;
    recorder.update(|_, private| private.bundle = Some(bundle.clone()));

    // Before the nodes, because their configs have the URL. If the account does not allow it, no node is paid for.
    token_issuer::apply(&region_context, &cluster, &mut plan, &bundle).await?;
    recorder.update(|model, _| token_issuer::copy_attributes(&plan, model));

    let configs = ConfigGenerator::new(&recorder.current().0, &bundle)?;
    if let Some(settings) = plan.etcd_snapshots.known() {
        etcd_snapshots::store_secrets(cloud, settings, &recorder.current().0, &bundle).await?;
    }
    let cluster_context = ClusterContext {
        region_context: &region_context,
        cluster: &cluster,
        configs: &configs,
        recorder: &recorder,
        planned: &planned,
    };
    let machines = cluster_context.provision_machines(&plan, existing, Keep::Matching).await?;
    cluster_context.register_control_plane(&machines).await?;
    Box::pin(
        cluster_context.wait_for(&machines, bootstrap(&cluster_context, &machines, creation, restore.as_ref(), cx.deadline)),
    )
    .await?;
    if restore.is_some() {
        Box::pin(restore::clean_up(&cluster_context, &machines, cx.deadline)).await?;
    }
    update_labels(&cluster_context, &machines, None, cx.deadline).await?;
    cluster_context.register_workers(&plan, &machines, false).await?;
    let groups = Box::pin(apply_groups(&cluster_context, None, &plan, cx.deadline)).await?;
    Box::pin(groups.finish(None, &plan)).await?;
    // An interrupted creation may have left some, even if it has created no node.
    if anchor.is_some() {
        cluster_context.delete_unused_images().await;
    }

    let anchor = ownership::owned_cluster(cloud, &ownership_id.0, Some(&cluster.anchor_id)).await.map_err(failed)?;
    let anchor = &anchor.ok_or_else(|| modified_by_another_run(&name))?;
    let state = final_state(&recorder, &plan, &bundle)?;
    deletion_protection::apply(cloud, anchor, &plan.deletion_protection).await.map_err(failed)?;
    // Last, because the next apply can resume an unfinished cluster. A finished one that no state contains needs an import.
    cloud.tag_anchor(anchor, &AnchorTag::Finished).await.map_err(failed)?;
    Ok(state)
}

/// Returns the state before the first node exists.
fn initial_state(region_context: &RegionContext, ownership_id: &OwnershipId, plan: &ClusterModel) -> ClusterModel {
    ClusterModel {
        status: ownership::UNFINISHED.into(),
        ownership_id: ownership_id.0.as_str().into(),
        id: region_context.cluster_id(plan.name.as_str().unwrap_or_default()).to_string().into(),
        environment: region_context.region_id.environment.as_str().into(),
        account_id: region_context.account_id.as_str().into(),
        provider_type: region_context.region_id.cloud_region.provider_type.as_str().into(),
        provider_region: region_context.region_id.cloud_region.provider_region.as_str().into(),
        drift: Value::Known(Vec::new()),
        nodes: BTreeMap::new().into(),
        ..plan.clone()
    }
}

/// Returns the state of the finished cluster, with `kubeconfig` and `talosconfig`.
pub(super) fn final_state(
    recorder: &StateRecorder<'_>,
    plan: &ClusterModel,
    bundle: &SecretsBundle,
) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    let (mut model, private) = recorder.current();
    model.status = ownership::READY.into();
    if plan.credentials_in_state.known() == Some(&false) {
        model.kubeconfig = Value::Null;
        model.talosconfig = Value::Null;
    } else if !model.kubeconfig.is_known() || !model.talosconfig.is_known() {
        let (kubeconfig, talosconfig) = credentials::for_state(&model, bundle)?;
        // The plan can keep one of them.
        if !model.kubeconfig.is_known() {
            model.kubeconfig = kubeconfig.into();
        }
        if !model.talosconfig.is_known() {
            model.talosconfig = talosconfig.into();
        }
    }
    Ok((model, private))
}

/// Refuses CIDR blocks that overlap the region's network. The plan cannot check this if the network did not exist yet.
fn check_network_overlap(region_context: &RegionContext, plan: &ClusterModel) -> Result<(), Diagnostics> {
    let Some(network) = region_context.region.cidr.map(|cidr| cidr.to_string()) else { return Ok(()) };
    for (attribute, cidr_block) in [("pod_cidr", &plan.pod_cidr), ("service_cidr", &plan.service_cidr)] {
        let Some(cidr_block) = cidr_block.as_str() else { continue };
        cidr::check_disjoint(&[(&format!("`{attribute}`"), cidr_block), ("the region's network", &network)]).map_err(
            |problem| {
                Diagnostic::error("CIDR blocks overlap")
                    .detail(format!("{problem} Nothing was created."))
                    .at(Path::root().attribute(attribute))
            },
        )?;
    }
    Ok(())
}

/// Refuses a Kubernetes version that the cloud's machines cannot run.
pub(super) async fn check_kubernetes(cloud: &dyn Cloud, plan: &ClusterModel) -> Result<(), Diagnostic> {
    let version = plan.kubernetes_version.as_str().and_then(|text| KubernetesVersion::parse(text).ok());
    let Some(version) = version else { return Ok(()) };
    cloud.check_kubernetes(version.minor()).await.map_err(|error| {
        diagnostics::read_error(&format!("Nodes cannot run Kubernetes {version}"), &error).at(path!("kubernetes_version"))
    })
}

/// Returns the planned firewall, load balancer and integration as the `clouds` crate expects them.
pub(super) fn cluster_spec(region_context: &RegionContext, plan: &ClusterModel) -> Result<ClusterSpec, Diagnostics> {
    let cidrs = |attribute: &str, list: &Value<Vec<Value<String>>>| -> Result<Vec<Ipv4Net>, Diagnostics> {
        let parse = |text: &String| {
            cidr::parse(text).map_err(|problem| {
                Diagnostic::error(format!("Invalid `{attribute}`")).detail(problem).at(Path::root().attribute(attribute)).into()
            })
        };
        allowed_cidrs(list).unwrap_or_default().iter().map(parse).collect()
    };
    Ok(ClusterSpec {
        scope: region_context.scope(),
        name: plan.name.as_str().unwrap_or_default().to_owned(),
        region: region_context.region.clone(),
        public_api: has_public_api(&region_context.region, plan)?,
        kubernetes_api_allowed_cidrs: cidrs("kubernetes_api_allowed_cidrs", &plan.kubernetes_api_allowed_cidrs)?,
        talos_api_allowed_cidrs: cidrs("talos_api_allowed_cidrs", &plan.talos_api_allowed_cidrs)?,
        integration: plan.has_integration().then(|| IntegrationSpec {
            control_plane_profile: plan.control_plane_instance_profile.known().cloned(),
            worker_profile: plan.worker_instance_profile.known().cloned(),
            permissions_boundary: plan.permissions_boundary.known().cloned(),
        }),
        tags: string_map(&plan.tags_all).unwrap_or_default(),
    })
}

/// Returns whether the API load balancer has a public address. Fails if there is no subnet for it.
fn has_public_api(region: &RegionState, plan: &ClusterModel) -> Result<bool, Diagnostics> {
    let public = plan.public_endpoint.known().copied().unwrap_or(region.topology == Topology::Public);
    if public && region.balancer_subnets(true).is_empty() {
        return Err(no_public_subnets().into());
    }
    Ok(public)
}

/// Returns the error for a private region in an existing network that has no public subnets.
pub(super) fn no_public_subnets() -> Diagnostic {
    Diagnostic::error("The region has no subnet for a public API load balancer")
        .detail("Set `public_subnet_ids` in the `network` block of the region, or remove `public_endpoint`.")
        .at(path!("public_endpoint"))
}

pub(super) fn modified_by_another_run(name: &str) -> Diagnostics {
    Diagnostic::error(format!("Cluster `{name}` was deleted or is being modified by another Terraform run"))
        .detail("If another run is active, wait until it ends. Then plan again.")
        .into()
}
