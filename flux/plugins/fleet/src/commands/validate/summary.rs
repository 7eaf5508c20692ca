//! The end of the output: the counts, and a line for each thing that was not checked.

use std::collections::BTreeSet;

use inferadb_terminal::output::{count, escape_line};

use crate::checks::Report;
use crate::commands::fleet_checks::MissingSchemas;

/// The number of names in a line. `--not-checked` has the others.
const MAX_NAMES: usize = 3;

pub(super) fn format(
    report: &Report,
    missing_schemas: Option<&str>,
    turned_off: &[&str],
) -> String {
    let warnings = match report.warnings.len() {
        0 => String::new(),
        warnings => format!(", {}", count(warnings, "warning")),
    };
    let mut lines = vec![format!(
        "{} checked: {}, {} waived{warnings}",
        count(report.objects, "object"),
        count(report.findings.len(), "finding"),
        report.waived.len()
    )];
    if !turned_off.is_empty() {
        lines.push(format!("`skip-rules` turns off {}", turned_off.join(", ")));
    }
    lines.extend(missing_schemas.map(str::to_owned));
    let kinds = &report.kinds_without_schema;
    if !kinds.is_empty() {
        let objects = count(kinds.values().sum(), "object");
        lines.push(format!(
            "no schema for {objects}: {}",
            some_of(kinds.keys())
        ));
    }
    let kinds = &report.unsupported_crd_rules;
    if !kinds.is_empty() {
        let rules = count(kinds.values().map(BTreeSet::len).sum(), "CRD rule");
        lines.push(format!("{rules} not supported: {}", some_of(kinds.keys())));
    }
    if !report.unavailable_charts.is_empty() {
        lines.push(format!(
            "charts not available: {}; add them with `flux inferadb schemas` or `--chart-location`",
            some_of(report.unavailable_charts.keys())
        ));
    }
    if !report.has_all_clusters {
        lines.push("rules that need all clusters not checked".to_owned());
    }
    let mut partly = BTreeSet::new();
    for one in &report.not_checked {
        partly.extend(one.clusters.iter().map(|cluster| (cluster, &one.object)));
    }
    if !partly.is_empty() {
        let objects = count(partly.len(), "object");
        lines.push(format!("{objects} not fully checked, see `--not-checked`"));
    }
    let lines: Vec<String> = lines.iter().map(|line| escape_line(line)).collect();
    lines.join("\n  ")
}

/// Says which schemas must be downloaded, with the command for it.
pub(super) fn describe_missing(missing: &MissingSchemas) -> String {
    let what = match missing {
        MissingSchemas::All => "schemas not checked, as none are available".to_owned(),
        MissingSchemas::Of(pins) => format!("the schemas of {} are not downloaded", some_of(pins)),
    };
    format!("{what}; run `flux inferadb schemas`")
}

/// Lists the first names, and counts the others.
fn some_of<'n>(names: impl IntoIterator<Item = &'n String>) -> String {
    let names: Vec<&str> = names.into_iter().map(String::as_str).collect();
    match names.split_at_checked(MAX_NAMES) {
        Some((first, others)) if others.len() > 1 => {
            format!("{} and {} more", first.join(", "), others.len())
        }
        _ => names.join(", "),
    }
}
