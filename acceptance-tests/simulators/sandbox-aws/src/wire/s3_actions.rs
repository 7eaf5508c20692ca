//! Action names of S3, which uses methods, paths and query keys instead.

use http::{HeaderMap, Method};

use super::parameters::Parameters;

/// Query key, and the actions for GET, PUT, DELETE and POST on a bucket.
const BUCKET: &[(&str, [&str; 4])] = &[
    (
        "accelerate",
        [
            "GetBucketAccelerateConfiguration",
            "PutBucketAccelerateConfiguration",
            "",
            "",
        ],
    ),
    ("acl", ["GetBucketAcl", "PutBucketAcl", "", ""]),
    (
        "cors",
        ["GetBucketCors", "PutBucketCors", "DeleteBucketCors", ""],
    ),
    ("delete", ["", "", "", "DeleteObjects"]),
    (
        "encryption",
        [
            "GetBucketEncryption",
            "PutBucketEncryption",
            "DeleteBucketEncryption",
            "",
        ],
    ),
    (
        "lifecycle",
        [
            "GetBucketLifecycleConfiguration",
            "PutBucketLifecycleConfiguration",
            "DeleteBucketLifecycle",
            "",
        ],
    ),
    ("location", ["GetBucketLocation", "", "", ""]),
    ("logging", ["GetBucketLogging", "PutBucketLogging", "", ""]),
    (
        "object-lock",
        [
            "GetObjectLockConfiguration",
            "PutObjectLockConfiguration",
            "",
            "",
        ],
    ),
    (
        "ownershipControls",
        [
            "GetBucketOwnershipControls",
            "PutBucketOwnershipControls",
            "DeleteBucketOwnershipControls",
            "",
        ],
    ),
    (
        "policy",
        [
            "GetBucketPolicy",
            "PutBucketPolicy",
            "DeleteBucketPolicy",
            "",
        ],
    ),
    ("policyStatus", ["GetBucketPolicyStatus", "", "", ""]),
    (
        "publicAccessBlock",
        [
            "GetPublicAccessBlock",
            "PutPublicAccessBlock",
            "DeletePublicAccessBlock",
            "",
        ],
    ),
    (
        "replication",
        [
            "GetBucketReplication",
            "PutBucketReplication",
            "DeleteBucketReplication",
            "",
        ],
    ),
    (
        "requestPayment",
        ["GetBucketRequestPayment", "PutBucketRequestPayment", "", ""],
    ),
    (
        "tagging",
        [
            "GetBucketTagging",
            "PutBucketTagging",
            "DeleteBucketTagging",
            "",
        ],
    ),
    ("uploads", ["ListMultipartUploads", "", "", ""]),
    (
        "versioning",
        ["GetBucketVersioning", "PutBucketVersioning", "", ""],
    ),
    ("versions", ["ListObjectVersions", "", "", ""]),
    (
        "website",
        [
            "GetBucketWebsite",
            "PutBucketWebsite",
            "DeleteBucketWebsite",
            "",
        ],
    ),
    ("list-type", ["ListObjectsV2", "", "", ""]),
    ("", ["ListObjects", "CreateBucket", "DeleteBucket", ""]),
];

/// The same for objects.
const OBJECT: &[(&str, [&str; 4])] = &[
    ("acl", ["GetObjectAcl", "PutObjectAcl", "", ""]),
    (
        "tagging",
        [
            "GetObjectTagging",
            "PutObjectTagging",
            "DeleteObjectTagging",
            "",
        ],
    ),
    ("uploads", ["", "", "", "CreateMultipartUpload"]),
    (
        "uploadId",
        [
            "ListParts",
            "UploadPart",
            "AbortMultipartUpload",
            "CompleteMultipartUpload",
        ],
    ),
    ("attributes", ["GetObjectAttributes", "", "", ""]),
    ("", ["GetObject", "PutObject", "DeleteObject", ""]),
];

/// Reads the settings of the account, which S3 Control has.
pub(crate) const ACCOUNT_BLOCK: &str = "GetAccountPublicAccessBlock";

