//! A cluster's Flux sources, and the files in their artifacts. A source is this repository, a part
//! of it that an ArtifactGenerator copies, a release of the product, replaced by a local folder
//! (`--source`), or downloaded (`remote`).
//!
//! `checkout` selects the files of a source, `generator` copies those of an ExternalArtifact, and
//! `artifact` holds the result.

mod artifact;
mod checkout;
mod generator;
mod name;
mod remote;

use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};

use crate::downloads::Downloads;
use crate::error::{Error, Result};
use crate::kubernetes::object::{
    FLUX_GENERATOR_GROUP, FLUX_OPERATOR_GROUP, FLUX_SOURCE_GROUP, Object,
};
use crate::release::ReleaseSource;
use crate::repository::tree::Tree;
pub(crate) use artifact::{Artifact, Artifacts};
use artifact::{ArtifactKey, Layout};
pub(crate) use name::source_name;

/// The number of sources that one source may include, directly or through others.
const MAX_INCLUDES: usize = 64;

/// A local folder that replaces a source.
#[derive(Debug)]
pub(crate) struct SourceOverride {
    pub(crate) folder: SourceFolder,
    /// Whether any build used it.
    pub(crate) is_used: AtomicBool,
}

#[derive(Debug)]
pub(crate) enum SourceFolder {
    /// A folder of this repository, which each revision has its own version of.
    Repository(String),
    Disk {
        path: PathBuf,
        /// The files of `--vars` with Secrets, and their content with placeholders.
        secret_files: Vec<(PathBuf, String)>,
    },
}

impl From<SourceFolder> for SourceOverride {
    fn from(folder: SourceFolder) -> Self {
        SourceOverride {
            folder,
            is_used: AtomicBool::new(false),
        }
    }
}

/// Overrides by `KIND/NAMESPACE/NAME` of the source.
pub(crate) type SourceOverrides = BTreeMap<String, SourceOverride>;

/// A cluster's sources, each named by `KIND/NAMESPACE/NAME`.
pub(crate) struct Sources {
    /// The source of the root Kustomization.
    root_source: String,
    /// The folder of the repository that its artifact contains. Empty for the whole repository.
    root_folder: String,
    /// The specs of the root's source, and of those that the cluster's Kustomizations render.
    specs: HashMap<String, Value>,
    /// The sources that have the URL of one of this checkout's remotes.
    own: Vec<String>,
    releases: HashMap<String, ReleaseSource>,
    generators: Vec<Object>,
    /// Only with `--download`.
    downloads: Option<Arc<Downloads>>,
}

impl Sources {
    pub(crate) fn new(
        root_source: String,
        root_folder: String,
        downloads: Option<Arc<Downloads>>,
    ) -> Self {
        Sources {
            root_source,
            root_folder,
            specs: HashMap::new(),
            own: Vec::new(),
            releases: HashMap::new(),
            generators: Vec::new(),
            downloads,
        }
    }

    /// Declares that some sources have the URL of this repository.
    pub(crate) fn with_own(self, own: Vec<String>) -> Self {
        Sources { own, ..self }
    }

    /// Adds an object if it defines a source. Keeps the first of two with the same name.
    pub(crate) fn add(&mut self, object: &Object) {
        let spec = &object.0["spec"];
        match (object.group(), object.kind()) {
            (FLUX_SOURCE_GROUP, kind) => {
                let key = format!("{kind}/{}/{}", object.namespace(), object.name());
                if let Some(release) = ReleaseSource::of(object)
                    && key != self.root_source
                    && !self.specs.contains_key(&key)
                {
                    self.releases.insert(key.clone(), release);
                }
                self.specs.entry(key).or_insert_with(|| spec.clone());
            }
            (FLUX_GENERATOR_GROUP, "ArtifactGenerator") => self.generators.push(object.clone()),
            (FLUX_OPERATOR_GROUP, "FluxInstance") => {
                // Flux Operator creates the root's source from this.
                let sync = &spec["sync"];
                let field = if sync["kind"] == "OCIRepository" {
                    "tag"
                } else {
                    "name"
                };
                self.specs
                    .entry(self.root_source.clone())
                    .or_insert_with(|| json!({"url": sync["url"], "ref": {field: sync["ref"]}}));
            }
            _ => {}
        }
    }

