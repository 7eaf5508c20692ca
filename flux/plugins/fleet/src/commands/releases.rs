//! Sets up rendering of Helm releases.

use std::sync::{Arc, PoisonError};

use inferadb_terminal::output::print_warning;
use inferadb_terminal::process::path_from_env;

use super::fleet_builder::FleetBuilder;
use crate::cli::{KUBERNETES_VERSION, ReleaseArgs, RenderReleases};
use crate::error::{Error, Result};
use crate::helm::{
    Charts, Download, Helm, ReleaseRenderer, Settings, VERSION, is_api_version, is_version,
};
use crate::schemas::{SchemaFolder, chart_pin};

/// Returns the charts that are available on this machine.
pub(super) fn local_charts(
    args: &ReleaseArgs,
    folder: Option<SchemaFolder>,
    builder: &FleetBuilder<'_>,
) -> Charts {
    let mut locations = args.chart_location.clone();
    let failed_pins = Arc::clone(&builder.failed_pins);
    match folder {
        Some(folder) if folder.is_downloaded() || builder.downloads().is_some() => Charts::new(
            locations,
            Some(Box::new(move |cluster, release| {
                let pin = chart_pin(cluster, release).map_err(Error::NotRendered)?;
                let failed = failed_pins.lock().unwrap_or_else(PoisonError::into_inner);
                match failed.get(&pin) {
                    Some(error) => Err(error.duplicate()),
                    None => Ok(Download {
                        archive: folder.archive_of(&pin),
                        digest: folder.digest_of(&pin),
                    }),
                }
            })),
        ),
        folder => {
            let charts = folder
                .map(|folder| folder.charts())
                .filter(|charts| charts.is_dir());
            locations.extend(
                charts.map(|charts| charts.join("{{.Chart}}-{{.Version}}").display().to_string()),
            );
            Charts::new(locations, None)
        }
    }
}

/// Returns a renderer, or nothing if releases are not to be rendered. `decoys` renders each release
/// a second time, with other secrets, to find out where secrets end up.
pub(super) fn renderer(
    args: &ReleaseArgs,
    folder: Option<SchemaFolder>,
    builder: &FleetBuilder<'_>,
    default: RenderReleases,
    decoys: bool,
) -> Result<Option<ReleaseRenderer>> {
    let default = builder
        .downloads()
        .map_or(default, |_| RenderReleases::Auto);
    let when = args.releases.unwrap_or(default);
    if when == RenderReleases::Never {
        return Ok(None);
    }
    let kube_version = args.kube_version.as_deref().unwrap_or(KUBERNETES_VERSION);
    if !is_version(kube_version) {
        let message = format!(
            "invalid `--kube-version {kube_version}`: use the format MAJOR.MINOR or \
             MAJOR.MINOR.PATCH"
        );
        return Err(Error::Usage(message));
    }
    if let Some(version) = args
        .api_versions
        .iter()
        .find(|version| !is_api_version(version))
    {
        let message = format!(
            "invalid `--api-versions {version}`: use the format GROUP/VERSION or \
             GROUP/VERSION/KIND"
        );
        return Err(Error::Usage(message));
    }
    let helm = match Helm::find(args.helm.as_deref(), &builder.cache) {
        Ok(Some(helm)) => Ok(helm),
        Ok(None) => Err(format!(
            "helm is not installed. Run `go install helm.sh/helm/v4/cmd/helm@{VERSION}`, or set \
             its path with `--helm` or $HELM."
        )),
        // The user has not chosen this helm, so a broken one only fails the releases.
        Err(error) if args.helm.is_none() && path_from_env("HELM").is_none() => {
            Err(format!("helm does not work: {error}"))
        }
        Err(error) => return Err(error),
    };
    if let Some(warning) = helm.as_ref().ok().and_then(Helm::warning) {
        print_warning(&warning);
    }
    Ok(Some(ReleaseRenderer::new(Settings {
        helm,
        charts: local_charts(args, folder, builder),
        kube_version: args.kube_version.clone(),
        api_versions: args.api_versions.clone(),
        required: when == RenderReleases::Always,
        decoys,
        cache: builder.cache.clone(),
    })))
}
