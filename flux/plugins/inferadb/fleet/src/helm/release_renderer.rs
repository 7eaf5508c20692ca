//! Renders the Helm releases of a fleet. Identical releases are rendered once.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use inferadb_go_compat::yaml;
use inferadb_terminal::progress::Progress;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::chart_source;
use super::charts::Charts;
use super::names::{self, MAX_RELEASE_NAME, is_api_version};
use super::objects::{self, ReleaseObjects};
use super::template::{Helm, Request};
use super::values::{ComposedValues, SecretValues, compose_values};
use crate::builder::{Applier, Built, Cluster, Input};
use crate::error::{Error, Result};
use crate::kubernetes::object::Object;
use crate::kubernetes::scopes::Scopes;
use crate::render::sources::Artifacts;
use crate::repository::tree::Tree;
use crate::runtime::cache::Cache;
use crate::runtime::parallel::parallel_map;

/// Part of each cache key. Change it when the same input renders differently.
const CACHE_FORMAT: &str = "helm 2";

/// How to render releases.
pub(crate) struct Settings {
    /// The helm program, or why there is none.
    pub(crate) helm: std::result::Result<Helm, String>,
    pub(crate) charts: Charts,
    pub(crate) kube_version: String,
    /// API versions that the cluster serves, in addition to those of Kubernetes and of its
    /// CustomResourceDefinitions.
    pub(crate) api_versions: Vec<String>,
    /// Whether it is an error if a release cannot be rendered on this machine.
    pub(crate) required: bool,
    /// Whether to also render with decoys, which shows where values of Secrets end up.
    pub(crate) decoys: bool,
    pub(crate) cache: Cache,
}

/// Renders releases.
pub(crate) struct ReleaseRenderer {
    settings: Settings,
    /// The output of `helm template` by cache key.
    outputs: Mutex<HashMap<String, SharedOutput>>,
}

type SharedOutput = Arc<OnceLock<std::result::Result<Arc<str>, String>>>;

/// A release to render.
struct Job {
    /// The index of its cluster.
    cluster: usize,
    /// The ID of the Kustomization or ResourceSet that creates it.
    parent: String,
    object: Object,
    decoy: Option<Value>,
}

impl ReleaseRenderer {
    pub(crate) fn new(settings: Settings) -> Self {
        ReleaseRenderer {
            settings,
            outputs: Mutex::default(),
        }
    }

    /// Renders the releases of built clusters, and adds the results to `Cluster::releases`.
    pub(crate) fn render(&self, clusters: &mut [Cluster], input: &Input<'_>) {
        let artifacts = Artifacts::default();
        let mut finished = Vec::new();
        let mut ready = Vec::new();
        for (position, job) in jobs(clusters).into_iter().enumerate() {
            match chart_source::find_chart(
                &clusters[job.cluster],
                &job.object,
                &self.settings.charts,
                input,
                &artifacts,
            ) {
                Ok(chart) => ready.push((position, job, chart)),
                Err(error) => finished.push((position, job, Err(error))),
            }
        }
        let apis: Vec<OnceLock<ClusterApis>> = clusters.iter().map(|_| OnceLock::new()).collect();
        let progress = Progress::new("releases");
        progress.add_total(ready.len());
        let outcomes = parallel_map(&ready, |(_, job, chart)| {
            let cluster = &clusters[job.cluster];
            let apis = apis[job.cluster]
                .get_or_init(|| ClusterApis::new(cluster, &self.settings.api_versions));
            let outcome = self.render_release(cluster, apis, job, chart, input);
            progress.increment();
            outcome
        });
        drop(progress);
        finished.extend(
            ready
                .into_iter()
                .zip(outcomes)
                .map(|((position, job, _), outcome)| (position, job, outcome)),
        );
        finished.sort_by_key(|(position, ..)| *position);
        for (_, job, outcome) in finished {
            let outcome = match outcome {
                Err(Error::NotRendered(reason)) if self.settings.required => {
                    Err(Error::Chart(format!("it cannot be rendered: {reason}")))
                }
                outcome => outcome,
            };
            let parent = Some(job.parent);
            let release = Applier {
                object: job.object,
                parent,
                outcome,
                files: Vec::new(),
                location: None,
            };
            clusters[job.cluster].releases.push(release);
        }
    }

