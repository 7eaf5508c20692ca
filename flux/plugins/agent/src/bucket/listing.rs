//! Finds the first version of each object, in the pages of a list of versions.
//!
//! Cloud Storage has its own names for their fields, and refuses its header for those of S3
//! together with an S3 signature (its XML API reference, "x-goog-interop-list-objects-format").

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The first version of an object. Times count from 1970.
#[derive(Clone)]
pub(crate) struct Original {
    pub(crate) key: String,
    pub(crate) size: u64,
    pub(crate) written: Duration,
    /// When it was deleted, if FoundationDB sees no version.
    pub(crate) hidden: Option<Duration>,
    /// When it was replaced, if FoundationDB sees other content.
    pub(crate) overwritten: Option<Duration>,
    /// The query parameter that selects it.
    pub(super) version: Option<(&'static str, String)>,
}

pub(crate) fn parse_time(text: &str) -> Result<Duration> {
    let time = OffsetDateTime::parse(text, &Rfc3339).ok();
    let seconds = time.and_then(|time| time.unix_timestamp().try_into().ok());
    seconds
        .map(Duration::from_secs)
        .with_context(|| format!("invalid time: {text}. Write it like 2027-01-15T09:30:00Z"))
}

#[derive(Deserialize)]
struct Page {
    #[serde(rename = "$value", default)]
    elements: Vec<Element>,
}

#[derive(Deserialize)]
enum Element {
    Version(Version),
    DeleteMarker(Version),
    IsTruncated(bool),
    NextKeyMarker(String),
    NextVersionIdMarker(String),
    NextMarker(String),
    NextGenerationMarker(String),
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Version {
    key: String,
    #[serde(rename = "VersionId")]
    id: Option<String>,
    generation: Option<u64>,
    is_latest: bool,
    last_modified: String,
    #[serde(default)]
    deleted_time: String,
    /// `None` in a delete marker.
    #[serde(rename = "ETag")]
    etag: Option<String>,
    size: Option<u64>,
}

/// It only keeps the versions of the keys that may continue on the next page, so its memory does
/// not grow with the bucket.
#[derive(Default)]
pub(super) struct Listing {
    /// The query parameters that select the next page.
    pub(super) markers: Vec<(&'static str, String)>,
    unfinished: BTreeMap<String, Vec<Version>>,
}

impl Listing {
    /// Passes on the objects that a page completes. Returns whether there is another page.
    pub(super) fn read(&mut self, page: &str, visit: &mut impl FnMut(Original)) -> Result<bool> {
        let Page { elements } = quick_xml::de::from_str(page)?;
        let mut is_truncated = None;
        let mut markers = Vec::new();
        for element in elements {
            match element {
                Element::Version(version) => {
                    let is_whole = version.etag.is_some() && version.size.is_some();
                    ensure!(is_whole, "{} has no ETag or no size", version.key);
                    self.add(version);
                }
                Element::DeleteMarker(marker) => self.add(Version {
                    etag: None,
                    ..marker
                }),
                Element::IsTruncated(value) => is_truncated = Some(value),
                Element::NextKeyMarker(value) => markers.push(("key-marker", value)),
                Element::NextVersionIdMarker(value) => markers.push(("version-id-marker", value)),
                Element::NextMarker(value) => markers.push(("marker", value)),
                Element::NextGenerationMarker(value) => markers.push(("generation-marker", value)),
                Element::Other => {}
            }
        }
        let has_more = is_truncated.context("a page does not say whether it is the last")?;
        markers.retain(|(_, value)| !value.is_empty());
        let advances = !markers.is_empty() && markers != self.markers;
        ensure!(!has_more || advances, "a page does not lead to the next");
        self.markers = markers;

        let last = self.unfinished.keys().next_back().cloned();
        for (key, versions) in std::mem::take(&mut self.unfinished) {
            let is_marker = self.markers.iter().any(|(_, value)| *value == key);
            if has_more && (is_marker || Some(&key) == last.as_ref()) {
                self.unfinished.insert(key, versions);
            } else if let Some(original) = original(versions)? {
                visit(original);
            }
        }
        Ok(has_more)
    }

    fn add(&mut self, version: Version) {
        let versions = self.unfinished.entry(version.key.clone()).or_default();
        versions.push(version);
    }
}

/// Takes the versions of one key. S3 lists them from the newest to the oldest. Cloud Storage
/// numbers them, and notes when each was replaced or deleted instead of adding a delete marker.
fn original(mut versions: Vec<Version>) -> Result<Option<Original>> {
    versions.sort_by_key(|version| std::cmp::Reverse(version.generation));
    let first = versions.iter().rev().find(|it| it.etag.is_some());
    let Some((first, newest)) = first.zip(versions.first()) else {
        return Ok(None);
    };
    let is_current = |it: &&Version| it.is_latest && it.deleted_time.is_empty();
    let (hidden, overwritten) = match versions.iter().find(is_current) {
        None => {
            let was_deleted = !newest.deleted_time.is_empty();
            ensure!(was_deleted, "{} has no current version", first.key);
            (Some(&newest.deleted_time), None)
        }
        Some(current) if current.etag.is_none() => (Some(&current.last_modified), None),
        // A repeated upload has the same ETag.
        Some(current) if current.etag != first.etag => (None, Some(&current.last_modified)),
        Some(_) => (None, None),
    };
    let generation = first.generation.map(|it| ("generation", it.to_string()));
    Ok(Some(Original {
        key: first.key.clone(),
        size: first.size.unwrap_or(0),
        written: parse_time(&first.last_modified)?,
        hidden: hidden.map(|time| parse_time(time)).transpose()?,
        overwritten: overwritten.map(|time| parse_time(time)).transpose()?,
        version: generation.or(first.id.clone().map(|id| ("versionId", id))),
    }))
}
