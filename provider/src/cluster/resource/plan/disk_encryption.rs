//! Checks of Talos' disk encryption (docs/architecture-decisions/0011).

use clouds::ProviderType;
use tf_provider::{Diagnostic, Diagnostics, path};

use crate::capabilities;
use crate::cluster::access::secrets;
use crate::cluster::execute::errors::lost_volume;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::machine_config::{ConfigInput, PLACEHOLDER_ZONE};
use crate::cluster::spec::nodes::desired_nodes;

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

/// Refuses an attribute or a patch with which existing nodes would not boot again.
pub(super) fn check_change(prior: &ClusterModel, plan: &ClusterModel) -> Result<(), Diagnostics> {
    let is_switched = plan.disk_encryption.is_known() && is_enabled(prior) != is_enabled(plan);
    // The keys can be in patches that the state lacks. The apply compares them with the nodes.
    if !prior.unstored().is_empty() {
        return if is_switched {
            Err(switched(prior))
        } else {
            Ok(())
        };
    }
    let parse = |model| ConfigInput::new(model).zip(desired_nodes(model));
    let (Some((old_input, old_nodes)), Some((new_input, new_nodes))) = (parse(prior), parse(plan))
    else {
        return Ok(());
    };
    // The nodes of a pool have the same patches.
    let changed: Vec<_> = new_nodes
        .iter()
        .filter(|(_, node)| node.index == 0)
        .filter_map(|(name, new)| Some((old_nodes.get(name)?, new)))
        .filter(|(old, new)| is_switched || old.patches != new.patches)
        .collect();
    if changed.is_empty() {
        return Ok(());
    }
    let secrets = secrets::placeholder()?;
    let old_configs = old_input.with_secrets(&secrets);
    let new_configs = new_input.with_secrets(&secrets);
    for (old, new) in changed {
        // Other checks report invalid patches.
        let (Ok(before), Ok(after)) = (
            old_configs.node_config(old, PLACEHOLDER_ZONE, &old.machine_type),
            new_configs.node_config(new, PLACEHOLDER_ZONE, &new.machine_type),
        ) else {
            continue;
        };
        match before.volume_lost_with(&after) {
            None => {}
            Some(_) if is_switched => return Err(switched(prior)),
            Some(volume) => {
                return Err(lost_volume(&new.group(), &volume)
                    .at(new.config_path())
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
