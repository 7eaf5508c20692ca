//! Checks of `disk_kms_key_arn`.

use clouds::aws::arn;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, path};

use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::provider_data::ProviderData;

/// Refuses a key in another region. EC2 would accept it, and then terminate the instances.
pub(super) fn check_region(plan: &ClusterModel, errors: &mut Diagnostics) {
    let (Some(key), Ok(region_id)) = (plan.disk_kms_key_arn.as_str(), parse_region_id(&plan.region_id)) else { return };
    let region = &region_id.cloud_region.provider_region;
    let has_disks = region_id.cloud_region.descriptor().capabilities.root_disks.is_supported();
    if let Some(other) = arn::region(key).filter(|other| has_disks && other != region) {
        errors.push(
            Diagnostic::error(format!("The KMS key is in `{other}`, but the cluster is in `{region}`"))
                .detail(format!("EBS needs a key in the region of the disk. Set `disk_kms_key_arn` to one in `{region}`."))
                .at(path!("disk_kms_key_arn")),
        );
    }
}

/// Warns that a change does not reach existing disks.
pub(super) fn warn_about_change(cx: &PlanContext<ProviderData>, prior: &ClusterModel, plan: &ClusterModel) {
    if prior.disk_kms_key_arn != plan.disk_kms_key_arn {
        cx.warn(
            Diagnostic::warning("Existing nodes keep the key of their disks")
                .detail(
                    "EBS cannot change the key of a disk, so `disk_kms_key_arn` applies to new nodes only. The apply replaces the \
                     nodes of spot and autoscaling pools. To replace the others, use `node_generations`. Keep the previous \
                     key enabled until then.",
                )
                .at(path!("disk_kms_key_arn")),
        );
    }
}