    /// Whether the definitions of a source and of those that it includes are known. Otherwise, a
    /// Kustomization may add them.
    pub(crate) fn contains(&self, source: &str, overrides: &SourceOverrides) -> bool {
        let is_known = |source: &str| {
            source == self.root_source
                || overrides.contains_key(source)
                || self.specs.contains_key(source)
        };
        let includes = self
            .spec(source)
            .map_or_default(|spec| checkout::selection(source, spec).includes);
        (is_known(source) || self.is_generated(source))
            && includes.iter().all(|include| is_known(&include.source))
    }

    pub(crate) fn spec(&self, source: &str) -> Option<&Value> {
        self.specs.get(source)
    }

    /// Returns the folder of the repository that the root's artifact contains.
    pub(crate) fn root_folder(&self) -> &str {
        &self.root_folder
    }

    /// Whether a source is this repository, in any revision.
    pub(crate) fn has_own_url(&self, source: &str) -> bool {
        let url = |source: &str| self.specs.get(source)?["url"].as_str();
        source == self.root_source
            || self.own.iter().any(|own| own == source)
            || url(source)
                .zip(url(&self.root_source))
                .is_some_and(|(url, root)| is_same_url(url, root))
    }

    /// Whether an ArtifactGenerator creates a source.
    pub(crate) fn is_generated(&self, source: &str) -> bool {
        self.generators_of(source).next().is_some()
    }

    /// Returns the ArtifactGenerators that may create an ExternalArtifact.
    fn generators_of(&self, source: &str) -> impl Iterator<Item = &Object> {
        let parts = source
            .strip_prefix("ExternalArtifact/")
            .and_then(|rest| rest.split_once('/'));
        let may_create = move |generator: &&Object| {
            parts.is_some_and(|(namespace, name)| {
                generator.namespace() == namespace && generator::may_create(generator, name)
            })
        };
        self.generators.iter().filter(may_create)
    }

    /// Returns the files of the repository that an ArtifactGenerator may copy or merge into a
    /// source.
    pub(crate) fn copied_files(
        &self,
        source: &str,
        repository: &Tree,
        overrides: &SourceOverrides,
        artifacts: &Artifacts,
    ) -> Vec<String> {
        let name = source.rsplit('/').next().unwrap_or_default();
        let artifact = |(alias, used): (String, String)| {
            Some((
                alias,
                self.artifact(&used, repository, overrides, artifacts)
                    .ok()?,
            ))
        };
        let inputs = |one: &Object| {
            generator::inputs(
                one,
                name,
                &generator::sources(one).filter_map(artifact).collect(),
            )
        };
        self.generators_of(source).flat_map(inputs).collect()
    }

    /// Returns the sources that a source includes.
    pub(crate) fn included(&self, source: &str) -> Vec<String> {
        let includes = self
            .spec(source)
            .map_or_default(|spec| checkout::selection(source, spec).includes);
        includes.into_iter().map(|include| include.source).collect()
    }

    /// Returns the artifact of a source.
    pub(crate) fn artifact(
        &self,
        source: &str,
        repository: &Tree,
        overrides: &SourceOverrides,
        artifacts: &Artifacts,
    ) -> Result<Arc<Artifact>> {
        if !overrides.contains_key(source) {
            for generator in self.generators_of(source) {
                if let Some(artifact) =
                    self.generated(source, generator, repository, overrides, artifacts)?
                {
                    return Ok(artifact);
                }
            }
        }
        let mut includes_left = MAX_INCLUDES;
        self.check_out(source, repository, overrides, artifacts, &mut includes_left)
    }

