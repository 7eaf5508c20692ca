//! Draws a graph as a tree: below each Kustomization is what it creates.

use std::fmt::Write as _;

use crate::analysis::graph::{Graph, Node, State};

pub(super) fn draw(graph: &Graph) -> String {
    let mut out = format!("{}\n", graph.cluster);
    for root in graph.nodes.iter().filter(|node| node.parent.is_none()) {
        draw_node(&mut out, graph, root, "", "");
    }
    out
}

fn draw_node(out: &mut String, graph: &Graph, node: &Node, branch: &str, indent: &str) {
    out.push_str(branch);
    out.push_str(&node.id);
    if !node.details.is_empty() {
        let _ = write!(out, " ({})", node.details);
    }
    out.push_str(match node.state {
        State::Active => "",
        State::Suspended => " [suspended]",
        State::Skipped => " [not rendered]",
        State::Failed => " [failed]",
    });
    if !node.depends_on.is_empty() {
        // Dependencies are of the same kind.
        let names = node
            .depends_on
            .iter()
            .map(|id| id.trim_prefix(node.kind).trim());
        let _ = write!(out, ", depends on {}", names.collect::<Vec<_>>().join(", "));
    }
    out.push('\n');
    let children: Vec<&Node> = graph.children(&node.id).collect();
    for (index, child) in children.iter().enumerate() {
        let (branch, next) = if index + 1 == children.len() {
            ("└─ ", "   ")
        } else {
            ("├─ ", "│  ")
        };
        draw_node(
            out,
            graph,
            child,
            &format!("{indent}{branch}"),
            &format!("{indent}{next}"),
        );
    }
}
