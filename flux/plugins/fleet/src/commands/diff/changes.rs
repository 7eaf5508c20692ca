//! The result of a comparison, which `formats` prints.

use inferadb_terminal::output::count;

use super::side::Key;
use crate::analysis::network;
use crate::builder::Applier;
use crate::checks::Finding;

/// A change of one object.
pub(super) struct Change {
    pub(super) key: Key,
    pub(super) kind: ChangeKind,
    /// The ID of what applies the object, or applied it before.
    pub(super) applier: String,
    /// Whether it is a Kustomization whose objects are all known, so that each has its own change.
    pub(super) has_known_objects: bool,
    /// Why an object that is still in the repository is deleted, or why its change is rejected.
    pub(super) cause: Option<String>,
    /// A unified diff. Empty for objects that are no longer applied.
    pub(super) diff: String,
    /// What remains of `diff` without the hunks that a `Repetition` stands for, if it has any.
    pub(super) collapsed: Option<String>,
    /// The fields that change, with their masked values. Equal for the same change in clusters
    /// whose objects differ elsewhere.
    pub(super) fields: String,
}

/// Kinds of changes, in the order in which they are printed. Some name the previous applier of the
/// object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    /// Flux deletes the object, and the data that it holds.
    DeletedWithData,
    /// Another Kustomization applies the object, but only after the previous one has deleted it
    /// with its data.
    MovedWithDataLoss(String),
    /// Kubernetes deletes the claims of the pods that a StatefulSet loses.
    ScaledDownWithDataLoss,
    /// Flux deletes the object, which may delete data.
    DeletedAtRisk,
    /// Flux uninstalls the Helm release, and installs it again.
    Reinstalled,
    /// Another HelmRelease upgrades the Helm release to its own chart.
    TakenOver,
    /// Another Kustomization applies the object, but only after the previous one has deleted it,
    /// which may delete data.
    MovedAfterDeletion(String),
    /// Another Kustomization applies the object. The previous one may delete it first, and its data
    /// with it.
    MovedAtRisk(String),
    Deleted,
    /// Flux deletes the object, which holds no data, and creates it again.
    Recreated,
    /// The API server refuses the update.
    Rejected,
    /// Another Kustomization applies the object, but the previous one stays in the cluster and
    /// applies it too.
    Conflicting(String),
    /// The object is no longer applied, but stays in the cluster.
    Orphaned,
    /// The Kustomization was removed from the repository, but stays in the cluster and still
    /// applies the object.
    OrphanedWithApplier,
    /// Another Kustomization applies the object.
    Moved(String),
    Created,
    Updated,
}

impl ChangeKind {
    pub(super) fn label(&self) -> &'static str {
        match self {
            ChangeKind::DeletedWithData => "deleted with its data",
            ChangeKind::MovedWithDataLoss(_) => "moved with data loss",
            ChangeKind::DeletedAtRisk => "deleted, may lose data",
            ChangeKind::MovedAfterDeletion(_) | ChangeKind::MovedAtRisk(_) => {
                "moved, may lose data"
            }
            ChangeKind::ScaledDownWithDataLoss => "scaled down with data loss",
            ChangeKind::Reinstalled => "reinstalled, may lose data",
            ChangeKind::TakenOver => "taken over, may lose data",
            ChangeKind::Deleted => "deleted",
            ChangeKind::Recreated => "deleted and created again",
            ChangeKind::Rejected => "rejected by the API server",
            ChangeKind::Conflicting(_) => "applied twice",
            ChangeKind::Orphaned | ChangeKind::OrphanedWithApplier => "orphaned",
            ChangeKind::Moved(_) => "moved",
            ChangeKind::Created => "created",
            ChangeKind::Updated => "changed",
        }
    }

    pub(super) fn may_lose_data(&self) -> bool {
        *self < ChangeKind::Deleted
    }

    pub(super) fn deletes(&self) -> bool {
        *self <= ChangeKind::Recreated
    }
}

