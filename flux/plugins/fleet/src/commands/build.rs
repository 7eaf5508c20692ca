//! `build`: prints what Flux would apply.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::ManuallyDrop;

use inferadb_go_compat::yaml;
use inferadb_terminal::Status;
use inferadb_terminal::output::{escape_line, print, print_error, print_note, print_warning};
use serde_json::{Value, json};

use super::fleet_builder::FleetBuilder;
use super::notes::print_skipped;
use super::only::Only;
use super::schemas::{Needs, provide};
use super::{releases, working_tree};
use crate::builder::{Applier, Cluster, source_id};
use crate::cli::{BuildArgs, BuildOutput, RenderReleases};
use crate::error::Result;
use crate::kubernetes::images::images_of;
use crate::kubernetes::object::Object;
use crate::render::kustomization::origins_of;
use crate::repository::listing::with_tree;
use crate::repository::tree::Tree;
use crate::schemas::SchemaFolder;

pub(super) fn run(args: &BuildArgs) -> Result<Status> {
    let mut builder = FleetBuilder::new(&args.render)?;
    builder.renderer.records_origins = args.output == BuildOutput::Origins;
    let by_default = match args.output {
        BuildOutput::Origins => RenderReleases::Never,
        BuildOutput::Yaml | BuildOutput::Json | BuildOutput::Images => RenderReleases::Auto,
    };
    let releases = releases::renderer(
        &args.releases,
        SchemaFolder::of_user(&builder.repository),
        &builder,
        by_default,
        false,
    )?;
    // Formatted while other clusters are still being built.
    let format = |cluster: &Cluster| match args.output {
        BuildOutput::Yaml if args.only.is_empty() => format_documents(cluster),
        _ => Vec::new(),
    };
    let build = |tree: &Tree| {
        let clusters = builder.select_clusters(tree, &args.clusters.names())?;
        provide(&builder, (tree, &clusters), &args.releases, Needs::Charts)?;
        builder.build_with(tree, &clusters, releases.as_ref(), format)
    };
    let fleet = match builder.downloads() {
        // A download can send what the build has read. So the build must not start with the cached
        // list of files, which can have files that are ignored by now.
        Some(_) => build(&working_tree::read(&builder.repository, None)?)?,
        None => with_tree(&builder.repository, &builder.cache, build)??,
    };
    // Not dropped: freeing so many objects takes time, and the process ends anyway.
    let mut fleet = ManuallyDrop::new(fleet);
    let only = Only::new(&args.only, &fleet.clusters)?;
    // Before `--only` removes the parents.
    let definitions = match args.output {
        BuildOutput::Origins => fleet.clusters.iter().map(definitions).collect(),
        BuildOutput::Yaml | BuildOutput::Json | BuildOutput::Images => BTreeMap::new(),
    };
    if !only.is_everything() {
        fleet.clusters.iter_mut().for_each(|one| only.retain(one));
        fleet.clusters.retain(|one| !one.kustomizations.is_empty());
        fleet.results = fleet.clusters.iter().map(format_documents).collect();
    }
    fleet
        .unused_options
        .values()
        .for_each(|warning| print_warning(warning));
    let mut status = Status::Success;
    for cluster in &fleet.clusters {
        if cluster.is_empty() {
            status = Status::Findings;
            print_error(&format!(
                "{}: Flux would apply nothing, as `{}` contains no objects",
                cluster.name, cluster.folder
            ));
        }
        for applier in cluster.appliers().filter(|applier| !applier.is_skipped()) {
            if let Some(failure) = applier.failure() {
                status = Status::Findings;
                print_error(&format!("{}: {failure}", cluster.name));
            } else if applier.is_suspended() {
                print_note(&format!(
                    "{}: {} is suspended, so its objects are not applied",
                    cluster.name,
                    applier.title()
                ));
            }
        }
    }
    print_skipped(&fleet.clusters);
    print(&match args.output {
        BuildOutput::Yaml => fleet
            .clusters
            .iter()
            .zip(&fleet.results)
            .map(|(cluster, documents)| cluster_yaml(cluster, documents))
            .collect(),
        BuildOutput::Images => image_list(&fleet.clusters),
        BuildOutput::Origins => fleet
            .clusters
            .iter()
            .filter_map(|cluster| Some(origin_list(cluster, definitions.get(&cluster.name)?)))
            .collect(),
        BuildOutput::Json => format!(
            "{:#}\n",
            json!({"clusters": fleet.clusters.iter().map(cluster_json).collect::<Vec<_>>()})
        ),
    });
    Ok(status)
}

/// Returns each image once. A suspended applier counts, because its pods keep running.
fn image_list(clusters: &[Cluster]) -> String {
    let appliers = clusters.iter().flat_map(Cluster::appliers);
    let images: BTreeSet<&str> = appliers
        .flat_map(Applier::objects)
        .flat_map(images_of)
        .collect();
    images
        .into_iter()
        .map(|image| escape_line(image) + "\n")
        .collect()
}

