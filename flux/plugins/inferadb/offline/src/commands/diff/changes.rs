//! The changes of a cluster, which `terminal` and `markdown` print.

use crate::network::Report;
use crate::object::ObjectId;

/// A change of one object.
pub(super) struct Change {
    pub(super) id: ObjectId,
    pub(super) kind: ChangeKind,
    /// The ID of what applies the object, or applied it before.
    pub(super) applier: String,
    /// A unified diff. Empty for objects that are no longer applied.
    pub(super) diff: String,
}

/// Kinds of changes, in the order in which they are printed. Some name the previous applier of the object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    /// Flux deletes the object, and the data that it holds.
    DeletedWithData,
    /// Another Kustomization applies the object, but only after the previous one has deleted it with its data.
    MovedWithDataLoss(String),
    /// Flux deletes the object, which may delete data.
    DeletedAtRisk,
    /// Another Kustomization applies the object, but only after the previous one has deleted it, which may delete data.
    MovedAfterDeletion(String),
    /// Another Kustomization applies the object. The previous one may delete it first, and its data with it.
    MovedAtRisk(String),
    Deleted,
    /// Another Kustomization applies the object, but the previous one stays in the cluster and applies it too.
    Conflicting(String),
    /// The object is no longer applied, but stays in the cluster.
    Orphaned,
    /// The Kustomization was removed from the repository, but stays in the cluster and still applies the object.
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
            ChangeKind::MovedAfterDeletion(_) | ChangeKind::MovedAtRisk(_) => "moved, may lose data",
            ChangeKind::Deleted => "deleted",
            ChangeKind::Conflicting(_) => "applied twice",
            ChangeKind::Orphaned | ChangeKind::OrphanedWithApplier => "orphaned",
            ChangeKind::Moved(_) => "moved",
            ChangeKind::Created => "created",
            ChangeKind::Updated => "changed",
        }
    }

    pub(super) fn may_lose_data(&self) -> bool {
        matches!(
            self,
            ChangeKind::DeletedWithData
                | ChangeKind::MovedWithDataLoss(_)
                | ChangeKind::DeletedAtRisk
                | ChangeKind::MovedAfterDeletion(_)
                | ChangeKind::MovedAtRisk(_)
        )
    }
}

impl Change {
    /// Names the appliers of the object and says what they do. `format_name` formats their names.
    pub(super) fn details(&self, format_name: impl Fn(&str) -> String) -> String {
        let applier = format_name(&self.applier);
        match &self.kind {
            ChangeKind::DeletedWithData
            | ChangeKind::DeletedAtRisk
            | ChangeKind::Deleted
            | ChangeKind::Created
            | ChangeKind::Updated => applier,
            ChangeKind::Moved(from) => format!("from {} to {applier}", format_name(from)),
            ChangeKind::MovedWithDataLoss(from) | ChangeKind::MovedAfterDeletion(from) => {
                let from = format_name(from);
                format!("from {from} to {applier}; {from} deletes it before {applier} applies it")
            }
            ChangeKind::MovedAtRisk(from) => {
                let from = format_name(from);
                format!("from {from} to {applier}; {from} may delete it before {applier} applies it")
            }
            ChangeKind::Conflicting(from) => {
                format!("by {applier} and by {}, which is removed from Git but keeps running in the cluster", format_name(from))
            }
            ChangeKind::Orphaned => format!("{applier} does not prune it"),
            ChangeKind::OrphanedWithApplier => {
                format!("{applier} is removed from Git, but keeps running in the cluster and applying this object")
            }
        }
    }
}

/// A Kustomization, ResourceSet or Helm release whose objects are not known on one side, so that they cannot be compared.
pub(super) struct Failure {
    /// `KIND NAMESPACE/NAME`.
    pub(super) applier: String,
    pub(super) is_release: bool,
    /// Whether nothing is wrong with it, except that the plugin downloads nothing.
    pub(super) needs_remote_files: bool,
    /// `the old revision`, `the new revision`, or `both revisions`.
    pub(super) side: &'static str,
    pub(super) error: String,
    /// The number of its objects on the other side.
    pub(super) objects: usize,
}

impl Failure {
    /// Says what is not compared, without the name of the applier.
    pub(super) fn describe(&self) -> String {
        let side = self.side;
        let problem = match (self.is_release, self.needs_remote_files) {
            (true, _) => format!("is not rendered in {side}"),
            (false, true) => format!("needs remote files in {side}, so it cannot be compared"),
            (false, false) => format!("fails to build in {side}"),
        };
        match self.objects {
            0 => problem,
            1 => format!("{problem}; 1 object is not compared"),
            objects => format!("{problem}; {objects} objects are not compared"),
        }
    }

    /// Returns the error without the name of the applier.
    pub(super) fn reason(&self) -> &str {
        self.error.strip_prefix(&self.applier).unwrap_or(&self.error).trim_start_matches([':', ' '])
    }
}

/// A container image whose tag or digest changes.
pub(super) struct ImageChange {
    pub(super) name: String,
    pub(super) old: String,
    pub(super) new: String,
}

/// All changes of a cluster.
pub(super) struct ClusterChanges {
    pub(super) name: String,
    pub(super) objects: Vec<Change>,
    pub(super) failures: Vec<Failure>,
    pub(super) images: Vec<ImageChange>,
    pub(super) network: Report,
    pub(super) notes: Vec<String>,
}

impl ClusterChanges {
    pub(super) fn is_empty(&self) -> bool {
        self.objects.is_empty() && self.failures.is_empty() && self.notes.is_empty()
    }
}
