//! `schemas`: downloads the schemas and charts that the clusters pin. The work is in
//! `crate::schemas`.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_terminal::Status;
use inferadb_terminal::output::{print, print_error, print_message, print_warning};

use super::fleet_builder::{FleetBuilder, print_skipped};
use super::releases;
use crate::builder::{Applier, Cluster};
use crate::cli::{ReleaseArgs, RenderReleases, SchemasArgs};
use crate::error::{Error, Result};
use crate::helm::unpack;
use crate::http::Client;
use crate::repository::tree::Tree;
use crate::schemas::{
    Crds, Origin, Pin, SchemaFolder, Settings, chart_pin, download_chart, has_templated_crds,
    json_schemas, pins_of,
};

/// After so many servers without an answer, the others are not tried: the network is probably down.
const MAX_UNREACHABLE: usize = 2;

pub(super) fn run(args: &SchemasArgs) -> Result<Status> {
    let builder = FleetBuilder::new(&args.render)?;
    let folder = args
        .dir
        .clone()
        .map(|path| SchemaFolder::new(path, &builder.repository));
    let folder = folder.or_else(|| SchemaFolder::of_user(&builder.repository));
    let folder = folder.ok_or_else(|| {
        Error::Usage("there is no cache folder. Set HOME, or use `--dir`.".to_owned())
    })?;
    folder.check_writable()?;
    let client = Client::new(&mirrors(args))?;
    let tree = super::working_tree::read(&builder.repository, None)?;
    let settings = Settings::read(&tree, args.kube_version.as_deref())?;
    let clusters = builder.build(&tree, &args.clusters.names(), None)?;
    let pins: BTreeSet<Pin> = clusters
        .iter()
        .flat_map(|cluster| pins_of(cluster, &settings))
        .collect();
    let is_built = report_gaps(&clusters);

    let mut templated = BTreeMap::new();
    let mut unreachable = 0;
    let mut failed = 0;
    for pin in &pins {
        match download(&client, &folder, pin) {
            Ok(crds) => templated.extend(crds.map(|crds| (pin, crds))),
            Err(error) => {
                print_error(&format!("{}: {error}", pin.title()));
                *(if matches!(error, Error::Unreachable { .. }) {
                    &mut unreachable
                } else {
                    &mut failed
                }) += 1;
            }
        }
        if unreachable == MAX_UNREACHABLE {
            return Ok(Status::Unreachable);
        }
    }
    if !templated.is_empty() {
        let rendered = render(args, &builder, &tree, &folder)?;
        for (pin, crds) in templated {
            if let Err(error) = store_rendered(
                &folder,
                pin,
                &crds,
                &rendered,
                !args.clusters.names().is_empty(),
            ) {
                print_error(&format!("{}: {error}", pin.title()));
                failed += 1;
            }
        }
    }
    if failed > 0 || !is_built {
        return Ok(Status::Failure);
    }
    if unreachable > 0 {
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

fn mirrors(args: &SchemasArgs) -> Vec<String> {
    let from_env = std::env::var("FLUX_INFERADB_MIRRORS").unwrap_or_default();
    args.mirror
        .iter()
        .map(String::as_str)
        .chain(from_env.split(','))
        .filter(|one| !one.is_empty())
        .map(str::to_owned)
        .collect()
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
fn download(client: &Client, folder: &SchemaFolder, pin: &Pin) -> Result<Option<Crds>> {
    let mut crds = Crds::default();
    let downloaded = || print(&format!("downloaded {}\n", pin.title()));
    match &pin.origin {
        Origin::OpenApi(_) | Origin::Manifests(_) if folder.has(pin) => return Ok(None),
        Origin::OpenApi(url) => {
            folder.put(pin, &json_schemas(url, &client.get(url)?)?)?;
            downloaded();
            return Ok(None);
        }
        Origin::Manifests(urls) => {
            for url in urls {
                if crds.add_manifests(url, &client.get(url)?)? == 0 {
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
                download_chart(client, pin)?
            } else {
                cached
            }
            .unwrap_or_default();
            let chart = unpack(&archive, &pin.title())?;
            if is_new {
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

/// Builds the clusters with the releases of the downloaded charts.
fn render(
    args: &SchemasArgs,
    builder: &FleetBuilder<'_>,
    tree: &Tree,
    folder: &SchemaFolder,
) -> Result<Vec<Cluster>> {
    let options = ReleaseArgs {
        releases: None,
        chart_location: Vec::new(),
        helm: args.helm.clone(),
        kube_version: args.kube_version.clone(),
        api_versions: Vec::new(),
    };
    let renderer = releases::renderer(
        &options,
        Some(folder.clone()),
        builder,
        RenderReleases::Auto,
        false,
    )?;
    Ok(builder
        .build_with(
            tree,
            &builder.select_clusters(tree, &args.clusters.names())?,
            renderer.as_ref(),
            |_| (),
        )?
        .clusters)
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
