//! Errors of procedures on nodes, with the next step for the user.

use talos::lifecycle;
use tf_provider::{Diagnostic, Diagnostics};

/// Converts errors of lifecycle steps, for `map_err`.
#[allow(
    clippy::needless_pass_by_value,
    reason = "map_err passes errors by value"
)]
pub(crate) fn lifecycle_error(error: lifecycle::Error) -> Diagnostics {
    let next_step = match &error {
        lifecycle::Error::Timeout { status, .. } if status.contains("unreachable") => {
            " Check that the nodes run and that Terraform can reach them. Its address must be in \
             `talos_api_allowed_cidrs`. If they only need more time, set `timeouts`."
        }
        lifecycle::Error::Timeout { .. } => " To allow more time, set `timeouts`.",
        lifecycle::Error::Drain { .. } => {
            " Allow the eviction of these pods, for example with more replicas, or by relaxing \
             their PodDisruptionBudget. To allow more time, set `drain_timeout`."
        }
        lifecycle::Error::SeveralBudgets { .. } => " Delete all but one of them, then apply again.",
        lifecycle::Error::Pod { .. }
        | lifecycle::Error::Service { .. }
        | lifecycle::Error::Volume { .. } => {
            " If a setting in `config_patches` causes this, correct or remove it. Then apply \
             again."
        }
        _ => "",
    };
    incomplete(&error, next_step)
}

/// Converts the error of a wait that ends before the timeout of the apply, so that a longer
/// `timeouts` does not help. `next_step` is the advice after such a timeout.
pub(crate) fn short_wait_error(error: lifecycle::Error, next_step: &str) -> Diagnostics {
    if matches!(error, lifecycle::Error::Timeout { .. }) {
        incomplete(&error, &format!(" {next_step}"))
    } else {
        lifecycle_error(error)
    }
}

/// Converts the error of a wait for the blocks `health_check`.
pub(crate) fn health_check_error(error: lifecycle::Error) -> Diagnostics {
    short_wait_error(
        error,
        "No further node was drained. Apply again when the objects are healthy, or set a longer \
         `drain_timeout`. To continue regardless, remove the `health_check` block.",
    )
}

fn incomplete(error: &lifecycle::Error, next_step: &str) -> Diagnostics {
    Diagnostic::error("The changes to the cluster did not complete")
        .detail(format!(
            "{error}\n\nThe next apply resumes where this one stopped.{next_step}"
        ))
        .into()
}

pub(crate) fn unhealthy_with_config(node: &str, error: &lifecycle::Error) -> Diagnostics {
    Diagnostic::error(format!(
        "Node `{node}` is not healthy with its new machine config"
    ))
    .detail(format!(
        "{error}\n\nThe remaining nodes were not changed. Correct or remove the change in \
         `config_patches`, and apply again. The next apply resumes at `{node}`. Add no other \
         changes until the node is healthy."
    ))
    .into()
}

/// Returns the error for a machine config whose keys do not open a volume of existing nodes.
pub(crate) fn lost_volume(nodes: &str, volume: &str) -> Diagnostic {
    Diagnostic::error(format!(
        "The encryption of the volume `{volume}` of {nodes} cannot be changed"
    ))
    .detail(
        "Talos could not open it with the new machine config, so that was not applied. Revert the \
         change to the patches or to `disk_encryption`. To replace a key, add the new one in \
         another slot and apply, and then remove the old one. To turn encryption on or off, \
         create a new pool or cluster. If you have changed it with `talosctl`, revert it there.",
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn timeouts_say_what_to_check() {
        let detail = |status: &str| {
            let step = "Waiting for the Talos API";
            let errors = lifecycle_error(lifecycle::Error::Timeout {
                step,
                elapsed: Duration::from_mins(30),
                status: status.to_owned(),
            });
            errors.iter().next().unwrap().detail_text().to_owned()
        };
        let unreachable =
            detail("`Version` on node `10.0.0.3`: the node is unreachable: connection refused");
        assert!(
            unreachable.contains("Check that the nodes run and that Terraform can reach them."),
            "{unreachable}"
        );
        let joining = detail("2 of 3 members have joined");
        assert!(
            joining.ends_with("stopped. To allow more time, set `timeouts`."),
            "{joining}"
        );
    }
}
