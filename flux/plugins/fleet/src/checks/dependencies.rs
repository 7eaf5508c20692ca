//! Rules `depends-on` and `cycle`.

use inferadb_go_compat::field_path::{PathSegment, parse_path};

use super::{Checker, Subject, Violation, unknown_origin};
use crate::analysis::graph::{Graph, describe_cycle, describe_missing};
use crate::builder::{Cluster, namespaced_name};

pub(super) fn find_missing<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        let graph = Graph::new(cluster);
        for (node, dependency) in graph.missing_dependencies() {
            let index = node
                .depends_on
                .iter()
                .position(|one| one == dependency)
                .unwrap_or(0);
            let path = parse_path(&format!("spec.dependsOn.{index}"));
            // A dependency also exists if a file of `vars` defines it.
            let mut external = checker.context.external.objects.iter();
            if external.any(|object| {
                format!("{} {}", object.kind(), namespaced_name(object)) == dependency
            }) {
                continue;
            }
            for violation in violations_of(
                checker,
                cluster,
                &node.id,
                &path,
                &describe_missing(dependency),
            ) {
                let origin = unknown_origin(cluster, Some(violation.object));
                violations.push(violation.unless(origin.as_deref()));
            }
        }
    }
    violations
}

pub(super) fn find_cycles<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        for cycle in Graph::new(cluster).cycles() {
            let first = cycle.first().copied().unwrap_or_default();
            violations.extend(violations_of(
                checker,
                cluster,
                first,
                &parse_path("spec.dependsOn"),
                &describe_cycle(&cycle),
            ));
        }
    }
    violations
}

/// Reports a field of the object that a node of the graph stands for.
fn violations_of<'c>(
    checker: &Checker<'c>,
    cluster: &'c Cluster,
    id: &str,
    path: &[PathSegment],
    message: &str,
) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for applier in &cluster.kustomizations {
        if applier.title() == id {
            let location = checker.locator.locate_applier(cluster, applier, path);
            violations.push(Violation::of_applier(
                cluster,
                applier,
                location,
                message.to_owned(),
            ));
        }
        let releases = applier
            .objects()
            .iter()
            .filter(|object| object.kind() == "HelmRelease");
        for object in releases
            .filter(|object| format!("HelmRelease {}/{}", object.namespace(), object.name()) == id)
        {
            violations.push(checker.violation(
                Subject {
                    cluster,
                    applier,
                    object,
                },
                path,
                message.to_owned(),
            ));
        }
    }
    violations
}
