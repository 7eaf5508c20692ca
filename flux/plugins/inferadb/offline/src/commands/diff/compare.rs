//! Compares a cluster before and after the change.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use similar::TextDiff;

use super::changes::{Change, ChangeKind, ClusterChanges, Failure};
use super::ignored_metadata::IgnoredMetadata;
use super::images::image_changes;
use super::mask::mask_secrets;
use super::network::access_changes;
use super::pruning::{self, DataLoss, Fate, fate};
use super::side::{AppliedObject, Side};
use crate::fleet::{Applier, Cluster};
use crate::network::{Detail, Report};
use crate::object::ObjectId;
use crate::yaml;

const OLD: &str = "the old revision";
const NEW: &str = "the new revision";

pub(super) fn compare(
    name: &str,
    old: Option<&Cluster>,
    new: Option<&Cluster>,
    ignored: &IgnoredMetadata,
    detail: Detail,
) -> ClusterChanges {
    let mut changes = ClusterChanges {
        name: name.to_owned(),
        objects: Vec::new(),
        failures: Vec::new(),
        images: Vec::new(),
        network: Report::default(),
        notes: Vec::new(),
    };
    if new.is_none() {
        changes.notes.push(
            "the change removes this cluster's folder. Flux can no longer sync the cluster, but deletes no objects".to_owned(),
        );
        return changes;
    }
    let comparison = Comparison { before: Side::new(old), after: Side::new(new), ignored };
    comparison.compare_objects(&mut changes);
    comparison.add_notes(&mut changes);
    changes.objects.sort_by(|one, other| (&one.kind, &one.id).cmp(&(&other.kind, &other.id)));
    changes.images = image_changes(&comparison.before, &comparison.after);
    changes.network = access_changes(&comparison.before, &comparison.after, &changes, detail);
    changes
}

struct Comparison<'c> {
    before: Side<'c>,
    after: Side<'c>,
    ignored: &'c IgnoredMetadata,
}

