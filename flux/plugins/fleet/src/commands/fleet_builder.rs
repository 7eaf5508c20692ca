//! Builds clusters with the options of a command.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};

use inferadb_terminal::output::print_warning;

use crate::analysis::locator::locate_failures;
use crate::builder::{self, Cluster, Input};
use crate::cli::{DownloadArgs, RenderArgs, RepositoryArgs};
use crate::clusters::{self, UnbuiltCluster};
use crate::downloads::Downloads;
use crate::error::{Error, Result};
use crate::helm::ReleaseRenderer;
use crate::http::Access;
use crate::render::kustomization::{Kustomize, Renderer};
use crate::render::sources::{SourceFolder, SourceOverrides};
use crate::render::variables::ExternalValues;
use crate::repository::git::{enclosing_repository, is_committed};
use crate::repository::settings_file::{FluxVersions, is_source_name, source_folders};
use crate::repository::tree::Tree;
use crate::runtime::cache::Cache;
use crate::schemas::Pin;

/// Builds the clusters of a repository.
pub(super) struct FleetBuilder<'a> {
    args: &'a RenderArgs,
    pub(super) repository: PathBuf,
    pub(super) cache: Cache,
    pub(super) renderer: Renderer,
    /// Why pins could not be downloaded.
    pub(super) failed_pins: Arc<Mutex<BTreeMap<Pin, Error>>>,
    /// Read once, as a file may be a pipe.
    pub(super) external_values: ExternalValues,
}

/// Clusters, with what the caller made of each.
pub(super) struct BuiltFleet<R> {
    pub(super) clusters: Vec<Cluster>,
    pub(super) results: Vec<R>,
    /// Warnings about `--set` and `--source` without effect, by option.
    pub(super) unused_options: BTreeMap<String, String>,
}

impl<'a> FleetBuilder<'a> {
    pub(super) fn new(args: &'a RenderArgs) -> Result<Self> {
        let repository = find_repository(&args.repository)?;
        let cache = if args.no_cache {
            Cache::disabled()
        } else {
            Cache::of_user()
        };
        let kustomize = Kustomize::find(args.kustomize.as_deref(), &cache)?;
        if let Some(warning) = kustomize.warning() {
            print_warning(&warning);
        }
        let downloads = (args.downloads.download)
            .then(|| start_downloads(&args.downloads, &cache))
            .transpose()?;
        if downloads.is_none() {
            crate::release::stay_offline();
        }
        let renderer = Renderer::new(kustomize, cache.clone(), downloads);
        let mut external_values = ExternalValues::read(&args.vars, &args.set)?;
        external_values
            .secret_files
            .retain(|(file, _)| !is_committed(&repository, file));
        Ok(FleetBuilder {
            args,
            repository,
            cache,
            renderer,
            failed_pins: Arc::default(),
            external_values,
        })
    }

    /// Returns nothing without `--download`.
    pub(super) fn downloads(&self) -> Option<&Arc<Downloads>> {
        self.renderer.downloads.as_ref()
    }

    /// Whether the server has answered that it does not have a pin.
    pub(super) fn is_absent(&self, pin: &Pin) -> bool {
        let failed = self
            .failed_pins
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        failed.get(pin).is_some_and(Error::is_absent)
    }

    /// Finds all clusters. There may be none.
    pub(super) fn find_clusters(&self, tree: &Tree) -> Vec<UnbuiltCluster> {
        clusters::find(tree, &self.args.repository.cluster_folders)
    }

    /// Describes why there are no clusters.
    pub(super) fn no_clusters(&self, tree: &Tree) -> Error {
        clusters::none_found(tree, &self.args.repository.cluster_folders)
    }