    /// Returns the artifact of a source that no ArtifactGenerator creates.
    fn check_out(
        &self,
        source: &str,
        repository: &Tree,
        overrides: &SourceOverrides,
        artifacts: &Artifacts,
        includes_left: &mut usize,
    ) -> Result<Arc<Artifact>> {
        let local = overrides.get(source);
        let release = self.releases.get(source);
        let downloaded = (local.is_none() && self.is_remote(source))
            .then(|| self.download(source))
            .transpose()?;
        let mut selection = checkout::selection(source, self.spec(source).unwrap_or(&Value::Null));
        let mut included = Vec::new();
        for include in &mut selection.includes {
            *includes_left = includes_left.checked_sub(1).ok_or_else(|| {
                Error::Source(format!(
                    "it includes itself, or more than {MAX_INCLUDES} sources. Correct \
                     `spec.include`."
                ))
            })?;
            let artifact = match self.check_out(
                &include.source,
                repository,
                overrides,
                artifacts,
                includes_left,
            ) {
                // The rule `source` reports one that does not exist.
                Err(Error::NoSource(_)) => None,
                // A failed download stays an error, or the objects of this source would look
                // deleted or unchanged.
                Err(Error::NotRendered(_)) if self.downloads.is_none() => None,
                artifact => Some(artifact?),
            };
            include.key = artifact.as_ref().map(|artifact| artifact.key.clone());
            included.push(artifact);
        }
        let select = |revision: &Tree| checkout::select(revision, &selection, &included);
        let other = |path: String| ArtifactKey::Folder {
            path,
            selection: selection.clone(),
        };
        if let Some(snapshot) = downloaded {
            return artifacts.get_or_create(other(snapshot.name), || select(&snapshot.tree));
        }
        local.inspect(|local| local.is_used.store(true, Ordering::Relaxed));
        let folder = match (local.map(|local| &local.folder), release) {
            (Some(SourceFolder::Disk { path, secret_files }), _) => {
                return artifacts.get_or_create(other(path.display().to_string()), || {
                    select(&Tree::from_folder(path)?.with_contents(secret_files))
                });
            }
            (Some(SourceFolder::Repository(folder)), _) => folder,
            (None, Some(release)) => {
                return artifacts.get_or_create(other(release.name()), || {
                    select(&release.files_of_source(self.downloads.as_deref())?)
                });
            }
            (None, None) => &self.root_folder,
        };
        let key = ArtifactKey::Repository {
            folder: folder.clone(),
            selection: selection.clone(),
        };
        artifacts.get_or_create(key, || {
            if folder.is_empty() {
                select(repository)
            } else {
                select(&repository.subtree(folder))
            }
        })
    }

    /// Returns an ExternalArtifact, or nothing if the generator does not create it.
    fn generated(
        &self,
        source: &str,
        generator: &Object,
        repository: &Tree,
        overrides: &SourceOverrides,
        artifacts: &Artifacts,
    ) -> Result<Option<Arc<Artifact>>> {
        let mut aliases = BTreeMap::new();
        for (alias, used) in generator::sources(generator) {
            // Generators can use each other's results, and even their own.
            if self
                .generators_of(&used)
                .flat_map(generator::sources)
                .any(|(_, source)| self.is_generated(&source))
            {
                return Err(Error::NotRendered(format!(
                    "its source {source} comes from more than two ArtifactGenerators in a row, \
                     which is not supported. Pass a local folder with `--source {source}=DIR`."
                )));
            }
            let artifact = self.artifact(&used, repository, overrides, artifacts)?;
            if let Some((path, included)) = artifact.unavailable().first() {
                return Err(Error::Included {
                    path: path.clone(),
                    source_name: included.clone(),
                });
            }
            aliases.insert(alias, artifact);
        }
        let name = source.rsplit('/').next().unwrap_or_default();
        let Some(operations) = generator::operations(generator, name, &aliases)? else {
            return Ok(None);
        };
        let sources = aliases
            .iter()
            .map(|(alias, artifact)| (alias.clone(), artifact.key.clone()))
            .collect();
        let key = ArtifactKey::Generated {
            operations: Value::Array(operations.clone()).to_string(),
            sources,
        };
        let create = || {
            generator::build(&operations, &aliases).map(|copied| {
                (
                    copied.tree,
                    Layout {
                        origins: copied.origins,
                        ..Layout::default()
                    },
                )
            })
        };
        artifacts.get_or_create(key, create).map(Some)
    }

