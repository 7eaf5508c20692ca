//! Rule `kustomization`. Flux ignores unknown fields of a `kustomization.yaml`, and reports no
//! error for an empty Kustomization.

use inferadb_go_compat::field_path::parse_path;
use inferadb_go_compat::yaml;

use super::{Checker, Violation};
use crate::builder::Applier;
use crate::render::kustomization::{is_kustomization_file, unknown_fields};
use crate::repository::location::Location;

pub(super) fn find_mistakes<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        for applier in cluster
            .kustomizations
            .iter()
            .filter(|applier| applier.outcome.is_ok())
        {
            let unknown = find_unknown_fields(checker, applier);
            // An unknown field may be why there are no objects.
            if applier.objects().is_empty() && unknown.is_empty() && !applier.is_resource_set() {
                let location =
                    checker
                        .locator
                        .locate_applier(cluster, applier, &parse_path("spec.path"));
                let message =
                    "contains no objects. Correct `spec.path`, or remove the Kustomization."
                        .to_owned();
                let violation = Violation::of_applier(cluster, applier, location, message);
                // Working clusters may contain empty Kustomizations, but are not empty themselves.
                violations.push(if cluster.is_empty() {
                    violation
                } else {
                    violation.strict()
                });
            }
            let violation =
                |(location, message)| Violation::of_applier(cluster, applier, location, message);
            violations.extend(
                unknown
                    .into_iter()
                    .chain(find_dropped(checker, applier))
                    .map(violation),
            );
        }
    }
    violations
}

/// Finds Flux Kustomizations with the API version of kustomize, which Flux leaves out without an
/// error.
fn find_dropped(checker: &Checker<'_>, applier: &Applier) -> Vec<(Location, String)> {
    const GROUP: &str = "kustomize.config.k8s.io/";
    let is_dropped = |node: &yaml::Node| {
        node.at(&["apiVersion"])
            .and_then(yaml::Node::text)
            .is_some_and(|version| version.starts_with(GROUP))
            && node.at(&["spec", "sourceRef"]).is_some()
    };
    let mut dropped = Vec::new();
    for file in &applier.files {
        let text = checker
            .context
            .tree
            .text(file)
            .ok()
            .filter(|text| text.contains(GROUP) && text.contains("sourceRef"));
        for node in text
            .and_then(|text| yaml::parse(&text).ok())
            .into_iter()
            .flatten()
            .filter(is_dropped)
        {
            let message = "Flux does not apply a Kustomization with kustomize's `apiVersion`. \
                           Use `kustomize.toolkit.fluxcd.io/v1`.";
            dropped.push((
                Location {
                    file: file.clone(),
                    line: node.line,
                },
                message.to_owned(),
            ));
        }
    }
    dropped
}

fn find_unknown_fields(checker: &Checker<'_>, applier: &Applier) -> Vec<(Location, String)> {
    let is_kustomization = |file: &&String| is_kustomization_file(file);
    let mut unknown = Vec::new();
    for file in applier.files.iter().filter(is_kustomization) {
        let Some(node) = checker
            .context
            .tree
            .text(file)
            .ok()
            .and_then(|text| yaml::parse_one(&text).ok())
        else {
            continue;
        };
        for field in unknown_fields(&node) {
            let message = format!(
                "unknown field `{}`, which Flux ignores. Did you mean `{}`?",
                field.field, field.suggestion
            );
            unknown.push((
                Location {
                    file: file.clone(),
                    line: field.line,
                },
                message,
            ));
        }
    }
    unknown
}
