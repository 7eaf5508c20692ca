//! Rule `in-use`. A reference to an object that is not in the repository is often right, because
//! someone has created the object by hand. But an object that a change deletes is certainly gone.

use std::collections::BTreeSet;

use super::collect::{collect, collect_further};
use super::existing::ExistingObjects;
use super::is_settled_by_build;
use crate::builder::Cluster;
use crate::checks::{Checker, Violation, local_subjects, unknown_origin};
use crate::kubernetes::object::ObjectId;

/// The rule that only `diff` can check.
pub(in crate::checks) const IN_USE: &str = "in-use";

/// What `diff` knows about a cluster before the change.
pub(crate) struct Previous<'c> {
    /// The name that the cluster has now.
    pub(crate) name: &'c str,
    pub(crate) cluster: &'c Cluster,
    /// The objects that Flux deletes.
    pub(crate) deleted: BTreeSet<ObjectId>,
    /// The objects that are no longer applied, but may stay in the cluster.
    pub(crate) kept: BTreeSet<ObjectId>,
}

pub(in crate::checks) fn find_deleted<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let context = checker.context;
    let mut violations = Vec::new();
    for cluster in context.clusters {
        let Some(previous) = context.previous_of(cluster) else {
            continue;
        };
        let existing = ExistingObjects::of(cluster, context);
        let existed = ExistingObjects::of(previous.cluster, context);
        let has_new_gaps =
            cluster.incomplete_appliers().count() > previous.cluster.incomplete_appliers().count();
        let gap = unknown_origin(cluster, None).filter(|_| has_new_gaps);
        for subject in local_subjects(cluster) {
            let references = collect(subject.object).into_iter();
            for reference in references.chain(collect_further(subject.object)) {
                let rule = reference.reference_type.rule();
                let is_reported = rule != IN_USE && context.rules.includes_id(rule);
                if is_reported
                    || reference.name.is_empty()
                    || existing.contains(&reference)
                    || !existed.contains(&reference)
                    || is_settled_by_build(checker, subject, &reference)
                {
                    continue;
                }
                let id = reference.id();
                let is_deleted = previous.deleted.contains(&id);
                if !is_deleted && (has_new_gaps || previous.kept.contains(&id)) {
                    continue;
                }
                let (cause, doubt) = match (is_deleted, id.kind.as_str()) {
                    (true, "StorageClass") => ("it", Some("Bound claims keep working.")),
                    (true, _) => ("it", gap.as_deref()),
                    (false, _) => ("what creates it", Some("Its controller may leave it.")),
                };
                let message = format!(
                    "needs {id}, but the change removes {cause}. Keep it, or change this \
                     reference too."
                );
                let violation = checker.violation(subject, &reference.path, message);
                violations.push(violation.unless(doubt));
            }
        }
    }
    violations
}
