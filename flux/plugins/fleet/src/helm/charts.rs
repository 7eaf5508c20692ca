//! Reads charts: folders and archives on this machine, and charts in a source.

use std::collections::{BTreeMap, HashMap};
use std::io::Read as _;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use flate2::read::GzDecoder;
use inferadb_go_compat::yaml;
use serde_json::Value;

use super::go_value::{GoValue, map_from_json, merge};
use super::names::check_chart;
use crate::builder::Cluster;
use crate::error::{Error, Result};
use crate::kubernetes::object::Object;
use crate::repository::tree::{Tree, join, join_secure};

/// The maximum size of an unpacked chart.
const MAX_BYTES: u64 = 100 << 20;

/// Returns the download for a release, which depends on where its chart comes from. The error says
/// why there is none.
type Downloads = Box<dyn Fn(&Cluster, &Object) -> Result<Download> + Send + Sync>;

/// A chart that is downloaded, or can be.
pub(crate) struct Download {
    pub(crate) archive: PathBuf,
    /// That of its manifest, if it comes from an OCI registry.
    pub(crate) digest: Option<String>,
}

/// Where the chart of a release may be.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Candidate {
    pub(super) path: PathBuf,
    /// Whether the release's source has selected it, so that it has the right version.
    pub(super) is_download: bool,
}

/// The charts on this machine.
pub(crate) struct Charts {
    /// Paths that contain `{{.Chart}}` and `{{.Version}}`.
    locations: Vec<String>,
    downloads: Option<Downloads>,
    read: Mutex<HashMap<PathBuf, Option<Arc<Tree>>>>,
}