    /// Finds the clusters that are selected by name or folder, or all if `selectors` is empty.
    pub(super) fn select_clusters(
        &self,
        tree: &Tree,
        selectors: &[String],
    ) -> Result<Vec<UnbuiltCluster>> {
        let mut clusters = self.find_clusters(tree);
        if clusters.is_empty() {
            return Err(self.no_clusters(tree));
        }
        if let Some(unknown) = selectors.iter().find(|selector| {
            !clusters
                .iter()
                .any(|cluster| cluster.is_selected_by(selector))
        }) {
            let known: Vec<&str> = clusters
                .iter()
                .map(|cluster| cluster.name.as_str())
                .collect();
            return Err(Error::UnknownCluster {
                name: unknown.clone(),
                known: known.join(", "),
            });
        }
        clusters.retain(|cluster| {
            selectors.is_empty()
                || selectors
                    .iter()
                    .any(|selector| cluster.is_selected_by(selector))
        });
        Ok(clusters)
    }

    /// Builds the selected clusters. Prints warnings about options without effect.
    pub(super) fn build(
        &self,
        tree: &Tree,
        selectors: &[String],
        releases: Option<&ReleaseRenderer>,
    ) -> Result<Vec<Cluster>> {
        let fleet = self.build_with(
            tree,
            &self.select_clusters(tree, selectors)?,
            releases,
            |_| (),
        )?;
        fleet
            .unused_options
            .values()
            .for_each(|warning| print_warning(warning));
        Ok(fleet.clusters)
    }

    /// Builds clusters and calls `process` with each as soon as its Kustomizations are built. Helm
    /// releases are rendered later.
    pub(super) fn build_with<R: Send>(
        &self,
        tree: &Tree,
        unbuilt: &[UnbuiltCluster],
        releases: Option<&ReleaseRenderer>,
        process: impl Fn(&Cluster) -> R + Sync,
    ) -> Result<BuiltFleet<R>> {
        let tree = &tree.with_contents(&self.external_values.secret_files);
        let external_values = &self.external_values.with_settings(tree)?;
        let source_overrides = &self.source_overrides(tree)?;
        let input = Input {
            tree,
            external: external_values,
            source_overrides,
            renderer: &self.renderer,
            repository: &self.repository,
            flux_versions: &FluxVersions::read(tree)?,
        };
        let (mut clusters, results): (Vec<_>, Vec<_>) =
            builder::build(unbuilt, &input, process).into_iter().unzip();
        if let Some(releases) = releases {
            let settings = crate::schemas::Settings::read(tree, releases.kube_version())?;
            releases.render(&mut clusters, &input, |cluster| {
                settings.kubernetes_release(&cluster.name)
            });
        }
        locate_failures(tree, &mut clusters);
        let unused_options = self.unused_options(&clusters, &input);
        Ok(BuiltFleet {
            clusters,
            results,
            unused_options,
        })
    }

    /// Returns the folders of the setting `sources` and of `--source`, which takes precedence.
    pub(super) fn source_overrides(&self, tree: &Tree) -> Result<SourceOverrides> {
        let mut overrides: SourceOverrides = source_folders(tree)?
            .into_iter()
            .map(|(source, folder)| (source, SourceFolder::Repository(folder).into()))
            .collect();
        for option in &self.args.source {
            let invalid = |why: &str| Error::Usage(format!("invalid `--source {option}`: {why}"));
            let format = "use the format KIND/NAMESPACE/NAME=DIR";
            let (key, path) = option.split_once('=').ok_or_else(|| invalid(format))?;
            if !is_source_name(key) {
                return Err(invalid(format));
            }
            let path = PathBuf::from(path);
            if !path.is_dir() {
                return Err(invalid(&format!(
                    "folder `{}` does not exist",
                    path.display()
                )));
            }
            let folder = match self.path_in_repository(&path) {
                Some(folder) => SourceFolder::Repository(folder),
                None => SourceFolder::Disk {
                    path,
                    secret_files: self.external_values.secret_files.clone(),
                },
            };
            overrides.insert(key.to_owned(), folder.into());
        }
        Ok(overrides)
    }

