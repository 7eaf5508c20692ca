//! Runs each distinct build once, and caches its output in memory and on disk.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use inferadb_terminal::process::Scratch;
use inferadb_terminal::process::confinement::Confinement;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::build_error::locate;
use super::document::{self, Document};
use super::input_files::{self, InputFiles};
use super::kustomize::Kustomize;
use super::rendered::Rendered;
use super::{kustomization_file, merged_lists, origins};
use crate::downloads::Downloads;
use crate::error::{Error, Result};
use crate::repository::tree::{Tree, join, join_secure};
use crate::runtime::cache::Cache;
use crate::runtime::parallel::{BackgroundQueue, Semaphore};

/// Part of each cache key. Change it when the same input renders differently.
const CACHE_FORMAT: &str = "3";

/// A waiting build keeps at most this many bytes of input files in memory.
const MAX_BYTES_IN_MEMORY: usize = 1 << 20;

/// A build whose inputs are known.
pub(crate) enum PreparedBuild {
    /// The output is in the cache.
    Cached(Rendered),
    Ready(Box<Build>),
    /// The input is large. It is read again when the build runs, since many builds may be waiting.
    Large {
        source_name: String,
        spec: Value,
    },
}

impl PreparedBuild {
    pub(crate) fn is_cached(&self) -> bool {
        matches!(self, PreparedBuild::Cached(_))
    }
}

/// The input of `kustomize build`.
pub(crate) struct Build {
    folder: String,
    input: InputFiles,
    cache_key: String,
}

impl Build {
    fn new(renderer: &Renderer, tree: &Tree, source_name: &str, spec: &Value) -> Result<Self> {
        let kustomize = &renderer.kustomize;
        let folder = join_secure(spec["path"].as_str().unwrap_or_default());
        if !tree.has_folder(&folder) {
            let path = spec["path"].as_str().unwrap_or_default().to_owned();
            return Err(Error::NoPath {
                path,
                source_name: source_name.to_owned(),
            });
        }
        let kustomization = kustomization_file::generate(tree, &folder, spec)?;
        let decrypts = spec["decryption"]["provider"] == "sops";
        let mut input = input_files::collect(
            tree,
            &folder,
            &kustomization,
            decrypts,
            kustomize.tool.confinement,
            renderer.downloads.as_deref(),
        )?;
        if renderer.records_origins {
            origins::add_markers(&mut input.files, &kustomization.path, spec);
        }
        let cache_key = cache_key(kustomize, &folder, &input);
        Ok(Build {
            folder,
            input,
            cache_key,
        })
    }
}

type SharedResult = Arc<OnceLock<std::result::Result<Arc<Vec<Document>>, String>>>;

/// Renders Kustomizations. Threads can share it.
pub(crate) struct Renderer {
    kustomize: Kustomize,
    /// Only with `--download`.
    pub(crate) downloads: Option<Arc<Downloads>>,
    /// Whether each object gets the files that it came from in its metadata.
    pub(crate) records_origins: bool,
    slots: Semaphore,
    cache: Cache,
    /// Builds of this process, by cache key.
    builds: Mutex<HashMap<String, SharedResult>>,
    /// Builds that were read from `cache`.
    cached: Mutex<HashMap<String, Arc<Vec<Document>>>>,
    /// Writes to the cache and deletes temporary files in the background.
    background: BackgroundQueue,
}

impl Renderer {
    pub(crate) fn new(
        kustomize: Kustomize,
        cache: Cache,
        downloads: Option<Arc<Downloads>>,
    ) -> Self {
        Renderer {
            kustomize,
            downloads,
            records_origins: false,
            slots: Semaphore::new(),
            cache,
            builds: Mutex::default(),
            cached: Mutex::default(),
            background: BackgroundQueue::default(),
        }
    }

    /// Returns a renderer that writes nothing to the cache on disk.
    pub(crate) fn without_cache(&self) -> Self {
        Renderer::new(
            self.kustomize.clone(),
            Cache::disabled(),
            self.downloads.clone(),
        )
    }

    /// Runs CPU-intensive work once a core is free, so that it does not slow down running builds.
    pub(crate) fn run_on_free_core<R>(&self, job: impl FnOnce() -> R) -> R {
        self.slots.run(job)
    }

    /// Builds the `spec.path` of a source.
    pub(crate) fn render(&self, tree: &Tree, source_name: &str, spec: &Value) -> Result<Rendered> {
        let build = Build::new(self, tree, source_name, spec)?;
        match self.lookup(&build.cache_key) {
            Some(documents) => build.input.rendered(documents),
            None => self.run(tree, build),
        }
    }

    /// Prepares a build without running kustomize.
    pub(crate) fn prepare(
        &self,
        tree: &Tree,
        source_name: &str,
        spec: &Value,
    ) -> Result<PreparedBuild> {
        let build = Build::new(self, tree, source_name, spec)?;
        Ok(match self.lookup(&build.cache_key) {
            Some(documents) => PreparedBuild::Cached(build.input.rendered(documents)?),
            None if build.input.files.values().map(Vec::len).sum::<usize>()
                > MAX_BYTES_IN_MEMORY =>
            {
                PreparedBuild::Large {
                    source_name: source_name.to_owned(),
                    spec: spec.clone(),
                }
            }
            None => PreparedBuild::Ready(Box::new(build)),
        })
    }

