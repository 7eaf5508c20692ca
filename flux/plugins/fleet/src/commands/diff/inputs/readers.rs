//! What reads files of the repository: the Kustomizations, ResourceSets and Helm releases of a
//! cluster, built or not.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use inferadb_go_compat::field_path::visit_values;
use regex::Regex;
use serde_json::{Value, json};

use crate::analysis::referenced_files::{self, Files, Role};
use crate::builder::{Applier, Cluster, namespaced_name, source_of};
use crate::commands::diff::side::Side;
use crate::helm::{self, ChartOrigin, lookups};
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, Object};
use crate::render::sources::source_name;
use crate::repository::tree::{Tree, join_secure};

/// How much of a reader's result is unknown, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unknown {
    Nothing,
    /// The values of variables from a Secret that is not in the repository.
    Variables,
    /// What a chart does in an upgrade, a rollback or an uninstall. It is rendered as for an
    /// install in an empty cluster.
    Upgrades,
    /// Remote objects, and what the build does to them.
    RemoteObjects,
    /// What a downloaded source has once the files of this revision are published.
    Publication,
    Everything,
}

/// Where the files of a reader's source come from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// This revision contains the files, or pins them.
    Revision,
    /// A download that may follow this repository.
    Published,
    Elsewhere,
}

pub(super) struct Reader<'c> {
    pub(super) object: &'c Object,
    /// Its result, if there was an attempt to build it.
    pub(super) applier: Option<&'c Applier>,
    pub(super) unknown: Unknown,
    /// Why something is unknown, and the next step.
    pub(super) reason: String,
    /// By their path in the repository.
    pub(super) files: Files,
}

const PUBLISHED: &str = "The download has what is published now. If the source gets these files \
                         later, name their folder with `--source`, or in `sources` of \
                         `.flux-inferadb.yaml`.";

/// Returns the readers of a cluster by title.
pub(super) fn find<'c>(side: &Side<'c>) -> BTreeMap<String, Reader<'c>> {
    let mut readers = BTreeMap::new();
    let Some(cluster) = side.cluster else {
        return readers;
    };
    for applier in cluster.appliers() {
        readers.insert(
            applier.title(),
            reader(side, cluster, &applier.object, Some(applier)),
        );
    }
    for applier in cluster.appliers() {
        let builds_children = !applier.is_release() && side.target(applier).is_none();
        for object in applier.objects() {
            let title = || format!("{} {}", object.kind(), namespaced_name(object));
            if object.is_helm_release() {
                readers
                    .entry(title())
                    .or_insert_with(|| reader(side, cluster, object, None));
            } else if !builds_children
                && (object.is_flux_kustomization() || object.is(FLUX_OPERATOR_GROUP, "ResourceSet"))
            {
                readers.insert(
                    format!("{} of {}", title(), applier.title()),
                    reader(side, cluster, object, None),
                );
            }
        }
    }
    readers
}

fn reader<'c>(
    side: &Side<'c>,
    cluster: &Cluster,
    object: &'c Object,
    applier: Option<&'c Applier>,
) -> Reader<'c> {
    let mut files = Files::new();
    let origin = add_files(side, cluster, object, &mut files);
    let (unknown, reason) = match applier.map(|applier| (applier, applier.outcome.as_ref().err(), applier.gaps().first())) {
        None if object.is_helm_release() => {
            (Unknown::Everything, "To compare the objects of charts, pass `--releases auto`.".to_owned())
        }
        None => {
            (Unknown::Everything, "Kustomizations in charts and in other clusters are not built. Review their \
                 files.".to_owned())
        }
        Some((_, Some(error), _)) => (Unknown::Everything, error.to_string()),
        Some((_, _, Some(gap))) if origin == Origin::Published && applier.is_some_and(|one| !one.is_complete()) => {
            (Unknown::Everything, gap.to_string())
        }
        Some(_) if origin == Origin::Published => (Unknown::Publication, PUBLISHED.to_owned()),
        Some(_) if origin == Origin::Elsewhere => (
            Unknown::Everything,
            "The folder of `--source` is the same for both revisions. Review the source's changes.".to_owned(),
        ),
        Some((applier, _, Some(gap))) if applier.is_complete() => (Unknown::Variables, gap.to_string()),
        Some((_, _, Some(gap))) => (Unknown::RemoteObjects, gap.to_string()),
        Some(_) if object.is_helm_release() && files.keys().any(|file| depends_on_cluster(&side.revision.tree, file)) => (
            Unknown::Upgrades,
            "Charts are rendered as for an install, without `lookup` and hooks for other events. \
             Review the changed files."
                .to_owned(),
        ),
        Some(_) => (Unknown::Nothing, String::new()),
    };
    if unknown == Unknown::Everything && !object.is_helm_release() {
        add_descendants(side, cluster, &mut files);
    }
    for file in applier
        .iter()
        .flat_map(|applier| &applier.files)
        .filter(|file| side.revision.tree.has_file(file))
    {
        files.entry(file.clone()).or_insert(Role::Instruction);
    }
    Reader {
        object,
        applier,
        unknown,
        reason,
        files,
    }
}

