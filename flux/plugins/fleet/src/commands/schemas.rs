//! `schemas`: downloads the schemas and charts that the clusters pin. Other commands do the same
//! with `--download`. The work is in `crate::schemas`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, PoisonError};

use inferadb_terminal::Status;
use inferadb_terminal::output::{escape_line, print, print_error, print_message, print_warning};

use super::fleet_builder::{FleetBuilder, start_downloads};
use super::notes::print_skipped;
use super::{releases, working_tree};
use crate::builder::{Applier, Cluster};
use crate::cli::{ReleaseArgs, RenderReleases, SchemasArgs};
use crate::clusters::UnbuiltCluster;
use crate::downloads::Downloads;
use crate::error::{Error, Result};
use crate::helm::unpack;
use crate::repository::tree::Tree;
use crate::runtime::parallel::parallel_map_waiting;
use crate::schemas::{
    Crds, Origin, Pin, SchemaFolder, Settings, chart_pin, download_chart, has_templated_crds,
    json_schemas, pins_of, select,
};

/// What a command needs of the pins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Needs {
    Charts,
    ChartsAndSchemas,
}

/// The download of the pins of one revision.
struct PinDownload<'d> {
    builder: &'d FleetBuilder<'d>,
    downloads: &'d Downloads,
    folder: &'d SchemaFolder,
    tree: &'d Tree,
    clusters: &'d [UnbuiltCluster],
    options: &'d ReleaseArgs,
    needs: Needs,
    /// Prints a line about progress.
    announce: fn(&str),
}

pub(super) fn run(args: &SchemasArgs) -> Result<Status> {
    let builder = FleetBuilder::new(&args.render)?;
    let chosen = args.dir.clone();
    let folder = writable_folder(
        &builder,
        chosen.map(|path| SchemaFolder::new(path, &builder.repository)),
    )?;
    let downloads = match builder.downloads() {
        Some(downloads) => Arc::clone(downloads),
        None => start_downloads(&args.render.downloads, &builder.cache)?,
    };
    let tree = working_tree::read(&builder.repository, None)?;
    let settings = Settings::read(&tree, args.kube_version.as_deref())?;
    let clusters = builder.build(&tree, &args.clusters.names(), None)?;
    let pins = pins_of_all(&clusters, &settings);
    let is_built = report_gaps(&clusters);
    let download = PinDownload {
        builder: &builder,
        downloads: &downloads,
        folder: &folder,
        tree: &tree,
        clusters: &builder.select_clusters(&tree, &args.clusters.names())?,
        options: &ReleaseArgs {
            releases: None,
            chart_location: Vec::new(),
            helm: args.helm.clone(),
            kube_version: args.kube_version.clone(),
            api_versions: Vec::new(),
        },
        needs: Needs::ChartsAndSchemas,
        announce: |line| print(&format!("{line}\n")),
    };
    let failures = download.run(&pins)?;
    downloads.store.trim();
    describe(&failures).for_each(|failure| print_error(&failure));
    let is_unreachable = |(_, error): &(&Pin, Error)| matches!(error, Error::Unreachable { .. });
    if !is_built || !failures.iter().all(is_unreachable) {
        return Ok(Status::Failure);
    }
    if !failures.is_empty() {
        return Ok(Status::Unreachable);
    }
    folder.export(&pins)?;
    print_message(&format!(
        "the schemas of {} pinned versions are in {}",
        pins.len(),
        folder.path.display()
    ));
    Ok(Status::Success)
}

