//! Refreshes the state of a cluster from the cloud and its nodes.

use std::collections::BTreeMap;

use clouds::{Cloud, ClusterState, Machine, MachineStatus};
use tf_provider::{Diagnostics, ReadContext, Value};

use super::endpoints::set_endpoints;
use super::model::{ClusterModel, Node};
use super::observations::observe;
use super::region_context::parse_region_id;
use super::running_nodes::{self, ExpectedConfigs, RunningNode};
use super::state::{ClusterPrivate, node_state};
use super::{copies, groups, secrets, token_issuer};
use crate::deletion_protection;
use crate::diagnostics;
use crate::ownership;
use crate::provider_data::ProviderData;

/// Reads the cluster's cloud resources, and what its nodes run. Does not check their health.
pub(super) async fn read(
    cx: &ReadContext<ProviderData>,
    private: Option<ClusterPrivate>,
    mut state: ClusterModel,
) -> Result<Option<(ClusterModel, Option<ClusterPrivate>)>, Diagnostics> {
    let id = state.id.as_str().unwrap_or_default().to_owned();
    let region_id = parse_region_id(&state.region_id)?;
    let connection = cx.provider_data.connection_for(&id, &region_id.cloud_region, &state.environment, &state.account_id).await?;
    let cloud = connection.cloud.as_ref();
    let summary = format!("Cannot read cluster `{id}`");
    let failed = |error: clouds::Error| Diagnostics::from(diagnostics::read_error(&summary, &error));

    let ownership_id = state.ownership_id.as_str().unwrap_or_default();
    let Some(anchor) = &ownership::owned_cluster(cloud, ownership_id, state.security_group_id.as_str()).await.map_err(failed)?
    else {
        tracing::info!(cluster = id, "the cluster no longer exists, or another state has adopted it");
        return Ok(None);
    };
    let (cluster, machines) = tokio::try_join!(cloud.read_cluster(&anchor.id), cloud.machines(&anchor.id)).map_err(failed)?;
    let Some(mut cluster) = cluster else { return Ok(None) };
    cluster.drift.extend(deletion_protection::drift(anchor, &state.deletion_protection));
    let existing = machines.clone();
    let (machines, spares) = copies::select_nodes(machines, &state);
    if let Some(warning) = copies::warning(state.name.as_str().unwrap_or_default(), &cluster.copies) {
        cx.warn(warning);
    }
    let private = restore_secrets(cloud, private, &machines).await;
    cx.provider_data.planned.add_state(ownership_id);

    state.status = ownership::status(anchor).into();
    state.deletion_protection = deletion_protection::refresh(anchor, &state.deletion_protection);
    state.security_group_id = cluster.anchor_id.as_str().into();
    state.tags_all = crate::tags::refresh(&state.tags_all, &cluster.tags);
    set_endpoints(&mut state, &cluster);
    if let Some(public) = cluster.public_api {
        state.public_endpoint = public.into();
    }
    let bundle = private.as_ref().and_then(|private| private.bundle.as_ref());
    let has_switched = cluster.integration.as_ref().is_some_and(|integration| integration.previous_issuer.is_some());
    if let (true, false, Some(bundle)) = (has_switched, state.has_integration(), bundle) {
        token_issuer::read_attributes(&mut state, &cluster, bundle)?;
    }
    if state.has_integration() && (cluster.token_issuer.is_none() || cluster.integration.is_none()) {
        cluster.drift.push("the security group of the nodes has lost its tags for `cloud_integration`".to_owned());
    }
    if state.has_integration() && state.cloud_cluster_id.is_null() {
        let controller = region_id.cloud_region.descriptor().cloud_controller.as_ref();
        let name = state.name.as_str().unwrap_or_default();
        state.cloud_cluster_id = controller.map(|controller| (controller.cluster_id)(&region_id.scope(), name)).into();
    }
    cluster.drift.extend(token_issuer::drift(cloud, anchor, bundle).await.map_err(failed)?);
    set_drift(&mut state, &cluster, &spares);
    let running = running_nodes::ask(cx, bundle, &state, &machines).await;
    running_nodes::refresh_versions(&mut state, bundle, &machines, &running);
    groups::add_drift(cloud, &anchor.id, bundle, &mut state).await.map_err(failed)?;
    let expected = ExpectedConfigs::new(&state, bundle);
    state.nodes = nodes(&state, expected.as_ref(), &machines, &running).into();
    let observations = observe(cx, cloud, &state, bundle, &existing).await;
    if private.is_none() && observations.is_default() {
        return Ok(Some((state, None)));
    }
    Ok(Some((state, Some(ClusterPrivate { observations, ..private.unwrap_or_default() }))))
}

/// Reads missing secrets from the control-plane nodes. Terraform loses the private state if the provider is killed during an
/// update. Without the secrets, a plan cannot show changes to the nodes.
async fn restore_secrets(cloud: &dyn Cloud, private: Option<ClusterPrivate>, machines: &[Machine]) -> Option<ClusterPrivate> {
    if private.as_ref().is_some_and(|private| private.bundle.is_some()) {
        return private;
    }
    match secrets::read_back(cloud, machines).await {
        Ok(Some(bundle)) => Some(ClusterPrivate::new(bundle)),
        Ok(None) => private,
        Err(errors) => {
            for diagnostic in errors {
                tracing::warn!(%diagnostic, "cannot restore the secrets that are missing in the state");
            }
            private
        }
    }
}

/// Sets `drift` of a finished cluster. Without an API load balancer there are no endpoints, because a new one gets another
/// address.
fn set_drift(state: &mut ClusterModel, cluster: &ClusterState, spares: &[Machine]) {
    if state.status.as_str() != Some(ownership::READY) {
        return;
    }
    state.drift = copies::drift(cluster, spares);
    if cluster.api_address.is_empty() {
        state.endpoint = Value::Null;
        state.internal_endpoint = Value::Null;
        state.talos_endpoint = Value::Null;
    }
}

/// Returns `nodes`: the machines from the cloud, the versions and configs from the nodes, and everything else from the state.
fn nodes(
    state: &ClusterModel,
    expected: Option<&ExpectedConfigs<'_>>,
    machines: &[Machine],
    running: &BTreeMap<String, RunningNode>,
) -> BTreeMap<String, Value<Node>> {
    let mut nodes = BTreeMap::new();
    for machine in machines {
        let name = machine.name();
        let previous = state.node(&name);
        let running = running.get(&machine.id);
        let recorded_version = previous.and_then(|node| node.talos_version.as_str()).unwrap_or_default();
        let version = running.map_or(recorded_version, |node| &node.talos_version);
        let reboots = previous.and_then(|node| node.reboots.known().copied()).unwrap_or(0);
        let mut node = node_state(machine, version, "", reboots);
        node.config = running_nodes::refresh_config(expected, machine, previous, running);
        node.schematic_id = match running {
            Some(running) => running.schematic_value(state),
            None => previous.map_or(Value::Null, |node| node.schematic_id.clone()),
        };
        if machine.status == MachineStatus::Stopped {
            node.set_stopped();
        }
        nodes.insert(name, node.into());
    }
    nodes
}
