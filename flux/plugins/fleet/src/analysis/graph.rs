//! The dependency graph of a cluster: its Kustomizations, ResourceSets and Helm releases, which of
//! them creates which, and `dependsOn`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::builder::{Applier, Built, Cluster, namespaced_name, title_of};
use crate::kubernetes::object::Object;

/// A Kustomization, ResourceSet or Helm release.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// `KIND NAMESPACE/NAME`.
    pub(crate) id: String,
    pub(crate) kind: &'static str,
    /// `NAMESPACE/NAME`.
    pub(crate) name: String,
    /// The path and number of objects of a Kustomization, or the chart of a release.
    pub(crate) details: String,
    pub(crate) state: State,
    /// The ID of the node that creates it. The root has none.
    pub(crate) parent: Option<String>,
    /// IDs of nodes, which may not exist.
    pub(crate) depends_on: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Active,
    Suspended,
    /// It cannot be built on this machine.
    Skipped,
    Failed,
}

/// Nodes are in the order in which they become ready.
#[derive(Clone, Debug)]
pub(crate) struct Graph {
    pub(crate) cluster: String,
    pub(crate) nodes: Vec<Node>,
}

impl Graph {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let mut nodes = Vec::new();
        for kustomization in &cluster.kustomizations {
            nodes.push(kustomization_node(kustomization));
            let releases = kustomization
                .objects()
                .iter()
                .filter(|object| object.is_helm_release());
            nodes.extend(releases.map(|release| release_node(release, &kustomization.title())));
        }
        Graph {
            cluster: cluster.name.clone(),
            nodes,
        }
    }

    pub(crate) fn children<'g>(&'g self, id: &'g str) -> impl Iterator<Item = &'g Node> {
        self.nodes
            .iter()
            .filter(move |node| node.parent.as_deref() == Some(id))
    }

    pub(crate) fn contains(&self, id: &str) -> bool {
        self.nodes.iter().any(|node| node.id == id)
    }

    /// Returns dependencies that do not exist, with the nodes that have them.
    pub(crate) fn missing_dependencies(&self) -> Vec<(&Node, &str)> {
        let edges = self
            .nodes
            .iter()
            .flat_map(|node| node.depends_on.iter().map(move |id| (node, id.as_str())));
        edges.filter(|(_, id)| !self.contains(id)).collect()
    }

    /// Returns each dependency cycle once, starting with its first ID in alphabetical order.
    pub(crate) fn cycles(&self) -> Vec<Vec<&str>> {
        let edges: BTreeMap<&str, Vec<&str>> = self
            .nodes
            .iter()
            .map(|node| {
                (
                    node.id.as_str(),
                    node.depends_on.iter().map(String::as_str).collect(),
                )
            })
            .collect();
        let mut cycles = Vec::new();
        let mut seen = BTreeSet::new();
        for start in edges.keys() {
            if let Some(cycle) = shortest_cycle(start, &edges)
                && cycle.iter().min() == Some(start)
            {
                let mut members = cycle.clone();
                members.sort_unstable();
                if seen.insert(members) {
                    cycles.push(cycle);
                }
            }
        }
        cycles
    }
}

/// Describes a dependency that does not exist.
pub(crate) fn describe_missing(dependency: &str) -> String {
    format!("depends on {dependency}, which does not exist. Correct `dependsOn`.")
}

/// Describes a dependency cycle.
pub(crate) fn describe_cycle(cycle: &[&str]) -> String {
    let first = cycle.first().copied().unwrap_or_default();
    format!(
        "dependency cycle: {} -> {first}. Remove one `dependsOn`.",
        cycle.join(" -> ")
    )
}

/// Returns the shortest path from a node back to itself.
fn shortest_cycle<'g>(
    start: &'g str,
    edges: &BTreeMap<&'g str, Vec<&'g str>>,
) -> Option<Vec<&'g str>> {
    let mut paths = vec![vec![start]];
    let mut seen = BTreeSet::new();
    while !paths.is_empty() {
        let mut longer = Vec::new();
        for path in paths {
            let last = path.last().copied().unwrap_or(start);
            for next in edges.get(last).into_iter().flatten() {
                if *next == start {
                    return Some(path);
                }
                if seen.insert(*next) {
                    longer.push(path.iter().copied().chain([*next]).collect());
                }
            }
        }
        paths = longer;
    }
    None
}

fn kustomization_node(kustomization: &Applier) -> Node {
    let path = kustomization
        .object
        .is_flux_kustomization()
        .then(|| kustomization.spec()["path"].as_str().unwrap_or("./"));
    let objects = |built: &Built| {
        format!(
            "{} object{}",
            built.objects.len(),
            if built.objects.len() == 1 { "" } else { "s" }
        )
    };
    let details: Vec<String> = path
        .map(str::to_owned)
        .into_iter()
        .chain(kustomization.outcome.as_ref().ok().map(objects))
        .collect();
    let state = match &kustomization.outcome {
        Err(_) if kustomization.is_skipped() => State::Skipped,
        Err(_) => State::Failed,
        Ok(_) if kustomization.is_suspended() => State::Suspended,
        Ok(_) => State::Active,
    };
    Node {
        id: kustomization.title(),
        kind: if kustomization.is_resource_set() {
            "ResourceSet"
        } else {
            "Kustomization"
        },
        name: namespaced_name(&kustomization.object),
        details: details.join(", "),
        state,
        parent: kustomization.parent.as_deref().map(title_of),
        depends_on: kustomization
            .depends_on()
            .iter()
            .map(|id| title_of(id))
            .collect(),
    }
}

fn release_node(release: &Object, parent: &str) -> Node {
    let spec = &release.0["spec"];
    let chart = &spec["chart"]["spec"];
    let details = match (
        chart["chart"].as_str(),
        chart["version"].as_str(),
        spec["chartRef"]["name"].as_str(),
    ) {
        (Some(chart), Some(version), _) => format!("{chart} {version}"),
        (Some(chart), None, _) => chart.to_owned(),
        (None, _, Some(name)) => name.to_owned(),
        _ => String::new(),
    };
    let depends_on = spec["dependsOn"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|item: &Value| {
            let namespace = item["namespace"].as_str().unwrap_or(release.namespace());
            format!(
                "HelmRelease {namespace}/{}",
                item["name"].as_str().unwrap_or_default()
            )
        });
    let name = format!("{}/{}", release.namespace(), release.name());
    Node {
        id: format!("HelmRelease {name}"),
        kind: "HelmRelease",
        name,
        details,
        state: if spec["suspend"] == true {
            State::Suspended
        } else {
            State::Active
        },
        parent: Some(parent.to_owned()),
        depends_on: depends_on.collect(),
    }
}
