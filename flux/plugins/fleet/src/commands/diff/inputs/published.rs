//! Artifacts that CI may build from a folder of this repository. Nothing says from which one, so a
//! changed manifest that no cluster reads may be in them.

use std::collections::BTreeSet;

use super::not_compared;
use crate::analysis::referenced_files::documents;
use crate::builder::{Applier, Cluster, namespaced_name, source_of};
use crate::commands::diff::changes::{ClusterChanges, NotCompared};
use crate::commands::diff::side::Revision;
use crate::downloads::is_exact;
use crate::helm::{ChartReference, chart_reference};
use crate::kubernetes::object::Object;
use crate::repository::tree::{Tree, join, join_secure, parent_of};

/// How to recognize the folder that an artifact is built from.
enum Content {
    /// It has this path. Every folder has the empty one.
    Path { source: String, path: String },
    /// It is the chart with this name.
    Chart(String),
}

/// Reports the Kustomizations and releases that may get one of the `unread` files through an
/// artifact. Returns these files.
pub(super) fn report(
    revisions: [&Revision; 2],
    unread: &[&String],
    clusters: &mut [ClusterChanges],
    outside: &mut Vec<NotCompared>,
) -> BTreeSet<String> {
    let mut reported = BTreeSet::new();
    for revision in revisions.into_iter().filter(|_| !unread.is_empty()) {
        for cluster in &revision.clusters {
            // A cluster can have another name in the old revision.
            let entries = match clusters.iter_mut().find(|one| one.name == cluster.name) {
                Some(changes) => &mut changes.not_compared,
                None => &mut *outside,
            };
            for object in cluster.kustomizations.iter().flat_map(Applier::objects) {
                let Some(content) = content(revision, cluster, object) else {
                    continue;
                };
                // Hidden folders belong to other tools, such as the workflow that pushes the
                // artifact.
                let files = unread.iter().filter(|file| !file.starts_with('.'));
                for file in files.filter(|file| content.may_include(&revision.tree, file)) {
                    add(entries, object, &content, file);
                    reported.insert((*file).clone());
                }
            }
        }
    }
    reported
}

fn add(entries: &mut Vec<NotCompared>, object: &Object, content: &Content, file: &str) {
    let title = format!("{} {}", object.kind(), namespaced_name(object));
    let problem = "uses an artifact that may be built from this repository";
    let files = vec![file.to_owned()];
    match entries.iter_mut().find(|one| one.subject == title) {
        Some(entry) if entry.inputs.iter().any(|known| known == file) => {}
        Some(entry) => entry.inputs.extend(files),
        None => entries.push(not_compared(title, problem, &content.advice(), files)),
    }
}

/// Returns what an object reads from an artifact that this revision does not determine.
fn content(revision: &Revision, cluster: &Cluster, object: &Object) -> Option<Content> {
    let (source, path) = if object.is_flux_kustomization() {
        let path = object.0["spec"]["path"].as_str().unwrap_or_default();
        (source_of(object), path.to_owned())
    } else if object.is_helm_release() {
        match chart_reference(cluster, object).ok()? {
            ChartReference::Path { source, path } => (source, path),
            ChartReference::Repository { version, .. }
                if is_exact(&version) || version.starts_with("sha256:") =>
            {
                return None;
            }
            ChartReference::Repository { name, .. } => {
                return Some(Content::Chart(name.rsplit('/').next()?.to_owned()));
            }
        }
    } else {
        return None;
    };
    // A Git repository starts at its root, so `readers` knows its paths.
    let is_unknown =
        !source.starts_with("GitRepository/") && !revision.determines(cluster, &source);
    is_unknown.then(|| Content::Path {
        source,
        path: join_secure(&path),
    })
}

impl Content {
    fn may_include(&self, tree: &Tree, file: &str) -> bool {
        let mut folders = std::iter::successors(Some(parent_of(file)), |folder| {
            (!folder.is_empty()).then(|| parent_of(folder))
        });
        folders.any(|folder| match self {
            Content::Path { path, .. } => {
                // `readers` already covers a path that exists below the repository's root.
                (path.is_empty() || !folder.is_empty())
                    && join(folder, path).is_some_and(|path| tree.has_folder(&path))
            }
            Content::Chart(name) => join(folder, "Chart.yaml").is_some_and(|file| {
                let metadata = documents(tree, &file);
                metadata.iter().any(|chart| chart["name"] == **name)
            }),
        })
    }

    fn advice(&self) -> String {
        match self {
            Content::Path { source, .. } => format!(
                "If {source} is built from a folder, pass `--source {source}=DIR`, or add it to \
                 `sources` in `.flux-inferadb.yaml`."
            ),
            Content::Chart(name) => format!(
                "The chart {name} is not pinned to a version, so Flux installs it once it is \
                 published. Review the changed files."
            ),
        }
    }
}
