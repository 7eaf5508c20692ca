//! Downloads charts from Helm repositories:
//! <https://helm.sh/docs/topics/chart_repository/#the-index-file>

use std::collections::HashMap;
use std::sync::Arc;

use fluent_uri::{Uri, UriRef};
use inferadb_go_compat::yaml::{self, Kind, Node};

use super::Downloads;
use super::store::{sha256, verify};
use super::versions::{highest, is_exact};
use crate::error::{Error, Result};
use crate::http::{failed, without_credentials};

/// The versions of each chart.
pub(super) type Index = HashMap<String, Vec<Entry>>;

#[derive(Clone)]
pub(super) struct Entry {
    version: String,
    url: String,
    digest: String,
}

impl Downloads {
    /// Returns the version of a chart that a range selects now.
    pub(crate) fn chart_version(
        &self,
        repository: &str,
        name: &str,
        range: &str,
    ) -> Result<String> {
        Ok(self.entry(repository, name, range)?.version)
    }

    /// Returns the archive of a chart. `version` can be a range.
    pub(crate) fn indexed_chart(
        &self,
        repository: &str,
        name: &str,
        version: &str,
    ) -> Result<Vec<u8>> {
        let Entry { url, digest, .. } = self.entry(repository, name, version)?;
        // Helm's CLI follows such an address, but source-controller only has an HTTP client for it.
        if let Some((registry, _)) = url.rsplit_once('/').filter(|_| url.starts_with("oci://")) {
            return Err(Error::Absent(format!(
                "the index of {} has `{name}` at an `oci://` address, which Flux cannot follow. In \
                 the HelmRepository, set `type: oci` and `url: {}`.",
                without_credentials(repository),
                without_credentials(registry)
            )));
        }
        let index_url = index_url(repository);
        let resolve = || {
            let base = Uri::parse(index_url.as_str()).ok()?;
            let relative = UriRef::parse(url.as_str()).ok()?;
            relative.resolve_against(&base).ok()
        };
        let url = resolve()
            .filter(|_| !url.is_empty())
            .ok_or_else(|| failed(&index_url, "the chart has no valid URL"))?
            .into_string();
        // A cached archive only counts if this URL has served it. An index can claim the digest of
        // another chart, and Flux would still install the file at the URL.
        let receipt = format!("{url} has {digest}");
        if self.store.get(&sha256(receipt.as_bytes())).is_some()
            && let Some(archive) = self.store.get(&digest)
        {
            return Ok(archive);
        }
        let archive = self.client.get(&url, "*/*")?.body;
        let is_downgrade = repository.starts_with("https://") && !url.starts_with("https://");
        match verify(&url, &archive, &digest) {
            Ok(()) => {
                self.store.put(&archive);
                self.store.put(receipt.as_bytes());
            }
            Err(_) if is_downgrade => {
                let why = "the chart has neither the digest in the index nor an HTTPS URL";
                return Err(failed(&url, why));
            }
            Err(_) if digest.is_empty() => {}
            Err(_) => self.warn(&format!(
                "chart {name} {version} does not have the digest in its index. Flux does not check \
                 that digest, and installs the chart."
            )),
        }
        Ok(archive)
    }

    fn entry(&self, repository: &str, name: &str, wanted: &str) -> Result<Entry> {
        let url = index_url(repository);
        let index = self.indexes.get(&url, || self.read_index(&url))?;
        let entries = index.get(name).map_or(&[][..], Vec::as_slice);
        let versions = entries.iter().map(|entry| entry.version.as_str());
        let version = match versions.clone().find(|version| *version == wanted) {
            Some(version) => Some(version),
            None => highest(wanted, versions)?,
        };
        let entry = entries
            .iter()
            .find(|entry| Some(&*entry.version) == version);
        entry.cloned().ok_or_else(|| {
            let what = match entries {
                [] => format!("has no chart `{name}`"),
                _ if is_exact(wanted) => format!("does not have version {wanted} of `{name}`"),
                _ => format!("has no version of `{name}` in the range `{wanted}`"),
            };
            let repository = without_credentials(repository);
            Error::Absent(format!("{repository} {what}. Correct the HelmRelease."))
        })
    }

    fn read_index(&self, url: &str) -> Result<Arc<Index>> {
        let text = self.client.get(url, "*/*")?.body;
        let index = yaml::parse_one(&String::from_utf8_lossy(&text))
            .map_err(|error| failed(url, &format!("invalid YAML: {error}")))?;
        let Some(Kind::Map(charts)) = index.at(&["entries"]).map(|node| &node.kind) else {
            return Err(failed(url, "it is not the index of a Helm repository"));
        };
        let text = |node: Option<&Node>| node.and_then(Node::text).unwrap_or_default().to_owned();
        let entry = |node: &Node| Entry {
            version: text(node.at(&["version"])),
            url: text(node.at(&["urls"]).and_then(|urls| urls.items().first())),
            digest: text(node.at(&["digest"])),
        };
        let charts = charts.iter().map(|chart| {
            let versions = chart.value.items().iter().map(entry).collect();
            (chart.key.clone(), versions)
        });
        Ok(Arc::new(charts.collect()))
    }
}

fn index_url(repository: &str) -> String {
    format!("{}/index.yaml", repository.trim_end_matches('/'))
}
