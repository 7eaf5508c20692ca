//! Accounts for each file that differs between the revisions, so that silence means that nothing
//! Flux reads has changed.
//!
//! | the file is read by | the report |
//! | --- | --- |
//! | something whose result is known (`readers`) | has the objects that change, or says that the file has no effect |
//! | something whose result is not known, or that no cluster includes | names the file as not compared |
//! | nothing | names the file if it is a manifest, or part of one: as not compared if an artifact may contain it (`published`) |

mod published;
mod readers;
mod settings;
mod submodules;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;

use super::changes::{BOTH, ClusterChanges, NotCompared, Note, Report};
use super::side::{Revision, Side};
use crate::analysis::referenced_files::{self, Role};
use crate::analysis::unreached;
use crate::builder::namespaced_name;
use crate::render::kustomization::is_kustomization_file;
use crate::repository::tree::{Tree, join, parent_of};
use crate::secrets::sops;
use readers::{Reader, Unknown};
pub(super) use submodules::add_submodules;

pub(super) struct Inputs<'r> {
    revisions: [&'r Revision; 2],
    /// The changed files among those that a cluster reads, or that may be meant for one.
    pub(super) changed: BTreeSet<String>,
    /// All files that a cluster reads, in either revision.
    read: BTreeSet<String>,
    /// Releases that are not rendered, but whose chart version or values change.
    releases: BTreeSet<String>,
}

/// A reader in the old and in the new revision.
type Pair<'p, 'c> = [Option<&'p Reader<'c>>; 2];

impl<'r> Inputs<'r> {
    pub(super) fn new(old: &'r Revision, new: &'r Revision) -> Self {
        let files: BTreeSet<&str> = [&old.tree, &new.tree]
            .into_iter()
            .flat_map(possible_manifests)
            .collect();
        let changed = files
            .into_iter()
            .filter(|file| old.tree.differs(&new.tree, file))
            .map(str::to_owned)
            .collect();
        Inputs {
            revisions: [old, new],
            changed,
            read: BTreeSet::new(),
            releases: BTreeSet::new(),
        }
    }

