//! Checks of Talos' disk encryption (docs/architecture-decisions/clusters.md).

use clouds::ProviderType;
use tf_provider::{Diagnostic, Diagnostics, path};

use super::config_changes::ConfigChanges;
use crate::capabilities;
use crate::cluster::execute::errors::lost_volume;
use crate::cluster::model::ClusterModel;

fn is_enabled(model: &ClusterModel) -> bool {
    model.disk_encryption.known() == Some(&true)
}

/// Refuses the attribute where Talos is not installed on a disk. It would ignore it.
pub(super) fn check_support(config: &ClusterModel, cloud: ProviderType, errors: &mut Diagnostics) {
    capabilities::check(
        cloud,
        cloud.descriptor().capabilities.disk_encryption,
        [(is_enabled(config), path!("disk_encryption"))],
        errors,
    );
}

/// Refuses an attribute or a patch with which existing nodes could not open a volume again.
pub(super) fn check_volumes(
    changes: &ConfigChanges,
    prior: &ClusterModel,
    plan: &ClusterModel,
) -> Result<(), Diagnostics> {
    // The nodes of groups are replaced with their disks.
    for transition in changes.0.iter().filter(|it| !it.node.in_group) {
        match transition.running.volume_lost_with(&transition.next) {
            None => {}
            Some(_)
                if is_enabled(prior) != is_enabled(plan)
                    && transition.running.has_disk_encryption()
                        != transition.next.has_disk_encryption() =>
            {
                return Err(switched(prior));
            }
            Some(volume) => {
                let node = &transition.node;
                return Err(lost_volume(&node.group(), &volume)
                    .at(node.config_path())
                    .into());
            }
        }
    }
    Ok(())
}

fn switched(prior: &ClusterModel) -> Diagnostics {
    Diagnostic::error("`disk_encryption` cannot be changed on an existing cluster")
        .detail(format!(
            "Talos encrypts a disk only when it first boots, so the nodes would not boot again. \
             Set it to `{}`. To change it, create another cluster, and move the workloads.",
            is_enabled(prior)
        ))
        .at(path!("disk_encryption"))
        .into()
}
