//! `diff`: shows what a change does to each cluster.
//!
//! `compare` finds the changes between the two sides of a cluster, with `deletions` and
//! `rejections` for what Flux and the API server make of them. `new_findings` checks both sides.
//! `inputs` accounts for each changed file whose effect they do not show. `formats` prints the result.

mod canaries;
mod changes;
mod cluster_pairs;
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
mod new_findings;
mod object_diff;
mod rejections;
mod repetitions;
mod revisions;
mod selection;
mod side;
mod unapplied;
mod updates;

use std::collections::{BTreeMap, BTreeSet};

use inferadb_terminal::Status;
use inferadb_terminal::output::{escape_line, print, print_error, print_note, print_warning};

use super::fleet_builder::{BuiltFleet, FleetBuilder};
use super::fleet_checks::{FleetChecks, ReadSchemas};
use super::notes::print_skipped_where;
use super::only::Only;
use super::releases;
use super::schemas::{Needs, provide};
use crate::analysis::network::Detail;
use crate::builder::Cluster;
use crate::checks::{Rule, RuleSelection, all_rules};
use crate::cli::{DiffArgs, DiffOutput, RenderReleases};
use crate::clusters::UnbuiltCluster;
use crate::error::{Error, Result};
use crate::repository::settings_file::source_folders;
use crate::repository::tree::Tree;
use crate::schemas::SchemaFolder;
use changes::{NotCompared, Report};
use cluster_pairs::{has_all, pair_clusters, select, still_synced};
pub use comment::Comment;
use compare::{Comparison, Rules};
use deletions::DataKinds;
pub use guarded_settings::GuardedSetting;
use ignored_metadata::IgnoredMetadata;
use inputs::Inputs;
use rejections::Rejections;
use revisions::Revisions;
use side::{Revision, Side};

/// The comment after a failure. It replaces the report of an earlier commit, which no longer holds.
const FAILED: &str = "### Changes to the clusters\n\n\
                      :x: The last commit is not compared. The log of the job says why.\n";

pub(super) fn run(
    args: &DiffArgs,
    extra_rules: &'static [Rule],
    guarded: &'static [GuardedSetting],
    pending_notes: fn(&Tree) -> Vec<String>,
) -> Result<Status> {
    let comment = args.comment.as_deref().map(Comment::of_job).transpose()?;
    let report = compare(args, extra_rules, guarded, pending_notes).inspect_err(|_| {
        if let Some(Err(error)) = comment.as_ref().map(|comment| comment.update(FAILED, true)) {
            print_error(&error.to_string());
        }
    })?;
    if let Some(comment) = comment {
        let is_news =
            report.all_clear().is_none() || !report.notes.is_empty() || !report.findings.is_empty();
        comment.update(&formats::format(&report, DiffOutput::Markdown), is_news)?;
    }
    Ok(if let Some(failure) = report.failure() {
        print_error(&failure);
        Status::Findings
    } else if !report.is_complete() {
        Status::Failure
    } else if args.exit_code && report.changed_clusters().next().is_some() {
        Status::Findings
    } else {
        Status::Success
    })
}

