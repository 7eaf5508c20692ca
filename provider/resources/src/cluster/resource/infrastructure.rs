//! What `create` and `update` share: the firewall and the load balancer before the nodes, and the
//! credentials after them.

use std::pin::pin;

use clouds::{
    ClusterRef, ClusterSpec, ClusterState, IntegrationSpec, RegionState, Scope, Topology,
};
use futures_util::future::{Either, select};
use ipnet::Ipv4Net;
use tf_provider::{Diagnostic, Diagnostics, Path, Value, path};
use tokio::sync::watch;

use crate::cloud_blocks::Setting;
use crate::cluster::access::credentials;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::execute::images::Images;
use crate::cluster::model::{ClusterModel, firewall_rules};
use crate::cluster::observe::facts::Facts;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::state::known_machines::KnownMachines;
use crate::cluster::state::private::ClusterPrivate;
use crate::firewall::allowed_cidrs;
use crate::values::{string_map, unknown_at_apply};
use crate::{cidr, ownership};

/// Returns the planned firewall, load balancer and integration as the `clouds` crate expects them.
pub(super) fn cluster_spec(
    scope: Scope,
    region: &RegionState,
    name: &str,
    plan: &ClusterModel,
) -> Result<ClusterSpec, Diagnostics> {
    let cidrs =
        |attribute: &str, list: &Value<Vec<Value<String>>>| -> Result<Vec<Ipv4Net>, Diagnostics> {
            let parse = |text: &String| {
                cidr::parse(text).map_err(|problem| {
                    Diagnostic::error(format!("Invalid `{attribute}`"))
                        .detail(problem)
                        .at(Path::root().attribute(attribute))
                        .into()
                })
            };
            allowed_cidrs(list)
                .ok_or_else(|| unknown_at_apply(attribute))?
                .iter()
                .map(parse)
                .collect()
        };
    Ok(ClusterSpec {
        scope,
        name: name.to_owned(),
        region: region.clone(),
        public_api: has_public_api(region, plan)?,
        kubernetes_api_allowed_cidrs: cidrs(
            "kubernetes_api_allowed_cidrs",
            &plan.kubernetes_api_allowed_cidrs,
        )?,
        talos_api_allowed_cidrs: cidrs("talos_api_allowed_cidrs", &plan.talos_api_allowed_cidrs)?,
        firewall_rules: firewall_rules(&plan.firewall_rules)
            .ok_or_else(|| unknown_at_apply("firewall_rules"))?,
        integration: plan.has_integration().then(|| IntegrationSpec {
            control_plane_identity: plan.setting(Setting::ControlPlaneIdentity).into_known(),
            worker_identity: plan.setting(Setting::WorkerIdentity).into_known(),
            permissions_boundary: plan.setting(Setting::PermissionsBoundary).into_known(),
        }),
        tags: string_map(&plan.tags_all).ok_or_else(|| unknown_at_apply("tags_all"))?,
    })
}

/// Uploads the images of a new cluster while `infrastructure` waits for its load balancer. Both take
/// minutes. The upload starts when the anchor resource exists.
pub(super) async fn with_images(
    infrastructure: impl Future<Output = Result<ClusterState, Diagnostics>>,
    anchor_id: watch::Receiver<Option<String>>,
    spec: &Spec,
    region_context: &RegionContext,
) -> Result<ClusterState, Diagnostics> {
    let mut has_anchor = anchor_id.clone();
    let upload = async {
        let id = has_anchor.wait_for(Option::is_some).await;
        let cluster = ClusterRef {
            scope: region_context.scope(),
            name: spec.id.name.clone(),
            anchor_id: id.ok().and_then(|id| id.clone()).unwrap_or_default(),
        };
        let images = Images {
            spec,
            region_context,
            cluster,
        };
        images.of_nodes(spec.nodes.values().collect()).await
    };
    match select(pin!(infrastructure), pin!(upload)).await {
        // Without an observation, the upload has not started. The first node starts it.
        Either::Left((cluster, _)) if anchor_id.borrow().is_none() => cluster,
        Either::Left((cluster, upload)) => {
            let cluster = cluster?;
            upload.await.map(|_| cluster)
        }
        // The state must have the load balancer, also if the upload has failed.
        Either::Right((uploaded, infrastructure)) => {
            let cluster = infrastructure.await?;
            uploaded.map(|_| cluster)
        }
    }
}

/// Returns whether the API load balancer has a public address. Fails if there is no subnet for it.
fn has_public_api(region: &RegionState, plan: &ClusterModel) -> Result<bool, Diagnostics> {
    let public = plan
        .public_endpoint
        .known()
        .copied()
        .unwrap_or(region.topology == Topology::Public);
    if public && region.balancer_subnets(true).is_empty() {
        return Err(no_public_subnets().into());
    }
    Ok(public)
}

/// Returns the error for a private region in an existing network that has no public subnets.
pub(super) fn no_public_subnets() -> Diagnostic {
    Diagnostic::error("The region has no subnet for a public API load balancer")
        .detail(
            "Set `public_subnet_ids` in the `network` block of the region, or remove \
             `public_endpoint`.",
        )
        .at(path!("public_endpoint"))
}

pub(super) fn modified_by_another_run(name: &str) -> Diagnostics {
    Diagnostic::error(format!(
        "Cluster `{name}` was deleted or is being modified by another Terraform run"
    ))
    .detail("If another run is active, wait until it ends. Then plan again.")
    .into()
}

/// Returns the state of the finished cluster, with `kubeconfig` and `talosconfig`.
pub(super) fn final_state(
    mut model: ClusterModel,
    keyring: Keyring,
    facts: Facts,
    machines: KnownMachines,
) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    model.status = ownership::READY.into();
    if model.credentials_in_state.known() == Some(&false) {
        model.kubeconfig = Value::Null;
        model.talosconfig = Value::Null;
    } else if !model.kubeconfig.is_known() || !model.talosconfig.is_known() {
        let (kubeconfig, talosconfig) = credentials::for_state(&model, &keyring.bundle)?;
        // The plan may have kept one of the two credentials, which then must not change.
        if !model.kubeconfig.is_known() {
            model.kubeconfig = kubeconfig.into();
        }
        if !model.talosconfig.is_known() {
            model.talosconfig = talosconfig.into();
        }
    }
    Ok((
        model,
        ClusterPrivate {
            facts: Some(facts),
            machines,
            ..ClusterPrivate::new(keyring)
        },
    ))
}
