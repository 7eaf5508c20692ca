//! Checks a change of `talos_version` on an existing cluster.

use talos::upgrade_path::steps;
use talos::version::{KubernetesVersion, TalosVersion, VersionError};
use tf_provider::{Diagnostic, Value, path};

use crate::cluster::model::ClusterModel;

/// Returns the error for an upgrade that nodes cannot do on their existing disks.
pub(super) fn check_talos_upgrade(prior: &ClusterModel, plan: &ClusterModel) -> Option<Diagnostic> {
    let before = talos(&prior.talos_version)?;
    let after = talos(&plan.talos_version)?;
    let next_minor = before.minor() + 1;
    if !(before.minor()..=next_minor).contains(&after.minor()) {
        let error = if after > before {
            let kubernetes = (
                kubernetes(&prior.kubernetes_version)?,
                kubernetes(&plan.kubernetes_version)?,
            );
            let steps: Vec<String> = steps((&before, &kubernetes.0), (&after, &kubernetes.1))
                .iter()
                .enumerate()
                .map(|(index, step)| format!("{}. {step}", index + 1))
                .collect();
            Diagnostic::error(format!(
                "Talos cannot be upgraded from {before} to {after} in one step"
            ))
            .detail(format!(
                "Nodes cannot skip a minor version. Make these changes one after the other, and \
                 apply after each of them:\n\n{}",
                steps.join("\n")
            ))
        } else {
            Diagnostic::error(format!("Talos cannot be changed from {before} to {after}")).detail(format!(
                "From {before}, choose another release of v1.{} or a release of v1.{next_minor}.",
                before.minor()
            ))
        };
        return Some(error.at(path!("talos_version")));
    }
    // New nodes boot the image, and on Docker the existing ones too.
    (!plan.image.is_null() && plan.image == prior.image).then(|| {
        Diagnostic::error(format!("`image` is not an image of Talos {after}"))
            .detail(format!(
                "It is still the image of {before}. Set it to an image of {after}, or remove it \
                 to use the official one."
            ))
            .at(path!("image"))
    })
}

/// Returns the error for a Kubernetes version that Talos does not support, with the order in which
/// to upgrade both.
pub(super) fn incompatible(error: &VersionError) -> Diagnostic {
    let order = match error {
        VersionError::Incompatible {
            kubernetes, oldest, ..
        } if kubernetes.minor() < *oldest => format!(
            "\n\nTo upgrade an existing cluster, first upgrade `kubernetes_version` to \
             1.{oldest}, one minor version per apply. Then change `talos_version`."
        ),
        VersionError::Incompatible {
            kubernetes, newest, ..
        } => format!(
            "\n\nTo upgrade an existing cluster, first upgrade `talos_version`, one minor \
             version per apply, until it supports Kubernetes 1.{}. Until then, use Kubernetes \
             1.{newest} or earlier.",
            kubernetes.minor()
        ),
        _ => String::new(),
    };
    Diagnostic::error("Talos does not support this Kubernetes version")
        .detail(format!("{error}{order}"))
        .at(path!("kubernetes_version"))
}

fn talos(version: &Value<String>) -> Option<TalosVersion> {
    version
        .as_str()
        .and_then(|text| TalosVersion::parse(text).ok())
}

fn kubernetes(version: &Value<String>) -> Option<KubernetesVersion> {
    version
        .as_str()
        .and_then(|text| KubernetesVersion::parse(text).ok())
}
