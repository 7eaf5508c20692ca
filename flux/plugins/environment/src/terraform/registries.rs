//! From where a region's nodes pull images: the cache on Docker, then the user's mirror, and last
//! the registry itself.

use std::collections::{BTreeMap, BTreeSet};

use clouds::docker::images::{self, CACHE_PORT, cache_name};
use clouds::{ProviderType, Scope};
use serde_json::{Value as Json, json};

use crate::environment::Environment;
use crate::settings::{Region, Settings};

/// The registries of Talos and of the smallest platform, each with the host that serves it.
const CACHED: [(&str, &str); 4] = [
    ("docker.io", "registry-1.docker.io"),
    ("ghcr.io", "ghcr.io"),
    ("quay.io", "quay.io"),
    ("registry.k8s.io", "registry.k8s.io"),
];

/// Returns `registry_mirrors` of the module `talos-patches`.
pub(super) fn mirror_urls(environment: &Environment, region: &Region) -> Json {
    let settings = environment.settings();
    let scope = Scope {
        environment: environment.name().to_owned(),
        region: region.name.clone(),
    };
    let mut urls: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (registry, (host, path)) in cached(settings, region) {
        let url = format!("http://{}:{CACHE_PORT}/v2{path}", cache_name(&scope, host));
        urls.entry(registry).or_default().push(url);
    }
    for (registry, mirror) in &settings.registry_mirrors {
        let (host, path) = host_and_path(mirror);
        let url = format!("https://{host}/v2{path}");
        urls.entry(registry).or_default().push(url);
    }
    json!((!urls.is_empty()).then_some(urls))
}

/// Returns the provider's block `docker`.
pub(super) fn docker_settings(settings: &Settings, region: &Region) -> Json {
    let hosts: BTreeSet<&str> = cached(settings, region).map(|(_, it)| it.0).collect();
    let load_balancer = region.load_balancer_image.clone();
    json!({
        "load_balancer_image": load_balancer.or_else(|| settings.mirrored(images::LOAD_BALANCER)),
        "cached_registries": (!hosts.is_empty()).then_some(hosts),
        "cache_image": settings.mirrored(images::REGISTRY),
        "cache_ca_certificates": settings.ca_certificates,
    })
}

/// Returns the image of nodes on Docker, unless the provider's default fits.
pub(super) fn talos_image(environment: &Environment, region: &Region) -> Option<String> {
    let official = format!("{}:{}", images::TALOS, environment.talos_version(region));
    let mirrored = || environment.settings().mirrored(&official);
    region.options.image.clone().or_else(mirrored)
}

/// Returns each cached registry with the host and the path that its cache reads.
fn cached<'s>(
    settings: &'s Settings,
    region: &Region,
) -> impl Iterator<Item = (&'static str, (&'s str, &'s str))> {
    let has_cache = region.cloud == ProviderType::Docker && region.image_cache;
    let registries = CACHED.into_iter().filter(move |_| has_cache);
    registries.map(|(registry, host)| {
        let mirror = settings.registry_mirrors.get(registry);
        (registry, host_and_path(mirror.map_or(host, String::as_str)))
    })
}

fn host_and_path(mirror: &str) -> (&str, &str) {
    mirror.split_at(mirror.find('/').unwrap_or(mirror.len()))
}