/// Returns the name of an action, or `Unknown`.
pub(crate) fn name(
    method: &Method,
    bucket: &str,
    key: &str,
    query: &str,
    headers: &HeaderMap,
) -> &'static str {
    if *method == Method::HEAD {
        return if key.is_empty() {
            "HeadBucket"
        } else {
            "HeadObject"
        };
    }
    if *method == Method::GET && format!("/{bucket}/{key}") == ACCOUNT {
        return ACCOUNT_BLOCK;
    }
    if bucket.is_empty() {
        return "ListBuckets";
    }
    if *method == Method::PUT
        && !key.is_empty()
        && query.is_empty()
        && headers.contains_key("x-amz-copy-source")
    {
        return "CopyObject";
    }
    let column = match method.as_str() {
        "GET" => 0,
        "PUT" => 1,
        "DELETE" => 2,
        "POST" => 3,
        _ => return "Unknown",
    };
    let query = Parameters::parse(query);
    let table = if key.is_empty() { BUCKET } else { OBJECT };
    table
        .iter()
        .find(|(requested, names)| {
            (requested.is_empty() || query.get(requested).is_some()) && !names[column].is_empty()
        })
        .map_or("Unknown", |(_, names)| names[column])
}

/// Path of `GetPublicAccessBlock` of S3 Control.
const ACCOUNT: &str = "/v20180820/configuration/publicAccessBlock";

/// The actions of S3 Control on tags, for GET, POST and DELETE.
pub(crate) const TAGS: [&str; 3] = ["ListTagsForResource", "TagResource", "UntagResource"];

/// Returns the action and the bucket of a request to S3 Control for the tags of a bucket.
pub(crate) fn on_tags<'p>(method: &Method, path: &'p str) -> Option<(&'static str, &'p str)> {
    let bucket = path.strip_prefix("/v20180820/tags/arn:aws:s3:::")?;
    let column = [Method::GET, Method::POST, Method::DELETE]
        .iter()
        .position(|known| known == method)?;
    Some((TAGS[column], bucket))
}

/// Operations of S3 whose permissions have other names.
const PERMISSIONS: &[(&str, &str)] = &[
    ("CompleteMultipartUpload", "s3:PutObject"),
    ("CreateMultipartUpload", "s3:PutObject"),
    ("DeleteBucketEncryption", "s3:PutEncryptionConfiguration"),
    ("DeleteBucketLifecycle", "s3:PutLifecycleConfiguration"),
    ("DeleteBucketReplication", "s3:PutReplicationConfiguration"),
    ("DeleteObjects", "s3:DeleteObject"),
    ("DeletePublicAccessBlock", "s3:PutBucketPublicAccessBlock"),
    (
        "GetBucketAccelerateConfiguration",
        "s3:GetAccelerateConfiguration",
    ),
    ("GetBucketEncryption", "s3:GetEncryptionConfiguration"),
    (
        "GetBucketLifecycleConfiguration",
        "s3:GetLifecycleConfiguration",
    ),
    ("GetBucketReplication", "s3:GetReplicationConfiguration"),
    (
        "GetObjectLockConfiguration",
        "s3:GetBucketObjectLockConfiguration",
    ),
    ("GetPublicAccessBlock", "s3:GetBucketPublicAccessBlock"),
    ("HeadBucket", "s3:ListBucket"),
    ("HeadObject", "s3:GetObject"),
    ("ListBuckets", "s3:ListAllMyBuckets"),
    ("ListMultipartUploads", "s3:ListBucketMultipartUploads"),
    ("ListObjectVersions", "s3:ListBucketVersions"),
    ("ListObjectsV2", "s3:ListBucket"),
    ("PutBucketEncryption", "s3:PutEncryptionConfiguration"),
    (
        "PutBucketLifecycleConfiguration",
        "s3:PutLifecycleConfiguration",
    ),
    ("PutBucketReplication", "s3:PutReplicationConfiguration"),
    (
        "PutObjectLockConfiguration",
        "s3:PutBucketObjectLockConfiguration",
    ),
    ("PutPublicAccessBlock", "s3:PutBucketPublicAccessBlock"),
    ("UploadPart", "s3:PutObject"),
];

/// Returns the name of an action in policies.
pub(crate) fn permission(action: &str) -> String {
    let renamed = PERMISSIONS.iter().find(|(name, _)| *name == action);
    renamed.map_or_else(|| format!("s3:{action}"), |(_, name)| (*name).to_owned())
}
