//! Validates `cluster` in the main document.

use std::collections::HashSet;

use crate::value::{ConfigValue, Map};

use super::names::is_domain;
use super::{Validator, endpoint, list, non_empty, strings, subnet};

/// The resources for which requests and limits can be set.
const RESOURCES: [&str; 2] = ["cpu", "memory"];

impl Validator<'_> {
    pub(super) fn cluster(&mut self) {
        let documents = self.documents;
        if documents.cluster(&[]).is_none() {
            self.add("cluster", "the config has no `cluster` section");
            return;
        }
        // Since v1.14, Talos needs the endpoint here only beside these fields. Patches cannot
        // remove it anyway.
        let lacks = |field| documents.cluster(&[field]).is_none();
        let is_optional = documents.get("KubeClusterConfig").is_some()
            || (self.minor >= 14 && lacks("controlPlane") && lacks("serviceAccount"));
        match non_empty(documents.cluster(&["controlPlane", "endpoint"])) {
            Some(url) => self.check("cluster.controlPlane.endpoint", endpoint(url)),
            None if is_optional => {}
            None => self.add(
                "cluster.controlPlane.endpoint",
                "the endpoint of the Kubernetes API is not set",
            ),
        }
        if let Some(domain) = non_empty(documents.cluster(&["network", "dnsDomain"]))
            && !is_domain(domain)
        {
            self.add(
                "cluster.network.dnsDomain",
                format!("`{domain}` is not a valid domain name"),
            );
        }
        self.external_cloud_provider();
        self.control_plane_only_fields();
        self.cni();
        self.discovery();
        self.etcd();
        let mut names = HashSet::new();
        for (index, manifest) in list(documents.cluster(&["inlineManifests"]))
            .iter()
            .enumerate()
        {
            let path = format!("cluster.inlineManifests[{index}].name");
            let name = manifest.text_at(&["name"]).unwrap_or_default();
            if name.trim().is_empty() {
                self.add(path, "the inline manifest has no name");
            } else if !names.insert(name) {
                self.add(path, format!("the inline manifest `{name}` exists twice"));
            }
        }
        for component in ["apiServer", "controllerManager", "scheduler"] {
            for kind in ["requests", "limits"] {
                let resources = documents
                    .cluster(&[component, "resources", kind])
                    .and_then(ConfigValue::as_map);
                for (key, _) in resources.into_iter().flat_map(Map::iter) {
                    if !RESOURCES.contains(&key) {
                        let path = format!("cluster.{component}.resources.{kind}.{key}");
                        self.add(path, "only `cpu` and `memory` can be set");
                    }
                }
            }
        }
    }

    fn external_cloud_provider(&mut self) {
        let documents = self.documents;
        let manifests = documents.cluster(&["externalCloudProvider", "manifests"]);
        let enabled = documents
            .cluster(&["externalCloudProvider", "enabled"])
            .and_then(ConfigValue::as_bool)
            == Some(true);
        if !enabled && !list(manifests).is_empty() {
            self.add(
                "cluster.externalCloudProvider",
                "`manifests` requires `enabled: true`",
            );
        }
        self.urls(manifests, "cluster.externalCloudProvider.manifests");
    }

    fn control_plane_only_fields(&mut self) {
        let control_plane = self.is_control_plane();
        if !control_plane && non_empty(self.documents.cluster(&["ca", "key"])).is_some() {
            self.add(
                "cluster.ca.key",
                "a worker must not have the key of the Kubernetes CA",
            );
        }
        if !control_plane && self.documents.cluster(&["etcd"]).is_some() {
            self.add("cluster.etcd", "only control-plane nodes run etcd");
        }
    }

    fn urls(&mut self, urls: Option<&ConfigValue>, path: &str) {
        for url in strings(urls) {
            self.check(path, endpoint(url));
        }
    }

    fn cni(&mut self) {
        if !self.is_control_plane() {
            return;
        }
        let documents = self.documents;
        let path = ["network", "cni"];
        let Some(cni) = documents.cluster(&path) else {
            return;
        };
        let urls = cni.at(&["urls"]);
        match cni.text_at(&["name"]).unwrap_or_default() {
            "" | "flannel" | "none" if !list(urls).is_empty() => {
                self.add("cluster.network.cni.urls", "`urls` requires `name: custom`");
            }
            "" | "flannel" | "none" => {}
            "custom" => self.urls(urls, "cluster.network.cni.urls"),
            other => {
                let message = format!("`{other}` is not one of `flannel`, `custom`, `none`");
                self.add("cluster.network.cni.name", message);
            }
        }
    }

    fn discovery(&mut self) {
        let documents = self.documents;
        let is_set_to = |path: &[&str], value| {
            documents.cluster(path).and_then(ConfigValue::as_bool) == Some(value)
        };
        if !is_set_to(&["discovery", "enabled"], true)
            || is_set_to(&["discovery", "registries", "service", "disabled"], true)
        {
            return;
        }
        let service = "cluster.discovery.registries.service.endpoint";
        if let Some(url) =
            non_empty(documents.cluster(&["discovery", "registries", "service", "endpoint"]))
        {
            let path = url
                .split_once("://")
                .and_then(|(_, rest)| rest.split_once('/'))
                .map_or("", |(_, path)| path);
            if !path.split(['?', '#']).next().unwrap_or_default().is_empty() {
                self.add(
                    service,
                    "the URL of the discovery service must not have a path",
                );
            }
            if !url.contains(':') && !url.starts_with('/') {
                self.add(service, "the URL of the discovery service has no scheme");
            }
        }
        let identity = documents.get("DiscoveryIdentityConfig").is_some();
        for key in ["id", "secret"] {
            if !identity && non_empty(documents.cluster(&[key])).is_none() {
                self.add(
                    format!("cluster.{key}"),
                    "the discovery service requires `cluster.id` and `cluster.secret`",
                );
            }
        }
    }

    fn etcd(&mut self) {
        let documents = self.documents;
        let Some(etcd) = documents
            .cluster(&["etcd"])
            .filter(|_| self.is_control_plane())
        else {
            return;
        };
        if etcd.at(&["ca"]).is_none() {
            self.add("cluster.etcd.ca", "the CA of etcd is not set");
        }
        for key in ["advertisedSubnets", "listenSubnets"] {
            for text in strings(etcd.at(&[key])) {
                self.check(format!("cluster.etcd.{key}"), subnet(text));
            }
        }
        if non_empty(etcd.at(&["subnet"])).is_some()
            && !list(etcd.at(&["advertisedSubnets"])).is_empty()
        {
            self.add(
                "cluster.etcd.subnet",
                "`subnet` and `advertisedSubnets` cannot be combined",
            );
        }
    }
}
