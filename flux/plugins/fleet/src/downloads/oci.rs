//! Pulls from OCI registries, and verifies digests:
//! <https://github.com/opencontainers/distribution-spec/blob/v1.1.1/spec.md#pull>
//!
//! The URL of a repository starts with `https://` or `http://`.

use std::sync::Arc;

use inferadb_go_compat::re2;
use oci_client::manifest::{IMAGE_MANIFEST_MEDIA_TYPE, OCI_IMAGE_MEDIA_TYPE, OciImageManifest};
use serde_json::Value;

use super::store::{sha256, verify};
use super::versions::{highest, is_exact};
use super::{Downloads, MAX_SOURCE_BYTES, Snapshot, archive};
use crate::error::{Error, Result};
use crate::http::{api_url, failed, without_credentials};

const CHART_TYPE: &str = "application/vnd.cncf.helm.chart.content.v1.tar+gzip";
const MAX_PAGES: usize = 200;

/// Selects an artifact of a repository.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OciReference {
    Digest(String),
    Tag(String),
    /// The highest version in a range, among the tags that match a regular expression.
    Range {
        range: String,
        filter: String,
    },
}

impl OciReference {
    /// Reads `spec.ref` of an OCIRepository, with the precedence of source-controller.
    pub(crate) fn of_source(reference: &Value) -> Self {
        let text = |field: &str| {
            let text = reference[field].as_str().filter(|text| !text.is_empty());
            text.map(str::to_owned)
        };
        match (text("digest"), text("semver")) {
            (Some(digest), _) => Self::Digest(digest),
            (None, Some(range)) => Self::Range {
                range,
                filter: text("semverFilter").unwrap_or_default(),
            },
            (None, None) => Self::Tag(text("tag").unwrap_or_else(|| "latest".to_owned())),
        }
    }

    /// Reads the version of a chart, which can be a range.
    pub(crate) fn of_version(version: &str) -> Self {
        if is_exact(version) {
            return Self::Tag(version.to_owned());
        }
        Self::Range {
            range: version.to_owned(),
            filter: String::new(),
        }
    }

    /// Whether a registry can have it.
    pub(crate) fn is_valid(&self) -> bool {
        let Self::Digest(digest) = self else {
            return true;
        };
        let (algorithm, hash) = digest.split_once(':').unwrap_or_default();
        matches!(
            (algorithm, hash.len()),
            ("sha256", 64) | ("sha384", 96) | ("sha512", 128)
        ) && hash.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f'))
    }

    /// Whether it is meant to select newer artifacts as they are pushed.
    pub(crate) fn is_moving(&self) -> bool {
        match self {
            Self::Digest(_) => false,
            Self::Tag(tag) => !is_exact(tag),
            Self::Range { .. } => true,
        }
    }
}

/// Returns the URL for an `oci://` URL. Other URLs stay as they are.
pub(crate) fn repository_url(url: &str, is_insecure: bool) -> String {
    let scheme = if is_insecure { "http://" } else { "https://" };
    url.trim_end_matches('/').replacen("oci://", scheme, 1)
}

impl Downloads {
    /// Returns the tag or digest that a reference selects now, and the digest of its manifest.
    pub(crate) fn resolve(
        &self,
        repository: &str,
        reference: &OciReference,
    ) -> Result<(String, String)> {
        let tag = match reference {
            OciReference::Digest(digest) => return Ok((digest.clone(), digest.clone())),
            OciReference::Tag(tag) => tag.clone(),
            OciReference::Range { range, filter } => self.highest_tag(repository, range, filter)?,
        };
        // Tags cannot contain `+`.
        let url = format!("{}/manifests/{}", api(repository)?, tag.replace('+', "_"));
        let download = || {
            let answer = self.client.get(&url, &manifest_types());
            Ok(answer
                .map_err(|error| missing_manifest(error, repository, &tag))?
                .body
                .into())
        };
        let manifest = self.answers.get(&url, download)?;
        self.store.put(&manifest);
        Ok((tag, format!("sha256:{}", sha256(&manifest))))
    }

    /// Returns the archive of a chart.
    pub(crate) fn oci_chart(&self, repository: &str, reference: &OciReference) -> Result<Vec<u8>> {
        let layer = self.find_layer(repository, reference, &[Some(CHART_TYPE), None])?;
        self.by_digest(repository, "blobs", &layer)
    }

    /// Returns the first layer of the artifact with a digest.
    pub(crate) fn first_layer(&self, repository: &str, digest: &str) -> Result<Vec<u8>> {
        let reference = OciReference::Digest(digest.to_owned());
        let layer = self.find_layer(repository, &reference, &[None])?;
        self.by_digest(repository, "blobs", &layer)
    }