    /// Adds the readers of a cluster whose inputs change with an unknown effect.
    pub(super) fn account(
        &mut self,
        before: &Side<'_>,
        after: &Side<'_>,
        changes: &mut ClusterChanges,
    ) {
        let old = readers::find(before);
        let new = readers::find(after);
        let readers = old.values().chain(new.values());
        for file in readers.flat_map(|reader| reader.files.keys()) {
            if self.read.insert(file.clone()) && self.differs(file) {
                self.changed.insert(file.clone());
            }
        }
        for title in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let pair = [old.get(title), new.get(title)];
            let Some(reader) = pair
                .into_iter()
                .flatten()
                .max_by_key(|reader| reader.unknown)
            else {
                continue;
            };
            let settings = match pair {
                [Some(old), Some(new)] => {
                    settings::changed((before, old.object), (after, new.object))
                }
                _ if changes
                    .objects
                    .iter()
                    .any(|change| change.key.id == reader.object.id()) =>
                {
                    vec!["its spec".to_owned()]
                }
                // It is not applied, or belongs to something that is reported itself.
                _ => continue,
            };
            // If the user has asked for the objects of a release, a note is not enough.
            let has_failed = reader.applier.is_some_and(|one| one.outcome.is_err());
            let (problem, reason, inputs) = match reader.unknown {
                Unknown::Everything if reader.object.is_helm_release() && !has_failed => {
                    if !settings.is_empty()
                        && !changes.not_compared.iter().any(|one| one.subject == *title)
                    {
                        self.releases.insert(namespaced_name(reader.object));
                    }
                    (
                        "is not rendered",
                        reader.reason.as_str(),
                        self.changed_files(pair, Role::Resource),
                    )
                }
                Unknown::Everything => (
                    "is not rendered",
                    reader.reason.as_str(),
                    [self.changed_files(pair, Role::Resource), settings].concat(),
                ),
                Unknown::Publication => {
                    let mut files = self.changed_files(pair, Role::Resource);
                    files.retain(|file| self.changed.contains(file));
                    let problem = "has a source that may follow this repository";
                    (problem, reader.reason.as_str(), files)
                }
                Unknown::RemoteObjects => (
                    "has remote objects",
                    reader.reason.as_str(),
                    [self.changed_files(pair, Role::Instruction), settings].concat(),
                ),
                Unknown::Upgrades => (
                    "depends on the state of the cluster",
                    reader.reason.as_str(),
                    self.changed_files(pair, Role::Resource),
                ),
                Unknown::Variables | Unknown::Nothing => {
                    match self.replaced_variables(pair, reader.unknown) {
                        files if files.is_empty() => {
                            ("has encrypted files", ENCRYPTED, self.opaque_changes(pair))
                        }
                        files => ("has unknown variables", reader.reason.as_str(), files),
                    }
                }
            };
            match changes
                .not_compared
                .iter_mut()
                .find(|one| one.subject == *title)
            {
                Some(failure) => failure.inputs = inputs,
                None if inputs.is_empty() => {}
                None => {
                    changes
                        .not_compared
                        .push(not_compared(title.clone(), problem, reason, inputs));
                }
            }
        }
    }

    fn differs(&self, file: &str) -> bool {
        let [old, new] = self.revisions;
        old.tree.differs(&new.tree, file)
    }

    /// Returns the files with at least this role that change, or that only one revision reads.
    fn changed_files(&self, pair: Pair<'_, '_>, role: Role) -> Vec<String> {
        let is_changed = |file: &String| match pair {
            [Some(old), Some(new)]
                if old.files.contains_key(file) != new.files.contains_key(file) =>
            {
                true
            }
            _ => self.changed.contains(file),
        };
        let files = pair.into_iter().flatten().flat_map(|reader| &reader.files);
        let files = files
            .filter(|(file, own)| **own >= role && is_changed(file))
            .map(|(file, _)| file.clone());
        files.collect::<BTreeSet<_>>().into_iter().collect()
    }

    fn texts(&self, file: &str) -> Option<[String; 2]> {
        let [old, new] = self.revisions.map(|revision| revision.tree.text(file).ok());
        Some([old?, new?])
    }

    /// Returns the files in which one variable replaces another. If both are unknown, they have the
    /// same placeholder.
    fn replaced_variables(&self, pair: Pair<'_, '_>, unknown: Unknown) -> Vec<String> {
        let is_replaced = |texts: [String; 2]| {
            let [old, new] = texts.each_ref().map(|text| {
                text.split("${")
                    .skip(1)
                    .filter_map(|rest| rest.split('}').next())
            });
            let old: Vec<&str> = old.collect();
            let new: Vec<&str> = new.collect();
            let (shorter, longer) = if old.len() <= new.len() {
                (old, new)
            } else {
                (new, old)
            };
            let mut longer = longer.into_iter();
            !shorter
                .into_iter()
                .all(|expression| longer.any(|other| other == expression))
        };
        let mut files = self.changed_files(pair, Role::Resource);
        files.retain(|file| {
            unknown == Unknown::Variables && self.texts(file).is_some_and(is_replaced)
        });
        files
    }

    /// Returns the encrypted files that change although no object does, such as those with other
    /// keys.
    fn opaque_changes(&self, pair: Pair<'_, '_>) -> Vec<String> {
        let [old, new] = pair.map(|reader| Some(reader?.applier?.objects()));
        let is_encrypted = |texts: [String; 2]| {
            texts[0] != texts[1] && texts.iter().any(|text| text.contains(sops::CIPHERTEXT))
        };
        let mut files = self.changed_files(pair, Role::Resource);
        files.retain(|file| old == new && self.texts(file).is_some_and(is_encrypted));
        files
    }

    /// Accounts for the remaining files, once all clusters are compared.
    pub(super) fn finish(mut self, report: &mut Report) {
        let is_read = |file: &&String| {
            self.read.contains(*file) || file.rsplit('/').next() == Some(".sourceignore")
        };
        let (read, mut unread): (Vec<&String>, Vec<&String>) =
            self.changed.iter().partition(is_read);
        let mut note = |text: &'static str, items: Vec<String>| {
            report
                .notes
                .extend((!items.is_empty()).then_some(Note { text, items }));
        };
        let releases = std::mem::take(&mut self.releases);
        note(
            "these Helm releases change, but are not rendered (`--download`)",
            releases.into_iter().collect(),
        );
        // Unless all clusters are compared, one of the others may read the changed files.
        let sees_all = report.has_all_clusters;
        if sees_all {
            report.not_compared.extend(self.unreached());
        }
        unread.retain(|file| {
            let is_reported = |one: &NotCompared| one.inputs.contains(file);
            let is_manifest = |revision: &&Revision| is_for_kubernetes(revision, file);
            !report.not_compared.iter().any(is_reported) && self.revisions.iter().any(is_manifest)
        });
        let published = published::report(
            self.revisions,
            &unread,
            &mut report.clusters,
            &mut report.not_compared,
        );
        unread.retain(|file| !published.contains(*file));
        note(
            "these fail in both revisions, and none of their inputs changes",
            take_old_failures(&mut report.clusters, !unread.is_empty()),
        );
        if sees_all && !unread.is_empty() {
            let ignored = self.revisions[1].ignored_files();
            let files = unread.extract_if(.., |file| ignored.contains(*file));
            note(
                "`.sourceignore` or `spec.ignore` keeps these changed files from Flux",
                files.cloned().collect(),
            );
            note(
                "no cluster includes these changed files",
                unread.into_iter().cloned().collect(),
            );
        }
        if report.has_all_appliers && report.clusters.iter().all(ClusterChanges::is_empty) {
            note(
                "these files change without an effect on the objects",
                read.into_iter().cloned().collect(),
            );
        }
    }

    /// Returns the Kustomizations that no cluster includes, and whose files change. People may
    /// apply them by hand.
    fn unreached(&self) -> Vec<NotCompared> {
        let mut changed: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for revision in self.revisions {
            let Some(cluster) = revision.clusters.first() else {
                continue;
            };
            let side = Side::new(revision, None);
            let all = unreached::find(&revision.tree, &revision.clusters);
            for one in all
                .into_iter()
                .filter(|one| !self.read.contains(&one.location.file))
            {
                let title = format!(
                    "Kustomization {} ({})",
                    namespaced_name(&one.object),
                    one.location.file
                );
                let files = readers::files_of_unbuilt(&side, cluster, &one.object)
                    .into_keys()
                    .chain([one.location.file]);
                changed
                    .entry(title)
                    .or_default()
                    .extend(files.filter(|file| self.differs(file)));
            }
        }
        let changed = changed.into_iter().filter(|(_, files)| !files.is_empty());
        changed
            .map(|(title, files)| {
                not_compared(
                    title,
                    "is not included by any cluster",
                    unreached::ADVICE,
                    Vec::from_iter(files),
                )
            })
            .collect()
    }
}

