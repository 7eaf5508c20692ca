//! `deletion_protection`, which is also a tag of the anchor, so that it holds for runs with another
//! state.

use clouds::{AnchorResource, AnchorTag, Cloud};
use tf_provider::{Diagnostic, Value, path};

use crate::names::resource_type;
use crate::ownership::UNFINISHED;

/// Sets or removes the tag as planned.
pub(crate) async fn apply(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    planned: &Value<bool>,
) -> clouds::Result<()> {
    let protect = planned.known() == Some(&true);
    if anchor.is_protected() == protect {
        return Ok(());
    }
    cloud
        .tag_anchor(anchor, &AnchorTag::Protected(protect))
        .await
}

/// Returns `deletion_protection` after a refresh. Without the tag, the value in the state still
/// applies, and [`drift`] reports the tag.
pub(crate) fn refresh(anchor: &AnchorResource, state: &Value<bool>) -> Value<bool> {
    if anchor.is_protected() {
        true.into()
    } else {
        state.clone()
    }
}

/// Returns the entry of `drift` if the tag is missing. The refresh does not restore the tag,
/// because another run may just have removed it.
pub(crate) fn drift(anchor: &AnchorResource, state: &Value<bool>) -> Option<String> {
    let is_missing = anchor.finished && !anchor.is_protected() && state.known() == Some(&true);
    is_missing.then(|| "the tag for `deletion_protection` is missing".to_owned())
}

/// Refuses to destroy or replace a resource that is protected in the state. Unfinished ones contain
/// nothing to protect, and the next apply must be able to resume their creation. `resource` is its
/// type and name for the error.
pub(crate) fn check_state(
    resource: &str,
    deletion_protection: &Value<bool>,
    status: &Value<String>,
) -> Result<(), Diagnostic> {
    if deletion_protection.known() != Some(&true) || status.as_str() == Some(UNFINISHED) {
        return Ok(());
    }
    Err(
        Diagnostic::error(format!("{resource} is protected from deletion"))
            .detail(
                "To destroy or replace it, set `deletion_protection = false` and apply that first.",
            )
            .at(path!("deletion_protection")),
    )
}

/// Refuses to delete a finished resource with the tag. The state may not know it, for example if
/// another state has set it.
pub(crate) fn check_tag(anchor: &AnchorResource) -> Result<(), Diagnostic> {
    if !anchor.finished || !anchor.is_protected() {
        return Ok(());
    }
    Err(Diagnostic::error(format!(
        "`{}` `{}` is protected from deletion",
        resource_type(anchor.kind),
        anchor.name
    ))
    .detail(format!(
        "`{}` has the tag `{}deletion-protection`, which `deletion_protection = true` sets. \
         Nothing was deleted.\n\nTo destroy or replace the resource, set `deletion_protection \
         = false` and apply that first.",
        anchor.id,
        clouds::TAG_PREFIX,
    ))
    .at(path!("deletion_protection")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ownership::READY;

    #[test]
    fn refuses_to_delete_finished_resources() {
        let check = |protected: bool, status: &str| {
            check_state("Cluster `prod`", &protected.into(), &status.into())
        };
        assert_eq!(check(false, READY), Ok(()));
        assert_eq!(check(true, UNFINISHED), Ok(()));
        insta::assert_snapshot!(check(true, READY).unwrap_err(), @"deletion_protection: Cluster `prod` is protected from deletion: To destroy or replace it, set `deletion_protection = false` and apply that first.");
    }
}
