//! Renders the Helm releases of a fleet. Identical releases are rendered once.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use inferadb_go_compat::yaml;
use inferadb_terminal::progress::Progress;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::chart_source;
use super::chart_templates::Questions;
use super::charts::Charts;
use super::lookups;
use super::names;
use super::objects::{self, ReleaseObjects};
use super::release_id::{release_name, release_namespace};
use super::served_apis;
use super::storage;
use super::template::{Helm, Request};
use super::values::{ComposedValues, SecretValues, compose_values, schema_validation};
use crate::builder::{Applier, Built, Cluster, Input};
use crate::error::{Error, Result};
use crate::kubernetes::object::Object;
use crate::kubernetes::scopes::Scopes;
use crate::render::sources::Artifacts;
use crate::repository::tree::Tree;
use crate::runtime::cache::Cache;
use crate::runtime::parallel::parallel_map;

/// Part of each cache key. Change it when the same input renders differently.
const CACHE_FORMAT: &str = "helm 5";

/// How often a release is rendered again because other releases add APIs that its chart asks for.
const MAX_REPETITIONS: usize = 3;

/// How to render releases.
pub(crate) struct Settings {
    /// The helm program, or why there is none.
    pub(crate) helm: std::result::Result<Helm, String>,
    pub(crate) charts: Charts,
    /// The option that overrides the Kubernetes version of all clusters.
    pub(crate) kube_version: Option<String>,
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

/// A job with its position among all, and its chart.
type ReadyJob = (usize, Job, Arc<Tree>);

impl ReleaseRenderer {
    pub(crate) fn new(settings: Settings) -> Self {
        ReleaseRenderer {
            settings,
            outputs: Mutex::default(),
        }
    }

    pub(crate) fn kube_version(&self) -> Option<&str> {
        self.settings.kube_version.as_deref()
    }

