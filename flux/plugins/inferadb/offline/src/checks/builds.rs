//! Rules `build` and `offline`.

use super::{Checker, Violation};
use crate::error::Error;
use crate::fleet::{Applier, Cluster};

pub(super) fn find_failures<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let failure = |_: &'c Cluster, applier: &'c Applier| -> Vec<&'c Error> {
        applier.outcome.as_ref().err().filter(|_| !applier.is_skipped()).into_iter().collect()
    };
    find(checker, failure)
}

pub(super) fn find_skipped<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let unknown = |cluster: &'c Cluster, applier: &'c Applier| -> Vec<&'c Error> {
        let skipped = applier.outcome.as_ref().err().filter(|_| applier.is_skipped() && !applier.is_release());
        skipped.into_iter().chain(applier.gaps().iter().filter(|gap| !is_missing_secret(cluster, gap))).collect()
    };
    find(checker, unknown)
}

/// Whether nothing creates a Secret in `substituteFrom`, which the rule `secret` reports.
fn is_missing_secret(cluster: &Cluster, gap: &Error) -> bool {
    let Error::UnknownSecret { namespace, name } = gap else { return false };
    cluster.is_complete() && !cluster.config.is_created(namespace, name)
}

fn find<'c>(checker: &Checker<'c>, errors: impl Fn(&'c Cluster, &'c Applier) -> Vec<&'c Error>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        for applier in cluster.appliers() {
            for error in errors(cluster, applier) {
                let location = checker.locator.locate_failure(cluster, applier, error);
                let message = error.to_string();
                // Findings start with the location already.
                let prefix = format!("{}:{}: ", location.file, location.line);
                let message = message.strip_prefix(&prefix).unwrap_or(&message).to_owned();
                violations.push(Violation::of_applier(cluster, applier, location, message));
            }
        }
    }
    violations
}
