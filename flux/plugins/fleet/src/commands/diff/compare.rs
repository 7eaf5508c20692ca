//! Compares a cluster before and after the change.

use std::collections::{BTreeMap, BTreeSet};

use super::canaries;
use super::changes::{BOTH, Change, ChangeKind, ClusterChanges, Failure, NEW, NotCompared, OLD};
use super::deletions::{DataKinds, Deletions, Verdict, Verdicts};
use super::guarded_settings::GuardedSetting;
use super::ignored_metadata::IgnoredMetadata;
use super::images::image_changes;
use super::inputs::Inputs;
use super::network::access_changes;
use super::object_diff::{self, ObjectDiff};
use super::rejections::Rejections;
use super::side::{AppliedObject, Key, Side};
use super::unapplied;
use crate::analysis::network::Detail;
use crate::builder::{Applier, title_of};
use crate::checks::Previous;

/// What is the same for all clusters.
pub(super) struct Rules {
    pub(super) guarded: &'static [GuardedSetting],
    pub(super) ignored: IgnoredMetadata,
    pub(super) data: DataKinds,
    pub(super) rejections: Rejections,
    pub(super) detail: Detail,
}

pub(super) struct Comparison<'c> {
    pub(super) before: Side<'c>,
    pub(super) after: Side<'c>,
    pub(super) rules: &'c Rules,
    /// The objects that the change makes invalid.
    pub(super) invalid: BTreeSet<&'c str>,
}

/// What happens to the objects of a cluster.
#[derive(Default)]
struct Outcome<'c> {
    verdicts: Verdicts,
    /// By applier and side on which it fails: the number of its objects on the other side, which
    /// cannot be compared.
    failures: BTreeMap<(&'c str, &'static str), usize>,
    /// The IDs of suspended appliers whose objects differ.
    suspended: BTreeSet<String>,
}

