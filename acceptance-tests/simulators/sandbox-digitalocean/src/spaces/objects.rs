//! Objects, their versions, and multipart uploads.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::{Response, StatusCode};
use sandbox_core::hash;
use sandbox_core::xml::Element;

use super::request::{Reply, Request, refuse, xml};
use crate::state::{Bucket, Config};

const MIN_PART_SIZE: usize = 5 << 20;

impl Bucket {
    pub(crate) fn current(&self, key: &str) -> Option<&Bytes> {
        self.objects.get(key)?.last()?.1.as_ref()
    }

    /// Writes an object, or deletes it.
    pub(crate) fn write(&mut self, key: &str, content: Option<Bytes>) {
        if self.is_versioned {
            self.objects
                .entry(key.to_owned())
                .or_default()
                .push((random_id(), content));
        } else if content.is_some() || self.has_versions {
            let versions = self.objects.entry(key.to_owned()).or_default();
            versions.retain(|(id, _)| id != "null");
            versions.push(("null".to_owned(), content));
        } else {
            self.objects.remove(key);
        }
    }
}

pub(super) fn execute(bucket: &mut Bucket, request: &Request<'_>, config: &Config) -> Reply {
    let page_size = config.page_size;
    // Ceph 16 and 18 ignore the condition with versioning. Once that is suspended, Ceph 16 takes a
    // delete marker for an object.
    let must_be_new = config.has_conditional_writes
        && !bucket.is_versioned
        && request.header("if-none-match") == "*";
    let key = &request.key;
    let prefix = request.parameter("prefix");
    match request.action() {
        "PutObject" if must_be_new && bucket.objects.contains_key(key) => {
            refuse(412, "PreconditionFailed")
        }
        "PutObject" => {
            bucket.write(key, Some(request.body.clone()));
            Ok(with_etag(Bytes::new(), request.body))
        }
        "DeleteObject" => {
            bucket.write(key, None);
            let mut response = Response::default();
            *response.status_mut() = StatusCode::NO_CONTENT;
            Ok(response)
        }
        "GetObject" | "HeadObject" => bucket
            .current(key)
            .map_or_else(|| refuse(404, "NoSuchKey"), |content| get(content, request)),
        "ListObjects" => {
            let keys = bucket.objects.keys().filter(|key| {
                key.starts_with(prefix) && key.as_str() > request.parameter("marker")
            });
            let entries = keys.filter_map(|key| {
                Some(
                    Element::new("Contents")
                        .leaf("Key", key)
                        .leaf("Size", &bucket.current(key)?.len().to_string()),
                )
            });
            Ok(page("ListBucketResult", entries, page_size))
        }
        "ListObjectVersions" => {
            let versions = bucket
                .objects
                .iter()
                .flat_map(|(key, versions)| versions.iter().map(move |version| (key, version)));
            let entries = versions.map(|(key, (id, content))| {
                Element::new(if content.is_some() {
                    "Version"
                } else {
                    "DeleteMarker"
                })
                .leaf("Key", key)
                .leaf("VersionId", id)
            });
            Ok(page("ListVersionsResult", entries, page_size))
        }
        "DeleteObjects" => delete(bucket, &request.document()?),
        "ListMultipartUploads" => {
            let uploads = bucket
                .uploads
                .iter()
                .filter(|(_, (key, _))| key.starts_with(prefix));
            let entries = uploads
                .map(|(id, (key, _))| Element::new("Upload").leaf("Key", key).leaf("UploadId", id));
            Ok(page("ListMultipartUploadsResult", entries, page_size))
        }
        "CreateMultipartUpload" => {
            let id = random_id();
            bucket
                .uploads
                .insert(id.clone(), (key.clone(), BTreeMap::new()));
            Ok(xml(
                &Element::new("InitiateMultipartUploadResult").leaf("UploadId", &id)
            ))
        }
        "UploadPart" | "CompleteMultipartUpload" | "AbortMultipartUpload" => {
            continue_upload(bucket, request)
        }
        _ => refuse(400, "NotImplemented"),
    }
}

