//! Refuses attributes that the region's cloud does not support.
//!
//! A value that the state has on such a cloud, such as `topology = "public"`, does not count as set:
//! every state must be a valid configuration.

use clouds::{ProviderType, Support};
use tf_provider::{Diagnostic, Diagnostics, Path};

/// Adds an error for each attribute that is set although the cloud does not support the feature.
pub(crate) fn check(
    cloud: ProviderType,
    support: Support,
    attributes: impl IntoIterator<Item = (bool, Path)>,
    diagnostics: &mut Diagnostics,
) {
    let Support::Unsupported(reason) = support else {
        return;
    };
    for (_, attribute) in attributes.into_iter().filter(|(is_set, _)| *is_set) {
        diagnostics.push(
            Diagnostic::error(format!("`{attribute}` is not supported on `{cloud}`"))
                .detail(format!("{reason} Remove `{attribute}`."))
                .at(attribute),
        );
    }
}

/// Returns an optional part of a cloud, for a feature that the plan refuses on clouds without it.
pub(crate) fn require<T>(api: Option<T>, feature: &str) -> Result<T, Diagnostic> {
    api.ok_or_else(|| {
        Diagnostic::error(format!("This cloud does not support {feature}"))
            .detail("The plan should have refused the configuration.")
            .bug()
    })
}
