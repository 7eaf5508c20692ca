//! Lists the schemas that a cluster needs: those of its Kubernetes, its Flux, its charts, and the
//! files in the settings.

use std::collections::BTreeSet;

use sha2::{Digest as _, Sha256};

use super::settings::{Settings, VERSION};
use crate::builder::{Applier, Cluster};
use crate::clusters::FluxInstance;
use crate::downloads::oci::repository_url;
use crate::downloads::{OciReference, is_exact};
use crate::helm::{ChartReference, chart_reference, chart_repository, check_chart};
use crate::http::{Credentials, api_url};
use crate::kubernetes::object::{FLUX_KUSTOMIZE_GROUP, FLUX_SOURCE_GROUP, Object};

/// Schemas of one version of one project. They never change, so they are downloaded once. A pin
/// that [moves](Pin::is_moving) stands for the one that its last download has selected.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Pin {
    pub(crate) origin: Origin,
    pub(crate) name: String,
    pub(crate) version: String,
}

/// If two pins define the same kind, the one with the earlier variant is used.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    /// The URL of Kubernetes' OpenAPI document.
    OpenApi(String),
    /// The URLs of files with CustomResourceDefinitions.
    Manifests(Vec<String>),
    /// A chart in the index of the Helm repository with this URL.
    HelmRepository(String),
    /// A chart in an OCI registry. The URL starts with `https://` or `http://`.
    Oci {
        url: String,
        reference: OciReference,
    },
}

impl Pin {
    pub(crate) fn title(&self) -> String {
        format!("{} {}", self.name, self.version)
            .trim_end()
            .to_owned()
    }

    pub(crate) fn is_chart(&self) -> bool {
        matches!(self.origin, Origin::HelmRepository(_) | Origin::Oci { .. })
    }

    /// Whether it is a chart with a range, or with a tag such as `latest`.
    pub(crate) fn is_moving(&self) -> bool {
        match &self.origin {
            Origin::HelmRepository(_) => !is_exact(&self.version),
            Origin::Oci { reference, .. } => reference.is_moving(),
            _ => false,
        }
    }

    /// Returns the pin for what a moving one selects: a version, or `TAG@DIGEST`.
    pub(crate) fn selecting(&self, selected: &str) -> Pin {
        let mut pin = self.clone();
        let (version, digest) = selected.split_once('@').unwrap_or((selected, ""));
        version.clone_into(&mut pin.version);
        if let Origin::Oci { reference, .. } = &mut pin.origin {
            *reference = OciReference::Digest(digest.to_owned());
        }
        pin
    }

    /// Returns a file name that differs for each origin and version.
    pub(super) fn key(&self) -> String {
        let origin = match &self.origin {
            Origin::OpenApi(url) | Origin::HelmRepository(url) => url.clone(),
            Origin::Manifests(urls) => urls.join(" "),
            Origin::Oci { url, reference } => match reference {
                OciReference::Digest(detail) | OciReference::Range { filter: detail, .. } => {
                    format!("{url}@{detail}")
                }
                OciReference::Tag(_) => format!("{url}@"),
            },
        };
        let hash = hex::encode(&Sha256::digest(format!("{origin} {}", self.title()))[..8]);
        let is_safe = |c: &char| c.is_ascii_alphanumeric() || *c == '.';
        let title: String = self
            .title()
            .chars()
            .take(100)
            .map(|c| if is_safe(&c) { c } else { '-' })
            .collect();
        format!("{title}-{hash}")
    }

    /// Returns all that a cluster's releases can put into the objects of this chart, or nothing if
    /// there is no release or its values are unknown.
    pub(super) fn release_inputs(&self, cluster: &Cluster) -> Option<String> {
        use crate::helm::{SecretValues, compose_values};

        let mut inputs = Vec::new();
        for release in objects(cluster).filter(|object| object.is_helm_release()) {
            if chart_pin(cluster, release).as_ref() == Ok(self) {
                let spec = &release.0["spec"];
                let namespace = release.namespace();
                let composed = compose_values(spec, namespace, &cluster.config, SecretValues::Real);
                inputs.push(format!("{} {spec} {}", release.id(), composed.ok()?.values));
            }
        }
        (!inputs.is_empty()).then(|| inputs.join("\n"))
    }
}

