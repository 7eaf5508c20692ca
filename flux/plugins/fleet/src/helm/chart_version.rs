//! The build metadata that Flux appends to the version of a chart, after a `+`. Templates see it,
//! and a label cannot contain it.

use inferadb_go_compat::yaml;
use serde_json::Value;

use crate::repository::tree::Tree;

/// Stands for a commit or digest that is not known. Flux uses the first 12 digits.
const UNKNOWN_REVISION: &str = "000000000000";

/// Stands for the generation of a HelmChart.
const GENERATION: &str = "1";

/// Returns what helm-controller appends for an OCIRepository.
pub(super) fn of_digest(digest: Option<&str>) -> String {
    let digits = digest.and_then(|digest| digest.split_once(':')?.1.get(..UNKNOWN_REVISION.len()));
    digits.unwrap_or(UNKNOWN_REVISION).to_owned()
}

/// Returns what source-controller appends for the `spec` of a HelmChart.
pub(super) fn of_helm_chart(spec: &Value) -> Option<String> {
    let has_revision =
        spec["reconcileStrategy"] == "Revision" && spec["sourceRef"]["kind"] != "HelmRepository";
    let parts = [
        has_revision.then_some(UNKNOWN_REVISION),
        spec["valuesFiles"][0].is_string().then_some(GENERATION),
    ];
    let parts: Vec<&str> = parts.into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join("."))
}

/// Returns the chart with this build metadata, or nothing if it has no version, which Helm reports.
pub(super) fn with_metadata(chart: &Tree, metadata: &str) -> Option<Tree> {
    const FILE: &str = "Chart.yaml";
    let mut manifest = yaml::parse_one(&chart.text(FILE).ok()?).ok()?.to_json();
    let version = manifest["version"].as_str()?.trim_start_matches('v');
    manifest["version"] = format!("{}+{metadata}", version.split('+').next()?).into();
    let mut chart = chart.clone();
    let file = (FILE.to_owned(), yaml::emit(&manifest).into_bytes());
    chart.insert_tree("", &Tree::from_memory([file]));
    Some(chart)
}
