//! `diff`: shows what a change does to each cluster.
//!
//! `compare` finds the changes between the two sides of a cluster, and `terminal` and `markdown` print them.

mod changes;
mod compare;
mod ignored_metadata;
mod images;
mod markdown;
mod mask;
mod network;
mod pruning;
mod side;
mod terminal;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;

use super::fleet_builder::{BuiltFleet, FleetBuilder, print_skipped};
use super::{Status, releases};
use crate::cli::{DiffArgs, DiffOutput, RenderReleases};
use crate::clusters::UnbuiltCluster;
use crate::error::{Error, Result};
use crate::escape::escape_line;
use crate::fleet::Cluster;
use crate::git::git;
use crate::network::Detail;
use crate::output::{has_colors, print, print_error, print_warning};
use crate::schemas::SchemaFolder;
use crate::tree::Tree;
use changes::ClusterChanges;
use ignored_metadata::IgnoredMetadata;

pub(super) fn run(args: &DiffArgs) -> Result<Status> {
    let builder = FleetBuilder::new(&args.render)?;
    let releases = releases::renderer(&args.releases, SchemaFolder::of_user(), &builder, RenderReleases::Never, true)?;
    let old_tree = read_revision(&builder.repository, &args.old)?;
    let new_tree = match &args.new {
        Some(revision) => read_revision(&builder.repository, revision)?,
        None => Tree::from_folder(&builder.repository)?,
    };
    let (old_clusters, new_clusters) = (builder.find_clusters(&old_tree), builder.find_clusters(&new_tree));
    if old_clusters.is_empty() && new_clusters.is_empty() {
        return Err(builder.no_clusters(&new_tree));
    }
    let (old_clusters, new_clusters) = select(old_clusters, new_clusters, &args.clusters)?;
    // A cluster may exist on one side only.
    let build = |tree: &Tree, clusters: &[UnbuiltCluster]| -> Result<Option<BuiltFleet<()>>> {
        let build = || builder.build_with(tree, clusters, releases.as_ref(), |_| ());
        (!clusters.is_empty()).then(build).transpose()
    };
    let (old, new) = (build(&old_tree, &old_clusters)?, build(&new_tree, &new_clusters)?);
    warn_about_unused_options(old.as_ref(), new.as_ref());
    let clusters = |fleet: Option<BuiltFleet<()>>| {
        let mut clusters = fleet.map(|fleet| fleet.clusters).unwrap_or_default();
        clusters.iter_mut().for_each(Cluster::remove_meaningless_namespaces);
        clusters
    };
    let (old, new) = (clusters(old), clusters(new));
    if old.iter().chain(&new).all(Cluster::is_empty) {
        return Err(Error::Usage("there is nothing to compare: all clusters are empty in both revisions".to_owned()));
    }
    let detail = if args.connections { Detail::EachConnection } else { Detail::Summary };
    let changes = compare_clusters(&old, &new, &IgnoredMetadata::new(&args.strip), detail);
    print(&match args.output {
        DiffOutput::Terminal => terminal::format(&changes, has_colors()),
        DiffOutput::Markdown => markdown::format(&changes),
    });
    // Releases that are skipped on one side only are in the output.
    print_skipped(&new);
    let mut status = Status::Success;
    if args.exit_code && changes.iter().any(|cluster| !cluster.is_empty()) {
        status = Status::Findings;
    }
    for cluster in &changes {
        for failure in &cluster.failures {
            status = Status::Failure;
            print_error(&escape_line(&format!("{}: in {}: {}", cluster.name, failure.side, failure.error)));
        }
    }
    Ok(status)
}

/// Warns about options that have no effect on either side.
fn warn_about_unused_options(old: Option<&BuiltFleet<()>>, new: Option<&BuiltFleet<()>>) {
    let sides = [new, old];
    let mut sides = sides.iter().flatten();
    let Some(first) = sides.next() else { return };
    let second = sides.next();
    for (option, warning) in &first.unused_options {
        if second.is_none_or(|side| side.unused_options.contains_key(option)) {
            print_warning(warning);
        }
    }
}

