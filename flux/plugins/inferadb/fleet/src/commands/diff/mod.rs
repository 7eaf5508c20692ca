//! `diff`: shows what a change does to each cluster.
//!
//! `compare` finds the changes between the two sides of a cluster, with `deletions` and
//! `rejections` for what Flux and the API server make of them. `inputs` accounts for each changed
//! file whose effect they do not show. `formats` prints the result.

mod changes;
mod comment;
mod compare;
mod deletions;
mod formats;
mod guarded_settings;
mod ignored_metadata;
mod images;
mod inputs;
mod keyed_lists;
mod mask;
mod network;
mod object_diff;
mod rejections;
mod selection;
mod side;
mod unapplied;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Stdio;

use inferadb_terminal::Status;
use inferadb_terminal::output::{escape_line, print, print_error, print_note, print_warning};
use inferadb_terminal::process::ProcessError;

use super::fleet_builder::{BuiltFleet, FleetBuilder, print_skipped};
use super::only::Only;
use super::schemas::{Needs, provide};
use super::{releases, working_tree};
use crate::analysis::network::Detail;
use crate::builder::Cluster;
use crate::cli::{DiffArgs, DiffOutput, RenderReleases};
use crate::clusters::{self, UnbuiltCluster};
use crate::error::{Error, Result};
use crate::repository::git::{check_unambiguous, git};
use crate::repository::settings_file::source_folders;
use crate::repository::tree::Tree;
use crate::schemas::SchemaFolder;
use changes::{NotCompared, Report};
pub use comment::Comment;
use compare::{Comparison, Rules};
use deletions::DataKinds;
pub use guarded_settings::GuardedSetting;
use ignored_metadata::IgnoredMetadata;
use inputs::Inputs;
use rejections::Rejections;
use side::{Revision, Side};

/// The comment after a failure. It replaces the report of an earlier commit, which no longer holds.
const FAILED: &str = "### Changes to the clusters\n\n\
                      :x: The last commit is not compared. The log of the job says why.\n";

pub(super) fn run(args: &DiffArgs, guarded: &'static [GuardedSetting]) -> Result<Status> {
    let comment = args.comment.as_deref().map(Comment::of_job).transpose()?;
    let report = compare(args, guarded).inspect_err(|_| {
        if let Some(Err(error)) = comment.as_ref().map(|comment| comment.update(FAILED, true)) {
            print_error(&error.to_string());
        }
    })?;
    if let Some(comment) = comment {
        let is_news = report.all_clear().is_none() || !report.notes.is_empty();
        comment.update(&formats::format(&report, DiffOutput::Markdown), is_news)?;
    }
    Ok(if !report.is_complete() {
        Status::Failure
    } else if args.exit_code && report.changed_clusters().next().is_some() {
        Status::Findings
    } else {
        Status::Success
    })
}