fn get(content: &Bytes, request: &Request<'_>) -> Reply {
    // Spaces refuses quotes here, at least for writes (slatedb/slatedb#1818).
    if !["", etag(content).trim_matches('"')].contains(&request.header("if-match")) {
        return refuse(412, "PreconditionFailed");
    }
    let Some(range) = request.header("range").strip_prefix("bytes=") else {
        return Ok(with_etag(content.clone(), content));
    };
    let part = range.split_once('-').and_then(|(first, last)| {
        let last = last
            .parse::<usize>()
            .ok()?
            .min(content.len().checked_sub(1)?);
        content.get(first.parse::<usize>().ok()?..=last)
    });
    let Some(part) = part else {
        return refuse(416, "InvalidRange");
    };
    let mut response = with_etag(content.slice_ref(part), content);
    *response.status_mut() = StatusCode::PARTIAL_CONTENT;
    Ok(response)
}

fn delete(bucket: &mut Bucket, document: &Element) -> Reply {
    let objects = document.all("Object");
    if !(1..=1000).contains(&objects.len()) {
        return refuse(400, "MalformedXML");
    }
    for object in objects {
        match (object.text_of("Key"), object.text_of("VersionId")) {
            (key, "") => bucket.write(key, None),
            (key, version) => bucket
                .objects
                .entry(key.to_owned())
                .or_default()
                .retain(|(id, _)| id != version),
        }
    }
    bucket.objects.retain(|_, versions| !versions.is_empty());
    Ok(xml(&Element::new("DeleteResult")))
}

fn continue_upload(bucket: &mut Bucket, request: &Request<'_>) -> Reply {
    let id = request.parameter("uploadId");
    let Some((_, parts)) = bucket
        .uploads
        .get_mut(id)
        .filter(|(key, _)| *key == request.key)
    else {
        return refuse(404, "NoSuchUpload");
    };
    if request.action() == "UploadPart" {
        parts.insert(
            request.parameter("partNumber").to_owned(),
            request.body.clone(),
        );
        return Ok(with_etag(Bytes::new(), request.body));
    }
    let mut response = Response::default();
    if request.action() == "CompleteMultipartUpload" {
        let find = |part: &Element| {
            parts
                .get(part.text_of("PartNumber"))
                .filter(|content| etag(content) == part.text_of("ETag"))
                .cloned()
        };
        let Some(listed) = request
            .document()?
            .all("Part")
            .into_iter()
            .map(find)
            .collect::<Option<Vec<_>>>()
        else {
            return refuse(400, "InvalidPart");
        };
        if listed
            .iter()
            .rev()
            .skip(1)
            .any(|part| part.len() < MIN_PART_SIZE)
        {
            return refuse(400, "EntityTooSmall");
        }
        bucket.write(&request.key, Some(listed.concat().into()));
        response = xml(&Element::new("CompleteMultipartUploadResult").leaf("Key", &request.key));
    }
    bucket.uploads.remove(id);
    Ok(response)
}

fn page(root: &str, mut entries: impl Iterator<Item = Element>, size: usize) -> Response<Bytes> {
    let list = entries
        .by_ref()
        .take(size)
        .fold(Element::new(root), Element::node);
    xml(&list.leaf("IsTruncated", &entries.next().is_some().to_string()))
}

fn etag(content: &[u8]) -> String {
    format!("\"{}\"", &hash::hex(content)[..32])
}

fn with_etag(body: Bytes, content: &[u8]) -> Response<Bytes> {
    Response::builder()
        .header("etag", etag(content))
        .header("content-length", body.len())
        .body(body)
        .unwrap_or_default()
}

fn random_id() -> String {
    format!("2~{:016x}", rand::random::<u64>())
}
