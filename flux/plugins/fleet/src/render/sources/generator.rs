//! ExternalArtifacts that an ArtifactGenerator copies from other sources, as source-watcher 2
//! builds them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inferadb_go_compat::yaml;
use serde_json::Value;

use super::artifact::Artifact;
use super::name::source_name;
use crate::error::{Error, Result};
use crate::kubernetes::object::Object;
use crate::repository::source_ignore::{SourceIgnore, glob};
use crate::repository::tree::{Tree, join, join_secure, parent_of};

/// More than any sensible pattern has.
const MAX_ALTERNATIVES: usize = 1000;

/// Sources by their alias.
type Aliases = BTreeMap<String, Arc<Artifact>>;

/// Whether a generator creates an ExternalArtifact of this name. For a generator with a
/// `pathPattern`, that depends on the folders of its source, so the answer is `true`.
pub(super) fn may_create(generator: &Object, name: &str) -> bool {
    let spec = &generator.0["spec"];
    spec["pathPattern"].is_string() || templates(spec).any(|artifact| artifact["name"] == name)
}

/// Returns the alias and `KIND/NAMESPACE/NAME` of each source of a generator.
pub(super) fn sources(generator: &Object) -> impl Iterator<Item = (String, String)> {
    let alias = |source: &Value| source["alias"].as_str().unwrap_or_default().to_owned();
    let sources = generator.0["spec"]["sources"]
        .as_array()
        .into_iter()
        .flatten();
    sources.map(move |source| (alias(source), source_name(source, generator.namespace())))
}

fn templates(spec: &Value) -> impl Iterator<Item = &Value> {
    spec["artifacts"].as_array().into_iter().flatten()
}

/// Returns the copy operations of an ExternalArtifact, or nothing if the generator does not create
/// it.
pub(super) fn operations(
    generator: &Object,
    name: &str,
    aliases: &Aliases,
) -> Result<Option<Vec<Value>>> {
    let spec = &generator.0["spec"];
    let copy = |artifact: &Value| artifact["copy"].as_array().cloned().unwrap_or_default();
    let Some(pattern) = spec["pathPattern"]
        .as_str()
        .filter(|pattern| !pattern.is_empty())
    else {
        return Ok(templates(spec)
            .find(|artifact| artifact["name"] == name)
            .map(copy));
    };
    let (source, pattern) = resolve(pattern, aliases)?;
    let files = source.tree.files_below("");
    let folders: BTreeSet<&str> = files
        .iter()
        .flat_map(|file| file.match_indices('/').map(|(end, _)| &file[..end]))
        .collect();
    for folder in folders {
        let Some(captures) = capture(pattern, folder) else {
            continue;
        };
        let lower = captures
            .iter()
            .map(|(name, value)| (*name, value.to_lowercase()))
            .collect();
        for artifact in templates(spec) {
            if fill(artifact["name"].as_str().unwrap_or_default(), &lower) == name {
                let mut operations = copy(artifact);
                for operation in &mut operations {
                    for field in ["from", "to"] {
                        operation[field] =
                            fill(operation[field].as_str().unwrap_or_default(), &captures).into();
                    }
                }
                return Ok(Some(operations));
            }
        }
    }
    Ok(None)
}

/// Returns the files of the repository that the copy operations of an ExternalArtifact may read.
pub(super) fn inputs(generator: &Object, name: &str, aliases: &Aliases) -> Vec<String> {
    let mut files = Vec::new();
    for operation in operations(generator, name, aliases)
        .ok()
        .flatten()
        .unwrap_or_default()
    {
        let Ok((source, pattern)) =
            resolve(operation["from"].as_str().unwrap_or_default(), aliases)
        else {
            continue;
        };
        let path = join_secure(
            pattern
                .find(['*', '?', '[', '{'])
                .map_or(pattern, |start| parent_of(&pattern[..start])),
        );
        let found = source
            .tree
            .files_below(&path)
            .into_iter()
            .chain([path.as_str()]);
        files.extend(
            found
                .filter(|file| source.tree.has_file(file))
                .filter_map(|file| source.repository_path(file)),
        );
    }
    files
}

/// Matches a folder with a pattern such as `apps/{app}`. Returns the captured names.
fn capture<'p>(pattern: &'p str, folder: &str) -> Option<BTreeMap<&'p str, String>> {
    let parts: Vec<&str> = pattern.split('/').collect();
    let names: Vec<&str> = folder.split('/').collect();
    let mut captures = BTreeMap::new();
    for (part, name) in parts.iter().zip(&names) {
        match part
            .split_once('{')
            .and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
        {
            None if part == name => {}
            None => return None,
            Some((before, (variable, after))) => {
                let value = name
                    .strip_circumfix(before, after)
                    .filter(|value| !value.is_empty())?;
                captures.insert(variable, value.to_owned());
            }
        }
    }
    (parts.len() == names.len()).then_some(captures)
}

fn fill(template: &str, captures: &BTreeMap<&str, String>) -> String {
    captures
        .iter()
        .fold(template.to_owned(), |text, (name, value)| {
            text.replace(&format!("{{{name}}}"), value)
        })
}

