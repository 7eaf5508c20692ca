//! Passes to `crate::analysis::network` what is in a cluster before and after the change. That is
//! not always what is in Git: orphaned objects stay, and suspended Kustomizations apply nothing.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::changes::{ChangeKind, ClusterChanges};
use super::mask::mask_secrets;
use super::side::{AppliedObject, Key, Side};
use crate::analysis::network::{self, Detail, Report, Versions};
use crate::kubernetes::object::ObjectId;

/// Namespaces that exist without a manifest.
const SYSTEM_NAMESPACES: [&str; 4] = ["default", "kube-node-lease", "kube-public", "kube-system"];

pub(super) fn access_changes(
    before: &Side<'_>,
    after: &Side<'_>,
    changes: &ClusterChanges,
    detail: Detail,
) -> Report {
    let is_relevant = |applied: &&AppliedObject<'_>| network::is_relevant(applied.object);
    let is_changed = |key: &Key| {
        before
            .objects
            .get(key)
            .iter()
            .chain(&after.objects.get(key))
            .any(is_relevant)
    };
    let own = || {
        changes
            .objects
            .iter()
            .filter(|change| change.key.target.is_none())
    };
    // A new cluster has no access to compare with.
    if before.objects.is_empty() || !own().any(|change| is_changed(&change.key)) {
        return Report::default();
    }
    let kinds: BTreeMap<&Key, &ChangeKind> =
        own().map(|change| (&change.key, &change.kind)).collect();
    let keys: BTreeSet<&Key> = before
        .objects
        .keys()
        .chain(after.objects.keys())
        .filter(|key| key.target.is_none())
        .collect();
    let mut objects = Vec::new();
    for key in keys {
        let old = before.objects.get(key).filter(is_relevant);
        let new = after.objects.get(key).filter(is_relevant);
        let new = new.filter(|new| !after.is_suspended(new.applier));
        let (old, new) = match kinds.get(key) {
            Some(ChangeKind::Deleted | ChangeKind::DeletedAtRisk | ChangeKind::DeletedWithData) => {
                (old, new)
            }
            Some(ChangeKind::Created) => (None, new),
            // If a side failed to build, its objects count as unchanged.
            _ => (old.or(new), new.or(old)),
        };
        if old.or(new).is_some() {
            objects.push(versions(&key.id, old, new));
        }
    }
    let is_new_namespace = |id: &ObjectId| {
        let uses = |applied: &AppliedObject<'_>| {
            applied.object.namespace() == id.name
                || applied.object.0["spec"]["targetNamespace"] == id.name
        };
        id.kind == "Namespace"
            && !SYSTEM_NAMESPACES.contains(&id.name.as_str())
            && !before.objects.values().any(uses)
    };
    let created = own()
        .filter(|change| change.kind == ChangeKind::Created && is_new_namespace(&change.key.id));
    let mut report = network::compare(
        &objects,
        &created.map(|change| change.key.id.name.as_str()).collect(),
        detail,
    );
    if !report.changes.is_empty() && !changes.not_compared.is_empty() {
        report
            .notes
            .push("not evaluated: policies in the parts that were not compared".to_owned());
    }
    report
}

fn versions<'c>(
    id: &'c ObjectId,
    old: Option<&AppliedObject<'c>>,
    new: Option<&AppliedObject<'c>>,
) -> Versions<'c> {
    if [old, new]
        .iter()
        .flatten()
        .all(|applied| applied.decoy.is_none())
    {
        return Versions {
            id,
            values: [old, new]
                .map(|applied| applied.map(|applied| Cow::Borrowed(&applied.object.0))),
        };
    }
    let [old, new] =
        [old, new].map(|applied| applied.map(|applied| (applied.object, applied.decoy)));
    let (old, new) = mask_secrets(old, new);
    Versions {
        id,
        values: [old, new].map(|value| (!value.is_null()).then_some(Cow::Owned(value))),
    }
}
