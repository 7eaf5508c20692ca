//! Pull-through caches for the images of a region's nodes: CNCF Distribution in proxy mode, which
//! needs one container for each registry. Their volume has no labels, so no destroy deletes it.

use std::time::Duration;

use bollard::models::{ContainerCreateBody, HostConfig, Mount, MountType, RestartPolicyNameEnum};
use clouds::docker::images::{CACHE_VOLUME, cache_name};
use clouds::poll::Poll;
use clouds::tags::Tags;
use clouds::{Error, Result, Scope};
use futures_util::future::join_all;

use crate::archive::{self, Entry};
use crate::client::Docker;
use crate::containers::{self, ContainerSpec, Files};
use crate::inventory::{Container, FRESH, Network, State};
use crate::labels::{self, IMAGE_CACHE};
use crate::{images, naming};

const DATA_FOLDER: &str = "/var/lib/registry";
/// Go trusts all files in this folder.
const CA_FOLDER: &str = "/etc/ssl/certs";
const CA_FILE: &str = "private.pem";
/// A cache gives its registry 30 seconds to accept a connection.
const START_TIMEOUT: Duration = Duration::from_secs(50);

/// Starts the configured caches, and deletes all others.
pub(super) async fn ensure(docker: &Docker, scope: &Scope, network: &Network) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    for container in caches(scope, &containers) {
        if !is_configured(docker, scope, container) {
            containers::remove(docker, &container.id).await?;
        }
    }
    let registries = docker.settings().cached_registries.iter();
    let started = registries.map(|registry| start(docker, scope, network, registry));
    join_all(started).await.into_iter().collect()
}

/// Deletes the region's caches, but not their images.
pub(super) async fn delete(docker: &Docker, scope: &Scope) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    for container in caches(scope, &containers) {
        containers::remove(docker, &container.id).await?;
    }
    Ok(())
}

/// Describes how the caches differ from the settings.
pub(super) fn drift(docker: &Docker, scope: &Scope, containers: &[Container]) -> Vec<String> {
    let outdated = caches(scope, containers).filter(|it| !is_configured(docker, scope, it));
    let mut drift: Vec<String> = outdated
        .map(|it| format!("the image cache `{}` has other settings", it.name))
        .collect();
    for registry in &docker.settings().cached_registries {
        let name = cache_name(scope, registry);
        if !caches(scope, containers).any(|it| it.name == name && is_started(it)) {
            drift.push(format!("the image cache for `{registry}` is not running"));
        }
    }
    drift
}

fn caches<'c>(scope: &Scope, all: &'c [Container]) -> impl Iterator<Item = &'c Container> {
    all.iter()
        .filter(|it| it.labels.contains_key(IMAGE_CACHE) && labels::belongs(&it.labels, scope))
}

/// A cache restarts while the host is offline, and returns by itself.
fn is_started(container: &Container) -> bool {
    matches!(container.state, State::Running | State::Restarting)
}

fn is_configured(docker: &Docker, scope: &Scope, container: &Container) -> bool {
    let mut registries = docker.settings().cached_registries.iter();
    registries.any(|registry| cache_name(scope, registry) == container.name)
        && container.labels.get(IMAGE_CACHE) == Some(&settings_digest(docker))
}

fn settings_digest(docker: &Docker) -> String {
    let settings = docker.settings();
    let certificates = settings.cache_ca_certificates.as_deref().unwrap_or("");
    naming::digest(&format!("{} {certificates}", settings.cache_image()), 16)
}

