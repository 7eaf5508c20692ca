//! Whether the API load balancer has a public address.

use clouds::Topology;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use crate::cluster::model::ClusterModel;
use crate::cluster::resource::infrastructure::no_public_subnets;
use crate::ids::RegionId;
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

/// Sets `public_endpoint` of a new cluster to its default, or checks the configured value. Returns
/// whether the region is private.
pub(super) async fn plan_public_endpoint(
    cx: &PlanContext<ProviderData>,
    region_id: &RegionId,
    config: &ClusterModel,
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) -> Result<bool, Diagnostics> {
    if !region_id
        .cloud_region
        .descriptor()
        .capabilities
        .private_topology
        .is_supported()
    {
        if config.public_endpoint.is_null() {
            plan.public_endpoint = Value::Null;
        }
        return Ok(false);
    }
    let Some((topology, has_public_subnets)) = topology(cx, region_id).await? else {
        return Ok(false);
    };
    let is_private = topology == Topology::Private;
    match (config.public_endpoint.known(), is_private) {
        (None, _) if config.public_endpoint.is_null() => {
            plan.public_endpoint = (!is_private).into();
        }
        (Some(false), false) => errors.push(
            Diagnostic::error("`public_endpoint` cannot be `false` in a public region")
                .detail(
                    "Remove `public_endpoint`, or create the cluster in a region with `topology \
                     = \"private\"`.",
                )
                .at(path!("public_endpoint")),
        ),
        (Some(true), true) if !has_public_subnets => errors.push(no_public_subnets()),
        _ => {}
    }
    Ok(is_private)
}

/// Returns the topology of the planned or existing region, and whether it has subnets for public
/// load balancers.
async fn topology(
    cx: &PlanContext<ProviderData>,
    region_id: &RegionId,
) -> Result<Option<(Topology, bool)>, Diagnostics> {
    if let Some(planned) = cx.provider_data.planned.topology(region_id) {
        return Ok(Some(planned));
    }
    let Some(connection) = cx
        .provider_data
        .connection_if_known(&region_id.cloud_region)
        .await?
    else {
        return Ok(None);
    };
    let failed = |error: clouds::Error| {
        diagnostics::read_error(&format!("Cannot read region `{region_id}`"), &error)
    };
    let Some(anchor) = ownership::region(&*connection.cloud, &region_id.scope())
        .await
        .map_err(failed)?
    else {
        return Ok(None);
    };
    let region = connection
        .cloud
        .read_region(&anchor.id)
        .await
        .map_err(failed)?;
    Ok(region.map(|region| (region.topology, !region.balancer_subnets(true).is_empty())))
}

/// Refuses to change the kind of the load balancer of an existing cluster.
pub(super) fn check_public_endpoint(
    prior: &ClusterModel,
    plan: &ClusterModel,
) -> Result<(), Diagnostic> {
    let Some(&before) = prior.public_endpoint.known() else {
        return Ok(());
    };
    let Some(after) = plan
        .public_endpoint
        .known()
        .copied()
        .filter(|after| *after != before)
    else {
        return Ok(());
    };
    Err(
        Diagnostic::error("`public_endpoint` of an existing cluster cannot change")
            .detail(format!(
                "The API would get another address, but all nodes and credentials use the current \
                 one. Restore `public_endpoint = {before}`, or create another cluster with \
                 `public_endpoint = {after}`."
            ))
            .at(path!("public_endpoint")),
    )
}

/// Returns whether the nodes of a cluster have no public addresses.
pub(super) fn has_private_nodes(prior: &ClusterModel) -> bool {
    let mut nodes = prior
        .nodes
        .known()
        .into_iter()
        .flatten()
        .filter_map(|(_, node)| node.known());
    nodes.any(|node| node.private_ip.is_known() && node.public_ip.is_null())
}
