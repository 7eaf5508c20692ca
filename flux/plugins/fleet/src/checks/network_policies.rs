//! Rule `default-deny`.

use inferadb_go_compat::field_path::parse_path;

use super::{Checker, Violation, subjects, unknown_origin};
use crate::analysis::network::DefaultDeny;

pub(super) fn find_open_namespaces<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        let origin = unknown_origin(cluster, None);
        let default_deny = DefaultDeny::new(subjects(cluster).map(|subject| subject.object));
        let namespaces = subjects(cluster).filter(|subject| subject.object.is("", "Namespace"));
        for subject in namespaces.filter(|subject| !default_deny.covers(subject.object)) {
            let message = "has no default-deny policy. Add a NetworkPolicy that selects all pods \
                           and allows no ingress.";
            violations.push(
                checker
                    .violation(subject, &parse_path("metadata.name"), message.to_owned())
                    .unless(origin.as_deref()),
            );
        }
    }
    violations
}