/// Compares the revisions, and prints the report.
fn compare(
    args: &DiffArgs,
    extra_rules: &'static [Rule],
    guarded: &'static [GuardedSetting],
    pending_notes: fn(&Tree) -> Vec<String>,
) -> Result<Report> {
    let builder = FleetBuilder::new(&args.render)?;
    let releases = releases::renderer(
        &args.releases,
        SchemaFolder::of_user(&builder.repository),
        &builder,
        RenderReleases::Never,
        true,
    )?;
    let revisions = if args.for_plan {
        Revisions::of_plan(&builder.repository, &args.old)?
    } else {
        Revisions::resolve(&builder.repository, &args.old, args.new.as_deref())?
    };
    let (mut old_tree, mut new_tree) = revisions.read(&builder.repository)?;
    if args.for_plan {
        (old_tree, new_tree) = revisions::edit_from_input(&old_tree, &new_tree)?;
    }
    let trees = [old_tree.clone(), new_tree.clone()];
    let check_reads = || trees.iter().try_for_each(Tree::check_reads);
    let selected_rules =
        RuleSelection::new(all_rules(extra_rules), false, &args.skip_rule, &new_tree)?;
    let old_clusters = builder.find_clusters(&old_tree);
    let mut new_clusters = builder.find_clusters(&new_tree);
    check_reads()?;
    if old_clusters.is_empty() && new_clusters.is_empty() {
        return Err(builder.no_clusters(&new_tree));
    }
    new_clusters.extend(still_synced(&old_clusters, &new_clusters, &new_tree));
    let (old_clusters, new_clusters) = select(old_clusters, new_clusters, &args.clusters)?;
    let is_selection =
        !args.clusters.is_empty() || !args.render.repository.cluster_folders.is_empty();
    let has_all_clusters =
        !is_selection || (has_all(&old_tree, &old_clusters) && has_all(&new_tree, &new_clusters));
    for side in [(&old_tree, &old_clusters[..]), (&new_tree, &new_clusters)] {
        provide(&builder, side, &args.releases, Needs::ChartsAndSchemas)?;
    }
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
        let mut clusters = fleet.map_or_default(|fleet| fleet.clusters);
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
    let checks = FleetChecks {
        builder: &builder,
        releases: &args.releases,
        rules: &selected_rules,
        schema_locations: &[],
        crd_locations: &[],
        require_schemas: false,
        has_all_clusters,
        schemas: &ReadSchemas::default(),
    };
    let mut report = compare_revisions([&old, &new], &rules, &checks, only)?;
    report.not_compared.splice(..0, not_compared);
    inputs::add_submodules(
        &builder.repository,
        (&revisions.old, revisions.new.as_deref()),
        &new,
        &mut report,
    )?;
    check_reads()?;
    let format = if args.for_plan {
        formats::for_plan
    } else {
        formats::format
    };
    print(&format(&report, args.output));
    print_skipped_where(&new.clusters, |cluster, applier| {
        report.mentions(&cluster.name, applier)
    });
    print_reasons(&report, &new.clusters);
    if revisions.new.is_none() && !args.for_plan {
        for note in pending_notes(&new.tree) {
            print_note(&escape_line(&note));
        }
    }
    Ok(report)
}

fn compare_revisions(
    [old, new]: [&Revision; 2],
    rules: &Rules,
    checks: &FleetChecks<'_>,
    only: Only<'_>,
) -> Result<Report> {
    let mut comparisons = Vec::new();
    for (name, before, after) in pair_clusters(&old.clusters, &new.clusters) {
        let before = Side::new(old, before);
        let mut after = Side::new(new, after);
        after.remove_pruned_root(&before);
        let comparison = Comparison {
            before,
            after,
            rules,
            invalid: BTreeSet::new(),
        };
        comparisons.push((name, comparison));
    }
    let previous = comparisons.iter();
    let previous = previous.filter_map(|(_, comparison)| comparison.previous());
    let findings = new_findings::find(checks, [old, new], &previous.collect::<Vec<_>>())?;
    let mut inputs = Inputs::new(old, new);
    let mut clusters = Vec::new();
    for (name, comparison) in comparisons {
        let comparison = Comparison {
            invalid: new_findings::invalid_objects(&findings, name),
            ..comparison
        };
        let mut changes = comparison.run(name, &mut inputs);
        if !only.is_everything() {
            selection::retain(&mut changes, only, [&comparison.before, &comparison.after]);
        }
        changes.repetitions = repetitions::collapse(&mut changes.objects);
        clusters.push(changes);
    }
    let mut report = Report {
        findings,
        clusters,
        has_all_clusters: checks.has_all_clusters && only.is_everything(),
        has_all_appliers: only.is_everything(),
        not_compared: Vec::new(),
        notes: Vec::new(),
    };
    let new_links = unapplied::new_links(old, new, &inputs.changed);
    inputs.finish(&mut report);
    report.notes.extend(new_links);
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
