//! The files of a source, and where in the repository each comes from.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use crate::error::{Error, Result};
use crate::render::kustomization::{Rendered, kustomization_files};
use crate::repository::tree::{Tree, is_within, join, join_secure, parent_of};

/// The files of a source. Also caches what was rendered from them, since clusters share most of
/// their Kustomizations.
pub(crate) struct Artifact {
    pub(crate) tree: Tree,
    pub(super) key: ArtifactKey,
    layout: Layout,
    /// By the `spec` of the Kustomization.
    rendered: Mutex<HashMap<String, Rendered>>,
}

/// How an artifact differs from the folder that it comes from.
#[derive(Default)]
pub(super) struct Layout {
    /// For files that are copied from other artifacts: their paths in this repository, if they have
    /// one.
    pub(super) origins: BTreeMap<String, Option<String>>,
    /// All files of the revision, if `sparseCheckout` leaves some out.
    pub(super) before_sparse_checkout: Option<Tree>,
    /// The files before patterns exclude some.
    pub(super) before_patterns: Tree,
    /// The paths of `spec.include` whose files are not available here, each with its source.
    pub(super) unavailable: Vec<(String, String)>,
}

impl Artifact {
    pub(crate) fn rendered(&self, spec: &str) -> Option<Rendered> {
        self.rendered
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .get(spec)
            .cloned()
    }

    pub(crate) fn add_rendered(&self, spec: String, rendered: &Rendered) {
        self.rendered
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(spec, rendered.clone());
    }

    /// Returns the path in this repository that a file comes from.
    pub(crate) fn repository_path(&self, file: &str) -> Option<String> {
        if let Some(origin) = self.layout.origins.get(file) {
            return origin.clone();
        }
        match &self.key {
            ArtifactKey::Repository { folder, .. } if folder.is_empty() => Some(file.to_owned()),
            ArtifactKey::Repository { folder, .. } => Some(format!("{folder}/{file}")),
            ArtifactKey::Generated { .. } | ArtifactKey::Folder { .. } => None,
        }
    }

    /// Returns the files of this repository below a folder that patterns exclude, each with its
    /// path in the artifact and in the repository.
    pub(crate) fn ignored_below(&self, folder: &str) -> Vec<(&str, String)> {
        let files = self.layout.before_patterns.files_below(folder).into_iter();
        files
            .filter(|file| !self.tree.has_file(file))
            .filter_map(|file| Some((file, self.repository_path(file)?)))
            .collect()
    }

    /// Makes the paths of files relative to the repository instead of the source. Files of other
    /// sources are dropped.
    pub(crate) fn with_repository_paths(&self, mut rendered: Rendered) -> Rendered {
        rendered.files = rendered
            .files
            .iter()
            .filter_map(|file| self.repository_path(file))
            .collect();
        for remote in &mut rendered.remote {
            remote.path = self
                .repository_path(&remote.path)
                .unwrap_or_else(|| remote.path.clone());
        }
        rendered
    }

    /// Returns the paths that the artifact includes from sources that are not available, each with
    /// that source.
    pub(super) fn unavailable(&self) -> &[(String, String)] {
        &self.layout.unavailable
    }

    /// Returns an error for each unavailable source below a path, if Flux applies everything that
    /// it finds there.
    pub(crate) fn gaps_at(&self, path: &str) -> Vec<Error> {
        let folder = join_secure(path);
        let has_list = |folder: &str| kustomization_files(&self.tree, folder).next().is_some();
        let is_scanned = |included: &str| {
            let parents = std::iter::successors(Some(included), |path| {
                (*path != folder).then(|| parent_of(path))
            });
            is_within(included, &folder) && !parents.into_iter().any(has_list)
        };
        self.unavailable()
            .iter()
            .filter(|(included, _)| is_scanned(included))
            .map(not_included)
            .collect()
    }

    /// Explains why a path is missing, if the layout is the cause.
    pub(crate) fn explain_missing(&self, path: &str) -> Option<Error> {
        let overlaps = |(included, _): &&(String, String)| {
            is_within(path, included) || is_within(included, path)
        };
        let is_left_out = |all: &Tree| all.has_file(path) || all.has_folder(path);
        let is_sparse = self
            .layout
            .before_sparse_checkout
            .as_ref()
            .is_some_and(is_left_out)
            && !self.tree.ignores(path);
        self.unavailable()
            .iter()
            .find(overlaps)
            .map(not_included)
            .or_else(|| is_sparse.then(|| Error::Sparse(path.to_owned())))
            .or_else(|| Some(Error::Link(self.tree.link_on(path)?.to_owned())))
    }

    fn explain(&self, error: Error) -> Error {
        let explained = match &error {
            Error::NoPath { path, .. } => self.explain_missing(&join_secure(path)),
            Error::NoFile {
                path,
                line,
                reference,
            } => {
                match join(parent_of(path), reference).and_then(|path| self.explain_missing(&path))
                {
                    Some(link @ Error::Link(_)) => Some(Error::KustomizeAt {
                        path: path.clone(),
                        line: *line,
                        message: link.to_string(),
                    }),
                    other => other,
                }
            }
            // The `components` of a Flux Kustomization are in no file, so only the message names
            // them.
            Error::Kustomize(message) => self
                .unavailable()
                .iter()
                .find(|(path, _)| message.contains(path))
                .map(not_included),
            _ => None,
        };
        explained.unwrap_or(error)
    }

    /// Explains missing files. Makes the path in an error relative to the repository, or adds the
    /// folder of another source.
    pub(crate) fn locate(&self, error: Error) -> Error {
        self.explain(error).with_path(|file| match &self.key {
            ArtifactKey::Folder { path, .. } => format!("{path}/{file}"),
            _ => self
                .repository_path(file)
                .unwrap_or_else(|| file.to_owned()),
        })
    }
}

fn not_included((path, source): &(String, String)) -> Error {
    Error::Included {
        path: path.clone(),
        source_name: source.clone(),
    }
}

/// The fields of a source that select its files.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Selection {
    pub(super) is_bucket: bool,
    pub(super) ignore: Option<String>,
    pub(super) sparse_checkout: Vec<String>,
    pub(super) includes: Vec<Include>,
}

/// An item of `spec.include`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Include {
    pub(super) source: String,
    pub(super) from: String,
    pub(super) to: String,
    /// The artifact of the source, if it is available.
    pub(super) key: Option<ArtifactKey>,
}

/// What determines the files of an artifact.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum ArtifactKey {
    /// A folder of this repository. Empty for all of it.
    Repository {
        folder: String,
        selection: Selection,
    },
    /// Another folder on this machine, or a release.
    Folder { path: String, selection: Selection },
    /// Copied from other artifacts by an ArtifactGenerator.
    Generated {
        operations: String,
        sources: Vec<(String, ArtifactKey)>,
    },
}

/// The artifacts that all clusters share.
#[derive(Default)]
pub(crate) struct Artifacts(Mutex<HashMap<ArtifactKey, Arc<Artifact>>>);

impl Artifacts {
    pub(super) fn get_or_create(
        &self,
        key: ArtifactKey,
        create: impl FnOnce() -> Result<(Tree, Layout)>,
    ) -> Result<Arc<Artifact>> {
        let mut artifacts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(artifact) = artifacts.get(&key) {
            return Ok(Arc::clone(artifact));
        }
        let (tree, layout) = create()?;
        let artifact = Arc::new(Artifact {
            tree,
            key: key.clone(),
            layout,
            rendered: Mutex::default(),
        });
        artifacts.insert(key, Arc::clone(&artifact));
        Ok(artifact)
    }
}