impl Comparison<'_> {
    /// Returns what the rules need to know about the old side, if the cluster is on both.
    pub(super) fn previous(&self) -> Option<Previous<'_>> {
        let (before, after) = (&self.before, &self.after);
        let deletions = Deletions {
            before,
            after,
            data: &self.rules.data,
        };
        let failed = after.failed_appliers(before);
        let mut previous = Previous {
            name: &after.cluster?.name,
            cluster: before.cluster?,
            deleted: BTreeSet::new(),
            kept: BTreeSet::new(),
        };
        for (key, old) in &before.objects {
            if key.target.is_some() || after.objects.contains_key(key) {
                continue;
            }
            let is_known = before.find_in_ancestors(old.applier, &failed).is_none();
            if is_known && deletions.of_removal(*old).kind.deletes() {
                previous.deleted.insert(key.id.clone());
            } else {
                previous.kept.insert(key.id.clone());
            }
        }
        Some(previous)
    }

    pub(super) fn run(&self, name: &str, inputs: &mut Inputs<'_>) -> ClusterChanges {
        let before = &self.before;
        let after = &self.after;
        let mut changes = ClusterChanges {
            name: name.to_owned(),
            ..ClusterChanges::default()
        };
        if after.cluster.is_none() {
            changes.notes.push(
                "the change removes this cluster's folder. Flux can no longer sync the cluster, \
                 but deletes no objects"
                    .to_owned(),
            );
        } else {
            let Outcome {
                verdicts,
                failures,
                suspended,
            } = self.predict();
            self.add_changes(verdicts, &mut changes);
            for ((id, side), objects) in failures {
                let appliers = if side == OLD {
                    &before.appliers
                } else {
                    &after.appliers
                };
                if let Some(applier) = appliers.get(id) {
                    add_failure(&mut changes, applier, side, objects);
                }
            }
            changes.notes.extend(suspended.iter().map(|id| {
                format!(
                    "{} is suspended, so its changes are not applied",
                    title_of(id)
                )
            }));
            let guarded = self.rules.guarded.iter();
            changes
                .notes
                .extend(guarded.filter_map(|setting| setting.check(before, after)));
            changes.notes.extend(unapplied::notes(before, after));
            let without_pods = canaries::workloads_without_pods(before, after);
            changes.workloads_without_pods = without_pods.len();
            changes.notes.extend(without_pods);
            self.add_resumed(&mut changes);
            self.add_redirection(&mut changes);
            self.add_conflicts(&mut changes);
            changes.images = image_changes(before, after, |_| true);
        }
        inputs.account(before, after, &mut changes);
        changes.network = access_changes(before, after, &changes, self.rules.detail);
        changes
    }

    fn predict(&self) -> Outcome<'_> {
        let before = &self.before;
        let after = &self.after;
        let deletions = Deletions {
            before,
            after,
            data: &self.rules.data,
        };
        let failed_before = before.failed_appliers(after);
        let failed_after = after.failed_appliers(before);
        let mut outcome = Outcome::default();
        // What is only skipped matters if its inputs change, which `inputs` finds out. So does a
        // version that its server no longer has.
        let has_failed = |side: &Side<'_>, id: &&&str| {
            side.appliers.get(**id).is_some_and(|one| {
                one.outcome.as_ref().is_err_and(|error| !error.is_absent()) && !one.is_skipped()
            })
        };
        outcome.failures.extend(
            failed_before
                .iter()
                .filter(|id| has_failed(before, id))
                .map(|id| ((*id, OLD), 0)),
        );
        outcome.failures.extend(
            failed_after
                .iter()
                .filter(|id| has_failed(after, id))
                .map(|id| ((*id, NEW), 0)),
        );
        for key in before
            .objects
            .keys()
            .chain(after.objects.keys())
            .collect::<BTreeSet<_>>()
        {
            let old = before.objects.get(key).copied();
            let new = after.objects.get(key).copied();
            let failed = match (old, new) {
                (Some(old), None) => before
                    .find_in_ancestors(old.applier, &failed_after)
                    .map(|id| (id, NEW)),
                (None, Some(new)) => after
                    .find_in_ancestors(new.applier, &failed_before)
                    .map(|id| (id, OLD)),
                _ => None,
            };
            if let Some(failed) = failed {
                *outcome.failures.entry(failed).or_default() += 1;
                continue;
            }
            if new.is_some_and(|new| unapplied::is_skipped_definition(before, key, new)) {
                continue;
            }
            let suspended = new.filter(|new| after.is_suspended(new.applier));
            if let Some(new) =
                suspended.filter(|new| old.is_none_or(|old| old.object != new.object))
            {
                outcome.suspended.insert(new.applier.id());
            }
            let verdict = match (old, new) {
                (Some(old), None) => Some(deletions.of_removal(old)),
                // The new applier applies nothing, but another one may prune the object.
                (Some(old), Some(new)) if suspended.is_some() => {
                    (old.applier.id() != new.applier.id()).then(|| deletions.of_removal(old))
                }
                (Some(old), Some(new)) => self.predict_update(&deletions, key, old, new),
                (None, _) => suspended.is_none().then(|| ChangeKind::Created.into()),
            };
            outcome
                .verdicts
                .extend(verdict.map(|verdict| (key.clone(), verdict)));
        }
        deletions.add_consequences(&mut outcome.verdicts);
        outcome
    }

    /// Predicts what happens to an object that is applied on both sides.
    fn predict_update(
        &self,
        deletions: &Deletions<'_>,
        key: &Key,
        old: AppliedObject<'_>,
        new: AppliedObject<'_>,
    ) -> Option<Verdict> {
        let has_moved = self.after.version_of(key, &old.applier.id()).is_none();
        let moved = has_moved.then(|| deletions.of_move(old, new));
        let update = match self
            .rules
            .rejections
            .find(&self.after, old, new, &self.invalid)
        {
            Some(rejection) => Some(deletions.of_rejection(old, new, &rejection)),
            None => deletions.of_update(old, new),
        };
        let changed = (old.object != new.object).then(|| ChangeKind::Updated.into());
        // The most severe verdict counts.
        [moved, update, changed]
            .into_iter()
            .flatten()
            .min_by(|one, other| one.kind.cmp(&other.kind))
    }

    fn add_changes(&self, verdicts: Verdicts, changes: &mut ClusterChanges) {
        let before = &self.before;
        let after = &self.after;
        let mut all = Vec::new();
        for (key, verdict) in verdicts {
            let new = after
                .objects
                .get(&key)
                .copied()
                .filter(|new| !after.is_suspended(new.applier));
            all.push((before.objects.get(&key).copied(), new, key, verdict));
        }
        // If several appliers contain an object, each version counts.
        for (key, duplicate) in before.duplicates.iter().chain(&after.duplicates) {
            let applier = duplicate.applier.id();
            let (Some(old), Some(new)) = (
                before.version_of(key, &applier),
                after.version_of(key, &applier),
            ) else {
                continue;
            };
            let is_new = |one: &Option<AppliedObject<'_>>| {
                one.is_some_and(|one| std::ptr::eq(one.object, new.object))
            };
            if old.object != new.object && !all.iter().any(|(_, one, ..)| is_new(one)) {
                all.push((
                    Some(old),
                    Some(new),
                    key.clone(),
                    ChangeKind::Updated.into(),
                ));
            }
        }
        let mut ignored = 0;
        for (old, new, key, Verdict { kind, cause }) in all {
            let ObjectDiff {
                is_changed,
                unified,
                fields,
            } = new.map_or_default(|new| object_diff::compare(old, new, &self.rules.ignored));
            if kind == ChangeKind::Updated && !is_changed {
                ignored += 1;
                continue;
            }
            let applier = new.or(old).map_or_default(|applied| applied.applier.id());
            changes.objects.push(Change {
                has_known_objects: before.knows_objects_of(&key),
                key,
                kind,
                applier,
                cause,
                diff: unified,
                collapsed: None,
                fields,
            });
        }
        changes
            .objects
            .sort_by(|one, other| (&one.kind, &one.key).cmp(&(&other.kind, &other.key)));
        if ignored > 0 {
            let objects = if ignored == 1 {
                "1 object changes".to_owned()
            } else {
                format!("{ignored} objects change")
            };
            changes.notes.push(format!(
                "{objects} only in ignored labels or annotations. To see them, pass --strip ''"
            ));
        }
    }

    /// Reports appliers that are resumed. The cluster still has the objects of the revision that
    /// suspended them, which can be older than both compared revisions.
    fn add_resumed(&self, changes: &mut ClusterChanges) {
        for (id, new) in &self.after.appliers {
            if !new.is_suspended()
                && self
                    .before
                    .appliers
                    .get(id)
                    .is_some_and(|old| old.is_suspended())
            {
                changes.notes.push(format!(
                    "{} is resumed, so Flux also applies and deletes what changed while it was \
                     suspended. To see that, compare with the commit before it was suspended",
                    new.title()
                ));
            }
        }
    }

    fn add_redirection(&self, changes: &mut ClusterChanges) {
        let sides = self.before.cluster.zip(self.after.cluster);
        changes.not_compared.extend(
            sides
                .and_then(|(old, new)| new.sources.redirected_root(&old.sources))
                .map(|source| NotCompared {
                    subject: source.replacen('/', " ", 1),
                    problem: "syncs the cluster from another URL or revision".to_owned(),
                    reason:
                        "Flux applies what the new URL and revision contain. Fetch that revision, \
                         and compare with it."
                            .to_owned(),
                    failure: None,
                    objects: 0,
                    inputs: vec!["its spec".to_owned()],
                }),
        );
    }

    fn add_conflicts(&self, changes: &mut ClusterChanges) {
        let before = &self.before;
        let after = &self.after;
        let titles = |appliers: &[&Applier]| {
            appliers
                .iter()
                .map(|applier| applier.title())
                .collect::<Vec<_>>()
                .join(" and ")
        };
        for (id, appliers) in &after.conflicts {
            if before
                .conflicts
                .get(id)
                .is_none_or(|old| titles(old) != titles(appliers))
            {
                changes.notes.push(format!(
                    "{id} is applied by {}, which overwrite each other",
                    titles(appliers)
                ));
            }
        }
        for (id, appliers) in before
            .conflicts
            .iter()
            .filter(|(id, _)| !after.conflicts.contains_key(*id))
        {
            let has_failed = |applier: &&Applier| {
                changes
                    .not_compared
                    .iter()
                    .any(|one| one.subject == applier.title())
            };
            if !appliers.iter().any(has_failed)
                && !changes.objects.iter().any(|change| change.key.id == *id)
            {
                changes.notes.push(format!(
                    "{id} is no longer applied by both {}",
                    titles(appliers)
                ));
            }
        }
    }
}

/// Adds a failure. One with the same error on both sides is added once.
fn add_failure(
    changes: &mut ClusterChanges,
    applier: &Applier,
    mut side: &'static str,
    mut objects: usize,
) {
    let subject = applier.title();
    let error = applier
        .failure()
        .or_else(|| applier.gaps().first().map(ToString::to_string))
        .unwrap_or_default();
    let is_same = |last: &mut NotCompared| {
        last.subject == subject && last.failure.as_ref().is_some_and(|one| one.error == error)
    };
    if let Some(last) = changes.not_compared.pop_if(is_same) {
        side = BOTH;
        objects += last.objects;
    }
    let problem = match &applier.outcome {
        _ if applier.is_release() => format!("is not rendered in {side}"),
        Err(_) if !applier.is_skipped() => format!("fails to build in {side}"),
        _ => format!("needs remote files in {side}, so it cannot be compared"),
    };
    let reason = error
        .trim_prefix(&subject)
        .trim_start_matches([':', ' '])
        .to_owned();
    let failure = Some(Failure {
        side,
        is_root: applier.parent.is_none(),
        error,
    });
    changes.not_compared.push(NotCompared {
        subject,
        problem,
        reason,
        failure,
        objects,
        inputs: Vec::new(),
    });
}