/// With `--download`, downloads the pins of some clusters. What fails is a warning: the command
/// then reports what it could not render or check.
pub(super) fn provide(
    builder: &FleetBuilder<'_>,
    (tree, clusters): (&Tree, &[UnbuiltCluster]),
    options: &ReleaseArgs,
    needs: Needs,
) -> Result<()> {
    let is_needed = needs != Needs::Charts || options.releases != Some(RenderReleases::Never);
    let Some(downloads) = builder.downloads().filter(|_| is_needed) else {
        return Ok(());
    };
    // `validate` reports invalid settings.
    let settings = Settings::read(tree, options.kube_version.as_deref()).unwrap_or_default();
    let built = builder.build_with(tree, clusters, None, |_| ())?.clusters;
    let mut pins = pins_of_all(&built, &settings);
    pins.retain(|pin| needs != Needs::Charts || pin.is_chart());
    let download = PinDownload {
        builder,
        downloads,
        folder: &writable_folder(builder, None)?,
        tree,
        clusters,
        options,
        needs,
        announce: print_message,
    };
    let mut failures = download.run(&pins)?;
    // The release of a chart that does not exist fails, which is reported.
    failures
        .retain(|(_, error)| !error.is_absent() || options.releases == Some(RenderReleases::Never));
    describe(&failures).for_each(|failure| downloads.warn(&failure));
    Ok(())
}

fn writable_folder(
    builder: &FleetBuilder<'_>,
    chosen: Option<SchemaFolder>,
) -> Result<SchemaFolder> {
    let folder = chosen.or_else(|| SchemaFolder::of_user(&builder.repository));
    let folder = folder.ok_or_else(|| {
        Error::Usage("there is no cache folder. Set HOME or INFERADB_SCHEMA_DIR.".to_owned())
    })?;
    folder.check_writable()?;
    Ok(folder)
}

fn pins_of_all(clusters: &[Cluster], settings: &Settings) -> BTreeSet<Pin> {
    let pins = clusters.iter().map(|cluster| pins_of(cluster, settings));
    pins.flatten().collect()
}

/// Returns one message for each cause.
fn describe(failures: &[(&Pin, Error)]) -> impl Iterator<Item = String> {
    let mut titles: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (pin, error) in failures {
        titles
            .entry(error.to_string())
            .or_default()
            .push(pin.title());
    }
    titles
        .into_iter()
        .map(|(error, titles)| format!("{}: {error}", titles.join(", ")))
}

impl PinDownload<'_> {
    /// Returns the pins that have failed.
    fn run<'p>(&self, pins: &'p BTreeSet<Pin>) -> Result<Vec<(&'p Pin, Error)>> {
        let (downloads, folder, announce) = (self.downloads, self.folder, self.announce);
        let results = parallel_map_waiting(Vec::from_iter(pins), 2, |pin| {
            (pin, download(downloads, folder, pin, announce))
        });
        let mut templated = Vec::new();
        let mut failures = Vec::new();
        for (pin, result) in results {
            for path in folder.paths(pin) {
                downloads.store.keep(&path);
            }
            match result {
                Ok(crds) => templated.extend(crds.map(|crds| (pin, crds))),
                Err(error) => failures.push((pin, error)),
            }
        }
        let causes = failures
            .iter()
            .map(|(pin, error)| ((*pin).clone(), error.duplicate()));
        let failed_pins = &self.builder.failed_pins;
        (failed_pins.lock().unwrap_or_else(PoisonError::into_inner)).extend(causes);
        if self.needs == Needs::ChartsAndSchemas && !templated.is_empty() {
            let rendered = self.render()?;
            let is_partial = self.clusters.len() < self.builder.find_clusters(self.tree).len();
            for (pin, crds) in templated {
                let stored = store_rendered(folder, pin, &crds, &rendered, is_partial);
                failures.extend(stored.err().map(|error| (pin, error)));
            }
        }
        Ok(failures)
    }

    /// Builds the clusters with the releases of the downloaded charts.
    fn render(&self) -> Result<Vec<Cluster>> {
        let options = ReleaseArgs {
            releases: Some(RenderReleases::Auto),
            chart_location: Vec::new(),
            ..self.options.clone()
        };
        let folder = Some(self.folder.clone());
        let builder = self.builder;
        let renderer = releases::renderer(&options, folder, builder, RenderReleases::Auto, false)?;
        let fleet = builder.build_with(self.tree, self.clusters, renderer.as_ref(), |_| ())?;
        Ok(fleet.clusters)
    }
}

