//! The preconditions of deletions and evictions.

use serde_json::Value as Json;

use super::error::StatusError;
use super::store::Key;

pub(super) fn check_preconditions(
    key: &Key,
    object: &Json,
    options: &Json,
) -> Result<(), StatusError> {
    for (name, field) in [("UID", "uid"), ("ResourceVersion", "resourceVersion")] {
        let now = object["metadata"][field].as_str().unwrap_or_default();
        if let Some(expected) = options["preconditions"][field]
            .as_str()
            .filter(|expected| *expected != now)
        {
            let why = format!(
                "Precondition failed: {name} in precondition: {expected}, {name} in object meta: \
                 {now}"
            );
            return Err(StatusError::conflict(key, &why));
        }
    }
    Ok(())
}
