//! Rule `chart-path`. For releases that are rendered, the rule `build` reports the same.

use inferadb_go_compat::field_path::parse_path;

use super::{Checker, Subject, Violation};
use crate::error::Error;
use crate::helm::{ChartReference, chart_reference};
use crate::render::sources::{Artifact, Artifacts};
use crate::repository::tree::join_secure;

const RULE: &str = "chart-path";

pub(super) fn find_missing<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let context = checker.context;
    let artifacts = Artifacts::default();
    let mut violations = Vec::new();
    for subject in checker
        .subjects()
        .filter(|subject| subject.object.is_helm_release())
    {
        let Subject {
            cluster, object, ..
        } = subject;
        if cluster
            .releases
            .iter()
            .any(|release| release.object.id() == object.id() && !release.is_skipped())
        {
            continue;
        }
        let Ok(ChartReference::Path { source, path }) = chart_reference(cluster, object) else {
            continue;
        };
        let errors = match cluster.sources.artifact(
            &source,
            context.tree,
            context.source_overrides,
            &artifacts,
        ) {
            Ok(artifact) => missing_paths(subject, &artifact, &source, &path),
            // The rule `source` reports it.
            Err(Error::NoSource(_)) => continue,
            Err(error) => vec![("spec.chart.spec.sourceRef".to_owned(), error)],
        };
        for (field, error) in errors {
            if error.needs_network() {
                checker.not_checked(RULE, cluster, object, error.to_string());
            } else {
                violations.push(checker.violation(subject, &parse_path(&field), error.to_string()));
            }
        }
    }
    violations
}

/// Returns an error for the chart and each file of values that the artifact lacks, with the field
/// that names it.
fn missing_paths(
    release: Subject<'_>,
    artifact: &Artifact,
    source: &str,
    chart: &str,
) -> Vec<(String, Error)> {
    let spec = &release.object.0["spec"]["chart"]["spec"];
    let values = spec["valuesFiles"]
        .as_array()
        .filter(|_| spec["ignoreMissingValuesFiles"] != true)
        .into_iter()
        .flatten();
    // The values of a packaged chart are in its archive.
    let values = values
        .enumerate()
        .filter(|_| artifact.tree.has_folder(&join_secure(chart)));
    let values =
        values.filter_map(|(index, file)| Some((format!("valuesFiles.{index}"), file.as_str()?)));
    let missing = |(field, written): (String, &str)| {
        let path = join_secure(written);
        if artifact.tree.has_file(&path) || artifact.tree.has_folder(&path) {
            return None;
        }
        let error = artifact.explain_missing(&path).unwrap_or_else(|| {
            Error::Chart(format!(
                "`{written}` does not exist in {source}. Use a path relative to the root of the \
                 source, and check that neither `.sourceignore` nor `spec.ignore` excludes it."
            ))
        });
        Some((format!("spec.chart.spec.{field}"), error))
    };
    [("chart".to_owned(), chart)]
        .into_iter()
        .chain(values)
        .filter_map(missing)
        .collect()
}