impl Charts {
    /// Uses the given locations, and then the downloads.
    pub(crate) fn new(locations: Vec<String>, downloads: Option<Downloads>) -> Self {
        Charts {
            locations,
            downloads,
            read: Mutex::default(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.locations.is_empty() && self.downloads.is_none()
    }

    /// Returns the paths where the chart of a release may be.
    pub(crate) fn candidates(
        &self,
        cluster: &Cluster,
        release: &Object,
        name: &str,
        version: &str,
    ) -> Result<Vec<Candidate>> {
        check_chart(name, version)?;
        // Archives are named after the chart, without the folder in the registry.
        let name = name.rsplit('/').next().unwrap_or(name);
        let paths = |location: &String| {
            let path = location
                .replace("{{.Chart}}", name)
                .replace("{{.Version}}", version);
            [PathBuf::from(&path), PathBuf::from(format!("{path}.tgz"))]
        };
        let downloaded = self.download(cluster, release).and_then(Result::ok);
        let downloaded = downloaded.map(|download| download.archive);
        let candidate = |is_download| move |path| Candidate { path, is_download };
        let local = self.locations.iter().flat_map(paths).map(candidate(false));
        Ok(local.chain(downloaded.map(candidate(true))).collect())
    }

    /// Fails if downloading again would not provide the chart of a release.
    pub(super) fn download(&self, cluster: &Cluster, release: &Object) -> Option<Result<Download>> {
        Some(self.downloads.as_ref()?(cluster, release))
    }

    /// Whether the server has answered that it does not have the chart of a release.
    pub(crate) fn is_absent(&self, cluster: &Cluster, release: &Object) -> bool {
        matches!(self.download(cluster, release), Some(Err(error)) if error.is_absent())
    }

    /// Returns the files of the first of the `candidates` that `is_usable` accepts. For a download,
    /// `is_usable` gets no version, because the source has already selected it.
    pub(crate) fn find(
        &self,
        candidates: &[Candidate],
        version: &str,
        is_usable: fn(&Tree, Option<&str>) -> bool,
    ) -> Result<Option<Arc<Tree>>> {
        for Candidate { path, is_download } in candidates {
            let version = (!is_download).then_some(version);
            if let Some(chart) = self
                .read(path.clone())?
                .filter(|chart| is_usable(chart, version))
            {
                return Ok(Some(chart));
            }
        }
        Ok(None)
    }

    fn read(&self, path: PathBuf) -> Result<Option<Arc<Tree>>> {
        let mut read = self.read.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(chart) = read.get(&path) {
            return Ok(chart.clone());
        }
        let chart = if path.is_dir() {
            Some(Arc::new(Tree::from_all_files(&path)?))
        } else if path.is_file() {
            let bytes = std::fs::read(&path).map_err(|source| Error::Read {
                path: path.clone(),
                source,
            })?;
            Some(Arc::new(unpack(&bytes, &path.display().to_string())?))
        } else {
            None
        };
        read.insert(path, chart.clone());
        Ok(chart)
    }
}

/// Returns whether a chart has this version and can be rendered. Some folders contain only values
/// and schemas.
pub(super) fn can_render(chart: &Tree, version: Option<&str>) -> bool {
    // Tags in registries contain `_` instead of `+`.
    let normalized = |version: &str| version.trim_start_matches('v').replace('_', "+");
    let metadata = chart
        .text("Chart.yaml")
        .ok()
        .and_then(|text| yaml::parse_one(&text).ok())
        .map(|node| node.to_json());
    let metadata = metadata.unwrap_or_default();
    let is_version = version.is_none_or(|version| {
        metadata["version"].as_str().map(normalized) == Some(normalized(version))
    });
    let is_included = |dependency: &Value| {
        let prefix = format!("charts/{}", dependency["name"].as_str().unwrap_or_default());
        chart
            .files_below("charts")
            .iter()
            .any(|file| file.starts_with(&prefix))
    };
    let is_umbrella = || {
        chart.has_folder("charts")
            && metadata["dependencies"]
                .as_array()
                .into_iter()
                .flatten()
                .all(is_included)
    };
    is_version && (chart.has_folder("templates") || chart.has_folder("crds") || is_umbrella())
}

/// Returns whether a chart contains the default values to compare a release with.
pub(crate) fn has_default_values(chart: &Tree, _: Option<&str>) -> bool {
    chart.has_file("Chart.yaml") && chart.has_file("values.yaml")
}

/// Unpacks an archive, in which all files are in one folder.
pub(crate) fn unpack(bytes: &[u8], path: &str) -> Result<Tree> {
    let invalid = |reason: &dyn std::fmt::Display| {
        Error::Chart(format!("`{path}` is not a chart archive: {reason}"))
    };
    let mut archive = tar::Archive::new(GzDecoder::new(bytes).take(MAX_BYTES));
    let mut files = BTreeMap::new();
    for entry in archive.entries().map_err(|error| invalid(&error))? {
        let mut entry = entry.map_err(|error| invalid(&error))?;
        if !entry.header().entry_type().is_file() {
            continue;
        }
        let name = entry
            .path()
            .map_err(|error| invalid(&error))?
            .to_string_lossy()
            .replace('\\', "/");
        let Some((_, name)) = name.trim_start_matches("./").split_once('/') else {
            continue;
        };
        let Some(name) = join("", name) else {
            return Err(invalid(&"it contains a path outside of the chart"));
        };
        let mut content = Vec::new();
        entry
            .read_to_end(&mut content)
            .map_err(|error| invalid(&error))?;
        files.insert(name, content);
    }
    Ok(Tree::from_memory(files))
}

/// How a HelmChart packages its chart.
#[derive(Clone, Debug, Default)]
pub(super) struct ChartOptions {
    /// Files that replace the chart's `values.yaml`. Later ones override earlier ones.
    pub(super) values_files: Vec<String>,
    pub(super) ignore_missing_values_files: bool,
}

/// Returns a chart in a source, as source-controller packages it.
pub(super) fn from_source(source: &Tree, path: &str, options: &ChartOptions) -> Result<Tree> {
    let folder = join_secure(path);
    if source.has_file(&folder) {
        let chart = unpack(&source.bytes(&folder)?, &folder)?;
        return replace_values(
            chart,
            &merge_values_files(source, options, join_secure)?,
            options,
        );
    }
    if !source.has_file(&join(&folder, "Chart.yaml").unwrap_or_default()) {
        return Err(Error::Chart(format!(
            "its source has no chart at `{path}`. Set `spec.chart.spec.chart` to a path from the \
             root of the source."
        )));
    }
    let mut chart = source.subtree(&folder);
    let metadata = yaml::parse_one(&chart.text("Chart.yaml")?)
        .map_err(|error| Error::Chart(format!("invalid YAML in `{path}/Chart.yaml`: {error}")))?
        .to_json();
    // Includes dependencies from the same source. Helm reports others as missing.
    for dependency in metadata["dependencies"].as_array().into_iter().flatten() {
        let name = dependency["name"].as_str().unwrap_or_default();
        let Some(local) = dependency["repository"]
            .as_str()
            .and_then(|url| url.strip_prefix("file://"))
        else {
            continue;
        };
        let prefixes = [format!("charts/{name}/"), format!("charts/{name}-")];
        let exists = chart
            .files_below("charts")
            .iter()
            .any(|file| prefixes.iter().any(|prefix| file.starts_with(prefix)));
        let Some(from) = join(&folder, local).filter(|from| !exists && source.has_folder(from))
        else {
            continue;
        };
        chart.insert_tree(&format!("charts/{name}"), &source.subtree(&from));
    }
    replace_values(
        chart,
        &merge_values_files(source, options, join_secure)?,
        options,
    )
}

/// Returns a chart from a repository, with its own values files in place of `values.yaml`.
pub(super) fn with_values_files(chart: &Tree, options: &ChartOptions) -> Result<Tree> {
    let values = merge_values_files(chart, options, |path| join("", path).unwrap_or_default())?;
    replace_values(chart.clone(), &values, options)
}

fn merge_values_files(
    files: &Tree,
    options: &ChartOptions,
    normalize: impl Fn(&str) -> String,
) -> Result<Value> {
    let mut values = GoValue::map();
    for file in &options.values_files {
        let path = normalize(file);
        if !files.has_file(&path) {
            if options.ignore_missing_values_files {
                continue;
            }
            return Err(Error::Chart(format!(
                "values file `{file}` does not exist. Correct `valuesFiles`, or set \
                 `ignoreMissingValuesFiles: true`."
            )));
        }
        let parsed = yaml::parse_one(&files.text(&path)?).map_err(|error| {
            Error::Chart(format!("invalid YAML in values file `{file}`: {error}"))
        })?;
        match parsed.to_json() {
            Value::Null => {}
            Value::Object(map) => values = merge(&values, &map_from_json(&map)),
            _ => {
                return Err(Error::Chart(format!(
                    "values file `{file}` is not a mapping"
                )));
            }
        }
    }
    Ok(GoValue::Map(values).to_json(&mut Vec::new(), &mut Vec::new()))
}

fn replace_values(mut chart: Tree, values: &Value, options: &ChartOptions) -> Result<Tree> {
    if options.values_files.is_empty() {
        return Ok(chart);
    }
    if !chart.has_file("values.yaml") {
        return Err(Error::Chart(
            "`valuesFiles` requires a chart with a `values.yaml`".to_owned(),
        ));
    }
    chart.insert_tree(
        "",
        &Tree::from_memory([("values.yaml".to_owned(), yaml::emit(values).into_bytes())]),
    );
    Ok(chart)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chart_without_templates_needs_all_its_dependencies() {
        let chart = |dependencies: &str| {
            let metadata = format!("version: 1.0.0\ndependencies: [{dependencies}]\n");
            let files = [
                ("Chart.yaml", metadata.as_str()),
                ("charts/crds/Chart.yaml", ""),
            ];
            Tree::from_memory(
                files
                    .into_iter()
                    .map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec())),
            )
        };
        assert!(can_render(&chart("{name: crds}"), Some("1.0.0")));
        assert!(!can_render(
            &chart("{name: crds}, {name: grafana}"),
            Some("1.0.0")
        ));
    }
}