/// Whether a template can have objects that `helm template` does not show.
fn depends_on_cluster(tree: &Tree, file: &str) -> bool {
    static STATE: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"\.(IsUpgrade|IsInstall|Release\.Revision)\b").ok());
    let is_hook = |line: &str| {
        let has = |event: &str| {
            ["pre-", "post-"]
                .iter()
                .any(|when| line.contains(&format!("{when}{event}")))
        };
        ["upgrade", "delete", "rollback"].into_iter().any(has) && !has("install")
    };
    let has_hook =
        |text: &str| text.contains("helm.sh/hook") && text.to_lowercase().lines().any(is_hook);
    file.split('/').any(|part| part == "templates")
        && tree.text(file).is_ok_and(|text| {
            STATE.iter().any(|state| state.is_match(&text))
                || lookups::is_called_in(&text)
                || has_hook(&text)
        })
}

/// Returns the files that a Kustomization would read in a cluster, including those of its
/// descendants.
pub(super) fn files_of_unbuilt(
    side: &Side<'_>,
    cluster: &Cluster,
    kustomization: &Object,
) -> Files {
    let mut files = Files::new();
    add_files(side, cluster, kustomization, &mut files);
    add_descendants(side, cluster, &mut files);
    files
}

/// Adds the files of the readers that are defined in `files`, which no build has found.
fn add_descendants(side: &Side<'_>, cluster: &Cluster, files: &mut Files) {
    let tree = &side.revision.tree;
    let mut seen = BTreeSet::new();
    loop {
        let pending: Vec<String> = files
            .keys()
            .filter(|file| seen.insert((*file).clone()))
            .cloned()
            .collect();
        if pending.is_empty() {
            return;
        }
        for file in pending
            .iter()
            .filter(|file| tree.text(file).is_ok_and(|text| text.contains("fluxcd.")))
        {
            for object in referenced_files::documents(tree, file)
                .into_iter()
                .map(Object)
            {
                add_files(side, cluster, &object, files);
            }
        }
    }
}

/// Adds the files that an object reads itself. Returns where those of its source come from.
fn add_files(side: &Side<'_>, cluster: &Cluster, object: &Object, files: &mut Files) -> Origin {
    let spec = &object.0["spec"];
    for reference in [&spec["sourceRef"], &spec["chartRef"]]
        .into_iter()
        .filter(|one| one["kind"] == "ExternalArtifact")
    {
        let copied = side
            .revision
            .copied_files(cluster, &source_name(reference, object.namespace()));
        files.extend(copied.into_iter().map(|file| (file, Role::Instruction)));
    }
    if object.is_flux_kustomization() && spec["sourceRef"].is_object() {
        let path = spec["path"].as_str().unwrap_or_default();
        add_source(side, cluster, (&source_of(object), path), files, |tree| {
            referenced_files::of_kustomization(tree, spec)
        })
    } else if object.is_helm_release() {
        let Some(ChartOrigin::Path {
            source,
            path,
            values_files,
        }) = helm::chart_origin(cluster, object)
        else {
            return Origin::Revision;
        };
        add_source(side, cluster, (&source, &path), files, |tree| {
            let values = values_files
                .iter()
                .map(|file| join_secure(file))
                .filter(|file| tree.has_file(file));
            referenced_files::of_chart(tree, &path)
                .into_iter()
                .chain(values.map(|file| (file, Role::Instruction)))
                .collect()
        })
    } else {
        // The appliers of a ResourceSet that was built are readers themselves.
        let is_built = side
            .appliers
            .get(&format!("ResourceSet {}", namespaced_name(object)))
            .is_some_and(|one| one.outcome.is_ok());
        if object.is(FLUX_OPERATOR_GROUP, "ResourceSet") && !is_built {
            add_template_paths(&side.revision.tree, spec, files);
        }
        Origin::Revision
    }
}

fn add_source(
    side: &Side<'_>,
    cluster: &Cluster,
    (source, path): (&str, &str),
    files: &mut Files,
    find: impl Fn(&Tree) -> Files,
) -> Origin {
    let artifact = side.revision.artifact(cluster, source);
    if let Some(artifact) = &artifact {
        files.extend(
            find(&artifact.tree)
                .into_iter()
                .filter_map(|(file, role)| Some((artifact.repository_path(&file)?, role))),
        );
        if side.revision.determines(cluster, source) {
            return Origin::Revision;
        }
    }
    // Every folder has the path `./`, so `published` accounts for that one.
    let is_root = join_secure(path).is_empty();
    if cluster.sources.has_own_url(source)
        || (!is_root && cluster.sources.may_be_this_repository(source))
    {
        files.extend(find(&side.revision.tree));
    }
    artifact.map_or(Origin::Elsewhere, |_| Origin::Published)
}

/// Adds the files at each `path` and `chart` in the templates of a ResourceSet, which are not valid
/// objects yet.
fn add_template_paths(tree: &Tree, spec: &Value, files: &mut Files) {
    static FIELD: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r#"\b(path|chart): *["']?([^\s"',}]+)"#).ok());
    visit_values(spec, &mut Vec::new(), &mut |_, value| {
        let fields = ["path", "chart"]
            .into_iter()
            .filter_map(|key| Some((key, value[key].as_str()?)));
        let in_text = FIELD
            .iter()
            .zip(value.as_str())
            .flat_map(|(field, text)| field.captures_iter(text));
        let in_text = in_text
            .map(|captures| captures.extract().1)
            .map(|[key, path]| (key, path));
        for (key, path) in fields
            .chain(in_text)
            .filter(|(_, path)| !join_secure(path).is_empty())
        {
            files.extend(match key {
                "path" => referenced_files::of_kustomization(tree, &json!({"path": path})),
                _ => referenced_files::of_chart(tree, path),
            });
        }
    });
}