impl Change {
    /// Returns the diff for people, or nothing if repetitions show the whole change.
    pub(super) fn shown_diff(&self) -> Option<&str> {
        match &self.collapsed {
            Some(rest) => Some(rest.as_str()).filter(|rest| !rest.is_empty()),
            None => Some(&self.diff),
        }
    }

    /// Names the appliers of the object and says what they do. `format_name` formats their names,
    /// and `format_text` the cause.
    pub(super) fn details(
        &self,
        format_name: impl Fn(&str) -> String,
        format_text: impl Fn(&str) -> String,
    ) -> String {
        let applier = format_name(&self.applier);
        let details = match &self.kind {
            ChangeKind::DeletedWithData
            | ChangeKind::ScaledDownWithDataLoss
            | ChangeKind::DeletedAtRisk
            | ChangeKind::Reinstalled
            | ChangeKind::TakenOver
            | ChangeKind::Deleted
            | ChangeKind::Recreated
            | ChangeKind::Rejected
            | ChangeKind::Created
            | ChangeKind::Updated => applier,
            ChangeKind::Moved(from) => format!("from {} to {applier}", format_name(from)),
            ChangeKind::MovedWithDataLoss(from) | ChangeKind::MovedAfterDeletion(from) => {
                let from = format_name(from);
                format!("from {from} to {applier}; {from} deletes it before {applier} applies it")
            }
            ChangeKind::MovedAtRisk(from) => {
                let from = format_name(from);
                format!(
                    "from {from} to {applier}; {from} may delete it before {applier} applies it"
                )
            }
            ChangeKind::Conflicting(from) => {
                format!(
                    "by {applier} and by {}, which is removed from Git but keeps running in the \
                     cluster",
                    format_name(from)
                )
            }
            ChangeKind::Orphaned => format!("{applier} does not prune it"),
            ChangeKind::OrphanedWithApplier => {
                format!(
                    "{applier} is removed from Git, but keeps running in the cluster and \
                     applying this object"
                )
            }
        };
        match &self.cause {
            Some(cause) => format!("{details}; {}", format_text(cause)),
            None => details,
        }
    }
}

/// Something whose objects are not known, although they may change.
pub(super) struct NotCompared {
    /// Such as `KIND NAMESPACE/NAME`.
    pub(super) subject: String,
    /// Continues the sentence that `subject` starts.
    pub(super) problem: String,
    /// The cause and the next step.
    pub(super) reason: String,
    /// The revisions in which the build fails.
    pub(super) failure: Option<Failure>,
    /// The number of its objects that are known in one revision only.
    pub(super) objects: usize,
    /// The files and objects that it reads and that changed.
    pub(super) inputs: Vec<String>,
}

pub(super) const OLD: &str = "the old revision";
pub(super) const NEW: &str = "the new revision";
pub(super) const BOTH: &str = "both revisions";

pub(super) struct Failure {
    /// [`OLD`], [`NEW`] or [`BOTH`].
    pub(super) side: &'static str,
    /// Whether it is that of the cluster's root Kustomization.
    pub(super) is_root: bool,
    pub(super) error: String,
}

impl NotCompared {
    /// Says what is not compared, without the subject.
    pub(super) fn describe(&self) -> String {
        let problem = &self.problem;
        match self.objects {
            0 if self.inputs.is_empty() => problem.clone(),
            0 => format!("{problem}; its changes are not compared"),
            1 => format!("{problem}; 1 object is not compared"),
            objects => format!("{problem}; {objects} objects are not compared"),
        }
    }
}

/// A container image whose tag or digest changes.
pub(super) struct ImageChange {
    pub(super) name: String,
    pub(super) old: String,
    pub(super) new: String,
}

/// A text that replaces another one in many lines.
pub(super) struct Repetition {
    pub(super) field: String,
    pub(super) old: String,
    pub(super) new: String,
    pub(super) lines: usize,
    pub(super) objects: Vec<String>,
}