/// Compares the revisions, and prints the report.
fn compare(args: &DiffArgs, guarded: &'static [GuardedSetting]) -> Result<Report> {
    let builder = FleetBuilder::new(&args.render)?;
    let releases = releases::renderer(
        &args.releases,
        SchemaFolder::of_user(&builder.repository),
        &builder,
        RenderReleases::Never,
        true,
    )?;
    let old_tree = read_revision(&builder.repository, &args.old)?;
    let new_tree = match &args.new {
        Some(revision) => read_revision(&builder.repository, revision)?,
        None => working_tree::read(&builder.repository, Some(&args.old))?,
    };
    let old_clusters = builder.find_clusters(&old_tree);
    let mut new_clusters = builder.find_clusters(&new_tree);
    if old_clusters.is_empty() && new_clusters.is_empty() {
        return Err(builder.no_clusters(&new_tree));
    }
    new_clusters.extend(still_synced(&old_clusters, &new_clusters, &new_tree));
    let (old_clusters, new_clusters) = select(old_clusters, new_clusters, &args.clusters)?;
    let is_selection =
        !args.clusters.is_empty() || !args.render.repository.cluster_folders.is_empty();
    let has_all_clusters =
        !is_selection || (has_all(&old_tree, &old_clusters) && has_all(&new_tree, &new_clusters));
    provide(
        &builder,
        (&old_tree, &old_clusters),
        &args.releases,
        Needs::Charts,
    )?;
    provide(
        &builder,
        (&new_tree, &new_clusters),
        &args.releases,
        Needs::ChartsAndSchemas,
    )?;
    let rules = Rules {
        guarded,
        ignored: IgnoredMetadata::new(&args.strip),
        data: DataKinds::read(&old_tree, &new_tree)?,
        rejections: Rejections::new(
            &new_tree,
            SchemaFolder::of_user(&builder.repository),
            args.releases.kube_version.as_deref(),
        ),
        detail: if args.connections {
            Detail::EachConnection
        } else {
            Detail::Summary
        },
    };
    // A cluster may exist on one side only.
    let build = |tree: &Tree, clusters: &[UnbuiltCluster]| -> Result<Option<BuiltFleet<()>>> {
        let build = || builder.build_with(tree, clusters, releases.as_ref(), |_| ());
        (!clusters.is_empty()).then(build).transpose()
    };
    let old = build(&old_tree, &old_clusters)?;
    let new = build(&new_tree, &new_clusters)?;
    warn_about_unused_options(old.as_ref(), new.as_ref());
    let clusters = |fleet: Option<BuiltFleet<()>>| {
        let mut clusters = fleet.map(|fleet| fleet.clusters).unwrap_or_default();
        clusters
            .iter_mut()
            .for_each(Cluster::remove_meaningless_namespaces);
        clusters
    };
    let old = clusters(old);
    let new = clusters(new);
    if old.iter().chain(&new).all(Cluster::is_empty) {
        return Err(Error::Usage(
            "there is nothing to compare: all clusters are empty in both revisions".to_owned(),
        ));
    }
    let not_compared = changed_source_folders(&old_tree, &new_tree)?;
    let revision = |tree: Tree, clusters| {
        let overrides = builder.source_overrides(&tree)?;
        Ok::<_, Error>(Revision::new(tree, clusters, overrides))
    };
    let old = revision(old_tree, old)?;
    let new = revision(new_tree, new)?;
    let only = Only::new(&args.only, old.clusters.iter().chain(&new.clusters))?;
    let mut inputs = Inputs::new(&old, &new);
    let mut clusters = Vec::new();
    for (name, before, after) in pair_clusters(&old.clusters, &new.clusters) {
        let before = Side::new(&old, before);
        let mut after = Side::new(&new, after);
        after.remove_pruned_root(&before);
        let comparison = Comparison {
            before,
            after,
            rules: &rules,
        };
        let mut changes = comparison.run(name, &mut inputs);
        if !only.is_everything() {
            selection::retain(&mut changes, only, [&comparison.before, &comparison.after]);
        }
        clusters.push(changes);
    }
    let mut report = Report {
        clusters,
        has_all_clusters: has_all_clusters && only.is_everything(),
        has_all_appliers: only.is_everything(),
        not_compared,
        notes: Vec::new(),
    };
    inputs.finish(&mut report);
    report.notes.extend(unapplied::new_links(&old, &new));
    inputs::add_submodules(
        &builder.repository,
        (&args.old, args.new.as_deref()),
        &new,
        &mut report,
    )?;
    print(&formats::format(&report, args.output));
    print_skipped(&new.clusters);
    print_reasons(&report, &new.clusters);
    Ok(report)
}

/// Returns the sources that the setting `sources` gives another folder. A pull request could name a
/// copy of the old files, and so hide any change.
fn changed_source_folders(old: &Tree, new: &Tree) -> Result<Vec<NotCompared>> {
    let old = source_folders(old)?;
    let mut changed = source_folders(new)?;
    changed.retain(|entry| !old.contains(entry));
    let describe = |(source, folder)| NotCompared {
        subject: source,
        problem: format!("is now read from `{folder}`"),
        reason: "The setting `sources` has changed. Check that your CI publishes that folder."
            .to_owned(),
        failure: None,
        objects: 0,
        inputs: vec![".flux-inferadb.yaml".to_owned()],
    };
    Ok(changed.into_iter().map(describe).collect())
}

/// Returns the clusters that the new revision no longer defines, but whose folder exists. Flux
/// keeps applying what is left there.
fn still_synced(
    old: &[UnbuiltCluster],
    new: &[UnbuiltCluster],
    tree: &Tree,
) -> Vec<UnbuiltCluster> {
    let is_defined = |old: &UnbuiltCluster| {
        new.iter()
            .any(|new| new.folder == old.folder || new.name == old.name)
    };
    old.iter()
        .filter(|old| !is_defined(old) && old.error().is_none() && tree.has_folder(&old.folder))
        .cloned()
        .collect()
}

