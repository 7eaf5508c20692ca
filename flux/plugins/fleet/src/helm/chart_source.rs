//! Finds the chart of a Helm release.

use std::sync::Arc;

use serde_json::Value;

use super::charts::{self, ChartOptions, Charts};
use super::{chart_version, dependencies};
use crate::builder::{Applier, Cluster, Input};
use crate::downloads::OciReference;
use crate::error::{Error, Result};
use crate::kubernetes::object::{FLUX_SOURCE_GROUP, Object};
use crate::render::sources::{Artifacts, source_name};
use crate::repository::tree::Tree;

/// The chart that a release uses.
pub(crate) enum ChartReference {
    /// A chart in a Helm repository or OCI registry. The version can be a range, a tag or a digest.
    Repository { name: String, version: String },
    /// A folder or archive in a source.
    Path { source: String, path: String },
}

/// Returns the chart that a release uses, or why it is unknown.
pub(crate) fn chart_reference(
    cluster: &Cluster,
    release: &Object,
) -> std::result::Result<ChartReference, String> {
    match definition(cluster, release)? {
        Definition::HelmChart { spec, namespace } => {
            let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
            let name = text(&spec["chart"]);
            let reference = &spec["sourceRef"];
            if reference["kind"] == "HelmRepository" || !reference["kind"].is_string() {
                let version = spec["version"].as_str().filter(|text| !text.is_empty());
                let version = version.unwrap_or("*").to_owned();
                return Ok(ChartReference::Repository { name, version });
            }
            Ok(ChartReference::Path {
                source: source_name(reference, namespace),
                path: name,
            })
        }
        Definition::OciRepository { spec, object } => {
            let name = spec["url"]
                .as_str()
                .unwrap_or_default()
                .trim_end_matches('/')
                .rsplit('/')
                .next()
                .unwrap_or_default();
            if name.is_empty() {
                return Err(format!("{} has no `url`", object.id()));
            }
            let reference = OciReference::of_source(&spec["ref"]);
            if !reference.is_valid() {
                return Err(format!("{} has no valid digest", object.id()));
            }
            let version = match reference {
                // A tag next to a digest says which version it is.
                OciReference::Digest(digest) => {
                    let tag = spec["ref"]["tag"].as_str().filter(|tag| !tag.is_empty());
                    tag.map_or(digest, str::to_owned)
                }
                OciReference::Tag(version) | OciReference::Range { range: version, .. } => version,
            };
            Ok(ChartReference::Repository {
                name: name.to_owned(),
                version,
            })
        }
    }
}

/// Returns the kind and the `spec` of the HelmRepository or OCIRepository that a
/// [`ChartReference::Repository`] comes from.
pub(crate) fn chart_repository<'c>(
    cluster: &'c Cluster,
    release: &'c Object,
) -> Option<(&'static str, &'c Value)> {
    match definition(cluster, release).ok()? {
        Definition::HelmChart { spec, namespace } => Some((
            "HelmRepository",
            cluster
                .sources
                .spec(&source_name(&spec["sourceRef"], namespace))?,
        )),
        Definition::OciRepository { spec, .. } => Some(("OCIRepository", spec)),
    }
}

/// Where a chart comes from, whatever its version.
pub(crate) enum ChartOrigin {
    /// A Helm repository or OCI registry, with the name of the chart.
    Repository(String),
    /// A folder or archive in a source, with the `valuesFiles` in that source.
    Path {
        source: String,
        path: String,
        values_files: Vec<String>,
    },
}

/// Returns where the chart of a release comes from, unless its `chartRef` does not exist.
pub(crate) fn chart_origin(cluster: &Cluster, release: &Object) -> Option<ChartOrigin> {
    let name = |path: &Value| {
        Some(
            path.as_str()?
                .trim_end_matches('/')
                .rsplit('/')
                .next()?
                .to_owned(),
        )
    };
    Some(match definition(cluster, release).ok()? {
        Definition::OciRepository { spec, .. } => ChartOrigin::Repository(name(&spec["url"])?),
        Definition::HelmChart { spec, .. }
            if spec["sourceRef"]["kind"]
                .as_str()
                .is_none_or(|kind| kind == "HelmRepository") =>
        {
            ChartOrigin::Repository(name(&spec["chart"])?)
        }
        Definition::HelmChart { spec, namespace } => {
            let files = spec["valuesFiles"]
                .as_array()
                .into_iter()
                .flatten()
                .chain([&spec["valuesFile"]]);
            ChartOrigin::Path {
                source: source_name(&spec["sourceRef"], namespace),
                path: spec["chart"].as_str()?.to_owned(),
                values_files: files.filter_map(Value::as_str).map(str::to_owned).collect(),
            }
        }
    })
}

/// The object or field that defines a release's chart.
enum Definition<'c> {
    /// The `spec` of a HelmChart.
    HelmChart { spec: &'c Value, namespace: &'c str },
    /// The `spec` of an OCIRepository, and that object or the HelmRelease with its template.
    OciRepository { spec: &'c Value, object: &'c Object },
}

