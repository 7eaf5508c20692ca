//! Selects the files of an artifact from those of a revision, in the order of source-controller
//! 1.9: `sparseCheckout`, `include`, and then the patterns to ignore.

use std::sync::Arc;

use serde_json::Value;

use super::artifact::{Artifact, Include, Layout, Selection};
use crate::error::{Error, Result};
use crate::repository::source_ignore::SourceIgnore;
use crate::repository::tree::{Tree, is_within, join_secure};

/// Reads the `spec` of a source. The artifacts of its includes are not set.
pub(super) fn selection(source: &str, spec: &Value) -> Selection {
    let (kind, name) = source.split_once('/').unwrap_or_default();
    let namespace = name.split('/').next().unwrap_or_default();
    let items = |field: &str| {
        spec[field]
            .as_array()
            .filter(|_| kind == "GitRepository")
            .into_iter()
            .flatten()
    };
    let include = |item: &Value| {
        let name = item["repository"]["name"].as_str().unwrap_or_default();
        Include {
            source: format!("GitRepository/{namespace}/{name}"),
            from: join_secure(item["fromPath"].as_str().unwrap_or_default()),
            to: join_secure(
                item["toPath"]
                    .as_str()
                    .filter(|path| !path.is_empty())
                    .unwrap_or(name),
            ),
            key: None,
        }
    };
    Selection {
        is_bucket: kind == "Bucket",
        // A layer that is copied is not unpacked.
        ignore: spec["ignore"]
            .as_str()
            .filter(|_| spec["layerSelector"]["operation"] != "copy")
            .map(str::to_owned),
        sparse_checkout: items("sparseCheckout")
            .filter_map(Value::as_str)
            .map(str::to_owned)
            .collect(),
        includes: items("include").map(include).collect(),
    }
}

/// Returns the files of the artifact. `included` has the artifact of each include, if it is
/// available.
pub(super) fn select(
    revision: &Tree,
    selection: &Selection,
    included: &[Option<Arc<Artifact>>],
) -> Result<(Tree, Layout)> {
    let mut layout = Layout::default();
    if selection.is_bucket {
        layout.before_patterns = revision.clone();
        return Ok((of_bucket(revision, selection)?, layout));
    }
    let mut tree = revision.clone();
    if !selection.sparse_checkout.is_empty() {
        tree = sparse_checkout(revision, &selection.sparse_checkout)?;
        layout.before_sparse_checkout = Some(revision.clone());
    }
    for (include, artifact) in selection.includes.iter().zip(included) {
        add_include(&mut tree, &mut layout, include, artifact.as_deref())?;
    }
    let artifact = tree.artifact(selection.ignore.as_deref())?;
    layout.before_patterns = tree;
    Ok((artifact, layout))
}

/// A Bucket has no default patterns, and only the `.sourceignore` at its root counts.
fn of_bucket(objects: &Tree, selection: &Selection) -> Result<Tree> {
    let mut patterns = SourceIgnore::without_defaults();
    if objects.has_file(".sourceignore") {
        patterns.add(&objects.text(".sourceignore")?, "");
    }
    patterns.add(selection.ignore.as_deref().unwrap_or_default(), "");
    Ok(filter(objects, |file| !patterns.excludes(file)))
}

fn sparse_checkout(revision: &Tree, paths: &[String]) -> Result<Tree> {
    // go-git compares the start of each path, so `app` selects `apps` too, and `/app` selects
    // nothing.
    let prefixes: Vec<&str> = paths.iter().map(|path| path.trim_prefix("./")).collect();
    let tree = filter(revision, |file| {
        prefixes.iter().any(|prefix| file.starts_with(prefix))
    });
    match paths
        .iter()
        .find(|path| !tree.has_folder(&join_secure(path)) && !tree.has_file(&join_secure(path)))
    {
        Some(path) => Err(Error::Source(format!(
            "`{path}` in `sparseCheckout` selects nothing. Use the path of an existing folder, \
             without a leading `/`."
        ))),
        None => Ok(tree),
    }
}

fn add_include(
    tree: &mut Tree,
    layout: &mut Layout,
    include: &Include,
    artifact: Option<&Artifact>,
) -> Result<()> {
    let Include {
        source, from, to, ..
    } = include;
    // The controller renames the files, which cannot replace a folder.
    if tree.has_folder(to) {
        return Err(Error::Source(format!(
            "it includes {source} at `{to}`, which is an existing folder. Choose another `toPath`."
        )));
    }
    let Some(artifact) = artifact else {
        layout.unavailable.push((to.clone(), source.clone()));
        return Ok(());
    };
    let target = |path: &str| join_secure(&format!("{to}/{}", &path[from.len()..]));
    let before = layout.unavailable.len();
    for (path, source) in artifact.unavailable() {
        if is_within(from, path) {
            layout.unavailable.push((to.clone(), source.clone()));
        } else if is_within(path, from) {
            layout.unavailable.push((target(path), source.clone()));
        }
    }
    let files = if artifact.tree.has_file(from) {
        vec![from.as_str()]
    } else {
        artifact.tree.files_below(from)
    };
    if files.is_empty() && !artifact.tree.has_folder(from) && layout.unavailable.len() == before {
        return Err(Error::Source(format!(
            "it includes `{from}`, which does not exist in {source}. Correct `fromPath`."
        )));
    }
    for file in files {
        tree.copy_file(&target(file), &artifact.tree, file);
        layout
            .origins
            .insert(target(file), artifact.repository_path(file));
    }
    Ok(())
}

fn filter(tree: &Tree, keeps: impl Fn(&str) -> bool) -> Tree {
    let mut kept = Tree::default();
    for file in tree.files_below("").into_iter().filter(|file| keeps(file)) {
        kept.copy_file(file, tree, file);
    }
    kept
}
