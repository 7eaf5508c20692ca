//! Whether a standby could serve without the secret store, the registry and the Git host.

use std::fmt;

use futures_util::future::try_join_all;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use k8s_openapi::api::apps::v1::DaemonSetStatus;
use serde::{Deserialize as _, Serialize};

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::built_in::Workload;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};

const SERVICES: Option<&str> = Some("inferadb");
const FLUX: Option<&str> = Some("flux-system");
const IMAGES: &str = "standby-images";

/// Returns the next step for any gap.
pub fn advice() -> String {
    format!("Follow {PAGES}/docs/runbooks/standby-not-ready.md.")
}

/// What a standby still needs to serve requests, apart from its database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Readiness {
    /// Empty if it is ready.
    pub gaps: Vec<Gap>,
}

/// Something that a standby is not known to have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Gap {
    /// The need that it belongs to.
    pub need: Need,
    /// Whether it is missing, or could not be checked.
    pub state: GapState,
    /// The details, for people.
    pub cause: String,
}

/// What the clients of the database need to start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Need {
    /// The Secrets from the store.
    Secrets,
    /// InferaDB's images, on the nodes.
    Images,
    /// Flux' copies of the repository and the release, and the controllers that apply them.
    Artifact,
    /// The Secrets and the manifests of the user's apps with the database.
    Apps,
}

/// What is known about a gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum GapState {
    /// The standby does not have it.
    Missing,
    /// It could not be checked.
    Unknown,
}

impl Readiness {
    /// Whether it has everything.
    pub fn is_ready(&self) -> bool {
        self.gaps.is_empty()
    }

    /// Fails with all gaps, unless only apps have some. It then returns them as a warning, because
    /// a typo in one app must not stop the recovery of the database and its other clients.
    pub fn check(&self, cluster: &str) -> Result<Option<String>> {
        let gaps: String = self.gaps.iter().map(|gap| format!("\n  - {gap}")).collect();
        if self.gaps.iter().any(|gap| gap.need != Need::Apps) {
            return Err(
                Error::new(format!("{cluster} is not ready to take over:{gaps}")).next(advice()),
            );
        }
        Ok((!self.is_ready()).then(|| format!("Apps may not start in {cluster}:{gaps}")))
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let need = match self.need {
            Need::Secrets => "its secrets",
            Need::Images => "its images",
            Need::Artifact => "Flux' artifact",
            Need::Apps => "its apps",
        };
        match self.state {
            GapState::Missing => f.write_str(&self.cause),
            GapState::Unknown => write!(f, "cannot check {need}: {}", self.cause),
        }
    }
}

/// Checks a cluster that has the role `standby`. It changes nothing.
pub async fn readiness(api: &Kubernetes, cluster: &Cluster) -> Readiness {
    let (secrets, images, artifact, apps) = tokio::join!(
        Box::pin(missing_secrets(api, cluster)),
        Box::pin(missing_images(api, cluster)),
        Box::pin(missing_artifact(api, cluster)),
        Box::pin(missing_for_apps(api, cluster))
    );
    let mut gaps = Vec::new();
    for (need, missing) in [
        (Need::Secrets, secrets),
        (Need::Images, images),
        (Need::Artifact, artifact),
        (Need::Apps, apps),
    ] {
        let (state, causes) = match missing {
            Ok(causes) => (GapState::Missing, causes),
            Err(error) => (GapState::Unknown, vec![error.problem().to_owned()]),
        };
        gaps.extend(causes.into_iter().map(|cause| Gap { need, state, cause }));
    }
    Readiness { gaps }
}

/// Returns the images of engine and control that a standby would start, for people.
pub(crate) async fn images(api: &Kubernetes) -> Option<String> {
    let holder = api.get(kinds::DAEMON_SET, SERVICES, IMAGES).await.ok()??;
    let volumes = Workload::of(kinds::DAEMON_SET, holder).ok()?.spec.volumes?;
    let references =
        (volumes.iter()).filter_map(|volume| volume.image.as_ref()?.reference.as_ref());
    let names: Vec<&str> = references.filter_map(|it| it.rsplit('/').next()).collect();
    (!names.is_empty()).then(|| names.join(", "))
}

/// Returns the services of the active region whose release in Git has not passed its canary. A
/// standby would start that release.
pub(crate) fn untested_releases(canaries: &[Object], cluster: &Cluster) -> Vec<String> {
    let is_untested = |canary: &&Object| {
        let mut clients = cluster.database_apps().map(Some).chain([SERVICES]);
        clients.any(|namespace| canary.namespace() == namespace)
            && canary.text("/status/lastAppliedSpec") != canary.text("/status/lastPromotedSpec")
    };
    let untested = canaries.iter().filter(is_untested);
    untested.map(|canary| canary.name().to_owned()).collect()
}

