//! Refuses two clusters with one `cloud_cluster_id`. Its parts can contain hyphens, so different
//! names can give the same one.

use tf_provider::{Diagnostic, path};

use super::context::Context;
use crate::diagnostics;
use crate::ids::MemberId;

/// Compares the ID that a cluster gets with those of the existing clusters, and of the others in
/// this run.
pub(super) async fn check_cloud_id(context: Context<'_>) -> Result<(), Diagnostic> {
    let Context { cx, plan, .. } = context;
    let cloud = context.cloud().filter(|_| context.can_gain_integration());
    let (Some(cloud), Some(region_id)) = (cloud, context.region_id) else {
        return Ok(());
    };
    let (Some(cloud_id), Some(name)) = (plan.cloud_cluster_id.as_str(), plan.name.as_str()) else {
        return Ok(());
    };
    let id = MemberId {
        region: region_id.clone(),
        name: name.to_owned(),
    }
    .to_string();
    let summary = format!("Cluster `{name}` cannot have the `cloud_cluster_id` `{cloud_id}`");
    if let Some(other) =
        cx.provider_data
            .planned
            .add_cloud_id(&region_id.cloud_region, cloud_id, &id)
    {
        return Err(Diagnostic::error(summary)
            .detail(format!(
                "`{id}` and `{other}` would both have it, so each would delete the other's load \
                 balancers and volumes. Change the `name` of one of them."
            ))
            .at(path!("name")));
    }
    let Some(integration) = cloud.integration() else {
        return Ok(());
    };
    let checked = integration.check_cluster_id(&region_id.scope(), name).await;
    checked.map_err(|error| diagnostics::read_error(&summary, &error).at(path!("name")))
}
