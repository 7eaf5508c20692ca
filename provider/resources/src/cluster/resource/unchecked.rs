//! Reports what a refresh could not check, which must not look like "no drift".

use tf_provider::{Diagnostic, ReadContext};

use crate::cluster::observe::facts::Facts;
use crate::provider_data::ProviderData;
use crate::safeguards::STRICT_REFRESH;

/// Warns, or fails with `strict_refresh`.
pub(super) fn report(
    cx: &ReadContext<ProviderData>,
    summary: &str,
    detail: &str,
) -> Result<(), Diagnostic> {
    if cx.provider_data.safeguards.strict_refresh {
        return Err(Diagnostic::error(summary).detail(format!(
            "{detail}\n\nTo repair or destroy the cluster, run Terraform without `strict_refresh` \
             and `{STRICT_REFRESH}`."
        )));
    }
    cx.warn(Diagnostic::warning(summary).detail(detail));
    Ok(())
}

/// Returns the summary and the detail for a caller who cannot read the secrets of a cluster.
pub(super) fn without_secrets(name: &str, error: &clouds::Error) -> (String, String) {
    let summary = format!("The nodes of cluster `{name}` were not checked");
    let detail = format!(
        "These credentials cannot read the cluster's secrets: {error}.\n\n\
         The plan compares the configuration with the state and with the cloud's resources. It \
         assumes that nothing has changed on the nodes since the last apply. Not checked:\n\
         - machine configs and write-only patches\n\
         - the versions and the health of Talos, etcd and Kubernetes\n\
         - volumes, disruption budgets and holds\n\
         - the published keys of service accounts\n\n\
         To check them, plan with the credentials that apply."
    );
    (summary, detail)
}

/// Reports the first part of a cluster that does not respond. `silent` has a line for each such node.
pub(super) fn report_silence(
    cx: &ReadContext<ProviderData>,
    name: &str,
    facts: &Facts,
    silent: &[String],
) -> Result<(), Diagnostic> {
    if !silent.is_empty() {
        let summary = format!(
            "{} of {} nodes of cluster `{name}` do not respond",
            silent.len(),
            facts.machines.len()
        );
        let detail = format!(
            "Their versions and machine configs in the state may be outdated. Check that the \
             nodes run and that Terraform can reach their Talos API.\n{}",
            silent.join("\n")
        );
        report(cx, &summary, &detail)
    } else if !facts.api_responds {
        report(
            cx,
            &format!("The Kubernetes API of cluster `{name}` does not respond"),
            "The plan cannot see which nodes are ready, or what runs on them. Check that Terraform \
             can reach `load_balancer_endpoint`.",
        )
    } else if facts.lost_members.is_none() {
        report(
            cx,
            &format!("Cannot list the etcd members of cluster `{name}`"),
            "The plan cannot see whether one is lost. Check them with `talosctl etcd status`.",
        )
    } else if facts.workloads.is_none() || facts.holds.is_none() {
        report(
            cx,
            &format!(
                "Cannot read the {} of cluster `{name}`",
                facts.unread_objects()
            ),
            "The plan cannot see what its steps do to them. Check that \
             `kubectl get pv,pdb,pods,configmaps -A` works.",
        )
    } else {
        Ok(())
    }
}
