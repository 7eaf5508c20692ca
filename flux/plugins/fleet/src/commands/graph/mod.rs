//! `graph`: draws the dependency graph of each cluster.

mod dot;
mod mermaid;
mod svg;
mod text;

use inferadb_terminal::Status;
use inferadb_terminal::output::{print, print_error, print_warning};

use super::fleet_builder::FleetBuilder;
use crate::analysis::graph::{Graph, Node, describe_cycle, describe_missing};
use crate::builder::Applier;
use crate::cli::{GraphArgs, GraphOutput};
use crate::error::{Error, Result};

pub(super) fn run(args: &GraphArgs) -> Result<Status> {
    let builder = FleetBuilder::new(&args.render)?;
    let tree = super::working_tree::read(&builder.repository, None)?;
    let clusters = builder.build(&tree, &args.clusters.names(), None)?;
    let graphs: Vec<Graph> = clusters.iter().map(Graph::new).collect();
    if args.output == GraphOutput::Svg && graphs.len() != 1 {
        let names: Vec<&str> = graphs.iter().map(|graph| graph.cluster.as_str()).collect();
        return Err(Error::Usage(format!(
            "`--output svg` supports one cluster only. Choose one of {}.",
            names.join(", ")
        )));
    }
    print(&match args.output {
        GraphOutput::Text => graphs.iter().map(text::draw).collect(),
        GraphOutput::Mermaid => mermaid::draw(&graphs),
        GraphOutput::Dot => dot::draw(&graphs),
        GraphOutput::Svg => graphs.iter().map(svg::draw).collect(),
    });
    let mut errors = Vec::new();
    for (cluster, graph) in clusters.iter().zip(&graphs) {
        let failures = cluster
            .kustomizations
            .iter()
            .filter(|one| !one.is_skipped())
            .filter_map(Applier::failure);
        let knows_all = cluster.kustomizations.iter().all(Applier::is_complete);
        let describe = |(node, dependency): (&Node, &str)| {
            format!("{} {}", node.id, describe_missing(dependency))
        };
        let mut missing: Vec<String> = graph
            .missing_dependencies()
            .into_iter()
            .map(describe)
            .collect();
        for message in missing.extract_if(.., |_| !knows_all) {
            print_warning(&format!(
                "{}: {message} It may come from a Kustomization that is not fully rendered.",
                cluster.name
            ));
        }
        let cycles = graph
            .cycles()
            .into_iter()
            .map(|cycle| describe_cycle(&cycle));
        errors.extend(
            failures
                .chain(missing)
                .chain(cycles)
                .map(|error| format!("{}: {error}", cluster.name)),
        );
    }
    for error in &errors {
        print_error(error);
    }
    Ok(if errors.is_empty() {
        Status::Success
    } else {
        Status::Findings
    })
}