/// Reports what may have schemas that are not downloaded. Returns whether all Kustomizations were
/// built.
fn report_gaps(clusters: &[Cluster]) -> bool {
    print_skipped(clusters);
    let mut failures = BTreeSet::new();
    let mut unpinned = BTreeSet::new();
    for cluster in clusters {
        failures.extend(
            cluster
                .kustomizations
                .iter()
                .filter(|one| !one.is_skipped())
                .filter_map(Applier::failure),
        );
        for release in cluster
            .kustomizations
            .iter()
            .flat_map(Applier::objects)
            .filter(|object| object.is_helm_release())
        {
            unpinned.extend(
                chart_pin(cluster, release)
                    .err()
                    .map(|why| format!("no chart is downloaded for {}: {why}", release.id())),
            );
        }
    }
    for warning in &unpinned {
        print_warning(warning);
    }
    for failure in &failures {
        print_error(failure);
    }
    failures.is_empty()
}

/// Stores the schemas of a pin. If helm must render some of them, returns the others instead.
fn download(
    downloads: &Downloads,
    folder: &SchemaFolder,
    pin: &Pin,
    announce: fn(&str),
) -> Result<Option<Crds>> {
    let mut title = pin.title();
    if pin.is_moving() {
        let selected = select(downloads, pin)?;
        folder.put_selected(pin, &selected)?;
        title = format!("{title} ({selected})");
    }
    let mut crds = Crds::default();
    let downloaded = || announce(&escape_line(&format!("downloaded {title}")));
    match &pin.origin {
        Origin::OpenApi(_) | Origin::Manifests(_) if folder.has(pin) => return Ok(None),
        Origin::OpenApi(url) => {
            folder.put(pin, &json_schemas(url, &downloads.file(url)?)?)?;
            downloaded();
            return Ok(None);
        }
        Origin::Manifests(urls) => {
            for url in urls {
                if crds.add_manifests(url, &downloads.file(url)?)? == 0 {
                    return Err(Error::Download {
                        url: url.clone(),
                        why: "it contains no CustomResourceDefinition".to_owned(),
                    });
                }
            }
            downloaded();
        }
        Origin::HelmRepository(_) | Origin::Oci { .. } => {
            let cached = folder.archive(pin);
            let is_new = cached.is_none();
            let archive = if is_new {
                download_chart(downloads, pin)?
            } else {
                cached
            }
            .unwrap_or_default();
            let chart = unpack(&archive, &pin.title())?;
            if is_new {
                if matches!(pin.origin, Origin::Oci { .. }) {
                    folder.put_selected(pin, &select(downloads, pin)?)?;
                }
                folder.put_archive(pin, &archive)?;
                downloaded();
            }
            // The values of releases decide which definitions a template has, so these are rendered
            // in each run.
            let is_templated = has_templated_crds(&chart);
            if !folder.has(pin) {
                crds.add_chart(&chart)?;
            }
            if is_templated {
                return Ok(Some(crds));
            }
        }
    }
    folder.put(pin, &crds.0).map(|()| None)
}

fn store_rendered(
    folder: &SchemaFolder,
    pin: &Pin,
    shared: &Crds,
    clusters: &[Cluster],
    is_partial: bool,
) -> Result<()> {
    let mut crds = Crds::default();
    for cluster in clusters {
        let mut of_cluster = Crds::default();
        for release in cluster
            .releases
            .iter()
            .filter(|release| chart_pin(cluster, &release.object).as_ref() == Ok(pin))
        {
            if let Some(failure) = release.failure() {
                return Err(Error::Chart(format!(
                    "cannot render the CustomResourceDefinitions in its templates: {failure}"
                )));
            }
            for object in release.objects() {
                of_cluster.add(&object.0)?;
            }
        }
        folder.put_shared(cluster, pin, &of_cluster.0)?;
        crds.0.extend(of_cluster.0);
    }
    folder.put_rendered(pin, crds.0, is_partial)?;
    folder.put(pin, &shared.0)
}
