//! The `docker` block of the provider configuration.

use std::path::PathBuf;

use clouds::docker::DockerSettings;
use tf_provider::{Model, Value};

use super::{optional, strings};

/// Settings for Docker.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Docker {
    /// Address of the Docker engine, such as `unix:///var/run/docker.sock` or `tcp://HOST:2376`.
    /// Defaults to the address in `context`, then to `DOCKER_HOST`, then to the Docker CLI's
    /// current context.
    #[attr(optional, validate = engine_address)]
    pub(crate) host: Value<String>,
    /// Directory with `ca.pem`, `cert.pem` and `key.pem` for an engine with TLS. Defaults to
    /// `DOCKER_CERT_PATH` if `DOCKER_TLS_VERIFY` is set.
    #[attr(optional)]
    pub(crate) cert_path: Value<String>,
    /// Docker CLI context with the engine's address. Used if `host` is not set.
    #[attr(optional)]
    pub(crate) context: Value<String>,
    /// Image for load balancers. Defaults to the official HAProxy image.
    #[attr(optional)]
    pub(crate) load_balancer_image: Value<String>,
    /// Image for backup stores. Defaults to the official Versity S3 Gateway image.
    #[attr(optional)]
    pub(crate) backup_image: Value<String>,
    /// Hosts of registries, such as `ghcr.io`, for which each region runs a pull-through cache.
    /// Nodes can use `http://inferadb.ENVIRONMENT.REGION_cache.HOST.internal:5000` as a mirror. The
    /// images stay in the volume `inferadb-image-cache` after a destroy. Defaults to none.
    #[attr(optional, validate = registry_hosts)]
    pub(crate) cached_registries: Value<Vec<Value<String>>>,
    /// Image for the caches. Defaults to the official registry image.
    #[attr(optional)]
    pub(crate) cache_image: Value<String>,
    /// CAs that the caches trust besides the public ones, in PEM format.
    #[attr(optional)]
    pub(crate) cache_ca_certificates: Value<String>,
}

fn registry_hosts(hosts: &[Value<String>]) -> Result<(), String> {
    let mut known = hosts.iter().filter_map(Value::known);
    known.try_for_each(|host| registry_host(host))
}

fn registry_host(text: &str) -> Result<(), String> {
    let is_allowed = |c: char| matches!(c, 'a'..='z' | '0'..='9' | '.' | '-');
    if text == "docker.io" {
        Err("`docker.io` serves no images. Use `registry-1.docker.io`.".to_owned())
    } else if text.starts_with(|c: char| c.is_ascii_alphanumeric()) && text.chars().all(is_allowed)
    {
        Ok(())
    } else {
        Err(format!(
            "`{text}` is not a host name. Remove the scheme, the port and the path."
        ))
    }
}

fn engine_address(text: &str) -> Result<(), String> {
    if text.starts_with("unix:///") || text.starts_with("tcp://") {
        Ok(())
    } else {
        Err(format!(
            "`{text}` is not supported. Use an address such as `unix:///var/run/docker.sock` or \
             `tcp://HOST:2376`."
        ))
    }
}

/// Converts the block. Returns `None` if a value is unknown.
pub(super) fn settings(block: &Value<Docker>) -> Option<DockerSettings> {
    let Some(block) = optional(block)? else {
        return Some(DockerSettings::default());
    };
    Some(DockerSettings {
        host: optional(&block.host)?,
        cert_path: optional(&block.cert_path)?.map(PathBuf::from),
        context: optional(&block.context)?,
        load_balancer_image: optional(&block.load_balancer_image)?,
        backup_image: optional(&block.backup_image)?,
        cached_registries: strings(&block.cached_registries)?,
        cache_image: optional(&block.cache_image)?,
        cache_ca_certificates: optional(&block.cache_ca_certificates)?,
    })
}
