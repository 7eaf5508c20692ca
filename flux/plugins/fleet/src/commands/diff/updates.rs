//! Which existing objects an applier updates.

use super::side::AppliedObject;
use crate::kubernetes::object::Object;

/// Whether an applier updates an object that exists.
pub(super) fn is_updated(old: AppliedObject<'_>, new: AppliedObject<'_>) -> bool {
    if new.applier.is_release() {
        return hook_events(new.object).is_none();
    }
    !old.object.is_ignored_by_flux()
        && !new.object.is_ignored_by_flux()
        && !new.object.has_flux_setting("ssa", "ifnotpresent")
}

/// Returns when Helm creates an object, if it is a hook.
pub(super) fn hook_events(object: &Object) -> Option<&str> {
    object.annotation("helm.sh/hook")
}
