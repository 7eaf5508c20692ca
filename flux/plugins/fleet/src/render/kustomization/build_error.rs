//! Finds the file and line that caused an error of `kustomize build`. Its messages often contain
//! neither, or repeat every folder on the way to the file.

use std::path::Path;

use inferadb_go_compat::yaml::{self, Node};

use super::kustomization_file::KUSTOMIZATION_FILE_NAMES;
use crate::error::Error;
use crate::kubernetes::object::KUSTOMIZE_GROUP;
use crate::repository::tree::{Tree, join, parent_of};

/// Returns an error with the location of the cause, if it can be found in `files`. `missing` are
/// references to missing files, each with the file that contains it.
pub(super) fn locate(
    tree: &Tree,
    files: &[String],
    missing: &[(String, String)],
    message: &str,
) -> Error {
    let message = innermost(message);
    let at = |path: &str, line: usize| Error::KustomizeAt {
        path: path.to_owned(),
        line,
        message: message.clone(),
    };
    let is_in_message = |(path, reference): &&(String, String)| {
        message.contains(reference.as_str())
            || join(parent_of(path), reference).is_some_and(|path| message.contains(&path))
    };
    for (path, reference) in missing.iter().filter(is_in_message) {
        if let Some(line) = line_of_reference(tree, path, reference) {
            return missing_file(tree, path, line, reference);
        }
    }
    let mut parsed = Vec::new();
    for path in files
        .iter()
        .filter(|path| tree.has_file(path) && is_yaml(path))
    {
        let text = match tree.text(path) {
            Ok(text) => text,
            Err(error) => return error,
        };
        match yaml::parse(&text) {
            Err(source) => {
                return Error::Yaml {
                    path: path.clone(),
                    source,
                };
            }
            Ok(documents) => parsed.push((path, text, documents)),
        }
    }
    if message.contains("already defined") {
        for (path, text, _) in &parsed {
            if let Some(line) = yaml::duplicate_key(text) {
                let message = "a mapping contains the same key twice".to_owned();
                return Error::KustomizeAt {
                    path: (*path).clone(),
                    line,
                    message,
                };
            }
        }
    }
    // Finds the first document for which `line_in` returns a line.
    let find = |line_in: &dyn Fn(&Node) -> Option<usize>| {
        parsed
            .iter()
            .find_map(|(path, _, documents)| Some(at(path, documents.iter().find_map(line_in)?)))
    };
    let mut located = None;
    if message.contains("missing metadata.name")
        || message.contains("missing kind")
        || message.contains("kind' not set")
    {
        located = find(&|document| is_unnamed(document).then_some(document.line));
    }
    if located.is_none() && message.contains("already registered id") {
        located =
            find(&|document| duplicate_resource(document).filter(|_| is_kustomization(document)));
    }
    if located.is_none()
        && (message.contains("replacement") || message.contains("nothing selected by"))
    {
        located = find(&|document| document.entry("replacements").map(|entry| entry.line));
    }
    if located.is_none() && message.contains("expected kind") {
        // A Component in `resources`, or a Kustomization in `components`.
        let field = if message.contains("expected kind != ") {
            "resources"
        } else {
            "components"
        };
        located = parsed.iter().find_map(|(path, _, documents)| {
            let is_named = |item: &&Node| {
                let folder = item
                    .text()
                    .and_then(|reference| join(parent_of(path), reference));
                folder.is_some_and(|folder| message.contains(&format!("for path '{folder}'")))
            };
            Some(at(
                path,
                documents
                    .first()?
                    .at(&[field])?
                    .items()
                    .iter()
                    .find(is_named)?
                    .line,
            ))
        });
    }
    if let Some(error) = located {
        return error;
    }
    // The last object in the message: of two with the same ID, that is the duplicate.
    let mut documents = parsed
        .iter()
        .flat_map(|(path, _, documents)| documents.iter().map(move |document| (path, document)));
    let last = documents
        .rfind(|(_, document)| resource_ids(document).iter().any(|id| message.contains(id)));
    match last {
        Some((path, document)) => at(path, document.line),
        None => Error::Kustomize(message),
    }
}

