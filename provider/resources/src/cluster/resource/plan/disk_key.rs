//! Checks of the key that encrypts the root disks.

use tf_provider::{Diagnostic, Diagnostics, PlanContext};

use super::context::Context;
use crate::cloud_blocks::Setting;
use crate::cluster::model::ClusterModel;
use crate::provider_data::ProviderData;

/// Refuses a key in another region. A cloud can accept it, and then terminate the instances.
pub(super) fn check_region(context: Context<'_>, errors: &mut Diagnostics) {
    let plan = context.plan;
    let (Some(key), Some(region_id)) = (
        plan.setting(Setting::DiskKey).into_known(),
        context.region_id,
    ) else {
        return;
    };
    let region = &region_id.cloud_region.provider_region;
    let path = plan.setting_path(Setting::DiskKey);
    if let Some(other) =
        (region_id.cloud_region.descriptor().key_region)(&key).filter(|other| other != region)
    {
        errors.push(
            Diagnostic::error(format!(
                "The KMS key is in `{other}`, but the cluster is in `{region}`"
            ))
            .detail(format!(
                "A disk needs a key in its own region. Set `{path}` to one in `{region}`."
            ))
            .at(path),
        );
    }
}

/// Warns that a change does not reach existing disks.
pub(super) fn warn_about_change(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    plan: &ClusterModel,
) {
    if prior.setting(Setting::DiskKey) != plan.setting(Setting::DiskKey) {
        let path = plan.setting_path(Setting::DiskKey);
        cx.warn(
            Diagnostic::warning("Existing nodes keep the key of their disks")
                .detail(format!(
                    "`{path}` applies to new nodes only. The apply replaces the nodes of spot \
                     and autoscaling pools. To replace the others, use `node_generations`. Keep \
                     the previous key enabled until then."
                ))
                .at(path),
        );
    }
}