    fn render_release(
        &self,
        cluster: &Cluster,
        apis: &ClusterApis,
        job: &Job,
        chart: &Tree,
        input: &Input<'_>,
    ) -> Result<Built> {
        let release = &job.object;
        let spec = &release.0["spec"];
        let helm = self
            .settings
            .helm
            .as_ref()
            .map_err(|reason| Error::NotRendered(reason.clone()))?;
        let values = compose_values(
            spec,
            release.namespace(),
            &cluster.config,
            SecretValues::Real,
        )?;
        let is_secret = values.has_secrets || job.decoy.is_some();
        let namespace = release_namespace(release);
        names::check(&release_name(release), &namespace, job.decoy.is_none())?;
        let render = |values: &ComposedValues,
                      integers: &[_],
                      release: &Object,
                      checks_schema|
         -> Result<ReleaseObjects> {
            let request = Request {
                chart,
                release: &release_name(release),
                namespace: &namespace,
                values: &values.values,
                integers,
                kube_version: &self.settings.kube_version,
                api_versions: &apis.versions,
                checks_schema,
            };
            let output = self.template(helm, &request, !is_secret)?;
            if is_secret {
                return objects::process(
                    &output,
                    release,
                    &namespace,
                    &input.renderer.without_cache(),
                    &apis.scopes,
                );
            }
            objects::process(&output, release, &namespace, input.renderer, &apis.scopes)
        };
        let checks_schema = spec["install"]["disableSchemaValidation"] != true;
        if !is_secret {
            return render(&values, &values.integers, release, checks_schema)
                .map(|objects| built(objects, |_| None));
        }
        let decoy = job
            .decoy
            .as_ref()
            .map_or_else(|| release.clone(), |decoy| Object(decoy.clone()));
        let decoy_values = compose_values(
            &decoy.0["spec"],
            release.namespace(),
            &cluster.config,
            SecretValues::Decoys,
        );
        // Other users can see the arguments of a process, so these must not contain secrets.
        let public: Vec<_> = match &decoy_values {
            Ok(decoy_values) => values
                .integers
                .iter()
                .filter(|one| decoy_values.integers.contains(one))
                .cloned()
                .collect(),
            Err(_) => Vec::new(),
        };
        let rendered = render(&values, &public, release, checks_schema);
        if !self.settings.decoys && rendered.is_ok() {
            return rendered.map(|objects| built(objects, |_| None));
        }
        let decoys =
            decoy_values.and_then(|values| render(&values, &values.integers, &decoy, false));
        match rendered {
            Ok(rendered) => Ok(match decoys {
                Ok(decoys) => built(rendered, |object| {
                    let same = |other: &&Object| {
                        other.id() == object.id() && other.api_version() == object.api_version()
                    };
                    let decoy = decoys
                        .objects
                        .iter()
                        .find(same)
                        .map_or(Value::Null, |decoy| decoy.0.clone());
                    (decoy != object.0).then_some(decoy)
                }),
                // Null marks the whole object as secret.
                Err(_) => built(rendered, |_| Some(Value::Null)),
            }),
            // The message may quote secret values. That of the release with decoys does not.
            Err(Error::Helm(_) | Error::PostRender(_)) => Err(decoys.err().unwrap_or_else(|| {
                Error::Helm(
                    "the message is hidden, because it may contain values of Secrets. To see it, \
                     run `helm template` with the values of the release."
                        .to_owned(),
                )
            })),
            Err(error) => Err(error),
        }
    }

    /// Returns the output of `helm template`. It is only written to disk if it contains no secrets.
    fn template(&self, helm: &Helm, request: &Request<'_>, use_cache: bool) -> Result<Arc<str>> {
        let disabled = Cache::disabled();
        let cache = if use_cache {
            &self.settings.cache
        } else {
            &disabled
        };
        let chart = helm.admit(request.chart)?;
        let request = &Request {
            chart: &chart,
            ..*request
        };
        let key = cache_key(helm, request)?;
        let shared = Arc::clone(
            self.outputs
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .entry(key.clone())
                .or_default(),
        );
        let output = shared.get_or_init(|| {
            if let Some(cached) = cache.get(&key) {
                return Ok(cached.into());
            }
            let output = helm.template(request).map_err(|error| match error {
                Error::Helm(message) => message,
                other => other.to_string(),
            })?;
            cache.put(&key, &output);
            Ok(output.into())
        });
        output
            .clone()
            .map_err(|message| super::lookups::explain(message, request.chart))
    }
}

