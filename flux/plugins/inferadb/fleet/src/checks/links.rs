//! Rule `link`. Source-controller leaves symbolic links out of its artifacts. If a file names one,
//! the build fails. This rule finds those in folders that Flux or Helm read as a whole.

use inferadb_go_compat::field_path::parse_path;

use super::{Checker, Violation, subjects};
use crate::builder::{Cluster, source_of};
use crate::error::Error;
use crate::helm::{ChartOrigin, chart_origin};
use crate::render::kustomization::kustomization_files;
use crate::render::sources::Artifacts;
use crate::repository::tree::{Tree, join_secure, parent_of};

pub(super) fn find_dropped<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let context = checker.context;
    let artifacts = Artifacts::default();
    // The rules `build` and `chart-path` report a source that fails.
    let messages =
        |cluster: &Cluster, source: &str, path: &str, is_read: fn(&Tree, &str, &str) -> bool| {
            let Ok(artifact) = cluster.sources.artifact(
                source,
                context.tree,
                context.source_overrides,
                &artifacts,
            ) else {
                return Vec::new();
            };
            let folder = join_secure(path);
            let links = artifact.tree.links_below(&folder);
            links
                .filter(|link| is_read(&artifact.tree, &folder, link))
                .map(|link| Error::Link(link.to_owned()).to_string())
                .collect()
        };
    let mut violations = Vec::new();
    for cluster in context.clusters {
        let built = cluster
            .kustomizations
            .iter()
            .filter(|one| one.object.is_flux_kustomization() && one.outcome.is_ok());
        for applier in built {
            let path = applier.spec()["path"].as_str().unwrap_or_default();
            for message in messages(cluster, &source_of(&applier.object), path, is_scanned) {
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
                for message in messages(cluster, &source, &path, may_be_rendered) {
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
        // The cluster may not need what the link leads to.
        violation.is_warning = !context.rules.is_strict;
    }
    violations
}

/// Whether Flux would look at a link if it were a manifest or a folder.
fn is_scanned(tree: &Tree, folder: &str, link: &str) -> bool {
    let mut parents = std::iter::successors(Some(parent_of(link)), |path| {
        (*path != folder).then(|| parent_of(path))
    });
    let name = link.rsplit('/').next().unwrap_or(link);
    matches!(name.rsplit_once('.'), None | Some((_, "yaml" | "yml")))
        && !parents.any(|parent| kustomization_files(tree, parent).next().is_some())
}

/// Charts often link their documentation.
fn may_be_rendered(_: &Tree, _: &str, link: &str) -> bool {
    let name = link.rsplit('/').next().unwrap_or(link);
    !["README", "LICENSE", "CHANGELOG"]
        .iter()
        .any(|start| name.starts_with(start))
}