/// Whether a tree has no clusters but these.
fn has_all(tree: &Tree, selected: &[UnbuiltCluster]) -> bool {
    clusters::find(tree, &[])
        .iter()
        .all(|cluster| selected.iter().any(|one| one.folder == cluster.folder))
}

/// Prints why something is not compared, once for all clusters. `print_skipped` has printed the
/// reasons of the `new` clusters.
fn print_reasons(report: &Report, new: &[Cluster]) {
    let mut errors: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    let mut notes: BTreeSet<&str> = report
        .not_compared
        .iter()
        .map(|one| one.reason.as_str())
        .collect();
    for cluster in &report.clusters {
        for one in &cluster.not_compared {
            match &one.failure {
                Some(failure) => errors
                    .entry((failure.side, &failure.error))
                    .or_default()
                    .push(&cluster.name),
                None => _ = notes.insert(&one.reason),
            }
        }
    }
    for applier in new.iter().flat_map(Cluster::appliers) {
        for error in applier
            .outcome
            .as_ref()
            .err()
            .into_iter()
            .chain(applier.gaps())
        {
            notes.remove(error.to_string().as_str());
        }
    }
    for note in notes {
        print_note(&escape_line(note));
    }
    for ((side, error), clusters) in errors {
        print_error(&escape_line(&format!(
            "{}: in {side}: {error}",
            clusters.join(", ")
        )));
    }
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

/// Selects clusters by name or folder. A new cluster can change the names of others, so a folder is
/// selected on both sides.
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
        let selected = old
            .iter()
            .chain(&new)
            .filter(|cluster| cluster.is_selected_by(selector));
        let selected: Vec<String> = selected.map(|cluster| cluster.folder.clone()).collect();
        if selected.is_empty() {
            let known: BTreeSet<&str> = old
                .iter()
                .chain(&new)
                .map(|cluster| cluster.name.as_str())
                .collect();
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

/// Pairs each cluster with the one in the same folder, or else with the one that has its name.
fn pair_clusters<'c>(
    old: &'c [Cluster],
    new: &'c [Cluster],
) -> Vec<(&'c str, Option<&'c Cluster>, Option<&'c Cluster>)> {
    let has_moved = |cluster: &Cluster| !new.iter().any(|new| new.folder == cluster.folder);
    let find_old = |new: &Cluster| {
        let in_folder = old.iter().find(|old| old.folder == new.folder);
        in_folder.or_else(|| {
            old.iter()
                .find(|old| old.name == new.name && has_moved(old))
        })
    };
    let pairs: Vec<(Option<&Cluster>, &Cluster)> =
        new.iter().map(|new| (find_old(new), new)).collect();
    let is_deleted = |old: &&Cluster| {
        !pairs
            .iter()
            .any(|(paired, _)| paired.is_some_and(|paired| paired.folder == old.folder))
    };
    let deleted = old
        .iter()
        .filter(is_deleted)
        .map(|old| (old.name.as_str(), Some(old), None));
    let mut all: Vec<_> = pairs
        .iter()
        .map(|(old, new)| (new.name.as_str(), *old, Some(*new)))
        .chain(deleted)
        .collect();
    all.sort_by_key(|(name, ..)| *name);
    all
}

/// Returns the files of a revision.
fn read_revision(repository: &Path, revision: &str) -> Result<Tree> {
    let prefix = git(repository, &["rev-parse", "--show-prefix"], Stdio::null())?;
    let prefix = String::from_utf8_lossy(&prefix)
        .trim_end()
        .trim_end_matches('/')
        .to_owned();
    check_unambiguous(repository, revision)?;
    let commit = format!("{revision}^{{commit}}");
    let commit = git(
        repository,
        &["rev-parse", "--verify", "--end-of-options", &commit],
        Stdio::null(),
    );
    let commit = commit.map_err(|error| match error {
        Error::Process(ProcessError::Failed { .. }) => {
            Error::Usage(describe_unknown_revision(revision))
        }
        other => other,
    })?;
    Tree::from_commit(
        repository,
        String::from_utf8_lossy(&commit).trim_end(),
        &prefix,
    )
}

fn describe_unknown_revision(revision: &str) -> String {
    let advice = match revision.split_once("..") {
        Some((old, new)) => {
            let new = new.trim_start_matches('.');
            format!("Pass two revisions as two arguments: `diff {old} {new}`.")
        }
        None => format!(
            "If it is a remote branch, run `git fetch origin {revision}` and use `FETCH_HEAD`. \
             To select a cluster, use `--cluster`."
        ),
    };
    format!("unknown revision `{revision}`. {advice}")
}
