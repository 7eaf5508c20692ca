//! Plans of Kubernetes upgrades: one minor version at a time, and what else the new version must
//! fit.

use serde::Deserialize;
use talos::version::KubernetesVersion;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use super::context::Context;
use crate::cluster::access::region_context::check_kubernetes;
use crate::cluster::model::ClusterModel;
use crate::provider_data::ProviderData;

/// The versions that fit together.
const VERSIONS: &str = include_str!("../../../../../../versions.yaml");

/// The programs in `versions.yaml` that support a range of Kubernetes versions.
#[derive(Deserialize)]
struct Addons {
    flux: Addon,
    cilium: Addon,
    cert_manager: Addon,
}

#[derive(Deserialize)]
struct Addon {
    preferred: String,
    kubernetes: Range,
}

/// Minor versions such as `1.34`.
#[derive(Deserialize)]
struct Range {
    from: String,
    to: String,
}

/// Returns the version before and after an upgrade, or `None` if the plan has none.
fn upgrade(
    prior: &ClusterModel,
    plan: &ClusterModel,
) -> Option<(KubernetesVersion, KubernetesVersion)> {
    let version = |value: &Value<String>| {
        value
            .as_str()
            .and_then(|text| KubernetesVersion::parse(text).ok())
    };
    let before = version(&prior.kubernetes_version)?;
    let after = version(&plan.kubernetes_version)?;
    (before != after).then_some((before, after))
}

/// Refuses upgrades that skip a minor version.
pub(super) fn check_kubernetes_upgrade(
    prior: &ClusterModel,
    plan: &ClusterModel,
) -> Result<(), Diagnostic> {
    match upgrade(prior, plan) {
        Some((before, after)) => check_kubernetes_step(&before, &after),
        None => Ok(()),
    }
}

/// Refuses an upgrade that skips a minor version, and lists the steps to take.
pub(crate) fn check_kubernetes_step(
    before: &KubernetesVersion,
    after: &KubernetesVersion,
) -> Result<(), Diagnostic> {
    if after.minor() <= before.minor() + 1 {
        return Ok(());
    }
    let steps = (before.minor() + 1..after.minor()).map(|minor| format!("a release of 1.{minor}"));
    let steps: Vec<String> = steps
        .chain([after.to_string()])
        .enumerate()
        .map(|(index, step)| format!("{}. {step}", index + 1))
        .collect();
    Err(Diagnostic::error(format!(
        "Kubernetes cannot be upgraded from {before} to {after} in one step"
    ))
    .detail(format!(
        "Kubernetes supports upgrades by one minor version. Set `kubernetes_version` to each \
         of these versions, and apply each time:\n{}",
        steps.join("\n")
    ))
    .at(path!("kubernetes_version")))
}

/// Refuses a new version that the cloud's machines cannot run.
pub(super) async fn check_cloud(context: Context<'_>, errors: &mut Diagnostics) {
    let version = match context.prior {
        Some(prior) => upgrade(prior, context.plan).map(|(_, version)| version),
        None => (context.plan.kubernetes_version.as_str())
            .and_then(|text| KubernetesVersion::parse(text).ok()),
    };
    if let (Some(cloud), Some(version)) = (context.cloud(), version) {
        errors.extend(check_kubernetes(cloud, &version).await.err());
    }
}

/// Warns about an upgrade to a version that Flux, Cilium or cert-manager do not support yet.
pub(super) fn warn_about_addons(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    plan: &ClusterModel,
) {
    let Some((_, version)) = upgrade(prior, plan) else {
        return;
    };
    let unsupported = unsupported_addons(&version);
    if unsupported.is_empty() {
        return;
    }
    let names: Vec<&str> = unsupported.iter().map(|(name, _)| *name).collect();
    let ranges: Vec<String> = unsupported
        .iter()
        .map(|(_, range)| format!("- {range}"))
        .collect();
    cx.warn(
        Diagnostic::warning(format!("{} may not work with Kubernetes {version}", names.join(", ")))
            .detail(format!(
                "Newest tested versions, with the Kubernetes versions that they support:\n{}\n\n\
                 If the cluster runs one of these add-ons, choose a Kubernetes version that it supports, or check its release notes first.",
                ranges.join("\n")
            ))
            .at(path!("kubernetes_version")),
    );
}

/// Returns the names of programs that do not support a version, with the range that they support.
fn unsupported_addons(version: &KubernetesVersion) -> Vec<(&'static str, String)> {
    let Ok(addons) = talos::yaml::deserialize::<Addons>(VERSIONS) else {
        return Vec::new();
    };
    let minor = |text: &str| {
        text.strip_prefix("1.")
            .and_then(|minor| minor.parse::<u16>().ok())
    };
    [
        ("Flux", addons.flux),
        ("Cilium", addons.cilium),
        ("cert-manager", addons.cert_manager),
    ]
    .into_iter()
    .filter_map(
        |(
            name,
            Addon {
                preferred,
                kubernetes: Range { from, to },
            },
        )| {
            let is_supported = (minor(&from)?..=minor(&to)?).contains(&version.minor());
            (!is_supported).then(|| (name, format!("{name} {preferred}: {from} to {to}")))
        },
    )
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> KubernetesVersion {
        KubernetesVersion::parse(text).unwrap()
    }

    #[test]
    fn lists_the_steps_of_a_skipped_upgrade() {
        assert!(check_kubernetes_step(&version("1.34.2"), &version("1.35.4")).is_ok());
        assert!(check_kubernetes_step(&version("1.35.4"), &version("1.35.9")).is_ok());
        let error = check_kubernetes_step(&version("1.33.2"), &version("1.36.1")).unwrap_err();
        assert!(
            error
                .detail_text()
                .ends_with("1. a release of 1.34\n2. a release of 1.35\n3. 1.36.1"),
            "{}",
            error.detail_text()
        );
    }

    #[test]
    fn reads_the_ranges_from_the_versions_file() {
        assert_eq!(
            unsupported_addons(&version("1.35.4")),
            [] as [(&str, std::string::String); 0]
        );
        let names: Vec<&str> = unsupported_addons(&version("1.26.0"))
            .into_iter()
            .map(|(name, _)| name)
            .collect();
        assert_eq!(names, ["Flux", "Cilium", "cert-manager"]);
    }
}
