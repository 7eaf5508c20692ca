//! Draws graphs for Graphviz. Solid arrows start at a dependency, dotted ones at the Kustomization
//! that creates the target.

use std::fmt::Write as _;

use crate::analysis::graph::{Graph, State};

pub(super) fn draw(graphs: &[Graph]) -> String {
    let mut out =
        String::from("digraph fleet {\n  rankdir=LR;\n  node [shape=box, fontname=sans];\n");
    for (number, graph) in graphs.iter().enumerate() {
        let key = |id: &str| quote(&format!("{} {id}", graph.cluster));
        let _ = writeln!(
            out,
            "  subgraph cluster_{number} {{\n    label={};",
            quote(&graph.cluster)
        );
        for node in &graph.nodes {
            let shape = if node.kind == "Kustomization" {
                "box"
            } else {
                "ellipse"
            };
            let style = match node.state {
                State::Active => "",
                State::Suspended | State::Skipped => ", style=dashed",
                State::Failed => ", color=red",
            };
            let _ = writeln!(
                out,
                "    {} [label={}, shape={shape}{style}];",
                key(&node.id),
                quote(&node.name)
            );
        }
        out.push_str("  }\n");
        for node in &graph.nodes {
            if let Some(parent) = &node.parent {
                let _ = writeln!(
                    out,
                    "  {} -> {} [style=dotted];",
                    key(parent),
                    key(&node.id)
                );
            }
            for id in node.depends_on.iter().filter(|id| graph.contains(id)) {
                let _ = writeln!(out, "  {} -> {};", key(id), key(&node.id));
            }
        }
    }
    out.push_str("}\n");
    out
}

fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}
