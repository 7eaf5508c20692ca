//! Draws a graph as SVG. Nodes are in columns, each to the right of its parent and its
//! dependencies.

use std::collections::BTreeMap;

use crate::analysis::graph::{Graph, Node, State};

const NODE_WIDTH: usize = 260;
const NODE_HEIGHT: usize = 44;
const COLUMN_GAP: usize = 80;
const ROW_GAP: usize = 18;
const MARGIN: usize = 24;

pub(super) fn draw(graph: &Graph) -> String {
    let columns = columns(graph);
    let mut positions: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
    let mut rows: BTreeMap<usize, usize> = BTreeMap::new();
    for node in &graph.nodes {
        let column = columns.get(node.id.as_str()).copied().unwrap_or(0);
        let row = rows.entry(column).or_default();
        let x = MARGIN + column * (NODE_WIDTH + COLUMN_GAP);
        positions.insert(&node.id, (x, MARGIN + 24 + *row * (NODE_HEIGHT + ROW_GAP)));
        *row += 1;
    }
    let width = positions
        .values()
        .map(|(x, _)| x + NODE_WIDTH + MARGIN)
        .max()
        .unwrap_or(MARGIN);
    let height = positions
        .values()
        .map(|(_, y)| y + NODE_HEIGHT + MARGIN)
        .max()
        .unwrap_or(MARGIN);
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" viewBox=\"0 0 {width} {height}\" font-family=\"sans-serif\" font-size=\"12\">\n\
         <title>{0}</title>\n<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n\
         <text x=\"{MARGIN}\" y=\"{MARGIN}\" font-size=\"15\" font-weight=\"bold\">{0}</text>\n",
        escape(&graph.cluster)
    );
    for node in &graph.nodes {
        let parent = node
            .parent
            .iter()
            .map(|id| (id, " stroke-dasharray=\"3 4\""));
        for (from, style) in parent.chain(node.depends_on.iter().map(|id| (id, ""))) {
            if let (Some(from), Some(to)) = (
                positions.get(from.as_str()),
                positions.get(node.id.as_str()),
            ) {
                out.push_str(&edge(*from, *to, style));
            }
        }
    }
    for node in &graph.nodes {
        if let Some(position) = positions.get(node.id.as_str()) {
            out.push_str(&shape(node, *position));
        }
    }
    out.push_str("</svg>\n");
    out
}

/// Returns the column of each node. In a cycle, the columns stop growing at the number of nodes.
fn columns(graph: &Graph) -> BTreeMap<&str, usize> {
    let mut columns: BTreeMap<&str, usize> = graph
        .nodes
        .iter()
        .map(|node| (node.id.as_str(), 0))
        .collect();
    for _ in 0..graph.nodes.len() {
        let mut has_changed = false;
        for node in &graph.nodes {
            let previous = node
                .parent
                .iter()
                .chain(&node.depends_on)
                .filter_map(|id| columns.get(id.as_str()))
                .max();
            let column = previous.map_or(0, |previous| (previous + 1).min(graph.nodes.len()));
            if columns
                .get(node.id.as_str())
                .is_some_and(|current| *current < column)
            {
                columns.insert(&node.id, column);
                has_changed = true;
            }
        }
        if !has_changed {
            break;
        }
    }
    columns
}

fn edge((x, y): (usize, usize), (to_x, to_y): (usize, usize), style: &str) -> String {
    let x = x + NODE_WIDTH;
    let y = y + NODE_HEIGHT / 2;
    let to_y = to_y + NODE_HEIGHT / 2;
    let bend = x + COLUMN_GAP / 2;
    let to_bend = to_x.saturating_sub(COLUMN_GAP / 2);
    format!(
        "<path d=\"M{x} {y} C{bend} {y} {to_bend} {to_y} {to_x} {to_y}\" fill=\"none\" \
         stroke=\"#789\"{style}/>\n"
    )
}

fn shape(node: &Node, (x, y): (usize, usize)) -> String {
    let (stroke, style) = match node.state {
        State::Active => ("#345", ""),
        State::Suspended | State::Skipped => ("#345", " stroke-dasharray=\"5 4\""),
        State::Failed => ("#c00", " stroke-width=\"2\""),
    };
    let radius = if node.kind == "Kustomization" {
        3
    } else {
        NODE_HEIGHT / 2
    };
    let text_x = x + 14;
    let first_line = y + 19;
    let second_line = y + 35;
    format!(
        "<rect x=\"{x}\" y=\"{y}\" width=\"{NODE_WIDTH}\" height=\"{NODE_HEIGHT}\" rx=\"{radius}\" fill=\"#f4f7fa\" stroke=\"{stroke}\"{style}/>\n\
         <text x=\"{text_x}\" y=\"{first_line}\">{}</text>\n\
         <text x=\"{text_x}\" y=\"{second_line}\" font-size=\"10\" fill=\"#567\">{}</text>\n",
        escape(&truncate_start(&node.name, 36)),
        escape(&truncate_start(&node.details, 44)),
    )
}

/// Keeps the end of a long text, as names and paths differ there.
fn truncate_start(text: &str, max: usize) -> String {
    let count = text.chars().count();
    if count <= max {
        text.to_owned()
    } else {
        format!(
            "…{}",
            text.chars().skip(count - max + 1).collect::<String>()
        )
    }
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}
