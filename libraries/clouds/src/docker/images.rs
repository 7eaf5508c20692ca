//! The images that the engine runs, and the caches through which nodes pull theirs.

use crate::Scope;

/// Repository of the nodes' images. Its tags are the versions of Talos.
pub const TALOS: &str = "ghcr.io/siderolabs/talos";
/// Image of the load balancers. HAProxy 3.2 has long-term support until 2030.
pub const LOAD_BALANCER: &str = "docker.io/library/haproxy:3.2-alpine";
/// Image of the backup stores.
pub const BACKUP: &str = "docker.io/versity/versitygw:v1.8.0";
/// Image of the caches.
pub const REGISTRY: &str = "docker.io/library/registry:3.1.2";

/// The volume that all caches of an engine share. No destroy deletes it.
pub const CACHE_VOLUME: &str = "inferadb-image-cache";
/// The port on which a cache serves HTTP.
pub const CACHE_PORT: u16 = 5000;

/// Returns the name of the container that caches a registry, which Docker resolves in the region's
/// network. While the container is stopped, Docker asks the internet, where `.internal` is reserved.
pub fn cache_name(scope: &Scope, registry: &str) -> String {
    let Scope {
        environment,
        region,
    } = scope;
    format!("inferadb.{environment}.{region}_cache.{registry}.internal")
}