/// Looks at the Secrets themselves. Their ExternalSecrets are not ready while the store is down,
/// which must not stop a failover.
async fn missing_secrets(api: &Kubernetes, cluster: &Cluster) -> Result<Vec<String>> {
    let mut causes = Vec::new();
    if !cluster.has_inferadb() {
        return Ok(causes);
    }
    let sources = api.list(kinds::EXTERNAL_SECRET, SERVICES).await?;
    for service in ["engine", "control"] {
        let of_service = sources
            .iter()
            .filter(|source| source.label("app.kubernetes.io/component") == Some(service));
        let results = try_join_all(of_service.map(|source| missing_secret(api, source))).await?;
        if results.is_empty() {
            causes.push(format!("it has no ExternalSecret for {service}"));
        }
        causes.extend(results.into_iter().flatten());
    }
    Ok(causes)
}

async fn missing_secret(api: &Kubernetes, source: &Object) -> Result<Option<String>> {
    let name = source.text("/spec/target/name").unwrap_or(source.name());
    let Some(secret) = api.get(kinds::SECRET, source.namespace(), name).await? else {
        return Ok(Some(format!("the Secret `{name}` does not exist")));
    };
    let keys: Vec<&str> = match source.0["spec"]["target"]["template"]["data"].as_object() {
        Some(template) => template.keys().map(String::as_str).collect(),
        None => source
            .items("/spec/data")
            .iter()
            .filter_map(|entry| entry["secretKey"].as_str())
            .collect(),
    };
    let missing = keys.iter().find(|key| secret.secret_value(key).is_none());
    Ok(missing.map(|key| format!("the Secret `{name}` has no key `{key}`")))
}

async fn missing_images(api: &Kubernetes, cluster: &Cluster) -> Result<Vec<String>> {
    if !cluster.has_inferadb() {
        return Ok(Vec::new());
    }
    let Some(holder) = api.get(kinds::DAEMON_SET, SERVICES, IMAGES).await? else {
        return Ok(vec![format!("the DaemonSet `{IMAGES}` does not exist")]);
    };
    let status = DaemonSetStatus::deserialize(&holder.0["status"])
        .ok()
        .filter(|_| holder.is_observed())
        .ok_or_else(|| Error::new(format!("the DaemonSet `{IMAGES}` has no current status")))?;
    // A ready pod of the previous release has other images. The API omits a count of zero.
    let ready = status
        .number_ready
        .min(status.updated_number_scheduled.unwrap_or(0));
    let nodes = status.desired_number_scheduled;
    Ok(if nodes > 0 && ready >= nodes {
        Vec::new()
    } else {
        vec![format!(
            "{ready} of {nodes} nodes have the images of engine and control"
        )]
    })
}

/// Ignores the condition `Ready` of the source: Flux applies its artifact while the Git host is
/// down.
async fn missing_artifact(api: &Kubernetes, cluster: &Cluster) -> Result<Vec<String>> {
    let mut causes = Vec::new();
    let source = api.get(kinds::GIT_REPOSITORY, FLUX, "flux-system").await?;
    if source.is_none_or(|source| source.text("/status/artifact/digest").is_none()) {
        causes.push("Flux has no artifact of the repository".to_owned());
    }
    for kind in [kinds::GIT_REPOSITORY, kinds::OCI_REPOSITORY] {
        let release = api.get(kind, FLUX, "release").await?;
        if release.is_some_and(|source| source.text("/status/artifact/digest").is_none()) {
            causes.push("Flux has no artifact of the release".to_owned());
        }
    }
    for name in ["source-controller", "kustomize-controller"] {
        let controller = api.get(kinds::DEPLOYMENT, FLUX, name).await?;
        let controller = controller.map(|object| Workload::of(kinds::DEPLOYMENT, object));
        if (controller.transpose()?).is_none_or(|controller| controller.status.ready == 0) {
            causes.push(format!("no pod of {name} is ready"));
        }
    }
    for name in cluster.layers_with_role() {
        causes.extend(obstacle_of_layer(api, name).await?);
    }
    Ok(causes)
}

async fn missing_for_apps(api: &Kubernetes, cluster: &Cluster) -> Result<Vec<String>> {
    let mut causes = Vec::new();
    for app in cluster.database_apps() {
        let sources = api.list(kinds::EXTERNAL_SECRET, Some(app)).await?;
        let results =
            try_join_all(sources.iter().map(|source| missing_secret(api, source))).await?;
        let of_app = results.into_iter().flatten();
        causes.extend(of_app.map(|cause| format!("in the app {app}, {cause}")));
        causes.extend(obstacle_of_layer(api, &format!("app-{app}")).await?);
    }
    Ok(causes)
}

/// Returns why a Kustomization could not apply another role.
async fn obstacle_of_layer(api: &Kubernetes, name: &str) -> Result<Option<String>> {
    let problem = match api.get(kinds::KUSTOMIZATION, FLUX, name).await? {
        None => "does not exist",
        Some(it) if it.is("/spec/suspend") => "is suspended",
        Some(it) => match it.condition("Ready").map(|ready| ready.reason) {
            Some("ArtifactFailed") => "cannot download the artifact",
            Some("BuildFailed") => "cannot build the artifact",
            _ => return Ok(None),
        },
    };
    Ok(Some(format!("the Kustomization `{name}` {problem}")))
}