const ENCRYPTED: &str =
    "Only the cluster can decrypt SOPS files. Check that it still has one of their keys.";

fn not_compared(subject: String, problem: &str, reason: &str, inputs: Vec<String>) -> NotCompared {
    NotCompared {
        subject,
        problem: problem.to_owned(),
        reason: reason.to_owned(),
        failure: None,
        objects: 0,
        inputs,
    }
}

/// Removes the failures that the change has nothing to do with, and describes them. A root that fails
/// hides its whole cluster, so any changed manifest that nothing reads may be one of its inputs.
fn take_old_failures(clusters: &mut [ClusterChanges], has_unread_changes: bool) -> Vec<String> {
    let is_old = |one: &mut NotCompared| {
        one.inputs.is_empty()
            && one.failure.as_ref().is_some_and(|failure| {
                failure.side == BOTH && !(failure.is_root && has_unread_changes)
            })
    };
    let mut failures: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for cluster in clusters {
        for one in cluster.not_compared.extract_if(.., is_old) {
            let error = one.failure.map_or_default(|failure| failure.error);
            failures.entry(error).or_default().push(&cluster.name);
        }
    }
    let failures = failures.into_iter();
    failures
        .map(|(error, clusters)| format!("[{}] {error}", clusters.join(", ")))
        .collect()
}

/// Returns the files for which [`is_for_kubernetes`] can hold.
fn possible_manifests(tree: &Tree) -> Vec<&str> {
    let mut files = [tree.configuration_files(|_| true), tree.ignore_paths()].concat();
    let has_parts =
        |file: &&str| is_kustomization_file(file) || file.rsplit('/').next() == Some("Chart.yaml");
    let folders = files.iter().copied().filter(has_parts).map(parent_of);
    for folder in folders.collect::<BTreeSet<_>>() {
        files.extend(tree.files_below(folder));
    }
    files
}

/// Whether a file defines a cluster, contains objects, or belongs to a chart or a
/// `kustomization.yaml`.
fn is_for_kubernetes(Revision { tree, clusters, .. }: &Revision, file: &str) -> bool {
    let has_objects = || {
        let is_manifest = matches!(file.rsplit_once('.'), Some((_, "yaml" | "yml" | "json")));
        is_manifest
            && tree
                .text(file)
                .is_ok_and(|text| text.contains("apiVersion") && text.contains("kind"))
    };
    tree.has_file(file)
        && (is_kustomization_file(file)
            || clusters.iter().any(|cluster| cluster.location.file == file)
            || has_objects()
            || is_part_of_folder(tree, file))
}

fn is_part_of_folder(tree: &Tree, file: &str) -> bool {
    let mut folders = std::iter::successors(Some(parent_of(file)), |folder| {
        (!folder.is_empty()).then(|| parent_of(folder))
    });
    folders.any(|folder| {
        let has = |name: &str| join(folder, name).is_some_and(|path| tree.has_file(&path));
        has("Chart.yaml")
            || (crate::render::kustomization::KUSTOMIZATION_FILE_NAMES
                .into_iter()
                .any(has)
                && referenced_files::of_kustomization(tree, &json!({"path": folder}))
                    .contains_key(file))
    })
}
