//! Compares the cloud's objects with the state of a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use clouds::tags::{self, Tags};
use clouds::{AnchorResource, Cloud, ClusterState, Machine, MachineRole};
use ipnet::Ipv4Net;
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use super::infrastructure::cluster_spec;
use super::unchecked;
use crate::cluster::model::{ClusterModel, firewall_rules, firewall_rules_value};
use crate::firewall::allowed_cidrs;
use crate::provider_data::{ProviderData, RefreshedRegion};
use crate::values::{list_value, same_elements};
use crate::{diagnostics, ownership};

const REGION_MAX_AGE: Duration = Duration::from_mins(1);

/// Reads the region of a cluster, once for all of its clusters.
pub(super) async fn region(
    provider: &ProviderData,
    cloud: &Arc<dyn Cloud>,
    cluster: &AnchorResource,
) -> clouds::Result<Option<RefreshedRegion>> {
    let Some(anchor) = ownership::region(&**cloud, &cluster.scope).await? else {
        return Ok(None);
    };
    let shared = provider.regions.of(&anchor.id);
    let cloud = Arc::clone(cloud);
    let read = || async move {
        let Some(state) = cloud.read_region(&anchor.id).await? else {
            return Ok(None);
        };
        let ingress_targets = match &state.ingress {
            Some(ingress) => cloud.targets(&ingress.target_group_ids).await?,
            None => BTreeMap::new(),
        };
        Ok(Some(RefreshedRegion {
            state,
            ingress_targets,
        }))
    };
    shared
        .get(REGION_MAX_AGE, read)
        .await
        .map(Arc::unwrap_or_clone)
}

/// Stores whom the cloud's firewalls allow. Values that mean the same stay as they are written.
pub(super) fn refresh_firewall(state: &mut ClusterModel, cluster: &ClusterState) {
    let refresh = |attribute: &mut Value<Vec<Value<String>>>, actual: &[Ipv4Net]| {
        let actual: Vec<String> = actual.iter().map(ToString::to_string).collect();
        if !allowed_cidrs(attribute).is_some_and(|stored| same_elements(&stored, &actual)) {
            *attribute = list_value(&actual);
        }
    };
    // A missing load balancer has no allowed CIDR blocks to compare. It is reported as drift by
    // itself.
    if !cluster.api_address.is_empty() {
        refresh(
            &mut state.kubernetes_api_allowed_cidrs,
            &cluster.kubernetes_api_allowed_cidrs,
        );
        refresh(
            &mut state.talos_api_allowed_cidrs,
            &cluster.talos_api_allowed_cidrs,
        );
    }
    if firewall_rules(&state.firewall_rules).as_ref() != Some(&cluster.firewall_rules) {
        state.firewall_rules = firewall_rules_value(&cluster.firewall_rules);
    }
}

/// Returns how the objects of a cluster differ from its refreshed state.
pub(super) async fn of_objects(
    cx: &ReadContext<ProviderData>,
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    region: Option<&RefreshedRegion>,
    state: &ClusterModel,
    cluster: &ClusterState,
) -> Result<Vec<String>, Diagnostics> {
    let summary = format!("Cannot check cluster `{}` for drift", anchor.name);
    // A missing region is only reported as unchecked. An error would also prevent the apply that
    // repairs the region.
    let Some(region) = region else {
        let detail = "Its region does not exist, or has lost its tags. Plan its `inferadb_region`.";
        unchecked::report(cx, &summary, detail)?;
        return Ok(Vec::new());
    };
    let spec = match cluster_spec(anchor.scope.clone(), &region.state, &anchor.name, state) {
        Ok(spec) => spec,
        Err(errors) => {
            unchecked::report(cx, &summary, &errors.to_string())?;
            return Ok(Vec::new());
        }
    };
    let drift = cloud.cluster_drift(&spec, cluster).await;
    drift.map_err(|error| diagnostics::read_error(&summary, &error).into())
}

/// Reports the firewall rules that open the nodes, and that only their owners may change.
pub(super) fn report_shared_rules(
    cx: &ReadContext<ProviderData>,
    anchor: &AnchorResource,
    cluster: &ClusterState,
) -> Result<(), Diagnostic> {
    if cluster.shared_rules.is_empty() {
        return Ok(());
    }
    let summary = format!("Foreign firewall rules open cluster `{}`", anchor.name);
    let detail = format!(
        "These rules have no targets, so they apply to every instance in the network: `{}`. No \
         apply changes them, because other instances may depend on them. Give each rule targets, \
         or disable the rule.",
        cluster.shared_rules.join("`, `")
    );
    unchecked::report(cx, &summary, &detail)
}

/// Reports machines that the state knows as drift, and not as copies.
pub(super) fn add_retagged(cluster: &mut ClusterState, retagged: &[Machine]) {
    for machine in retagged {
        cluster.copies.retain(|copy| copy.id != machine.id);
        cluster.drift.push(format!(
            "the tags of node `{}` (instance `{}`) were changed",
            machine.name(),
            machine.id
        ));
    }
}

/// Fails if a node of the state exists although it is not in `recognized`. Otherwise, a plan would
/// create the node or its whole cluster a second time.
pub(super) async fn check_others_are_gone(
    cloud: &dyn Cloud,
    state: &ClusterModel,
    recognized: &[Machine],
) -> Result<(), Diagnostic> {
    // Another state can adopt an unfinished cluster with its nodes.
    let (Some(id), Some(anchor_id), Some(ownership::READY)) = (
        state.id.as_str(),
        state.anchor_id.as_str(),
        state.status.as_str(),
    ) else {
        return Ok(());
    };
    // The lookup needs a role and an index, but any will do to see whether the machine exists.
    let identity = Tags::from([
        (
            tags::ROLE.to_owned(),
            MachineRole::Worker.as_str().to_owned(),
        ),
        (tags::INDEX.to_owned(), "0".to_owned()),
    ]);
    let recognized: BTreeSet<&String> = recognized.iter().map(|machine| &machine.id).collect();
    let failed = |error| diagnostics::read_error(&format!("Cannot read cluster `{id}`"), &error);
    for (name, node) in state.nodes.known().into_iter().flatten() {
        if let Some(instance) = node.known().and_then(|node| node.instance_id.known())
            && !recognized.contains(instance)
            && cloud
                .find_machine(anchor_id, instance, &identity)
                .await
                .map_err(failed)?
                .is_some()
        {
            return Err(ownership::unrecognized(
                id,
                &format!("Instance `{instance}` of node `{name}`"),
            ));
        }
    }
    Ok(())
}
