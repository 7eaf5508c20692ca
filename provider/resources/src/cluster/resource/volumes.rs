//! The volumes of PersistentVolumes when their cluster is destroyed. They are kept unless
//! `delete_volumes` is set.

use clouds::{Cloud, Volume, VolumePolicy};
use tf_provider::{Diagnostic, PlanContext, path};

use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::provider_data::ProviderData;

pub(super) fn policy(state: &ClusterModel) -> VolumePolicy {
    if state.delete_volumes.known() == Some(&true) {
        VolumePolicy::Delete
    } else {
        VolumePolicy::Retain
    }
}

/// Says in the plan of a destroy or a replacement what happens to the volumes.
pub(super) async fn warn_before_destroy(cx: &PlanContext<ProviderData>, prior: &ClusterModel) {
    let Ok(region_id) = parse_region_id(&prior.region_id) else {
        return;
    };
    // The destroy reports errors of the connection.
    let Ok(Some(connection)) = cx
        .provider_data
        .connection_if_known(&region_id.cloud_region)
        .await
    else {
        return;
    };
    let (verb, next_step) = match policy(prior) {
        VolumePolicy::Retain => (
            "will be kept",
            "To delete them with the cluster, first set `delete_volumes = true` and apply.",
        ),
        VolumePolicy::Delete => (
            "will be deleted with their data",
            "To keep them, first set `delete_volumes = false` and apply.",
        ),
    };
    if let Some(warning) = warning(connection.cloud.as_ref(), prior, verb, next_step).await {
        cx.warn(warning.at(path!("delete_volumes")));
    }
}

/// Lists the volumes that are left after a destroy.
pub(super) async fn kept_warning(cloud: &dyn Cloud, prior: &ClusterModel) -> Option<Diagnostic> {
    if policy(prior) == VolumePolicy::Delete {
        return None;
    }
    warning(
        cloud,
        prior,
        "were kept",
        "They incur charges until you delete them.",
    )
    .await
}

async fn warning(
    cloud: &dyn Cloud,
    state: &ClusterModel,
    verb: &str,
    next_step: &str,
) -> Option<Diagnostic> {
    let list = match cloud
        .integration()?
        .volumes(state.cloud_cluster_id.as_str()?)
        .await
    {
        Ok(volumes) if volumes.is_empty() => return None,
        Ok(volumes) => volumes.iter().map(describe).collect::<Vec<_>>().join("\n"),
        Err(error) => format!("The provider cannot list them: {error}"),
    };
    let name = state.name.display();
    Some(
        Diagnostic::warning(format!("Volumes of cluster `{name}` {verb}"))
            .detail(format!("{list}\n\n{next_step}")),
    )
}

fn describe(
    Volume {
        claim,
        id,
        size_gib,
    }: &Volume,
) -> String {
    let claim = claim
        .as_ref()
        .map_or_else(|| "unknown claim".to_owned(), |claim| format!("`{claim}`"));
    format!("- {claim}: {size_gib} GiB, {id}")
}