fn definition<'c>(
    cluster: &'c Cluster,
    release: &'c Object,
) -> std::result::Result<Definition<'c>, String> {
    let spec = &release.0["spec"];
    if spec["chart"]["kind"] == "OCIRepository" {
        return Ok(Definition::OciRepository {
            spec: &spec["chart"]["spec"],
            object: release,
        });
    }
    if spec["chart"]["spec"].is_object() {
        return Ok(Definition::HelmChart {
            spec: &spec["chart"]["spec"],
            namespace: release.namespace(),
        });
    }
    let reference = &spec["chartRef"];
    let namespace = reference["namespace"]
        .as_str()
        .unwrap_or(release.namespace());
    let kind = reference["kind"].as_str().unwrap_or_default();
    let name = reference["name"].as_str().unwrap_or_default();
    let object = cluster
        .kustomizations
        .iter()
        .flat_map(Applier::objects)
        .find(|object| {
            object.is(FLUX_SOURCE_GROUP, kind)
                && object.namespace() == namespace
                && object.name() == name
        });
    match (kind, object) {
        ("OCIRepository", Some(object)) => Ok(Definition::OciRepository {
            spec: &object.0["spec"],
            object,
        }),
        ("HelmChart", Some(chart)) => Ok(Definition::HelmChart {
            spec: &chart.0["spec"],
            namespace: chart.namespace(),
        }),
        _ => Err(format!(
            "its chart comes from the {kind} `{namespace}/{name}`, which does not exist in this \
             cluster"
        )),
    }
}

/// Returns the files of a release's chart, with the version that Flux gives it.
pub(super) fn find_chart(
    cluster: &Cluster,
    release: &Object,
    charts: &Charts,
    input: &Input<'_>,
    artifacts: &Artifacts,
) -> Result<Arc<Tree>> {
    let chart = find_files(cluster, release, charts, input, artifacts)?;
    let metadata = match definition(cluster, release).map_err(Error::NotRendered)? {
        Definition::HelmChart { spec, .. } => chart_version::of_helm_chart(spec),
        Definition::OciRepository { .. } if cluster.flux.ignores_chart_digests => None,
        Definition::OciRepository { spec, .. } => {
            let downloaded = || charts.download(cluster, release)?.ok()?.digest;
            let pinned = spec["ref"]["digest"].as_str().map(str::to_owned);
            Some(chart_version::of_digest(
                pinned.or_else(downloaded).as_deref(),
            ))
        }
    };
    let changed = metadata.and_then(|metadata| chart_version::with_metadata(&chart, &metadata));
    Ok(changed.map_or(chart, Arc::new))
}

fn find_files(
    cluster: &Cluster,
    release: &Object,
    charts: &Charts,
    input: &Input<'_>,
    artifacts: &Artifacts,
) -> Result<Arc<Tree>> {
    let options = match definition(cluster, release).map_err(Error::NotRendered)? {
        Definition::HelmChart { spec, .. } => {
            let files = spec["valuesFiles"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(Value::as_str);
            ChartOptions {
                values_files: files.map(str::to_owned).collect(),
                ignore_missing_values_files: spec["ignoreMissingValuesFiles"] == true,
            }
        }
        Definition::OciRepository { object, .. } if object.is_helm_release() => {
            ChartOptions::default()
        }
        Definition::OciRepository { object: source, .. } => {
            // The folder that replaces an OCIRepository is the chart itself.
            let key = format!("OCIRepository/{}/{}", source.namespace(), source.name());
            if input.source_overrides.contains_key(&key) {
                let source = cluster.sources.artifact(
                    &key,
                    input.tree,
                    input.source_overrides,
                    artifacts,
                )?;
                return Ok(Arc::new(charts::from_source(
                    &source.tree,
                    "",
                    &ChartOptions::default(),
                )?));
            }
            ChartOptions::default()
        }
    };
    match chart_reference(cluster, release).map_err(Error::NotRendered)? {
        ChartReference::Repository { name, version } => {
            let candidates = charts.candidates(cluster, release, &name, &version)?;
            match charts.find(&candidates, &version, charts::can_render)? {
                Some(chart) if options.values_files.is_empty() => Ok(chart),
                Some(chart) => Ok(Arc::new(charts::with_values_files(&chart, &options)?)),
                None => {
                    let paths: Vec<String> = candidates
                        .iter()
                        .filter(|candidate| !candidate.is_download)
                        .map(|candidate| format!("`{}`", candidate.path.display()))
                        .collect();
                    let tried = if paths.is_empty() {
                        String::new()
                    } else {
                        format!(" at {}", paths.join(", "))
                    };
                    let advice = match charts.download(cluster, release) {
                        Some(Err(error)) if error.is_absent() => return Err(error),
                        Some(Err(error)) => format!(": {} You can also", error.sentence()),
                        _ => ". Pass `--download`, or".to_owned(),
                    };
                    Err(Error::NotRendered(format!(
                        "its chart {name} {version} was not found{tried}{advice} set the location \
                         of its folder or archive with `--chart-location`."
                    )))
                }
            }
        }
        ChartReference::Path { source, path } => {
            let artifact = cluster
                .sources
                .artifact(&source, input.tree, input.source_overrides, artifacts)
                .map_err(|error| match error {
                    Error::NoSource(source) => Error::NotRendered(format!(
                        "its chart comes from {source}, which does not exist in this repository. \
                         Set a local folder for it with `--source {source}=DIR`."
                    )),
                    other => other,
                })?;
            let chart = charts::from_source(&artifact.tree, &path, &options)?;
            let downloads = input.renderer.downloads.as_deref();
            Ok(Arc::new(dependencies::add(chart, downloads)?))
        }
    }
}
