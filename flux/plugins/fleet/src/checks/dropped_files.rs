//! Rules `link` and `ignored`. Source-controller leaves symbolic links out of its artifacts, and
//! what patterns exclude. If a file names one of these, the build fails. These rules find those in
//! folders that Flux or Helm read as a whole.

use inferadb_go_compat::field_path::parse_path;

use super::{Checker, Violation, subjects};
use crate::analysis::referenced_files;
use crate::builder::{Cluster, source_of};
use crate::error::Error;
use crate::helm::{ChartOrigin, chart_origin};
use crate::render::kustomization::{is_kustomization_file, kustomization_files};
use crate::render::sources::{Artifact, Artifacts};
use crate::repository::tree::{Tree, join_secure, parent_of};

/// The number of files that one message names.
const MAX_NAMED: usize = 3;

/// A folder that is read as a whole.
struct Folder<'a> {
    artifact: &'a Artifact,
    path: &'a str,
    is_chart: bool,
}

pub(super) fn find_links<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    // Only a warning by default, because the cluster may not need the link's target.
    let is_warning = !checker.context.rules.is_strict;
    check_folders(checker, is_warning, |folder| {
        let links = folder.artifact.tree.links_below(folder.path);
        links
            .filter(|link| folder.would_read(link))
            .map(|link| Error::Link(link.to_owned()).to_string())
            .collect()
    })
}

pub(super) fn find_ignored<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    // Only a warning, because most patterns exclude their files on purpose.
    check_folders(checker, true, |folder| {
        let mut files = folder.artifact.ignored_below(folder.path);
        files.retain(|(file, origin)| {
            folder.would_read(file) && (folder.is_chart || is_manifest(checker.tree(), origin))
        });
        if files.is_empty() {
            return Vec::new();
        }
        let named = files.iter().take(MAX_NAMED).map(|(_, origin)| &**origin);
        let more = match files.len().saturating_sub(MAX_NAMED) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        vec![format!(
            "`.sourceignore`, `spec.ignore` or the default patterns of Flux leave `{}`{more} out of \
             the artifact. Include what the cluster needs with a `!` pattern, or waive this rule.",
            named.collect::<Vec<_>>().join("`, `")
        )]
    })
}

/// Reports the messages of `check` for each Kustomization, and for each chart in a source.
fn check_folders<'c>(
    checker: &Checker<'c>,
    is_warning: bool,
    check: impl Fn(&Folder<'_>) -> Vec<String>,
) -> Vec<Violation<'c>> {
    let context = checker.context;
    let artifacts = Artifacts::default();
    let messages = |cluster: &Cluster, source: &str, path: &str, is_chart| {
        let sources = &cluster.sources;
        match sources.artifact(source, context.tree, context.source_overrides, &artifacts) {
            Ok(artifact) => check(&Folder {
                artifact: &artifact,
                path: &join_secure(path),
                is_chart,
            }),
            // The rules `build` and `chart-path` report a source that fails.
            Err(_) => Vec::new(),
        }
    };
    let mut violations = Vec::new();
    for cluster in context.clusters {
        let built = cluster
            .kustomizations
            .iter()
            .filter(|one| one.object.is_flux_kustomization() && one.outcome.is_ok());
        for applier in built {
            let path = applier.spec()["path"].as_str().unwrap_or_default();
            for message in messages(cluster, &source_of(&applier.object), path, false) {
                let location =
                    checker
                        .locator
                        .locate_applier(cluster, applier, &parse_path("spec.path"));
                violations.push(Violation::of_applier(cluster, applier, location, message));
            }
        }
        for subject in subjects(cluster).filter(|subject| subject.object.is_helm_release()) {
            if let Some(ChartOrigin::Path { source, path, .. }) =
                chart_origin(cluster, subject.object)
            {
                for message in messages(cluster, &source, &path, true) {
                    violations.push(checker.violation(
                        subject,
                        &parse_path("spec.chart.spec.chart"),
                        message,
                    ));
                }
            }
        }
    }
    for violation in &mut violations {
        violation.is_warning = is_warning;
    }
    violations
}

impl Folder<'_> {
    /// Whether a file or folder would have an effect if the artifact had it.
    fn would_read(&self, path: &str) -> bool {
        let tree = &self.artifact.tree;
        let inner = path[self.path.len()..].trim_start_matches('/');
        let name = path.rsplit('/').next().unwrap_or(path);
        if self.is_chart {
            // The rule `chart-path` reports a chart that is missing as a whole.
            return tree.has_folder(self.path) && may_be_rendered(inner, name);
        }
        let mut parents = std::iter::successors(Some(parent_of(path)), |parent| {
            (*parent != self.path).then(|| parent_of(parent))
        });
        matches!(name.rsplit_once('.'), None | Some((_, "yaml" | "yml")))
            && !parents.any(|parent| kustomization_files(tree, parent).next().is_some())
    }
}

/// Whether Helm may use a file. Charts also have documentation, settings of tools, and values for
/// tests.
fn may_be_rendered(path: &str, name: &str) -> bool {
    let is_documentation = ["README", "LICENSE", "CHANGELOG", "CONTRIBUTING", "NOTES."]
        .iter()
        .any(|start| name.starts_with(start));
    let top = path.split('/').next().unwrap_or(path);
    let is_for_people = matches!(top, "ci" | "docs" | "examples" | "tests");
    !is_documentation && !is_for_people && !name.starts_with('.') && !top.starts_with('.')
}

/// Whether a file is a manifest. Excluding other YAML files is normal, and no finding.
fn is_manifest(repository: &Tree, file: &str) -> bool {
    let has_object = || {
        let documents = referenced_files::documents(repository, file);
        documents.iter().any(|document| {
            document["apiVersion"].is_string() && document["metadata"]["name"].is_string()
        })
    };
    is_kustomization_file(file) || has_object()
}
