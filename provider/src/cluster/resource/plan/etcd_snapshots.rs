//! Checks of the bucket for etcd snapshots, and of the snapshot to restore.

use clouds::Cloud;
use tf_provider::{Diagnostic, Diagnostics, Path, PlanContext, path};

use crate::cluster::model::ClusterModel;
use crate::cluster::snapshots::restore;
use crate::cluster::snapshots::restore::Restore;
use crate::cluster::snapshots::store::check_bucket;
use crate::cluster::spec::snapshots::SnapshotSettings;
use crate::provider_data::ProviderData;

/// Returns the attributes about the owners and keys of buckets, and whether they are set.
pub(super) fn security_attributes(config: &ClusterModel) -> [(bool, Path); 3] {
    let (store, restore) = (config.etcd_snapshots.known(), config.restore_from.known());
    [
        (store.is_some_and(|block| block.kms_key_arn.is_known()), path!("etcd_snapshots", "kms_key_arn")),
        (store.is_some_and(|block| block.expected_bucket_owner.is_known()), path!("etcd_snapshots", "expected_bucket_owner")),
        (restore.is_some_and(|block| block.expected_bucket_owner.is_known()), path!("restore_from", "expected_bucket_owner")),
    ]
}

/// Checks the bucket if the block has changed.
pub(super) async fn check_store(
    cloud: &dyn Cloud,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let is_unchanged = prior.is_some_and(|prior| prior.etcd_snapshots == plan.etcd_snapshots);
    if let Some(settings) = &SnapshotSettings::parse(&plan.etcd_snapshots).filter(|_| !is_unchanged) {
        errors.extend(check_bucket(cloud, settings).await.err());
    }
    Ok(())
}

/// Checks the snapshot, and plans the config contract of its cluster. The contract stays unknown while the snapshot is.
pub(super) async fn plan_restore(
    cx: &PlanContext<ProviderData>,
    cloud: &dyn Cloud,
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) {
    match Restore::open(cloud, plan).await {
        Ok(Some(restore)) => {
            errors.extend(restore::check_plan(&restore, plan));
            if let Some(warning) = restore::unchecked_version_warning(plan) {
                cx.warn(warning);
            }
            plan.config_contract = restore::config_contract(Some(&restore), plan);
        }
        Ok(None) => {}
        Err(error) => errors.push(error),
    }
}

/// Warns that an update restores nothing. Terraform also shows the warning if it replaces the cluster because of `-replace`.
pub(super) fn warn_about_restore(cx: &PlanContext<ProviderData>, prior: &ClusterModel, plan: &ClusterModel) {
    if plan.restore_from == prior.restore_from {
        return;
    }
    let name = prior.name.as_str().unwrap_or_default();
    let detail = if plan.restore_from.is_null() {
        "Removing it does not change the existing cluster."
    } else {
        "If this plan replaces the cluster, the new one is restored from the snapshot. If it updates the cluster, nothing is restored. To \
         restore the snapshot in that case, run `terraform apply -replace=ADDRESS`, which deletes the existing nodes."
    };
    cx.warn(
        Diagnostic::warning(format!("`restore_from` only takes effect when cluster `{name}` is created or replaced"))
            .detail(detail)
            .at(path!("restore_from")),
    );
}