/// Splits `@alias/path` and returns the source and the path.
fn resolve<'r, 's>(reference: &'r str, aliases: &'s Aliases) -> Result<(&'s Artifact, &'r str)> {
    let parts = reference
        .strip_prefix('@')
        .and_then(|rest| rest.split_once('/'));
    let source = parts.and_then(|(alias, path)| Some((aliases.get(alias)?.as_ref(), path)));
    source.ok_or_else(|| {
        Error::ArtifactGenerator(format!(
            "`{reference}` has no known source. Use the format `@ALIAS/PATH`."
        ))
    })
}

/// The files of an ExternalArtifact.
#[derive(Default)]
pub(super) struct Copied {
    pub(super) tree: Tree,
    /// The paths in this repository that the files come from.
    pub(super) origins: BTreeMap<String, Option<String>>,
}

/// Runs copy operations.
pub(super) fn build(operations: &[Value], aliases: &Aliases) -> Result<Copied> {
    let mut copied = Copied::default();
    for operation in operations {
        copied.run(&Operation::new(operation, aliases)?)?;
    }
    Ok(copied)
}

struct Operation<'o> {
    source: &'o Artifact,
    /// A path or pattern in the source.
    from: &'o str,
    to: &'o str,
    excluded: Vec<String>,
    merges: bool,
    is_optional: bool,
}

impl<'o> Operation<'o> {
    fn new(operation: &'o Value, aliases: &'o Aliases) -> Result<Self> {
        let text = |key: &str| operation[key].as_str().unwrap_or_default();
        let (source, from) = resolve(text("from"), aliases)?;
        let Some(to) = text("to").strip_prefix("@artifact/") else {
            return Err(Error::ArtifactGenerator(format!(
                "`{}` does not start with `@artifact/`",
                text("to")
            )));
        };
        if text("strategy") == "Extract" {
            return Err(Error::NotRendered(
                "its ArtifactGenerator extracts archives, which is not supported".to_owned(),
            ));
        }
        let excluded = operation["exclude"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .flat_map(alternatives)
            .collect();
        Ok(Operation {
            source,
            from,
            to,
            excluded,
            merges: text("strategy") == "Merge",
            is_optional: operation["optional"] == true,
        })
    }

    /// Whether a pattern excludes a file, or one of its folders whose path has at least
    /// `min_length` bytes. Patterns can also start at the folder `base`.
    fn excludes(&self, file: &str, min_length: usize, base: &str) -> bool {
        let ends = file
            .match_indices('/')
            .map(|(end, _)| end)
            .chain([file.len()])
            .filter(|end| *end >= min_length);
        ends.map(|end| &file[..end]).any(|path| {
            let below = path
                .strip_prefix(base)
                .map_or(path, |path| path.trim_start_matches('/'));
            let name = path.rsplit('/').next().unwrap_or(path);
            self.excluded.iter().any(|pattern| {
                matches_path(pattern, path)
                    || (!below.is_empty() && matches_path(pattern, below))
                    || (!pattern.contains('/') && matches_path(pattern, name))
            })
        })
    }
}

impl Copied {
    fn run(&mut self, operation: &Operation<'_>) -> Result<()> {
        let Operation {
            source, from, to, ..
        } = operation;
        let tree = &source.tree;
        if from.contains(['*', '?', '[', ']']) {
            let matches = matches(tree, from);
            if matches.is_empty() && !operation.is_optional {
                return Err(Error::ArtifactGenerator(format!(
                    "no file matches `{from}`. Correct the pattern."
                )));
            }
            let is_glob = |part: &&str| part.contains(['*', '?', '[', ']']);
            let base = from
                .split('/')
                .take_while(|part| !is_glob(part))
                .collect::<Vec<_>>()
                .join("/");
            // `dir/**` copies what is in the folder. Other patterns keep the path.
            let stripped = from.strip_suffix("/**").map(|folder| format!("{folder}/"));
            for path in matches {
                let target = stripped
                    .as_ref()
                    .and_then(|folder| path.strip_prefix(folder))
                    .unwrap_or(&path);
                self.copy(
                    operation,
                    &path,
                    &join_target(to, target),
                    path.len(),
                    &base,
                )?;
            }
            return Ok(());
        }
        let path = join("", from).unwrap_or_default();
        if operation.is_optional && !tree.has_file(&path) && !tree.has_folder(&path) {
            return Ok(());
        }
        let name = path.rsplit('/').next().unwrap_or_default();
        if tree.has_file(&path) {
            let is_folder =
                to.ends_with('/') || to.is_empty() || self.tree.has_folder(&join_target(to, ""));
            let target = if is_folder {
                join_target(to, name)
            } else {
                join_target(to, "")
            };
            return self.copy(operation, &path, &target, path.len(), "");
        }
        if !tree.has_folder(&path) {
            return Err(Error::ArtifactGenerator(format!(
                "`{from}` does not exist in its source. Correct the path."
            )));
        }
        self.copy(
            operation,
            &path,
            &join_target(to, name),
            path.len() + 1,
            &path,
        )
    }

