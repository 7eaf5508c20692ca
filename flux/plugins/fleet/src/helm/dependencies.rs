//! Adds the dependencies that source-controller downloads when it packages a chart from a source.

use inferadb_go_compat::yaml;
use serde_json::Value;

use super::names::check_chart;
use crate::downloads::oci::repository_url;
use crate::downloads::{Downloads, OciReference};
use crate::error::{Error, Result};
use crate::repository::tree::Tree;

/// Returns the chart with its dependencies from Helm repositories and OCI registries.
pub(super) fn add(mut chart: Tree, downloads: Option<&Downloads>) -> Result<Tree> {
    let mut archives = Vec::new();
    for dependency in declared(&chart) {
        let text = |field: &str| dependency[field].as_str().unwrap_or_default();
        let (name, url) = (text("name"), text("repository"));
        let is_remote = ["https://", "http://", "oci://"].map(|scheme| url.starts_with(scheme));
        if !is_remote.contains(&true) || is_included(&chart, name) {
            continue;
        }
        let version = dependency["version"].as_str().unwrap_or("*");
        check_chart(name, version)?;
        let missing = format!("the dependency {name} {version} of its chart is not in `charts/`");
        let Some(downloads) = downloads else {
            return Err(Error::NotRendered(format!("{missing}. Pass `--download`.")));
        };
        let archive = if url.starts_with("oci://") {
            let repository = format!("{}/{name}", repository_url(url, false));
            downloads.oci_chart(&repository, &OciReference::of_version(version))
        } else {
            downloads.indexed_chart(url, name, version)
        };
        let archive = archive.map_err(|error| match error {
            Error::Absent(why) => Error::Absent(format!("{missing}: {why}")),
            error => Error::NotRendered(format!("{missing}: {error}")),
        })?;
        // Helm takes the name and the version from the archive.
        archives.push((format!("charts/dependency-{}.tgz", archives.len()), archive));
    }
    if !archives.is_empty() {
        chart.insert_tree("", &Tree::from_memory(archives));
    }
    Ok(chart)
}

/// A lock file takes precedence. Helm reports invalid files.
fn declared(chart: &Tree) -> Vec<Value> {
    let read = |file: &str| {
        let content = yaml::parse_one(&chart.text(file).ok()?).ok()?.to_json();
        content["dependencies"].as_array().cloned()
    };
    [
        "Chart.lock",
        "requirements.lock",
        "Chart.yaml",
        "requirements.yaml",
    ]
    .into_iter()
    .find_map(read)
    .unwrap_or_default()
}

fn is_included(chart: &Tree, name: &str) -> bool {
    let is_archive = |file: &&str| {
        let version = file.strip_prefix(&format!("charts/{name}-"));
        let version = version.unwrap_or_default().trim_start_matches('v');
        version.starts_with(|c: char| c.is_ascii_digit())
    };
    chart.has_folder(&format!("charts/{name}"))
        || chart.files_below("charts").iter().any(is_archive)
}