/// Returns the error for a reference in the file at `path` to something that the source lacks.
pub(super) fn missing_file(tree: &Tree, path: &str, line: usize, reference: &str) -> Error {
    let is_ignored = join(parent_of(path), reference).is_some_and(|target| tree.ignores(&target));
    let path = path.to_owned();
    let reference = reference.to_owned();
    if is_ignored {
        Error::IgnoredFile {
            path,
            line,
            reference,
        }
    } else {
        Error::NoFile {
            path,
            line,
            reference,
        }
    }
}

/// Returns the line of a file that contains a path as a whole word.
pub(super) fn line_of_reference(tree: &Tree, path: &str, reference: &str) -> Option<usize> {
    let is_part = |c: char| c.is_alphanumeric() || matches!(c, '.' | '/' | '-' | '_');
    let contains = |line: &str| {
        line.match_indices(reference).any(|(start, _)| {
            !line[..start].ends_with(is_part)
                && !line[start + reference.len()..].starts_with(is_part)
        })
    };
    tree.text(path)
        .ok()?
        .lines()
        .position(contains)
        .map(|position| position + 1)
}

/// Removes the context that kustomize adds for each folder and file.
fn innermost(message: &str) -> String {
    let mut rest = message;
    for context in [
        "recursed accumulation of path '",
        "couldn't make target for path '",
        "recursed merging from path '",
    ] {
        if let Some((_, inner)) = rest.rsplit_once(context) {
            rest = inner.split_once("': ").map_or(rest, |(_, inner)| inner);
        }
    }
    // Kustomize tries each resource as a file, and then as a folder.
    if let Some(first_attempt) = rest.strip_prefix("accumulating resources: accumulation err='")
        && let Some((_, inner)) = first_attempt.split_once(" resources from '")
        && let Some((file, inner)) = inner.split_once("': ")
    {
        let inner = inner
            .split_once(": is a directory': ")
            .map_or(inner, |(_, as_folder)| as_folder);
        let inner = inner
            .split("': must build at directory")
            .next()
            .unwrap_or(inner);
        return format!("{file}: {inner}");
    }
    rest.trim_start_matches("accumulating resources: ")
        .to_owned()
}

fn is_yaml(path: &str) -> bool {
    let path = Path::new(path);
    path.extension()
        .is_some_and(|extension| extension == "yaml" || extension == "yml")
        || path
            .file_name()
            .is_some_and(|name| KUSTOMIZATION_FILE_NAMES.iter().any(|known| name == *known))
}

fn is_kustomization(document: &Node) -> bool {
    let text = |key: &str| document.at(&[key]).and_then(Node::text).unwrap_or_default();
    text("apiVersion").starts_with(KUSTOMIZE_GROUP)
        || (text("kind").is_empty() && document.entry("resources").is_some())
}

/// Returns whether a document is an object without a kind or name.
fn is_unnamed(document: &Node) -> bool {
    let has = |path: &[&str]| document.at(path).and_then(Node::text).is_some();
    !is_kustomization(document)
        && document.entry("metadata").is_some()
        && !(has(&["kind"]) && has(&["metadata", "name"]))
}

/// Returns the line of the first entry of `resources` that an earlier one equals.
fn duplicate_resource(document: &Node) -> Option<usize> {
    let items = document.at(&["resources"])?.items();
    let is_duplicate = |(position, item): &(usize, &Node)| {
        items[..*position]
            .iter()
            .any(|before| before.text() == item.text())
    };
    items
        .iter()
        .enumerate()
        .find(is_duplicate)
        .map(|(_, item)| item.line)
}

/// Returns the IDs that kustomize may print for an object. There are two if it has no namespace.
fn resource_ids(document: &Node) -> Vec<String> {
    let text = |path: &[&str]| document.at(path).and_then(Node::text);
    let (Some(version), Some(kind), Some(name)) = (
        text(&["apiVersion"]),
        text(&["kind"]),
        text(&["metadata", "name"]),
    ) else {
        return Vec::new();
    };
    let (group, version) = version.split_once('/').unwrap_or(("[noGrp]", version));
    let id = |namespace: &str| format!("{kind}.{version}.{group}/{name}.{namespace}");
    match text(&["metadata", "namespace"]) {
        Some(namespace) => vec![id(namespace)],
        None => vec![id("[noNs]"), id("default")],
    }
}
