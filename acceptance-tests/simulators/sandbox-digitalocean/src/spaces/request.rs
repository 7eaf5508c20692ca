//! Requests and responses of Spaces.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::Response;
use http::request::Parts;
use sandbox_core::form_encoding::decode;
use sandbox_core::xml::Element;

use crate::state::Refusal;

/// The parameters that select no subresource. Terraform's backend sends the last three.
const OPTIONS: [&str; 7] = [
    "prefix",
    "marker",
    "partNumber",
    "encoding-type",
    "list-type",
    "max-keys",
    "x-id",
];

pub(super) type Reply = Result<Response<Bytes>, Refusal>;

/// Spaces sends most errors without a message.
pub(super) fn refuse<T>(status: u16, code: &str) -> Result<T, Refusal> {
    Err(Refusal::new(status, code, ""))
}

pub(super) fn xml(root: &Element) -> Response<Bytes> {
    Response::new(root.document().into())
}

pub(crate) struct Request<'a> {
    pub(super) parts: &'a Parts,
    query: &'a BTreeMap<String, String>,
    pub(super) body: &'a Bytes,
    pub(super) region: String,
    pub(crate) bucket: String,
    pub(crate) key: String,
}

impl<'a> Request<'a> {
    /// Returns `None` if the request is not for Spaces.
    pub(crate) fn parse(
        parts: &'a Parts,
        query: &'a BTreeMap<String, String>,
        body: &'a Bytes,
    ) -> Option<Self> {
        let mut path = parts
            .uri
            .path()
            .strip_prefix("/spaces/")?
            .splitn(3, '/')
            .map(decode);
        let mut next = || path.next().unwrap_or_default();
        Some(Self {
            parts,
            query,
            body,
            region: next(),
            bucket: next(),
            key: next(),
        })
    }

    pub(super) fn header(&self, name: &str) -> &str {
        self.parts
            .headers
            .get(name)
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default()
    }

    pub(super) fn parameter(&self, name: &str) -> &str {
        self.query.get(name).map_or("", String::as_str)
    }

    pub(super) fn document(&self) -> Result<Element, Refusal> {
        if self.header("content-md5").is_empty() && self.key.is_empty() {
            return refuse(400, "MissingContentMD5");
        }
        Element::parse(self.body).map_or_else(|| refuse(400, "MalformedXML"), Ok)
    }

    pub(crate) fn action(&self) -> &'static str {
        let is_option = |name: &str| OPTIONS.contains(&name);
        let subresource = self
            .query
            .keys()
            .find(|name| !is_option(name))
            .map_or("", String::as_str);
        let target = [("object", &self.key), ("bucket", &self.bucket)]
            .into_iter()
            .find(|(_, name)| !name.is_empty());
        match (
            self.parts.method.as_str(),
            target.map_or("", |(target, _)| target),
            subresource,
        ) {
            ("GET", "", "") => "ListBuckets",
            ("PUT", "bucket", "") => "CreateBucket",
            ("HEAD", "bucket", "") => "HeadBucket",
            ("DELETE", "bucket", "") => "DeleteBucket",
            ("GET", "bucket", "acl") => "GetBucketAcl",
            ("PUT", "bucket", "acl") => "PutBucketAcl",
            ("GET", "bucket", "versioning") => "GetBucketVersioning",
            ("PUT", "bucket", "versioning") => "PutBucketVersioning",
            ("GET", "bucket", "lifecycle") => "GetBucketLifecycleConfiguration",
            ("PUT", "bucket", "lifecycle") => "PutBucketLifecycleConfiguration",
            ("DELETE", "bucket", "lifecycle") => "DeleteBucketLifecycle",
            ("GET", "bucket", "policy") => "GetBucketPolicy",
            ("PUT", "bucket", "policy") => "PutBucketPolicy",
            ("DELETE", "bucket", "policy") => "DeleteBucketPolicy",
            ("GET", "bucket", "") => "ListObjects",
            ("GET", "bucket", "versions") => "ListObjectVersions",
            ("GET", "bucket", "uploads") => "ListMultipartUploads",
            ("POST", "bucket", "delete") => "DeleteObjects",
            ("GET", "object", "") => "GetObject",
            ("HEAD", "object", "") => "HeadObject",
            ("PUT", "object", "") => "PutObject",
            ("DELETE", "object", "") => "DeleteObject",
            ("POST", "object", "uploads") => "CreateMultipartUpload",
            ("PUT", "object", "uploadId") => "UploadPart",
            ("POST", "object", "uploadId") => "CompleteMultipartUpload",
            ("DELETE", "object", "uploadId") => "AbortMultipartUpload",
            _ => "Unknown",
        }
    }
}