/// All changes of a cluster.
#[derive(Default)]
pub(super) struct ClusterChanges {
    pub(super) name: String,
    pub(super) objects: Vec<Change>,
    pub(super) not_compared: Vec<NotCompared>,
    pub(super) repetitions: Vec<Repetition>,
    pub(super) images: Vec<ImageChange>,
    pub(super) network: network::Report,
    /// Changes that are not those of one object.
    pub(super) notes: Vec<String>,
    /// How many of `notes` are about a workload that loses all its pods.
    pub(super) workloads_without_pods: usize,
}

impl ClusterChanges {
    pub(super) fn is_empty(&self) -> bool {
        self.objects.is_empty() && self.not_compared.is_empty() && self.notes.is_empty()
    }

    pub(super) fn rejections(&self) -> impl Iterator<Item = &Change> {
        self.objects
            .iter()
            .filter(|change| change.kind == ChangeKind::Rejected)
    }
}

/// A remark about the whole repository.
pub(super) struct Note {
    pub(super) text: &'static str,
    /// The files or objects that it is about.
    pub(super) items: Vec<String>,
}

/// All changes of a repository.
pub(super) struct Report {
    /// The findings of `validate` that the old revision does not have, and then such warnings.
    pub(super) findings: Vec<Finding>,
    /// Includes those without changes.
    pub(super) clusters: Vec<ClusterChanges>,
    /// Whether the repository has no other clusters.
    pub(super) has_all_clusters: bool,
    /// Whether `--only` leaves nothing out.
    pub(super) has_all_appliers: bool,
    /// What belongs to no cluster.
    pub(super) not_compared: Vec<NotCompared>,
    pub(super) notes: Vec<Note>,
}

impl Report {
    /// Says why the change fails, if that is predicted.
    pub(super) fn failure(&self) -> Option<String> {
        let findings = self.findings.iter().filter(|finding| !finding.is_warning);
        let rejections = self.clusters.iter().flat_map(ClusterChanges::rejections);
        let counts = [
            (findings.count(), "new finding"),
            (rejections.count(), "rejected update"),
            (
                self.clusters
                    .iter()
                    .map(|it| it.workloads_without_pods)
                    .sum(),
                "stopped workload",
            ),
        ];
        let counts = counts.into_iter().filter(|(number, _)| *number > 0);
        let counts: Vec<String> = counts.map(|(number, noun)| count(number, noun)).collect();
        (!counts.is_empty()).then(|| format!("the change has {}", counts.join(" and ")))
    }

    /// Whether the change concerns an applier of a cluster, or one of its objects.
    pub(super) fn mentions(&self, cluster: &str, applier: &Applier) -> bool {
        let (id, object, title) = (applier.id(), applier.object.id(), applier.title());
        let mut own = self.clusters.iter().filter(|one| one.name == cluster);
        own.any(|changes| {
            changes.not_compared.iter().any(|one| one.subject == title)
                || changes
                    .objects
                    .iter()
                    .any(|one| one.applier == id || one.key.id == object)
        })
    }

    /// Whether the effect of each changed file is known.
    pub(super) fn is_complete(&self) -> bool {
        self.not_compared.is_empty()
            && self
                .clusters
                .iter()
                .all(|cluster| cluster.not_compared.is_empty())
    }

    pub(super) fn changed_clusters(&self) -> impl Iterator<Item = &ClusterChanges> {
        self.clusters.iter().filter(|cluster| !cluster.is_empty())
    }

    /// Returns the verdict if no cluster changes. Only a report that is empty says "No changes".
    pub(super) fn all_clear(&self) -> Option<String> {
        let what = if self.notes.is_empty() && self.findings.is_empty() {
            "No changes"
        } else {
            "No objects change"
        };
        let clusters = if self.has_all_clusters {
            "any cluster"
        } else if self.has_all_appliers {
            "the selected clusters"
        } else {
            "the selected Kustomizations and releases"
        };
        (self.is_complete() && self.changed_clusters().next().is_none())
            .then(|| format!("{what} in {clusters}."))
    }
}
