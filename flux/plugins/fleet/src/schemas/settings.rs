//! The section `schemas` of `.flux-inferadb.yaml`: versions and sources that the manifests do not
//! name.

use std::collections::BTreeMap;

use inferadb_go_compat::yaml::{Kind, Node};

use crate::cli::KUBERNETES_VERSION;
use crate::error::{Error, Result};
use crate::helm::is_version;
use crate::repository::settings_file::{self, invalid};
use crate::repository::tree::Tree;

/// Stands for all other clusters in `kubernetes`.
const DEFAULT: &str = "default";
/// Stands for the version of `version-from` in a URL.
pub(super) const VERSION: &str = "{version}";

#[derive(Default)]
pub(crate) struct Settings {
    /// Versions by cluster.
    kubernetes: BTreeMap<String, String>,
    pub(super) crds: Vec<CrdSource>,
}

/// Files with CustomResourceDefinitions that no chart contains.
pub(super) struct CrdSource {
    pub(super) urls: Vec<String>,
    /// A Flux source or HelmRelease, as `KIND/NAMESPACE/NAME`. Clusters without it do not use the
    /// files.
    pub(super) version_from: Option<String>,
}

impl Settings {
    /// Reads the settings of a repository. `kube_version` overrides the Kubernetes version of all
    /// clusters.
    pub(crate) fn read(repository: &Tree, kube_version: Option<&str>) -> Result<Self> {
        let mut settings = Settings::default();
        if let Some(section) = settings_file::read(repository)?.at(&["schemas"]) {
            settings_file::check_keys(section, &["kubernetes", "crds"])?;
            if let Some(node) = section.at(&["kubernetes"]) {
                settings.kubernetes = match &node.kind {
                    Kind::Map(entries) => entries
                        .iter()
                        .map(|entry| Ok((entry.key.clone(), version(&entry.value)?)))
                        .collect::<Result<_>>()?,
                    _ => BTreeMap::from([(DEFAULT.to_owned(), version(node)?)]),
                };
            }
            match section.at(&["crds"]) {
                Some(Node {
                    kind: Kind::List(items),
                    ..
                }) => {
                    settings.crds = items.iter().map(crd_source).collect::<Result<_>>()?;
                }
                Some(other) => return Err(invalid(other.line, "`crds` must be a list")),
                None => {}
            }
        }
        if let Some(version) = kube_version {
            if !is_version(version) {
                return Err(Error::Usage(format!(
                    "invalid `--kube-version {version}`: use the format MAJOR.MINOR or \
                     MAJOR.MINOR.PATCH"
                )));
            }
            settings.kubernetes = BTreeMap::from([(DEFAULT.to_owned(), version.to_owned())]);
        }
        Ok(settings)
    }

    /// Returns the Kubernetes version of a cluster, with a patch version, as a server reports it.
    pub(crate) fn kubernetes_release(&self, cluster: &str) -> String {
        let version = self
            .kubernetes
            .get(cluster)
            .or(self.kubernetes.get(DEFAULT))
            .map_or(KUBERNETES_VERSION, String::as_str);
        let (numbers, suffix) = version.split_at(version.find(['-', '+']).unwrap_or(version.len()));
        let patch = if numbers.matches('.').count() == 1 {
            ".0"
        } else {
            ""
        };
        format!("{numbers}{patch}{suffix}")
    }

    /// Returns the Kubernetes version of a cluster as `MAJOR.MINOR`. Patch releases do not change
    /// the API.
    pub(super) fn kubernetes(&self, cluster: &str) -> String {
        self.kubernetes_release(cluster)
            .trim_start_matches('v')
            .split(['.', '-', '+'])
            .take(2)
            .collect::<Vec<_>>()
            .join(".")
    }

    /// Returns the minor version of Kubernetes 1 in a cluster.
    pub(crate) fn kubernetes_minor(&self, cluster: &str) -> u32 {
        self.kubernetes(cluster)
            .rsplit('.')
            .next()
            .and_then(|minor| minor.parse().ok())
            .unwrap_or(u32::MAX)
    }
}

fn version(node: &Node) -> Result<String> {
    let version = node
        .text()
        .filter(|text| is_version(text))
        .map(str::to_owned);
    version.ok_or_else(|| {
        invalid(
            node.line,
            "expected a Kubernetes version in quotes, such as \"1.36\"",
        )
    })
}

fn crd_source(node: &Node) -> Result<CrdSource> {
    settings_file::check_keys(node, &["urls", "version-from"])?;
    let version_from = node.at(&["version-from"]).map(|from| match from.text() {
        Some(text) if text.split('/').count() == 3 => Ok(text.to_owned()),
        _ => Err(invalid(
            from.line,
            "`version-from` must have the format KIND/NAMESPACE/NAME",
        )),
    });
    let version_from = version_from.transpose()?;
    let url = |item: &Node| match item.text() {
        Some(url) if url.contains(VERSION) && version_from.is_none() => {
            Err(invalid(item.line, "`{version}` requires `version-from`"))
        }
        Some(url) if url.starts_with("https://") => Ok(url.to_owned()),
        _ => Err(invalid(
            item.line,
            "expected a URL that starts with `https://`",
        )),
    };
    let urls: Vec<String> = node
        .at(&["urls"])
        .map_or(&[][..], Node::items)
        .iter()
        .map(url)
        .collect::<Result<_>>()?;
    if urls.is_empty() {
        return Err(invalid(
            node.line,
            "`urls` must be a list of at least one URL",
        ));
    }
    Ok(CrdSource { urls, version_from })
}