/// Starts a cache, and waits until it has reached its registry. Nodes would report only that the
/// cache refuses connections, and not why.
async fn start(docker: &Docker, scope: &Scope, network: &Network, registry: &str) -> Result<()> {
    let spec = container_spec(docker, scope, network, registry);
    let existing = containers::find(docker, &spec.name).await?;
    if existing.as_ref().is_some_and(is_started) {
        return Ok(());
    }
    images::pull_once(docker, docker.settings().cache_image()).await?;
    // Its log must not have the lines of an earlier start.
    if let Some(stopped) = existing.filter(|it| labels::belongs(&it.labels, scope)) {
        containers::remove(docker, &stopped.id).await?;
    }
    let mut result = containers::ensure(docker, &spec).await.map(drop);
    let Some(container) = containers::find(docker, &spec.name).await? else {
        return result;
    };
    let mut poll = Poll::new(START_TIMEOUT, Duration::from_secs(1));
    loop {
        let log = containers::last_log_lines(docker, &container.id).await;
        if let Some(cause) = log.lines().find_map(|line| line.strip_prefix("panic: ")) {
            result = Err(unreachable(&spec.object, cause));
        } else if result.is_ok() && log.contains("listening on") {
            return Ok(());
        } else if result.is_ok() {
            result = poll.pause_or_timeout(&spec.object, "listening").await;
        }
        if result.is_err() {
            // Otherwise, the next apply would take it for a cache whose host is offline.
            if container.labels.contains_key(IMAGE_CACHE) {
                containers::remove(docker, &container.id).await?;
            }
            return result;
        }
    }
}

fn unreachable(object: &str, cause: &str) -> Error {
    let next = if cause.contains("x509:") {
        "Add the registry's CA to `ca_certificates` in the environment's file, or to \
         `cache_ca_certificates` in the provider's block `docker`"
    } else if cause.contains("lookup ") {
        "Containers cannot resolve the name. Set `dns` in Docker's `daemon.json` to a DNS server \
         that they can reach, and restart Docker"
    } else {
        "Allow containers to reach the registry, or set `registry_mirrors` in the environment's file"
    };
    Error::Failed {
        operation: "docker:ContainerStart",
        object: object.to_owned(),
        message: format!("nodes could not pull images: {cause}. {next}"),
    }
}

fn container_spec(
    docker: &Docker,
    scope: &Scope,
    network: &Network,
    registry: &str,
) -> ContainerSpec {
    let settings = docker.settings();
    let mut labels = labels::common(scope, &Tags::new());
    labels.insert(IMAGE_CACHE.to_owned(), settings_digest(docker));
    let certificates = settings.cache_ca_certificates.as_ref();
    ContainerSpec {
        object: format!("the cache of `{registry}`"),
        name: cache_name(scope, registry),
        scope: scope.clone(),
        network: network.clone(),
        ports: Vec::new(),
        binding: None,
        labels,
        body: ContainerCreateBody {
            image: Some(settings.cache_image().to_owned()),
            env: Some(vec![
                format!("REGISTRY_PROXY_REMOTEURL=https://{registry}"),
                // By default, an image expires a week after its download, even if it is in use.
                "REGISTRY_PROXY_TTL=0".to_owned(),
                format!("REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY={DATA_FOLDER}/{registry}"),
                "REGISTRY_LOG_LEVEL=info".to_owned(),
                // Keeps the cause of a crash among the last lines of the log.
                "GOTRACEBACK=none".to_owned(),
                "OTEL_TRACES_EXPORTER=none".to_owned(),
            ]),
            ..ContainerCreateBody::default()
        },
        host: HostConfig {
            mounts: Some(vec![Mount {
                typ: Some(MountType::VOLUME),
                source: Some(CACHE_VOLUME.to_owned()),
                target: Some(DATA_FOLDER.to_owned()),
                ..Mount::default()
            }]),
            ..HostConfig::default()
        },
        restart: RestartPolicyNameEnum::UNLESS_STOPPED,
        files: certificates.map(|pem| Files {
            marker: format!("{CA_FOLDER}/{CA_FILE}"),
            folder: CA_FOLDER.to_owned(),
            archive: archive::pack(&[Entry::File(CA_FILE, pem.as_bytes())]),
        }),
    }
}