/// Returns the pins of a cluster. Releases without a [`chart_pin`] are left out.
pub(crate) fn pins_of(cluster: &Cluster, settings: &Settings) -> BTreeSet<Pin> {
    let version = settings.kubernetes(&cluster.name);
    let url = format!(
        "https://raw.githubusercontent.com/kubernetes/kubernetes/v{version}.0/api/openapi-spec/swagger.json"
    );
    let mut pins = BTreeSet::from([Pin {
        origin: Origin::OpenApi(url),
        name: "kubernetes".to_owned(),
        version,
    }]);
    pins.extend(flux_pin(cluster));
    pins.extend(
        objects(cluster)
            .filter(|object| object.is_helm_release())
            .filter_map(|release| chart_pin(cluster, release).ok()),
    );
    for source in &settings.crds {
        let (name, version) = match &source.version_from {
            Some(id) => match version_of(cluster, id) {
                Some(version) => (
                    format!("CRDs of {}", id.rsplit('/').next().unwrap_or(id)),
                    version,
                ),
                None => continue,
            },
            None => (
                source.urls.first().cloned().unwrap_or_default(),
                String::new(),
            ),
        };
        let urls = source
            .urls
            .iter()
            .map(|url| url.replace(VERSION, &version))
            .collect();
        pins.insert(Pin {
            origin: Origin::Manifests(urls),
            name,
            version,
        });
    }
    pins
}

/// Returns the chart of a release, or why it cannot be downloaded.
pub(crate) fn chart_pin(cluster: &Cluster, release: &Object) -> Result<Pin, String> {
    let (name, version) = match chart_reference(cluster, release)? {
        ChartReference::Repository { name, version } => (name, version),
        ChartReference::Path { source, .. } => {
            return Err(format!("its chart is a path in {source}"));
        }
    };
    check_chart(&name, &version).map_err(|error| error.to_string())?;
    let (kind, spec) = chart_repository(cluster, release)
        .ok_or("the source of its chart does not exist in this cluster")?;
    let written = spec["url"].as_str().unwrap_or_default();
    let url = repository_url(written, spec["insecure"] == true);
    let (origin, prefix) = if !written.starts_with("oci://") {
        (Origin::HelmRepository(url.clone()), url)
    } else if kind == "OCIRepository" {
        oci_origin(url, OciReference::of_source(&spec["ref"]))
    } else {
        oci_origin(format!("{url}/{name}"), OciReference::of_version(&version))
    };
    let has_provider = spec["provider"]
        .as_str()
        .is_some_and(|provider| provider != "generic");
    let is_private =
        has_provider || spec["secretRef"].is_object() || spec["serviceAccountName"].is_string();
    if is_private && !Credentials::from_env().is_ok_and(|all| all.find(&prefix).is_some()) {
        return Err(format!(
            "its {kind} requires credentials. Add `{prefix}=USER:PASSWORD` to \
             FLUX_INFERADB_CREDENTIALS"
        ));
    }
    Ok(Pin {
        origin,
        name,
        version,
    })
}

/// Also returns the start of the URLs of its requests.
fn oci_origin(url: String, reference: OciReference) -> (Origin, String) {
    let prefix = api_url(&url).unwrap_or_default();
    (Origin::Oci { url, reference }, prefix)
}

/// Returns the release of Flux, unless the cluster applies Flux's definitions itself, as after
/// `flux bootstrap`.
fn flux_pin(cluster: &Cluster) -> Option<Pin> {
    let is_own = |object: &Object| {
        object.kind() == "CustomResourceDefinition"
            && object.0["spec"]["group"] == FLUX_KUSTOMIZE_GROUP
    };
    if objects(cluster).any(is_own) {
        return None;
    }
    let instance = objects(cluster).find_map(FluxInstance::installed_by);
    let version = match instance.as_ref().and_then(FluxInstance::flux_version) {
        Some(version) if is_exact(version) => version.trim_start_matches('v').to_owned(),
        _ => format!("2.{}.0", cluster.flux.minor()),
    };
    let url = format!("https://github.com/fluxcd/flux2/releases/download/v{version}/install.yaml");
    Some(Pin {
        origin: Origin::Manifests(vec![url]),
        name: "flux".to_owned(),
        version,
    })
}

/// Returns the tag or commit of a source, or the chart version of a release.
fn version_of(cluster: &Cluster, id: &str) -> Option<String> {
    let is_it = |object: &&Object| {
        (object.is_helm_release() || object.group() == FLUX_SOURCE_GROUP)
            && id
                .split('/')
                .eq([object.kind(), object.namespace(), object.name()])
    };
    let object = objects(cluster).find(is_it)?;
    if object.is_helm_release() {
        let pin = chart_pin(cluster, object).ok();
        return pin
            .map(|pin| pin.version)
            .filter(|version| is_exact(version));
    }
    let reference = &object.0["spec"]["ref"];
    reference["tag"]
        .as_str()
        .or(reference["commit"].as_str())
        .map(str::to_owned)
}

fn objects(cluster: &Cluster) -> impl Iterator<Item = &Object> {
    cluster.kustomizations.iter().flat_map(Applier::objects)
}