/// Lists each object with its files. Below a patch are the fields that it sets.
fn origin_list(cluster: &Cluster, definitions: &BTreeMap<String, String>) -> String {
    let mut lines = Vec::new();
    for applier in active_kustomizations(cluster) {
        lines.push(format!("# {}: {}", cluster.name, applier.title()));
        for object in applier.objects() {
            lines.push(object.id().to_string());
            for origin in origins_of(object, applier.spec()) {
                let file = origin.file.map(|file| with_source(applier, file));
                let file = file.or_else(|| definitions.get(&applier.id()).cloned());
                lines.extend(file.map(|file| format!("  {file}")));
                lines.extend(origin.fields.iter().map(|field| format!("    {field}")));
            }
        }
    }
    lines.iter().map(|line| escape_line(line) + "\n").collect()
}

/// Returns the name of a cluster, and the file that defines each of its appliers, by their IDs.
fn definitions(cluster: &Cluster) -> (String, BTreeMap<String, String>) {
    let mut files: BTreeMap<String, String> = BTreeMap::new();
    for applier in &cluster.kustomizations {
        let mut parents = cluster.kustomizations.iter();
        let file = match parents.find(|one| Some(one.id()) == applier.parent) {
            Some(parent) => {
                let first = origins_of(&applier.object, parent.spec())
                    .into_iter()
                    .next();
                let own = first.and_then(|origin| Some(with_source(parent, origin.file?)));
                own.or_else(|| files.get(&parent.id()).cloned())
            }
            None => Some(cluster.location.file.clone()),
        };
        files.extend(file.map(|file| (applier.id(), file)));
    }
    (cluster.name.clone(), files)
}

/// Puts the name of an applier's source before a path, unless that source is this repository.
fn with_source(applier: &Applier, file: String) -> String {
    if applier.files.is_empty() {
        format!("{}:{file}", source_id(&applier.object).name)
    } else {
        file
    }
}

fn active_kustomizations(cluster: &Cluster) -> impl Iterator<Item = &Applier> {
    cluster
        .kustomizations
        .iter()
        .filter(|kustomization| !kustomization.is_suspended())
}

/// Returns the active releases that a Kustomization or ResourceSet creates.
fn active_releases<'c>(
    cluster: &'c Cluster,
    kustomization: &Applier,
) -> impl Iterator<Item = &'c Applier> {
    let id = kustomization.id();
    cluster
        .releases
        .iter()
        .filter(move |release| release.parent.as_ref() == Some(&id) && !release.is_suspended())
}

/// Formats the objects of each active Kustomization.
fn format_documents(cluster: &Cluster) -> Vec<Vec<String>> {
    let format = |kustomization: &Applier| {
        kustomization
            .objects()
            .iter()
            .map(|object| format_document(cluster, kustomization, object))
            .collect()
    };
    active_kustomizations(cluster).map(format).collect()
}

fn format_document(cluster: &Cluster, applier: &Applier, object: &Object) -> String {
    format!(
        "---\n# {}: {}\n{}",
        cluster.name,
        applier.title(),
        yaml::emit(&object.0)
    )
}

/// Joins the documents of a cluster, and adds the objects of each release after the release.
fn cluster_yaml(cluster: &Cluster, documents: &[Vec<String>]) -> String {
    let mut out = String::with_capacity(documents.iter().flatten().map(String::len).sum());
    for (kustomization, documents) in active_kustomizations(cluster).zip(documents) {
        let releases: Vec<&Applier> = active_releases(cluster, kustomization).collect();
        for (object, document) in kustomization.objects().iter().zip(documents) {
            out.push_str(document);
            let is_same = |release: &&&Applier| {
                object.kind() == "HelmRelease" && release.object.id() == object.id()
            };
            if let Some(release) = releases.iter().find(is_same) {
                out.extend(
                    release
                        .objects()
                        .iter()
                        .map(|object| format_document(cluster, release, object)),
                );
            }
        }
    }
    out
}

fn cluster_json(cluster: &Cluster) -> Value {
    let mut kustomizations = Vec::new();
    let mut resource_sets = Vec::new();
    for kustomization in active_kustomizations(cluster) {
        let mut value = applier_json(kustomization);
        let releases: Vec<Value> = active_releases(cluster, kustomization)
            .map(applier_json)
            .collect();
        if !releases.is_empty() {
            value["releases"] = Value::Array(releases);
        }
        if kustomization.is_resource_set() {
            &mut resource_sets
        } else {
            &mut kustomizations
        }
        .push(value);
    }
    let mut value = json!({"name": cluster.name, "kustomizations": kustomizations});
    if !resource_sets.is_empty() {
        value["resourceSets"] = Value::Array(resource_sets);
    }
    value
}

fn applier_json(applier: &Applier) -> Value {
    let mut value = json!({
        "namespace": applier.object.namespace(),
        "name": applier.object.name(),
    });
    match &applier.outcome {
        Ok(built) => {
            value["objects"] = built
                .objects
                .iter()
                .map(|object| object.0.clone())
                .collect();
        }
        Err(error) if applier.is_skipped() => value["notRendered"] = json!(error.to_string()),
        Err(error) => value["error"] = json!(error.to_string()),
    }
    value
}