/// Selects clusters by name or folder. A new cluster can change the names of others, so a folder is selected on both sides.
fn select(
    mut old: Vec<UnbuiltCluster>,
    mut new: Vec<UnbuiltCluster>,
    selectors: &[String],
) -> Result<(Vec<UnbuiltCluster>, Vec<UnbuiltCluster>)> {
    if selectors.is_empty() {
        return Ok((old, new));
    }
    let mut folders = BTreeSet::new();
    for selector in selectors {
        let selected = old.iter().chain(&new).filter(|cluster| cluster.is_selected_by(selector));
        let selected: Vec<String> = selected.map(|cluster| cluster.folder.clone()).collect();
        if selected.is_empty() {
            let known: BTreeSet<&str> = old.iter().chain(&new).map(|cluster| cluster.name.as_str()).collect();
            return Err(Error::UnknownCluster {
                name: selector.clone(),
                known: known.into_iter().collect::<Vec<_>>().join(", "),
            });
        }
        folders.extend(selected);
    }
    old.retain(|cluster| folders.contains(&cluster.folder));
    new.retain(|cluster| folders.contains(&cluster.folder));
    Ok((old, new))
}

/// Compares each cluster with the one in the same folder, or else with the one that has its name.
fn compare_clusters(old: &[Cluster], new: &[Cluster], ignored: &IgnoredMetadata, detail: Detail) -> Vec<ClusterChanges> {
    let has_moved = |cluster: &Cluster| !new.iter().any(|new| new.folder == cluster.folder);
    let find_old = |new: &Cluster| {
        let in_folder = old.iter().find(|old| old.folder == new.folder);
        in_folder.or_else(|| old.iter().find(|old| old.name == new.name && has_moved(old)))
    };
    let pairs: Vec<(Option<&Cluster>, &Cluster)> = new.iter().map(|new| (find_old(new), new)).collect();
    let is_deleted = |old: &&Cluster| !pairs.iter().any(|(paired, _)| paired.is_some_and(|paired| paired.folder == old.folder));
    let deleted = old.iter().filter(is_deleted).map(|old| (old.name.as_str(), Some(old), None));
    let mut all: Vec<_> = pairs.iter().map(|(old, new)| (new.name.as_str(), *old, Some(*new))).chain(deleted).collect();
    all.sort_by_key(|(name, ..)| *name);
    all.into_iter().map(|(name, old, new)| compare::compare(name, old, new, ignored, detail)).collect()
}

/// Returns the files of a revision.
fn read_revision(repository: &Path, revision: &str) -> Result<Tree> {
    let prefix = git(repository, &["rev-parse", "--show-prefix"], Stdio::null())?;
    let prefix = String::from_utf8_lossy(&prefix).trim_end().trim_end_matches('/').to_owned();
    let commit = format!("{revision}^{{commit}}");
    let commit = git(repository, &["rev-parse", "--verify", "--end-of-options", &commit], Stdio::null());
    let commit = commit.map_err(|error| match error {
        Error::Command { .. } => Error::Usage(describe_unknown_revision(revision)),
        other => other,
    })?;
    Tree::from_commit(repository, String::from_utf8_lossy(&commit).trim_end(), &prefix)
}

fn describe_unknown_revision(revision: &str) -> String {
    let advice = match revision.split_once("..") {
        Some((old, new)) => {
            let new = new.trim_start_matches('.');
            format!("Pass two revisions as two arguments: `diff {old} {new}`.")
        }
        None => format!(
            "If it is a remote branch, run `git fetch origin {revision}` and use `FETCH_HEAD`. To select a cluster, use `--cluster`."
        ),
    };
    format!("unknown revision `{revision}`. {advice}")
}
