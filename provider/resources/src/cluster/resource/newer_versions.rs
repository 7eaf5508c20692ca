//! Keeps versions that are newer than the configured ones, because people also upgrade clusters
//! with `talosctl`. An apply never downgrades them.

use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Path, PlanContext, Value};

use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::provider_data::ProviderData;

/// Replaces older versions in the plan with those that the cluster runs, and warns about them.
/// Terraform lets a plan keep a prior value. For a replacement, it also shows this warning, and
/// then plans again with the configured versions.
pub(super) fn keep(cx: &PlanContext<ProviderData>, prior: &ClusterModel, plan: &mut ClusterModel) {
    let name = prior.name.display();
    let keep =
        |plan: &mut Value<String>, prior: &Value<String>, (product, attribute): (&str, &str)| {
            let configured = plan.display();
            let running = prior.display();
            cx.warn(
                Diagnostic::warning(format!(
                    "Cluster `{name}` runs {product} {running}, which is newer than {configured}"
                ))
                .detail(format!(
                    "If this plan updates the cluster, Terraform keeps {running}, because it \
                     does not downgrade clusters. If it replaces the cluster, the new one runs \
                     {configured}. Set `{attribute}` to `{running}`."
                ))
                .at(Path::root().attribute(attribute)),
            );
            *plan = prior.clone();
        };
    if is_older(
        &plan.kubernetes_version,
        &prior.kubernetes_version,
        |text| KubernetesVersion::parse(text).ok(),
    ) {
        keep(
            &mut plan.kubernetes_version,
            &prior.kubernetes_version,
            ("Kubernetes", "kubernetes_version"),
        );
    }
    let upgrades_in_place = parse_region_id(&prior.region_id).is_ok_and(|region| {
        !region
            .cloud_region
            .provider_type
            .descriptor()
            .capabilities
            .rebuilds_machines
    });
    if upgrades_in_place
        && is_older(&plan.talos_version, &prior.talos_version, |text| {
            TalosVersion::parse(text).ok()
        })
    {
        keep(
            &mut plan.talos_version,
            &prior.talos_version,
            ("Talos", "talos_version"),
        );
    }
}

fn is_older<V: PartialOrd>(
    plan: &Value<String>,
    prior: &Value<String>,
    parse: impl Fn(&str) -> Option<V>,
) -> bool {
    let parse = |value: &Value<String>| value.as_str().and_then(&parse);
    matches!((parse(plan), parse(prior)), (Some(plan), Some(prior)) if plan < prior)
}
