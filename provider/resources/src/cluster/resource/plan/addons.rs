//! Warns about what a plan does to kube-proxy, CoreDNS and the network plugin.

use planner::{Addon, Observation};
use tf_provider::{Diagnostic, Diagnostics, PlanContext};

use crate::cluster::observe::compare::Comparison;
use crate::provider_data::ProviderData;

pub(super) fn warn_about_addon_changes(
    cx: &PlanContext<ProviderData>,
    comparison: &Comparison<'_>,
    observed: &Observation,
) -> Result<(), Diagnostics> {
    for addon in comparison.removed_addons()? {
        let workloads = match addon {
            Addon::KubeProxy => "daemonset/kube-proxy",
            Addon::Flannel => "daemonset/kube-flannel",
            Addon::Cilium => "daemonset/cilium deployment/cilium-operator",
            Addon::CoreDns => "deployment/coredns",
        };
        cx.warn(Diagnostic::warning(format!("{addon} keeps running")).detail(format!(
            "The machine configs no longer install {addon}, but neither Talos nor the provider \
             deletes its objects, and nobody updates them. If you replace {addon}, it runs beside \
             its successor until you delete it:\n\nkubectl --namespace kube-system delete {workloads}"
        )));
    }
    if let Some([running, supplied]) = comparison.facts.addons.cilium_versions()
        && running.minor + 1 < supplied.minor
        && observed.outdated_addons().contains(&Addon::Cilium)
    {
        let summary =
            format!("The update of Cilium from {running} to {supplied} skips a minor version");
        cx.warn(Diagnostic::warning(summary).detail(
            "Cilium tests only upgrades by one minor version. To follow that path, first apply \
             with the releases of the provider that have the versions between.",
        ));
    }
    Ok(())
}