    /// Returns nothing for a folder outside of the repository, or in another one inside of it.
    fn path_in_repository(&self, folder: &Path) -> Option<String> {
        let folder = folder.canonicalize().ok()?;
        let path = folder.strip_prefix(&self.repository).ok()?.to_str()?;
        (enclosing_repository(&folder) == enclosing_repository(&self.repository))
            .then(|| path.replace(std::path::MAIN_SEPARATOR, "/"))
    }

    /// Finds options that change nothing, which may be misspelled.
    fn unused_options(&self, clusters: &[Cluster], input: &Input<'_>) -> BTreeMap<String, String> {
        // An option can look unused only because the part that needs it has failed to build.
        let is_complete = clusters.iter().all(Cluster::is_complete);
        // A substitution that fails has read its source and its variables.
        let mut incomplete = clusters.iter().flat_map(Cluster::incomplete_appliers);
        if clusters.iter().any(Cluster::has_other_roots)
            || !incomplete.all(|applier| matches!(applier.outcome, Err(Error::Envsubst { .. })))
        {
            return BTreeMap::new();
        }
        let is_read = |name: &str| {
            let mut built = clusters
                .iter()
                .flat_map(Cluster::appliers)
                .filter_map(|applier| applier.outcome.as_ref().ok());
            built.any(|built| built.used_variables.contains(name))
        };
        let is_used = input.external.is_used.load(Ordering::Relaxed);
        let variables = self.args.set.iter().filter_map(|set| set.split_once('=')).filter_map(|(name, _)| {
            let why = match is_used {
                false => "all ConfigMaps and Secrets in `substituteFrom` were found, and `--set` does \
                     not override their values",
                true if is_complete && !is_read(name) => "no object uses this variable",
                true => return None,
            };
            Some((format!("--set {name}"), why))
        });
        let is_option = |key: &str| {
            let mut options = self.args.source.iter();
            options.any(|option| option.split('=').next() == Some(key))
        };
        let sources = input.source_overrides.iter().filter(|(key, source)| {
            is_complete && is_option(key) && !source.is_used.load(Ordering::Relaxed)
        });
        let sources =
            sources.map(|(key, _)| (format!("--source {key}"), "nothing uses this source"));
        let warning = |(option, why): (String, &str)| {
            (option.clone(), format!("`{option}` has no effect: {why}"))
        };
        variables.chain(sources).map(warning).collect()
    }
}

impl Drop for FleetBuilder<'_> {
    fn drop(&mut self) {
        if let Some(downloads) = self.downloads() {
            downloads.store.trim();
        }
    }
}

/// Sets up downloads with the options and the environment.
pub(super) fn start_downloads(args: &DownloadArgs, cache: &Cache) -> Result<Arc<Downloads>> {
    Downloads::new(Access::new(&args.mirror, &args.allow_host), cache).map(Arc::new)
}

/// Returns the root of the repository.
pub fn find_repository(args: &RepositoryArgs) -> Result<PathBuf> {
    let folder = args.repo.as_deref().unwrap_or(Path::new("."));
    let folder = folder.canonicalize().map_err(|source| Error::Read {
        path: folder.to_owned(),
        source,
    })?;
    let repository =
        enclosing_repository(&folder).filter(|root| args.repo.is_none() || *root == folder);
    if let Some(repository) = repository {
        return Ok(repository.to_owned());
    }
    // Outside of a repository, the folder may be a whole disk, which must not be read unless the
    // user asks for it.
    let expected = ["flux/clusters", "clusters"]
        .into_iter()
        .chain(args.cluster_folders.iter().map(String::as_str));
    if args.repo.is_none()
        && !expected
            .into_iter()
            .any(|clusters| folder.join(clusters).is_dir())
    {
        return Err(Error::Usage(format!(
            "`{}` is not a repository, and has no folder of clusters. Run the command in a \
             repository, or use `--repo`.",
            folder.display()
        )));
    }
    Ok(folder)
}
