//! Settings of the connection to a Docker engine. They have the names of the `kreuzwerker/docker`
//! provider.

use std::path::PathBuf;

use super::images;

/// How to connect to a Docker engine. The default uses the environment and the current context of
/// the Docker CLI.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DockerSettings {
    /// `unix:///var/run/docker.sock` or `tcp://host:2376`. Defaults to the host of `context`, then
    /// `DOCKER_HOST`, then the current context.
    pub host: Option<String>,
    /// Folder with `ca.pem`, `cert.pem` and `key.pem` for TLS. Defaults to `DOCKER_CERT_PATH` if
    /// `DOCKER_TLS_VERIFY` is set.
    pub cert_path: Option<PathBuf>,
    /// Context of the Docker CLI. Defaults to `DOCKER_CONTEXT`.
    pub context: Option<String>,
    /// Image of the load balancers. Defaults to the official HAProxy image.
    pub load_balancer_image: Option<String>,
    /// Image of backup stores. Defaults to the official Versity S3 Gateway image.
    pub backup_image: Option<String>,
    /// Hosts of the registries for which each region runs a pull-through cache.
    pub cached_registries: Vec<String>,
    /// Image of the caches. Defaults to the official registry image.
    pub cache_image: Option<String>,
    /// CAs that the caches trust besides the public ones, in PEM format.
    pub cache_ca_certificates: Option<String>,
}

impl DockerSettings {
    /// Returns the image of load balancers.
    pub fn load_balancer_image(&self) -> &str {
        self.load_balancer_image
            .as_deref()
            .unwrap_or(images::LOAD_BALANCER)
    }

    /// Returns the image of backup stores.
    pub fn backup_image(&self) -> &str {
        self.backup_image.as_deref().unwrap_or(images::BACKUP)
    }

    /// Returns the image of caches.
    pub fn cache_image(&self) -> &str {
        self.cache_image.as_deref().unwrap_or(images::REGISTRY)
    }
}