fn jobs(clusters: &[Cluster]) -> Vec<Job> {
    let mut jobs = Vec::new();
    for (cluster, kustomization) in clusters.iter().enumerate().flat_map(|(position, cluster)| {
        cluster
            .kustomizations
            .iter()
            .map(move |one| (position, one))
    }) {
        let Ok(built) = &kustomization.outcome else {
            continue;
        };
        let releases = built
            .objects
            .iter()
            .zip(&built.decoys)
            .filter(|(object, _)| object.is_helm_release());
        jobs.extend(releases.map(|(object, decoy)| Job {
            cluster,
            parent: kustomization.id(),
            object: object.clone(),
            decoy: decoy.clone(),
        }));
    }
    jobs
}

fn built(rendered: ReleaseObjects, decoy: impl Fn(&Object) -> Option<Value>) -> Built {
    let decoys = rendered.objects.iter().map(decoy).collect();
    Built {
        objects: rendered.objects,
        decoys,
        used_variables: BTreeSet::new(),
        kept: rendered.kept,
        gaps: Vec::new(),
    }
}

/// Returns `spec.releaseName`, or the name that helm-controller generates.
pub(crate) fn release_name(release: &Object) -> String {
    let spec = &release.0["spec"];
    let text = |field: &str| spec[field].as_str().filter(|text| !text.is_empty());
    let name = match (text("releaseName"), text("targetNamespace")) {
        (Some(name), _) => name.to_owned(),
        (None, Some(namespace)) => format!("{namespace}-{}", release.name()),
        (None, None) => release.name().to_owned(),
    };
    if name.len() <= MAX_RELEASE_NAME {
        return name;
    }
    let hash = hex::encode(Sha256::digest(name.as_bytes()));
    format!(
        "{}-{}",
        name.get(..MAX_RELEASE_NAME - 13).unwrap_or(&name),
        &hash[..12]
    )
}

pub(crate) fn release_namespace(release: &Object) -> String {
    let target = release.0["spec"]["targetNamespace"]
        .as_str()
        .filter(|namespace| !namespace.is_empty());
    target.unwrap_or(release.namespace()).to_owned()
}

fn cache_key(helm: &Helm, request: &Request<'_>) -> Result<String> {
    let mut hash = Sha256::new();
    let mut add = |bytes: &[u8]| {
        hash.update(bytes.len().to_le_bytes());
        hash.update(bytes);
    };
    for text in [
        CACHE_FORMAT,
        &helm.version,
        request.release,
        request.namespace,
        request.kube_version,
    ] {
        add(text.as_bytes());
    }
    add(yaml::emit_json(request.values).as_bytes());
    add(format!(
        "{:?} {:?} {}",
        request.integers, request.api_versions, request.checks_schema
    )
    .as_bytes());
    for path in request.chart.files_below("") {
        add(path.as_bytes());
        add(&request.chart.bytes(path)?);
    }
    Ok(hex::encode(hash.finalize()))
}

/// The APIs that a cluster's CustomResourceDefinitions add.
struct ClusterApis {
    scopes: Scopes,
    /// Includes those from the settings.
    versions: Vec<String>,
}

impl ClusterApis {
    fn new(cluster: &Cluster, configured: &[String]) -> Self {
        let objects = || cluster.kustomizations.iter().flat_map(Applier::objects);
        let mut versions: BTreeSet<String> = configured.iter().cloned().collect();
        for object in
            objects().filter(|object| object.is("apiextensions.k8s.io", "CustomResourceDefinition"))
        {
            let spec = &object.0["spec"];
            let group = spec["group"].as_str().unwrap_or_default();
            let kind = spec["names"]["kind"].as_str().unwrap_or_default();
            for version in spec["versions"]
                .as_array()
                .into_iter()
                .flatten()
                .filter(|version| version["served"] == true)
            {
                let version = format!("{group}/{}", version["name"].as_str().unwrap_or_default());
                let both = [format!("{version}/{kind}"), version];
                versions.extend(both.into_iter().filter(|version| is_api_version(version)));
            }
        }
        ClusterApis {
            scopes: Scopes::from_definitions(objects()),
            versions: versions.into_iter().collect(),
        }
    }
}
