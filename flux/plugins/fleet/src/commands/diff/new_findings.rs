//! The findings of `validate` that a change adds. A fleet with old findings can still pass.

use std::collections::BTreeSet;

use super::side::Revision;
use crate::checks::{Answer, Finding, Previous};
use crate::commands::fleet_checks::FleetChecks;
use crate::error::Result;

/// Returns the new findings and warnings.
pub(super) fn find(
    checks: &FleetChecks<'_>,
    [old, new]: [&Revision; 2],
    previous: &[Previous<'_>],
) -> Result<Vec<Finding>> {
    let check = |revision: &Revision, previous: &[Previous<'_>]| -> Result<Vec<Finding>> {
        if revision.clusters.is_empty() {
            return Ok(Vec::new());
        }
        let (report, _) = checks.run(&revision.tree, &revision.clusters, previous)?;
        Ok([report.findings, report.warnings].concat())
    };
    let old_name = |name: &str| {
        let previous = previous.iter().find(|previous| previous.name == name)?;
        Some(previous.cluster.name.as_str())
    };
    let findings = check(new, previous)?;
    if findings.is_empty() {
        return Ok(findings);
    }
    // If the old settings are invalid, all findings count as new.
    Ok(subtract(
        &findings,
        &check(old, &[]).unwrap_or_default(),
        old_name,
    ))
}

/// Removes the clusters that had a finding before, and the findings that then have none.
fn subtract<'n>(
    findings: &[Finding],
    old: &[Finding],
    old_name: impl Fn(&str) -> Option<&'n str>,
) -> Vec<Finding> {
    let mut old = by_cluster(old);
    let mut added = by_cluster(findings);
    // A change can move an item in its list, so the indices in a message may differ. Each old
    // finding excuses only one, and equal ones are paired first.
    for is_same_message in [
        |one: &str, other: &str| one == other,
        differs_only_in_indices,
    ] {
        added.retain(|(new, cluster)| {
            let is_same = |(old, old_cluster): &(&Finding, Option<&str>)| {
                (old.rule, &old.object) == (new.rule, &new.object)
                    && (new.is_warning || !old.is_warning)
                    && cluster.map(&old_name) == old_cluster.map(Some)
                    && is_same_message(&old.message, &new.message)
            };
            let position = old.iter().position(is_same);
            position.map(|position| old.swap_remove(position)).is_none()
        });
    }
    let groups = added.chunk_by(|(one, _), (other, _)| std::ptr::eq(*one, *other));
    let merge = |group: &[(&Finding, Option<&str>)]| {
        Some(Finding {
            clusters: group
                .iter()
                .filter_map(|(_, cluster)| cluster.map(str::to_owned))
                .collect(),
            ..group.first()?.0.clone()
        })
    };
    groups.filter_map(merge).collect()
}

/// Returns each finding once for each of its clusters, or once if it has none.
fn by_cluster(findings: &[Finding]) -> Vec<(&Finding, Option<&str>)> {
    let mut all = Vec::new();
    for finding in findings {
        all.extend(
            finding
                .clusters
                .iter()
                .map(|name| (finding, Some(name.as_str()))),
        );
        all.extend(finding.clusters.is_empty().then_some((finding, None)));
    }
    all
}

fn differs_only_in_indices(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|text| text.split('`').enumerate());
    let without_indices = |(position, part): (usize, &str)| {
        // A version is no path, because it starts with a number.
        let is_path = position % 2 == 1 && part.starts_with(char::is_lowercase);
        let keys = part
            .split('.')
            .filter(|key| !is_path || key.parse::<usize>().is_err());
        keys.collect::<String>()
    };
    one.map(without_indices).eq(other.map(without_indices))
}

/// Returns the objects of a cluster for which the API server answers `Invalid`.
pub(super) fn invalid_objects<'f>(findings: &'f [Finding], cluster: &str) -> BTreeSet<&'f str> {
    let with = |answer: Answer| -> BTreeSet<&str> {
        let refused = findings.iter().filter(|finding| {
            finding.answer == Some(answer)
                && !finding.is_warning
                && finding.clusters.iter().any(|name| name == cluster)
        });
        refused.map(|finding| finding.object.as_str()).collect()
    };
    &with(Answer::Invalid) - &with(Answer::Malformed)
}
