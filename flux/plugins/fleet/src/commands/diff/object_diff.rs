//! Describes how two versions of an object differ, without secrets and ignored metadata.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

use inferadb_go_compat::yaml;
use inferadb_terminal::output::escape_line;
use serde_json::Value;
use similar::TextDiff;

use super::ignored_metadata::IgnoredMetadata;
use super::keyed_lists;
use super::mask::mask_secrets;
use super::side::AppliedObject;

/// The search for the shortest diff is quadratic, as when a formatter indents a large dashboard.
/// After this time, the rest is shown as removed and added, which is still correct.
const MAX_SEARCH: Duration = Duration::from_millis(300);
/// Smaller objects have no deadline, so their diff never depends on the load of the machine.
const MAX_EXACT_BYTES: usize = 32 << 10;

#[derive(Default)]
pub(super) struct ObjectDiff {
    /// Whether they differ in more than ignored metadata.
    pub(super) is_changed: bool,
    pub(super) unified: String,
    /// The path and both values of each field that differs.
    pub(super) fields: String,
}

pub(super) fn compare(
    old: Option<AppliedObject<'_>>,
    new: AppliedObject<'_>,
    ignored: &IgnoredMetadata,
) -> ObjectDiff {
    let strip = |applied: AppliedObject<'_>| {
        let mut object = applied.object.clone();
        let mut decoy = applied.decoy.cloned();
        ignored.remove_from(&mut object.0);
        if let Some(decoy) = &mut decoy {
            ignored.remove_from(decoy);
        }
        (object, decoy)
    };
    let old = old.map(strip);
    let (new, decoy) = strip(new);
    if old.as_ref().is_some_and(|(old, _)| *old == new) {
        return ObjectDiff::default();
    }
    let (mut old, new) = mask_secrets(
        old.as_ref().map(|(old, decoy)| (old, decoy.as_ref())),
        Some((&new, decoy.as_ref())),
    );
    let moves = keyed_lists::align(&mut old, &new);
    let moves: String = moves.iter().map(|line| escape_line(line) + "\n").collect();
    let mut fields = moves.clone();
    list_fields(&old, &new, "", &mut fields);
    let text = |value: &Value| {
        if value.is_null() {
            String::new()
        } else {
            yaml::emit(value)
        }
    };
    let old = text(&old);
    let new = text(&new);
    let mut search = TextDiff::configure();
    if old.len() + new.len() > MAX_EXACT_BYTES {
        search.timeout(MAX_SEARCH);
    }
    ObjectDiff {
        is_changed: true,
        unified: moves
            + &search
                .diff_lines(&old, &new)
                .unified_diff()
                .context_radius(3)
                .to_string(),
        fields,
    }
}

fn list_fields(old: &Value, new: &Value, path: &str, out: &mut String) {
    match (old, new) {
        _ if old == new => {}
        (Value::Object(one), Value::Object(other)) => {
            for key in one.keys().chain(other.keys()).collect::<BTreeSet<_>>() {
                list_fields(&old[key], &new[key], &format!("{path}.{key:?}"), out);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                list_fields(old, new, &format!("{path}.{index}"), out);
            }
        }
        _ => _ = writeln!(out, "{path} {old} {new}"),
    }
}