    /// Runs a prepared build, unless its output is in the cache.
    pub(crate) fn finish(&self, tree: &Tree, prepared: PreparedBuild) -> Result<Rendered> {
        match prepared {
            PreparedBuild::Cached(rendered) => Ok(rendered),
            PreparedBuild::Ready(build) => self.run(tree, *build),
            PreparedBuild::Large { source_name, spec } => self.render(tree, &source_name, &spec),
        }
    }

    fn run(&self, tree: &Tree, build: Build) -> Result<Rendered> {
        let Build {
            folder,
            mut input,
            cache_key: key,
        } = build;
        let manifests: Vec<String> = input
            .referenced()
            .into_iter()
            .filter(|path| !input.opaque.contains(path))
            .collect();
        let documents = match self.build_once(&key, &folder, &input) {
            // The input may lack a file that `input_files` did not find. Try again with all files.
            Err(Error::Kustomize(message))
                if self.may_see_all_files() && !input.needs_all && is_missing_file(&message) =>
            {
                input.add_all(tree)?;
                let key = cache_key(&self.kustomize, &folder, &input);
                self.lookup(&key)
                    .map_or_else(|| self.build_once(&key, &folder, &input), Ok)
            }
            result => result,
        };
        let documents = documents.map_err(|error| match (error, input.remote.first()) {
            (Error::Kustomize(message), Some(remote)) if needs_object(&message) => {
                remote.to_error()
            }
            (Error::Kustomize(message), _) => locate(tree, &manifests, &input.missing, &message),
            (error, _) => error,
        })?;
        input.rendered(documents)
    }

    fn may_see_all_files(&self) -> bool {
        self.kustomize.tool.confinement == Confinement::Landlock
    }

    /// Returns the output of a finished build. Does not wait for a running one: the caller may
    /// occupy the core that it needs.
    fn lookup(&self, key: &str) -> Option<Arc<Vec<Document>>> {
        if let Some(result) = self.shared_result(key).get() {
            return result.as_ref().ok().cloned();
        }
        let mut cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(documents) = cached.get(key) {
            return Some(Arc::clone(documents));
        }
        drop(cached);
        let documents = Arc::new(document::from_cache(&self.cache.get(key)?)?);
        cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        Some(Arc::clone(
            cached.entry(key.to_owned()).or_insert(documents),
        ))
    }

    fn shared_result(&self, key: &str) -> SharedResult {
        let mut builds = self.builds.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(builds.entry(key.to_owned()).or_default())
    }

    fn build_once(
        &self,
        key: &str,
        folder: &str,
        input: &InputFiles,
    ) -> Result<Arc<Vec<Document>>> {
        let shared = self.shared_result(key);
        let result = shared.get_or_init(|| {
            self.build(key, folder, input).map_err(|error| match error {
                Error::Kustomize(message) => message,
                other => other.to_string(),
            })
        });
        result.clone().map_err(Error::Kustomize)
    }

    fn build(&self, key: &str, folder: &str, input: &InputFiles) -> Result<Arc<Vec<Document>>> {
        let (scratch, output) = self.slots.run(|| -> Result<(Scratch, String)> {
            let scratch = Scratch::new()?;
            scratch.folder(folder)?;
            for (path, content) in &input.files {
                scratch.write(path, content)?;
            }
            if input.needs_merged_lists {
                scratch.write(
                    &join(folder, merged_lists::FILE_NAME).unwrap_or_default(),
                    merged_lists::CONTENT,
                )?;
            }
            let output = self.kustomize.build(&scratch, folder)?;
            Ok((scratch, output))
        })?;
        let documents = Arc::new(document::parse(&output)?);
        let cache = self.cache.clone();
        let key = key.to_owned();
        let cached = Arc::clone(&documents);
        self.background.run(move || {
            cache.put(&key, &document::to_cache(&cached, output));
            drop(scratch);
        });
        Ok(documents)
    }
}

fn cache_key(kustomize: &Kustomize, folder: &str, input: &InputFiles) -> String {
    let mut hash = Sha256::new();
    for part in [CACHE_FORMAT, &kustomize.version, folder] {
        hash.update(part);
        hash.update([0]);
    }
    for (path, content) in &input.files {
        hash.update(path);
        hash.update([0]);
        hash.update(content.len().to_le_bytes());
        hash.update(content);
    }
    hex::encode(hash.finalize())
}

/// Whether a patch or replacement needs an object that is missing.
fn needs_object(message: &str) -> bool {
    [
        "no matches for Id",
        "no resource matches",
        "nothing selected by",
    ]
    .iter()
    .any(|reason| message.contains(reason))
}

fn is_missing_file(message: &str) -> bool {
    message.contains("no such file") || message.contains("exist")
}