    /// Copies a file, or everything in a folder. `min_length` and `base` are those of
    /// [`Operation::excludes`].
    fn copy(
        &mut self,
        operation: &Operation<'_>,
        path: &str,
        target: &str,
        min_length: usize,
        base: &str,
    ) -> Result<()> {
        let source = operation.source;
        let files = if source.tree.has_file(path) {
            vec![path]
        } else {
            source.tree.files_below(path)
        };
        let defaults = SourceIgnore::default();
        for file in files
            .into_iter()
            .filter(|file| !operation.excludes(file, min_length, base))
        {
            let target = join_target(target, &file[path.len()..]);
            if defaults.excludes(&target) {
                continue;
            }
            if operation.merges && self.tree.has_file(&target) {
                let merged = merge(
                    &read_map(&self.tree, &target)?,
                    &read_map(&source.tree, file)?,
                );
                self.tree.insert_tree(
                    "",
                    &Tree::from_memory([(target, yaml::emit(&merged).into_bytes())]),
                );
                continue;
            }
            self.tree.copy_file(&target, &source.tree, file);
            self.origins.insert(target, source.repository_path(file));
        }
        Ok(())
    }
}

fn join_target(folder: &str, path: &str) -> String {
    join(folder, path.trim_start_matches('/')).unwrap_or_default()
}

/// Returns the files and folders that match a pattern, in which `*` and `**` match one part of a
/// path.
fn matches(tree: &Tree, pattern: &str) -> BTreeSet<String> {
    let parts: Vec<&str> = pattern.split('/').collect();
    let is_match = |path: &[&str]| {
        path.len() == parts.len() && parts.iter().zip(path).all(|(part, name)| glob(part, name))
    };
    let first_parts = |path: &&str| {
        path.split('/')
            .take(parts.len())
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    let candidates: BTreeSet<Vec<String>> = tree.files_below("").iter().map(first_parts).collect();
    let candidates = candidates
        .into_iter()
        .filter(|path| is_match(&path.iter().map(String::as_str).collect::<Vec<_>>()));
    candidates.map(|path| path.join("/")).collect()
}

/// Matches a path with a pattern in which `**` matches any number of parts.
fn matches_path(pattern: &str, path: &str) -> bool {
    let parts: Vec<&str> = pattern.split('/').collect();
    let names: Vec<&str> = path.split('/').collect();
    // Whether the parts so far match the first names, by the number of names.
    let mut matched: Vec<bool> = (0..=names.len()).map(|length| length == 0).collect();
    for part in parts {
        matched = if part == "**" {
            matched
                .iter()
                .scan(false, |any, matches| {
                    *any |= matches;
                    Some(*any)
                })
                .collect()
        } else {
            let next = names
                .iter()
                .zip(&matched)
                .map(|(name, matches)| *matches && glob(part, name));
            std::iter::once(false).chain(next).collect()
        };
    }
    matched.last() == Some(&true)
}

/// Returns the patterns that a pattern with `{one,other}` stands for.
fn alternatives(pattern: &str) -> Vec<String> {
    let group = pattern
        .split_once('{')
        .and_then(|(before, rest)| Some((before, rest.split_once('}')?)));
    let Some((before, (group, after))) = group else {
        return vec![pattern.to_owned()];
    };
    let ends = alternatives(after);
    if group.split(',').count() * ends.len() > MAX_ALTERNATIVES {
        return vec![pattern.to_owned()];
    }
    group
        .split(',')
        .flat_map(|one| ends.iter().map(move |end| format!("{before}{one}{end}")))
        .collect()
}

/// Merges all documents of a file.
fn read_map(tree: &Tree, path: &str) -> Result<Value> {
    let documents = yaml::parse(&tree.text(path)?).map_err(|source| Error::Yaml {
        path: path.to_owned(),
        source,
    })?;
    Ok(documents
        .iter()
        .fold(Value::Object(serde_json::Map::new()), |merged, document| {
            merge(&merged, &document.to_json())
        }))
}

fn merge(base: &Value, overlay: &Value) -> Value {
    match (base, overlay) {
        (Value::Object(base), Value::Object(overlay)) => {
            let mut merged = base.clone();
            for (key, value) in overlay {
                let value = merged
                    .get(key)
                    .map_or_else(|| value.clone(), |base| merge(base, value));
                merged.insert(key.clone(), value);
            }
            Value::Object(merged)
        }
        _ => overlay.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_paths_like_doublestar() {
        for (pattern, path, expected) in [
            ("**/charts/**", "a/charts/b/c.yaml", true),
            ("**/charts/**", "charts", true),
            ("*.md", "a.md", true),
            ("*.md", "a/b.md", false),
            ("a/**/c", "a/c", true),
            ("a/**/c", "a/b/b/c", true),
            ("a/**/c", "a/b/d", false),
            ("*.{md,txt}", "a.txt", true),
        ] {
            let matches = alternatives(pattern)
                .iter()
                .any(|pattern| matches_path(pattern, path));
            assert_eq!(matches, expected, "{pattern} on {path}");
        }
    }
}
