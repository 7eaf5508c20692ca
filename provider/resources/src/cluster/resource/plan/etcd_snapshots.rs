//! Checks of the bucket for etcd snapshots, and of the snapshot to restore.

use clouds::ProviderType;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, path};

use super::context::Context;
use crate::capabilities;
use crate::cloud_blocks::Settings;
use crate::cluster::model::ClusterModel;
use crate::cluster::snapshots::restore;
use crate::cluster::snapshots::restore::Restore;
use crate::cluster::snapshots::store::check_bucket;
use crate::cluster::spec::snapshots::SnapshotSettings;
use crate::provider_data::ProviderData;

/// Refuses owners and keys for buckets on clouds that have none.
pub(super) fn check_support(
    config: &ClusterModel,
    cloud: ProviderType,
    diagnostics: &mut Diagnostics,
) {
    let store = config.etcd_snapshots.known().map(|it| {
        (
            path!("etcd_snapshots", "aws"),
            &it.cloud_region,
            it.aws.configured(),
        )
    });
    let restore = config.restore_from.known().map(|it| {
        (
            path!("restore_from", "aws"),
            &it.cloud_region,
            it.aws.configured(),
        )
    });
    for (block, _, names) in store
        .into_iter()
        .chain(restore)
        .filter(|(_, cloud_region, _)| cloud_region.is_null())
    {
        let attributes = names
            .into_iter()
            .map(|name| (true, block.clone().attribute(name)));
        capabilities::check(
            cloud,
            cloud.descriptor().capabilities.bucket_security,
            attributes,
            diagnostics,
        );
    }
}

/// Checks the bucket if the block has changed.
pub(super) async fn check_store(
    context: Context<'_>,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let Context {
        cx, prior, plan, ..
    } = context;
    let is_unchanged = prior.is_some_and(|prior| prior.etcd_snapshots == plan.etcd_snapshots);
    if let Some(settings) = &SnapshotSettings::parse(plan).filter(|_| !is_unchanged)
        && context.connection.is_some()
        && let Some(connection) = cx
            .provider_data
            .connection_if_known(&settings.location)
            .await?
    {
        errors.extend(check_bucket(&*connection.cloud, settings).await.err());
    }
    Ok(())
}

/// Checks the snapshot, and plans the config contract of its cluster. The contract stays unknown
/// while the snapshot is.
pub(super) async fn plan_restore(
    cx: &PlanContext<ProviderData>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) {
    match Restore::open(&cx.provider_data, plan).await {
        Ok(Some(restore)) => {
            errors.extend(restore::check_plan(&restore, plan));
            warn_about_snapshot(cx, &restore, plan);
            super::config_contract::plan_new(config, restore.config_contract(), plan, errors);
        }
        Ok(None) => {}
        Err(error) => errors.push(error),
    }
}

fn warn_about_snapshot(cx: &PlanContext<ProviderData>, restore: &Restore, plan: &ClusterModel) {
    if let Some(warning) = restore::unchecked_version_warning(plan) {
        cx.warn(warning);
    }
    if let Some(warning) = restore::new_cas_warning(restore) {
        cx.warn(warning);
    }
}

/// Warns that an update restores nothing. Terraform also shows the warning if it replaces the
/// cluster because of `-replace`, but drops the warnings about the new cluster. So this also warns
/// about the snapshot.
pub(super) async fn warn_about_restore(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    plan: &ClusterModel,
) {
    if plan.restore_from == prior.restore_from {
        return;
    }
    // Only a replacement needs the snapshot, and its plan reports the error.
    if let Ok(Some(restore)) = Restore::open(&cx.provider_data, plan).await {
        warn_about_snapshot(cx, &restore, plan);
    }
    let name = prior.name.display();
    let detail = if plan.restore_from.is_null() {
        "Removing it does not change the existing cluster."
    } else {
        "If this plan replaces the cluster, the new one is restored from the snapshot. If it \
         updates the cluster, nothing is restored. To restore the snapshot in that case, run \
         `terraform apply -replace=ADDRESS`, which deletes the existing nodes."
    };
    cx.warn(
        Diagnostic::warning(format!(
            "`restore_from` only takes effect when cluster `{name}` is created or replaced"
        ))
        .detail(detail)
        .at(path!("restore_from")),
    );
}
