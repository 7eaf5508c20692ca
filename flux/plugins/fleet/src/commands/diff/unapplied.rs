//! Changes that do not reach a cluster, although nothing fails offline.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::changes::Note;
use super::side::{AppliedObject, Key, Revision, Side};
use crate::analysis::referenced_files;
use crate::builder::{Applier, namespaced_name};
use crate::error::Error;
use crate::helm::{ChartOrigin, chart_origin};
use crate::kubernetes::object::{FLUX_SOURCE_GROUP, Object};
use crate::repository::tree::join_secure;

/// Returns a sentence for each such change of a cluster.
pub(super) fn notes(before: &Side<'_>, after: &Side<'_>) -> Vec<String> {
    let releases = after
        .objects
        .iter()
        .filter(|(_, new)| new.object.is_helm_release());
    let stale_charts = releases.filter_map(|(key, new)| {
        let old = LocalChart::of(before, before.objects.get(key)?.object)?;
        let chart = LocalChart::of(after, new.object)?;
        chart.is_ignored_after(&old).then(|| {
            format!(
                "the chart `{}` changes, but not its `version`, so Flux does not apply that to \
                 HelmRelease {}. Change `version` in Chart.yaml, or set `reconcileStrategy: \
                 Revision`",
                chart.folder,
                namespaced_name(new.object)
            )
        })
    });
    stale_charts
        .chain(skipped_definitions(before, after))
        .chain(lost_variables(before, after))
        .collect()
}

/// Whether an object is in the `crds` folder of a chart, and the upgrade of its release leaves it
/// out. By default, helm-controller only creates those that are missing.
pub(super) fn is_skipped_definition(before: &Side<'_>, key: &Key, new: AppliedObject<'_>) -> bool {
    let applier = new.applier;
    let is_in_folder = applier
        .outcome
        .as_ref()
        .is_ok_and(|built| built.kept.contains(&key.id));
    if !is_in_folder {
        return false;
    }
    let is_upgrade = before.appliers.contains_key(&applier.id());
    let action = if is_upgrade { "upgrade" } else { "install" };
    match applier.spec()[action]["crds"].as_str() {
        Some("CreateReplace") => false,
        Some("Skip") => true,
        _ => before
            .objects
            .get(key)
            .is_some_and(|old| old.applier.id() == applier.id()),
    }
}

/// Names the releases whose charts have other definitions than the cluster will have.
fn skipped_definitions(before: &Side<'_>, after: &Side<'_>) -> Vec<String> {
    let mut names: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for (key, new) in after
        .objects
        .iter()
        .filter(|(key, new)| is_skipped_definition(before, key, **new))
    {
        let old = before.objects.get(key);
        if old.is_none_or(|old| old.object.0["spec"] != new.object.0["spec"]) {
            names
                .entry(new.applier.title())
                .or_default()
                .push(&key.id.name);
        }
    }
    let describe = |(release, names): (String, Vec<&str>)| {
        format!(
            "{release} does not upgrade these definitions of its chart, so new fields and versions \
             stay unknown in the running cluster: {}. Set `upgrade.crds: CreateReplace`",
            names.join(", ")
        )
    };
    names.into_iter().map(describe).collect()
}

/// A chart in a folder of the repository.
struct LocalChart<'c> {
    /// The `spec` of its HelmChart.
    spec: &'c Value,
    folder: String,
    /// Its name and version.
    id: [Value; 2],
    /// The paths and contents of its files, including those with values.
    files: BTreeSet<(String, Vec<u8>)>,
}

impl<'c> LocalChart<'c> {
    fn of(side: &Side<'c>, release: &'c Object) -> Option<Self> {
        let cluster = side.cluster?;
        let ChartOrigin::Path {
            source,
            path,
            values_files,
        } = chart_origin(cluster, release)?
        else {
            return None;
        };
        let tree = &side.revision.artifact(cluster, &source)?.tree;
        let folder = join_secure(&path);
        let manifest = join_secure(&format!("{folder}/Chart.yaml"));
        let metadata = referenced_files::documents(tree, &manifest)
            .into_iter()
            .next()?;
        let values = values_files.iter().map(|file| join_secure(file));
        let paths = referenced_files::of_chart(tree, &path)
            .into_keys()
            .chain(values);
        Some(LocalChart {
            spec: chart_spec(side, release)?,
            folder,
            id: [metadata["name"].clone(), metadata["version"].clone()],
            files: paths
                .filter_map(|path| tree.bytes(&path).ok().map(|bytes| (path, bytes)))
                .collect(),
        })
    }

    /// Whether it has changed, but keeps the version for which Flux already has a release.
    fn is_ignored_after(&self, old: &LocalChart<'_>) -> bool {
        // With `valuesFiles`, Flux gives the chart a new version at each change of the HelmChart.
        let has_new_generation = self.spec != old.spec && self.spec["valuesFiles"].is_array();
        [self, old]
            .iter()
            .all(|chart| chart.spec["reconcileStrategy"] != "Revision")
            && !has_new_generation
            && self.id == old.id
            && self.files != old.files
    }
}

fn chart_spec<'c>(side: &Side<'c>, release: &'c Object) -> Option<&'c Value> {
    let spec = &release.0["spec"];
    if spec["chart"]["spec"].is_object() {
        return Some(&spec["chart"]["spec"]);
    }
    let reference = &spec["chartRef"];
    let namespace = reference["namespace"]
        .as_str()
        .unwrap_or(release.namespace());
    let mut objects = side.objects.values().map(|applied| applied.object);
    let chart = objects.find(|object| {
        object.is(FLUX_SOURCE_GROUP, "HelmChart")
            && object.namespace() == namespace
            && reference["name"] == object.name()
    })?;
    Some(&chart.0["spec"])
}

/// Names the objects with variables that leave the repository, but are still used.
fn lost_variables(before: &Side<'_>, after: &Side<'_>) -> BTreeSet<String> {
    let describe = |gap: &Error| {
        let Error::UnknownVariables {
            kind,
            namespace,
            name,
            ..
        } = gap
        else {
            return None;
        };
        before.cluster?.config.data(kind, namespace, name)?;
        Some(format!(
            "{kind} {namespace}/{name} is no longer in the repository, but still in \
             `substituteFrom`. Unless something else creates it, those Kustomizations fail"
        ))
    };
    after
        .appliers
        .values()
        .copied()
        .flat_map(Applier::gaps)
        .filter_map(describe)
        .collect()
}

/// Names the symbolic links that the change adds, also in place of `changed` files.
pub(super) fn new_links(
    old: &Revision,
    new: &Revision,
    changed: &BTreeSet<String>,
) -> Option<Note> {
    let replaced = changed.iter().map(String::as_str);
    let replaced = replaced.filter(|file| new.tree.link_on(file) == Some(*file));
    let added: BTreeSet<&str> = new.tree.added_links(&old.tree).chain(replaced).collect();
    let items: Vec<String> = added.into_iter().map(str::to_owned).collect();
    let text = "Flux leaves these new symbolic links out of its artifacts";
    (!items.is_empty()).then_some(Note { text, items })
}