    /// Whether a source that is not available here may contain files of this repository: another
    /// revision of it, or an artifact that CI builds from it. Only a GitRepository with another URL
    /// certainly does not.
    pub(crate) fn may_be_this_repository(&self, source: &str) -> bool {
        let has_git_url =
            |source: &str| source.starts_with("GitRepository/") && self.spec(source).is_some();
        self.has_own_url(source) || !has_git_url(source) || !has_git_url(&self.root_source)
    }

    /// Returns the root's source, if it has another URL or revision than it had `before`.
    pub(crate) fn redirected_root(&self, before: &Sources) -> Option<&str> {
        let new = self.specs.get(&self.root_source)?;
        let old = before.specs.get(&before.root_source)?;
        let is_same = is_same_url(
            new["url"].as_str().unwrap_or_default(),
            old["url"].as_str().unwrap_or_default(),
        ) && revision(&new["ref"]) == revision(&old["ref"])
            && ["endpoint", "bucketName", "prefix"]
                .iter()
                .all(|field| new[field] == old[field]);
        (!is_same).then_some(&self.root_source)
    }

    /// Whether a source is the same revision of the same repository as the root's.
    fn is_this_repository(&self, source: &str) -> bool {
        let Some(one) = self.specs.get(source) else {
            return false;
        };
        let Some(root) = self.specs.get(&self.root_source) else {
            // Nothing says which branch this is.
            let (_, name) = revision(&one["ref"]);
            return self.has_own_url(source) && name.starts_with("refs/heads/");
        };
        let has_same_kind = source.split('/').next() == self.root_source.split('/').next();
        let (Some(url), Some(root_url)) = (one["url"].as_str(), root["url"].as_str()) else {
            return false;
        };
        has_same_kind
            && is_same_url(url, root_url)
            && revision(&one["ref"]) == revision(&root["ref"])
    }
}

/// Compares URLs of repositories. The protocol, the user, the port and the suffix `.git` make no
/// difference.
pub(crate) fn is_same_url(one: &str, other: &str) -> bool {
    let normalize = |url: &str| {
        let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
        let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
        let host = host.rsplit('@').next().unwrap_or(host).to_lowercase();
        let host = host
            .rsplit_once(':')
            .filter(|(_, port)| port.parse::<u16>().is_ok())
            .map_or(host.as_str(), |(name, _)| name);
        format!(
            "{host}/{}",
            path.trim_end_matches('/').trim_end_matches(".git")
        )
    };
    normalize(one) == normalize(other)
}

/// Returns what `spec.ref` of a source selects. `commit` takes precedence over all other fields,
/// and `name` over the rest.
fn revision(reference: &Value) -> (&'static str, String) {
    let text = |field: &str| {
        reference[field]
            .as_str()
            .filter(|text| !text.is_empty())
            .map(str::to_owned)
    };
    for field in ["commit", "digest", "name", "semver"] {
        if let Some(value) = text(field) {
            return (field, value);
        }
    }
    match (text("tag"), text("branch")) {
        (Some(tag), _) => ("name", format!("refs/tags/{tag}")),
        (None, branch) => (
            "name",
            format!("refs/heads/{}", branch.as_deref().unwrap_or("master")),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_the_same_repository() {
        let url = "https://git.example.com/team/fleet.git";
        for (other, is_same) in [
            ("ssh://git@git.example.com/team/fleet", true),
            ("ssh://git@git.example.com:2222/team/fleet", true),
            ("https://GIT.example.com/team/fleet/", true),
            ("https://git.example.com/team/fleet-two", false),
        ] {
            assert_eq!(is_same_url(url, other), is_same, "{other}");
        }
        for (one, other, is_same) in [
            (
                json!({"branch": "main"}),
                json!({"name": "refs/heads/main"}),
                true,
            ),
            (json!(null), json!({"branch": "master"}), true),
            (json!({"branch": "main"}), json!({"tag": "v1"}), false),
            (
                json!({"branch": "main"}),
                json!({"name": "refs/heads/main", "commit": "1a2b"}),
                false,
            ),
            (
                json!({"branch": "main", "tag": "v1"}),
                json!({"tag": "v1"}),
                true,
            ),
        ] {
            assert_eq!(
                revision(&one) == revision(&other),
                is_same,
                "{one} and {other}"
            );
        }
    }
}