    /// Renders the releases of built clusters, and adds the results to `Cluster::releases`.
    /// `kubernetes` returns the version of a cluster.
    pub(crate) fn render(
        &self,
        clusters: &mut [Cluster],
        input: &Input<'_>,
        kubernetes: impl Fn(&Cluster) -> String,
    ) {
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
        let outcomes = self.render_all(clusters, &ready, input, kubernetes);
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

    /// Renders each release, and then again those that ask for APIs from other releases.
    fn render_all(
        &self,
        clusters: &[Cluster],
        jobs: &[ReadyJob],
        input: &Input<'_>,
        kubernetes: impl Fn(&Cluster) -> String,
    ) -> Vec<Result<Built>> {
        if jobs.is_empty() {
            return Vec::new();
        }
        let apis_of =
            |cluster| ClusterApis::new(cluster, kubernetes(cluster), &self.settings.api_versions);
        let apis: Vec<ClusterApis> = clusters.iter().map(apis_of).collect();
        let questions = parallel_map(jobs, |(_, _, chart)| Questions::of(chart));
        let progress = Progress::new("releases");
        let render = |indices: &[usize], added: &[BTreeSet<String>]| {
            progress.add_total(indices.len());
            parallel_map(indices, |index| {
                let (_, job, chart) = &jobs[*index];
                let apis = (&apis[job.cluster], &added[*index]);
                let outcome = self.render_release(&clusters[job.cluster], apis, job, chart, input);
                progress.increment();
                outcome.map(|rendered| rendered.into_built(&questions[*index]))
            })
        };
        let mut added = vec![BTreeSet::new(); jobs.len()];
        let mut outcomes = render(&(0..jobs.len()).collect::<Vec<_>>(), &added);
        for _ in 0..MAX_REPETITIONS {
            let mut stale = Vec::new();
            for (index, (_, job, _)) in jobs.iter().enumerate() {
                let mut asked = added_by_releases(jobs, &outcomes, index);
                asked.retain(|api| {
                    questions[index].include(api) && !apis[job.cluster].versions.contains(api)
                });
                if !asked.is_subset(&added[index]) {
                    added[index].append(&mut asked);
                    stale.push(index);
                }
            }
            if stale.is_empty() {
                break;
            }
            for (index, outcome) in stale.iter().zip(render(&stale, &added)) {
                outcomes[*index] = outcome;
            }
        }
        outcomes
    }

    /// `added` are the APIs from other releases.
    fn render_release(
        &self,
        cluster: &Cluster,
        (apis, added): (&ClusterApis, &BTreeSet<String>),
        job: &Job,
        chart: &Tree,
        input: &Input<'_>,
    ) -> Result<Rendered> {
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
        let api_versions: Vec<String> = apis.versions.union(added).cloned().collect();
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
                kube_version: &apis.kubernetes,
                api_versions: &api_versions,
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
        let checks_schema = schema_validation(spec) == [true, true];
        if !is_secret {
            return render(&values, &values.integers, release, checks_schema).map(Rendered::plain);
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
            return rendered.map(Rendered::plain);
        }
        let decoys =
            decoy_values.and_then(|values| render(&values, &values.integers, &decoy, false));
        match rendered {
            Ok(rendered) => Ok(match decoys {
                Ok(decoys) => Rendered::with_decoys(rendered, |object| {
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
                Err(_) => Rendered::with_decoys(rendered, |_| Some(Value::Null)),
            }),
            // Helm's message may quote secret values, so report the error of the run with decoys.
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
            let chart = &served_apis::hide_defaults(request.chart, request.api_versions.len());
            let output =
                helm.template(&Request { chart, ..*request })
                    .map_err(|error| match error {
                        Error::Helm(message) => message,
                        other => other.to_string(),
                    })?;
            storage::check_size(request, &output)?;
            cache.put(&key, &output);
            Ok(output.into())
        });
        output
            .clone()
            .map_err(|message| lookups::explain(message, request.chart))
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

/// The objects of a release, each with its decoy.
struct Rendered {
    release: ReleaseObjects,
    decoys: Vec<Option<Value>>,
}

impl Rendered {
    fn plain(release: ReleaseObjects) -> Self {
        Self::with_decoys(release, |_| None)
    }

    fn with_decoys(release: ReleaseObjects, decoy: impl Fn(&Object) -> Option<Value>) -> Self {
        let decoys = release.objects.iter().map(decoy).collect();
        Self { release, decoys }
    }

    fn into_built(self, questions: &Questions) -> Built {
        Built {
            objects: self.release.objects,
            decoys: self.decoys,
            used_variables: BTreeSet::new(),
            kept: self.release.kept,
            gaps: Vec::new(),
            uses_lookup: questions.uses_lookup,
        }
    }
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

/// What a cluster serves without its Helm releases.
struct ClusterApis {
    kubernetes: String,
    scopes: Scopes,
    /// Includes those from the settings.
    versions: BTreeSet<String>,
}

impl ClusterApis {
    fn new(cluster: &Cluster, kubernetes: String, configured: &[String]) -> Self {
        let objects = || cluster.kustomizations.iter().flat_map(Applier::objects);
        let minor = kubernetes
            .split(['.', '-', '+'])
            .nth(1)
            .and_then(|minor| minor.parse().ok());
        let mut versions = served_apis::of_new_cluster(minor.unwrap_or(u32::MAX));
        versions.extend(served_apis::added_by(objects()));
        versions.extend(configured.iter().cloned());
        ClusterApis {
            kubernetes,
            scopes: Scopes::from_definitions(objects()),
            versions,
        }
    }
}

/// Returns the APIs that releases have added to the cluster when the one at `index` is installed.
/// Helm installs the `crds` folder of a chart before it renders the templates.
fn added_by_releases(
    jobs: &[ReadyJob],
    outcomes: &[Result<Built>],
    index: usize,
) -> BTreeSet<String> {
    let mut apis = BTreeSet::new();
    for (other, ((_, job, _), outcome)) in jobs.iter().zip(outcomes).enumerate() {
        if let Ok(built) = outcome
            && job.cluster == jobs[index].1.cluster
        {
            let is_installed =
                |object: &&Object| other != index || built.kept.contains(&object.id());
            apis.extend(served_apis::added_by(
                built.objects.iter().filter(is_installed),
            ));
        }
    }
    apis
}
