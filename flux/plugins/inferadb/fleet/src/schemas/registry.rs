//! Downloads charts from Helm repositories and OCI registries, and verifies their digests.

use fluent_uri::{Uri, UriRef};
use inferadb_go_compat::yaml::{self, Node};
use oci_client::manifest::{IMAGE_MANIFEST_MEDIA_TYPE, OCI_IMAGE_MEDIA_TYPE, OciImageManifest};
use sha2::{Digest as _, Sha256};

use super::pins::{Origin, Pin};
use crate::error::Result;
use crate::http::{Client, api_url, failed};

const MANIFEST_TYPES: [&str; 2] = [OCI_IMAGE_MEDIA_TYPE, IMAGE_MANIFEST_MEDIA_TYPE];
const CHART_TYPE: &str = "application/vnd.cncf.helm.chart.content.v1.tar+gzip";

/// Returns the archive of a chart, or nothing if the pin is not a chart.
pub(crate) fn download_chart(client: &Client, pin: &Pin) -> Result<Option<Vec<u8>>> {
    match &pin.origin {
        Origin::HelmRepository(url) => from_index(client, url, pin).map(Some),
        Origin::Oci { url, digest } => {
            download_layer(client, url, &pin.version, digest.as_deref()).map(Some)
        }
        Origin::OpenApi(_) | Origin::Manifests(_) => Ok(None),
    }
}

/// <https://helm.sh/docs/topics/chart_repository/#the-index-file>
fn from_index(client: &Client, repository: &str, pin: &Pin) -> Result<Vec<u8>> {
    let index_url = format!("{repository}/index.yaml");
    let invalid = |why: &str| failed(&index_url, why);
    let index = yaml::parse_one(&String::from_utf8_lossy(&client.get(&index_url)?))
        .map_err(|error| invalid(&format!("invalid YAML: {error}")))?;
    let is_pinned = |entry: &&Node| {
        let version = entry.at(&["version"]).and_then(Node::text);
        version.is_some_and(|version| {
            version.trim_start_matches('v') == pin.version.trim_start_matches('v')
        })
    };
    let entry = index
        .at(&["entries", &pin.name])
        .and_then(|entries| entries.items().iter().find(is_pinned));
    let entry = entry
        .ok_or_else(|| {
            invalid("the repository does not have this version. Correct the HelmRelease.")
        })?
        .to_json();
    let location = entry["urls"][0]
        .as_str()
        .ok_or_else(|| invalid("the chart has no URL"))?;
    if let Some((path, tag)) = location
        .strip_prefix("oci://")
        .and_then(|reference| reference.rsplit_once(':'))
    {
        return download_layer(client, &format!("https://{path}"), tag, None);
    }
    let resolve = || {
        UriRef::parse(location)
            .ok()?
            .resolve_against(&Uri::parse(index_url.as_str()).ok()?)
            .ok()
    };
    let url = resolve()
        .ok_or_else(|| invalid("the chart has an invalid URL"))?
        .into_string();
    match entry["digest"].as_str().filter(|digest| !digest.is_empty()) {
        Some(digest) => verified(&url, client.get(&url)?, digest),
        None if repository.starts_with("https://") && !url.starts_with("https://") => {
            Err(invalid("the chart has neither a digest nor an HTTPS URL"))
        }
        None => client.get(&url),
    }
}

/// <https://github.com/opencontainers/distribution-spec/blob/v1.1.1/spec.md#pull>
pub(crate) fn download_layer(
    client: &Client,
    repository: &str,
    version: &str,
    digest: Option<&str>,
) -> Result<Vec<u8>> {
    let api = api_url(repository)
        .ok_or_else(|| failed(repository, "expected a URL with the format oci://HOST/PATH"))?;
    // Tags cannot contain `+`.
    let url = format!(
        "{api}/manifests/{}",
        digest.map_or_else(|| version.replace('+', "_"), str::to_owned)
    );
    let mut manifest = client.get_as(&url, &MANIFEST_TYPES.join(", "))?;
    if let Some(digest) = digest {
        manifest = verified(&url, manifest, digest)?;
    }
    let OciImageManifest { layers, .. } = serde_json::from_slice(&manifest)
        .map_err(|error| failed(&url, &format!("invalid manifest: {error}")))?;
    let layer = layers
        .iter()
        .find(|layer| layer.media_type == CHART_TYPE)
        .or(layers.first());
    let digest = layer
        .map(|layer| layer.digest.as_str())
        .ok_or_else(|| failed(&url, "the manifest has no layers"))?;
    let url = format!("{api}/blobs/{digest}");
    verified(&url, client.get(&url)?, digest)
}

fn verified(url: &str, content: Vec<u8>, digest: &str) -> Result<Vec<u8>> {
    let actual = hex::encode(Sha256::digest(&content));
    if actual != digest.trim_start_matches("sha256:") {
        return Err(failed(
            url,
            &format!("the content has the digest sha256:{actual} instead of {digest}"),
        ));
    }
    Ok(content)
}