impl Comparison<'_> {
    fn compare_objects(&self, changes: &mut ClusterChanges) {
        let (before, after) = (&self.before, &self.after);
        let (failed_before, failed_after) = (before.failed_appliers(after), after.failed_appliers(before));
        // By applier and side: the number of its objects on the other side, which cannot be compared.
        let mut failures: BTreeMap<(&str, &'static str), usize> = BTreeMap::new();
        // A release that is skipped on both sides is not a failure.
        let has_failed =
            |side: &Side<'_>, id: &&&str| side.appliers.get(**id).is_some_and(|one| one.outcome.is_err() && !one.is_skipped());
        failures.extend(failed_before.iter().filter(|id| has_failed(before, id)).map(|id| ((*id, OLD), 0)));
        failures.extend(failed_after.iter().filter(|id| has_failed(after, id)).map(|id| ((*id, NEW), 0)));
        let ids: BTreeSet<&ObjectId> = before.objects.keys().chain(after.objects.keys()).collect();
        for id in ids {
            match (before.objects.get(id), after.objects.get(id)) {
                (Some(old), None) => match before.find_in_ancestors(old.applier, &failed_after) {
                    Some(failed) => *failures.entry((failed, NEW)).or_default() += 1,
                    None => changes.objects.extend(self.removal(id, *old)),
                },
                (None, Some(new)) => match after.find_in_ancestors(new.applier, &failed_before) {
                    Some(failed) => *failures.entry((failed, OLD)).or_default() += 1,
                    None if after.is_suspended(new.applier) => {}
                    None => changes.objects.extend(self.change(id, ChangeKind::Created, None, Some(*new))),
                },
                (Some(old), Some(new)) if !after.is_suspended(new.applier) => {
                    let applies_still = |appliers: &Vec<&Applier>| appliers.iter().any(|one| one.id() == old.applier.id());
                    let has_same_applier =
                        old.applier.id() == new.applier.id() || after.conflicts.get(id).is_some_and(applies_still);
                    let kind = if has_same_applier { ChangeKind::Updated } else { self.move_kind(id, *old, *new) };
                    changes.objects.extend(self.change(id, kind, Some(*old), Some(*new)));
                }
                // The new applier is suspended and applies nothing, but the old one prunes the object.
                (Some(old), Some(new)) if old.applier.id() != new.applier.id() => {
                    changes.objects.extend(self.removal(id, *old));
                }
                _ => {}
            }
        }
        for ((id, side), objects) in failures {
            let appliers = if side == OLD { &before.appliers } else { &after.appliers };
            if let Some(applier) = appliers.get(id) {
                add_failure(changes, applier, side, objects);
            }
        }
    }

    fn add_notes(&self, changes: &mut ClusterChanges) {
        let (before, after) = (&self.before, &self.after);
        for (id, applier) in after.appliers.iter().filter(|(_, applier)| applier.is_suspended()) {
            if before.appliers.contains_key(id) && applier.outcome.is_ok() {
                changes.notes.push(format!("{} is suspended, so its changes are not applied", applier.title()));
            }
        }
        for (id, appliers) in after.conflicts.iter().filter(|(id, _)| !before.conflicts.contains_key(*id)) {
            let appliers: Vec<String> = appliers.iter().map(|applier| applier.title()).collect();
            changes.notes.push(format!("{id} is applied by {}, which overwrite each other", appliers.join(" and ")));
        }
    }

    /// Describes an object that is no longer applied.
    fn removal(&self, id: &ObjectId, old: AppliedObject<'_>) -> Option<Change> {
        let kind = match fate(id, old, &self.before, &self.after) {
            Fate::Deleted => match pruning::data_loss(id, old.object) {
                DataLoss::Certain => ChangeKind::DeletedWithData,
                DataLoss::Possible => ChangeKind::DeletedAtRisk,
                DataLoss::None => ChangeKind::Deleted,
            },
            Fate::Orphaned => ChangeKind::Orphaned,
            Fate::OrphanedWithApplier => ChangeKind::OrphanedWithApplier,
        };
        self.change(id, kind, Some(old), None)
    }

    /// Returns what happens to an object that another Kustomization applies now. Flux labels an object with its Kustomization,
    /// and a Kustomization only prunes objects with its own label. So the object survives if the new one applies it first.
    fn move_kind(&self, id: &ObjectId, old: AppliedObject<'_>, new: AppliedObject<'_>) -> ChangeKind {
        let from = old.applier.id();
        match fate(id, old, &self.before, &self.after) {
            Fate::OrphanedWithApplier => ChangeKind::Conflicting(from),
            Fate::Deleted if pruning::data_loss(id, old.object) != DataLoss::None => {
                match pruning::reconciled_first(old.applier, new.applier, &self.after) {
                    Some(first) if first != from => ChangeKind::Moved(from),
                    Some(_) if pruning::data_loss(id, old.object) == DataLoss::Certain => ChangeKind::MovedWithDataLoss(from),
                    Some(_) => ChangeKind::MovedAfterDeletion(from),
                    None => ChangeKind::MovedAtRisk(from),
                }
            }
            _ => ChangeKind::Moved(from),
        }
    }

    /// Returns a change, unless the object only differs in ignored metadata.
    fn change(
        &self,
        id: &ObjectId,
        kind: ChangeKind,
        old: Option<AppliedObject<'_>>,
        new: Option<AppliedObject<'_>>,
    ) -> Option<Change> {
        let strip = |applied: AppliedObject<'_>| {
            let (mut object, mut decoy) = (applied.object.clone(), applied.decoy.cloned());
            self.ignored.remove_from(&mut object.0);
            if let Some(decoy) = &mut decoy {
                self.ignored.remove_from(decoy);
            }
            (object, decoy)
        };
        let (before, after) = (old.map(strip), new.map(strip));
        if kind == ChangeKind::Updated && before.as_ref().map(|(object, _)| object) == after.as_ref().map(|(object, _)| object) {
            return None;
        }
        let (before, after) = mask_secrets(
            before.as_ref().map(|(object, decoy)| (object, decoy.as_ref())),
            after.as_ref().map(|(object, decoy)| (object, decoy.as_ref())),
        );
        let diff = if new.is_none() { String::new() } else { unified_diff(&before, &after) };
        let applier = new.or(old).map(|applied| applied.applier.id()).unwrap_or_default();
        Some(Change { id: id.clone(), kind, applier, diff })
    }
}

/// Adds a failure. One with the same error on both sides is added once.
fn add_failure(changes: &mut ClusterChanges, applier: &Applier, side: &'static str, objects: usize) {
    let (title, error) =
        (applier.title(), applier.failure().or_else(|| applier.gaps().first().map(ToString::to_string)).unwrap_or_default());
    if let Some(last) = changes.failures.last_mut().filter(|last| last.applier == title && last.error == error) {
        last.side = "both revisions";
        last.objects += objects;
    } else {
        let needs_remote_files = applier.outcome.is_ok() || applier.is_skipped();
        let is_release = applier.is_release();
        changes.failures.push(Failure { applier: title, is_release, needs_remote_files, side, error, objects });
    }
}

fn unified_diff(old: &Value, new: &Value) -> String {
    let text = |value: &Value| if value.is_null() { String::new() } else { yaml::emit(value) };
    let (old, new) = (text(old), text(new));
    TextDiff::from_lines(&old, &new).unified_diff().context_radius(3).to_string()
}