    /// Returns the files in the layer with a media type, or else in the first one.
    pub(super) fn oci_artifact(
        &self,
        repository: &str,
        reference: &OciReference,
        media_type: Option<&str>,
    ) -> Result<Snapshot> {
        let layer = self.find_layer(repository, reference, &[media_type])?;
        self.snapshot(repository, &layer, || {
            let compressed = self.by_digest(repository, "blobs", &layer)?;
            archive::decompress(&compressed, MAX_SOURCE_BYTES)
                .map_err(|error| archive::invalid(repository, &error))
        })
    }

    fn find_layer(
        &self,
        repository: &str,
        reference: &OciReference,
        media_types: &[Option<&str>],
    ) -> Result<String> {
        let (_, digest) = self.resolve(repository, reference)?;
        let download = || {
            let manifest = self.by_digest(repository, "manifests", &digest);
            Ok(manifest
                .map_err(|error| missing_manifest(error, repository, &digest))?
                .into())
        };
        let manifest = self
            .answers
            .get(&format!("{repository}@{digest}"), download)?;
        layer_digest(repository, &manifest, media_types)
    }

    fn by_digest(&self, repository: &str, kind: &str, digest: &str) -> Result<Vec<u8>> {
        if let Some(content) = self.store.get(digest) {
            return Ok(content);
        }
        let url = format!("{}/{kind}/{digest}", api(repository)?);
        let accept = format!("{}, */*", manifest_types());
        let content = self.client.get(&url, &accept)?.body;
        verify(&url, &content, digest)?;
        self.store.put(&content);
        Ok(content)
    }

    fn highest_tag(&self, repository: &str, range: &str, filter: &str) -> Result<String> {
        let filter = re2::compile(filter)
            .ok_or_else(|| failed(repository, "`semverFilter` is invalid, or not supported"))?;
        let tags = self.tags.get(repository, || self.list_tags(repository))?;
        let tags = tags.iter().map(String::as_str);
        let tag = highest(range, tags.filter(|tag| filter.is_match(tag)))?;
        tag.map(str::to_owned).ok_or_else(|| {
            let repository = without_credentials(repository);
            Error::Absent(format!(
                "{repository} has no tag in `{range}`. Correct the range."
            ))
        })
    }

    fn list_tags(&self, repository: &str) -> Result<Arc<Vec<String>>> {
        let list = format!("{}/tags/list", api(repository)?);
        let mut url = list.clone();
        let mut tags = Vec::new();
        for _ in 0..MAX_PAGES {
            let response = self.client.get(&url, "application/json")?;
            let page: Value = serde_json::from_slice(&response.body)
                .map_err(|error| failed(&url, &format!("invalid list of tags: {error}")))?;
            let names = page["tags"].as_array().into_iter().flatten();
            tags.extend(names.filter_map(Value::as_str).map(str::to_owned));
            // The header is `<PATH?QUERY>; rel="next"`. Only the query is used, because a mirror
            // may not have rewritten the path.
            let next = response
                .header("link")
                .split(',')
                .find(|link| link.contains("next"));
            match next.and_then(|link| link.split_once('?')?.1.split_once('>')) {
                Some((query, _)) => url = format!("{list}?{query}"),
                None => return Ok(Arc::new(tags)),
            }
        }
        Err(failed(&list, "the list of tags does not end"))
    }
}

/// Registries answer 401 or 403 for what is private, so 404 is definite.
fn missing_manifest(error: Error, repository: &str, reference: &str) -> Error {
    match error {
        Error::HttpStatus { status: 404, .. } => Error::Absent(format!(
            "{} does not have `{reference}`. Correct the version, or publish it.",
            without_credentials(repository)
        )),
        other => other,
    }
}

fn api(repository: &str) -> Result<String> {
    api_url(repository)
        .ok_or_else(|| failed(repository, "expected a URL with the format oci://HOST/PATH"))
}

fn manifest_types() -> String {
    format!("{OCI_IMAGE_MEDIA_TYPE}, {IMAGE_MANIFEST_MEDIA_TYPE}")
}

/// Returns the first layer with the first of the media types that one has. `None` is any type.
fn layer_digest(repository: &str, manifest: &[u8], media_types: &[Option<&str>]) -> Result<String> {
    let OciImageManifest { layers, .. } = serde_json::from_slice(manifest)
        .map_err(|error| failed(repository, &format!("invalid manifest: {error}")))?;
    let layer = media_types.iter().find_map(|wanted| {
        let mut layers = layers.iter();
        layers.find(|layer| wanted.is_none_or(|wanted| layer.media_type == wanted))
    });
    layer.map(|layer| layer.digest.clone()).ok_or_else(|| {
        failed(
            repository,
            "the artifact has no such layer. Check `layerSelector`.",
        )
    })
}
