//! Rules `depends-on` and `cycle`.

use super::{Checker, Subject, Violation};
use crate::field_path::{PathSegment, parse_path};
use crate::fleet::Cluster;
use crate::graph::{Graph, describe_cycle, describe_missing};

pub(super) fn find_missing<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    // Where a Kustomization fails, the objects that it would add are unknown.
    for cluster in checker.context.clusters.iter().filter(|cluster| cluster.is_complete()) {
        let graph = Graph::new(cluster);
        for (node, dependency) in graph.missing_dependencies() {
            let index = node.depends_on.iter().position(|one| one == dependency).unwrap_or(0);
            let path = parse_path(&format!("spec.dependsOn.{index}"));
            violations.extend(violations_of(checker, cluster, &node.id, &path, &describe_missing(dependency)));
        }
    }
    violations
}

pub(super) fn find_cycles<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        for cycle in Graph::new(cluster).cycles() {
            let first = cycle.first().copied().unwrap_or_default();
            violations.extend(violations_of(checker, cluster, first, &parse_path("spec.dependsOn"), &describe_cycle(&cycle)));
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
            violations.push(Violation::of_applier(cluster, applier, location, message.to_owned()));
        }
        let releases = applier.objects().iter().filter(|object| object.kind() == "HelmRelease");
        for object in releases.filter(|object| format!("HelmRelease {}/{}", object.namespace(), object.name()) == id) {
            violations.push(checker.violation(Subject { cluster, applier, object }, path, message.to_owned()));
        }
    }
    violations
}
