//! S3: validation of buckets, regions, and the requirements of deletion and replication.

mod lock;
pub(crate) mod owners;
mod policy;
pub(crate) mod public;
mod replication;
pub(crate) mod tags;
mod uploads;

use std::time::Instant;

use http::{HeaderValue, Method, StatusCode};
use sandbox_core::xml::Element;

use self::replication::put_replication;
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::state::Bucket;
use crate::wire::request::{Request, Service};
use crate::wire::response::{AwsError, Response};
use crate::wire::s3_actions;
use crate::wire::wildcards::glob;

/// Actions whose responses were compared with those of AWS.
pub(crate) const REVIEWED: &[&str] = &[
    "AbortMultipartUpload",
    "CompleteMultipartUpload",
    "CreateBucket",
    "CreateMultipartUpload",
    "DeleteBucket",
    "DeleteBucketLifecycle",
    "DeleteBucketPolicy",
    "DeleteBucketReplication",
    "DeleteObject",
    "DeleteObjects",
    s3_actions::ACCOUNT_BLOCK,
    "GetBucketEncryption",
    "GetBucketLifecycleConfiguration",
    "GetBucketLocation",
    "GetBucketOwnershipControls",
    "GetBucketPolicy",
    "GetBucketReplication",
    "GetBucketTagging",
    "GetBucketVersioning",
    "GetObject",
    "GetObjectLockConfiguration",
    "GetPublicAccessBlock",
    "HeadBucket",
    "ListBuckets",
    "ListMultipartUploads",
    "ListObjectVersions",
    "ListObjectsV2",
    "ListTagsForResource",
    "PutBucketAcl",
    "PutBucketEncryption",
    "PutBucketLifecycleConfiguration",
    "PutBucketOwnershipControls",
    "PutBucketPolicy",
    "PutBucketReplication",
    "PutBucketTagging",
    "PutBucketVersioning",
    "PutObject",
    "PutObjectLockConfiguration",
    "PutPublicAccessBlock",
    "TagResource",
    "UntagResource",
    "UploadPart",
];

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    if request.action == s3_actions::ACCOUNT_BLOCK {
        return public::of_account(cloud, &request.headers);
    }
    if s3_actions::TAGS.contains(&request.action.as_str()) {
        return tags::execute(cloud, request, account).await;
    }
    if request.action != "CreateBucket"
        && let Some(elsewhere) = redirect(cloud, request)
    {
        return Ok(elsewhere);
    }
    let account = &owners::account(cloud, request, account)?;
    owners::check_acls(cloud, request, account).await?;
    check_policy(cloud, request, account).await?;
    uploads::check(cloud, request)?;
    lock::check(cloud, request, account).await?;
    match request.action.as_str() {
        "CreateBucket" => create(cloud, request, account).await,
        "DeleteBucket" => delete(cloud, request, account).await,
        "PutBucketVersioning" => {
            let response = cloud.moto.forward(request, account).await?;
            if response.is_ok() {
                let from = Instant::now() + cloud.config.timing.replicable_after;
                cloud
                    .state()
                    .replicable_from
                    .entry(request.bucket.clone())
                    .or_insert(from);
            }
            Ok(response)
        }
        "PutBucketLifecycleConfiguration" => {
            check_lifecycle(&request.tree())?;
            cloud.moto.forward(request, account).await
        }
        "PutBucketReplication" => put_replication(cloud, request, account).await,
        "PutBucketTagging" => tags::put(cloud, request, account).await,
        "GetBucketTagging" if let Some(older) = tags::older(cloud, &request.bucket) => Ok(older),
        "CreateMultipartUpload" => uploads::create(cloud, request, account).await,
        "PutPublicAccessBlock" => public::put_block(cloud, request, account).await,
        "GetBucketPolicy" => policy::get(cloud, request, account).await,
        "PutBucketPolicy" => policy::put(cloud, request, account).await,
        "DeleteBucketPolicy" => policy::delete(cloud, request, account).await,
        "Unknown" => Err(AwsError::new(
            "MethodNotAllowed",
            "The specified method is not allowed against this resource.",
        )
        .with_status(StatusCode::METHOD_NOT_ALLOWED)),
        _ => {
            let response = cloud.moto.forward(request, account).await?;
            // For some errors, moto only returns the status.
            if response.status == StatusCode::FORBIDDEN
                && request.method != Method::HEAD
                && response.code().starts_with("HTTP ")
            {
                return Err(AwsError::new("AccessDenied", "Access Denied")
                    .with_status(StatusCode::FORBIDDEN));
            }
            let response = with_root_name(&request.action, response);
            Ok(
                if request.action == "GetBucketEncryption" && response.is_ok() {
                    with_blocked_types(response)
                } else {
                    response
                },
            )
        }
    }
}

/// Rejects calls that the bucket's policy denies to everybody. Ignores statements with conditions,
/// such as the one that requires TLS.
async fn check_policy(cloud: &Cloud, request: &Request, account: &str) -> Result<(), AwsError> {
    if request.bucket.is_empty()
        || request.action.ends_with("BucketPolicy")
        || request.action == "CreateBucket"
    {
        return Ok(());
    }
    let target = format!("/{}?policy", request.bucket);
    // The bucket does not exist or has no policy.
    let Ok(text) = cloud
        .moto
        .rest_text("s3", caller(request, account), &target)
        .await
    else {
        return Ok(());
    };
    let policy: serde_json::Value = serde_json::from_str(&text).unwrap_or_default();
    let action = format!("s3:{}", request.action);
    let names = |value: &serde_json::Value| match value {
        serde_json::Value::String(name) => vec![name.clone()],
        serde_json::Value::Array(names) => names
            .iter()
            .filter_map(|name| name.as_str().map(str::to_owned))
            .collect(),
        _ => Vec::new(),
    };
    let forbids = |statement: &serde_json::Value| {
        statement["Effect"] == "Deny"
            && statement["Principal"] == "*"
            && statement["Condition"].is_null()
            && names(&statement["Action"])
                .iter()
                .any(|name| glob(name, &action))
    };
    if policy["Statement"]
        .as_array()
        .is_some_and(|statements| statements.iter().any(forbids))
    {
        return Err(AwsError::new(
            "AccessDenied",
            format!(
                "User: arn:aws:iam::{account}:user/sandbox is not authorized to perform: \
                 {action} on resource: \"arn:aws:s3:::{}\" with an explicit deny in a \
                 resource-based policy",
                request.bucket
            ),
        )
        .with_status(StatusCode::FORBIDDEN));
    }
    Ok(())
}

/// Names of root elements that moto gets wrong.
const ROOTS: [(&str, &str); 12] = [
    ("GetBucketVersioning", "VersioningConfiguration"),
    ("GetBucketTagging", "Tagging"),
    ("GetBucketEncryption", "ServerSideEncryptionConfiguration"),
    ("GetPublicAccessBlock", "PublicAccessBlockConfiguration"),
    ("GetBucketLifecycleConfiguration", "LifecycleConfiguration"),
    ("GetBucketReplication", "ReplicationConfiguration"),
    ("GetBucketOwnershipControls", "OwnershipControls"),
    ("GetObjectLockConfiguration", "ObjectLockConfiguration"),
    ("ListBuckets", "ListAllMyBucketsResult"),
    ("ListObjectVersions", "ListVersionsResult"),
    ("ListObjectsV2", "ListBucketResult"),
    ("DeleteObjects", "DeleteResult"),
];

fn with_root_name(action: &str, response: Response) -> Response {
    let Some((_, name)) = ROOTS
        .iter()
        .find(|(known, _)| *known == action)
        .filter(|_| response.is_ok())
    else {
        return response;
    };
    let mut tree = response.tree();
    if tree.name == *name || tree.name.is_empty() {
        return response;
    }
    (*name).clone_into(&mut tree.name);
    response.replaced(&tree)
}

/// S3 blocks SSE-C unless a rule says otherwise (hashicorp/terraform-provider-aws#47320).
fn with_blocked_types(response: Response) -> Response {
    let mut tree = response.tree();
    for rule in tree
        .elements_mut()
        .filter(|rule| rule.child("BlockedEncryptionTypes").is_none())
    {
        rule.push(Element::new("BlockedEncryptionTypes").leaf("EncryptionType", "SSE-C"));
    }
    response.replaced(&tree)
}

/// Redirects requests to the region of the bucket.
fn redirect(cloud: &Cloud, request: &Request) -> Option<Response> {
    let region = cloud.state().buckets.get(&request.bucket)?.region.clone();
    if region == request.region {
        return None;
    }
    let error = AwsError::new(
        "PermanentRedirect",
        "The bucket you are attempting to access must be addressed using the specified endpoint. \
         Please send all future requests to this endpoint.",
    )
    .with_status(StatusCode::MOVED_PERMANENTLY);
    let mut response = error.response(Service::S3);
    // Other responses do not always have the region (`S3RegionRedirector` in botocore).
    if request.method == Method::HEAD {
        response
            .headers
            .insert("x-amz-bucket-region", HeaderValue::from_str(&region).ok()?);
        response.body = bytes::Bytes::new();
    }
    Some(response)
}

/// Prefixes and suffixes of bucket names that S3 reserves (S3 user guide, "General purpose bucket
/// naming rules").
const RESERVED_PREFIXES: [&str; 3] = ["xn--", "sthree-", "amzn-s3-demo-"];
const RESERVED_SUFFIXES: [&str; 6] = [
    "-s3alias",
    "--ol-s3",
    ".mrap",
    "--x-s3",
    "--table-s3",
    "-an",
];

fn check_name(name: &str) -> Result<(), AwsError> {
    let letters = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit();
    let inner = |letter: char| letters(letter) || letter == '-' || letter == '.';
    let good = (3..=63).contains(&name.len())
        && name.chars().all(inner)
        && name.starts_with(letters)
        && name.ends_with(letters)
        && !name.contains("..")
        && !RESERVED_PREFIXES
            .iter()
            .any(|prefix| name.starts_with(prefix))
        && !RESERVED_SUFFIXES
            .iter()
            .any(|suffix| name.ends_with(suffix))
        && name.parse::<std::net::Ipv4Addr>().is_err();
    if good {
        Ok(())
    } else {
        Err(AwsError::new(
            "InvalidBucketName",
            "The specified bucket is not valid.",
        ))
    }
}

async fn create(cloud: &Cloud, request: &Request, account: &str) -> Result<Response, AwsError> {
    check_name(&request.bucket)?;
    let constraint = request.tree().text_of("LocationConstraint").to_owned();
    let region = if constraint.is_empty() {
        "us-east-1"
    } else {
        constraint.as_str()
    };
    if constraint == "us-east-1" {
        return Err(AwsError::new(
            "InvalidLocationConstraint",
            "The specified location-constraint is not valid",
        ));
    }
    if request.region != "us-east-1" && region != request.region {
        let what = if constraint.is_empty() {
            "unspecified"
        } else {
            &constraint
        };
        return Err(AwsError::new(
            "IllegalLocationConstraintException",
            format!(
                "The {what} location constraint is incompatible for the region specific endpoint \
                 this request was sent to."
            ),
        ));
    }
    if cloud
        .state()
        .buckets
        .get(&request.bucket)
        .is_some_and(|bucket| bucket.account != account)
    {
        return Err(AwsError::new(
            "BucketAlreadyExists",
            "The requested bucket name is not available. The bucket namespace is shared by all \
             users of the system. Please select a different name and try again.",
        )
        .with_status(StatusCode::CONFLICT));
    }
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok() {
        let bucket = Bucket {
            account: account.to_owned(),
            region: region.to_owned(),
        };
        let is_new = {
            let mut state = cloud.state();
            let is_new = state
                .buckets
                .insert(request.bucket.clone(), bucket)
                .is_none();
            if is_new {
                state.record_created("CreateBucket", &request.bucket, Instant::now());
            }
            is_new
        };
        if is_new {
            set_defaults(cloud, caller(request, account), &request.bucket).await?;
            // moto ignores the tags in the request.
            tags::set(
                cloud,
                caller(request, account),
                &request.bucket,
                &tags::read(&request.tree()),
            )
            .await?;
        }
    }
    Ok(response)
}

/// Sets the defaults of new buckets: encryption, and blocked public access.
async fn set_defaults(cloud: &Cloud, caller: Caller<'_>, bucket: &str) -> Result<(), AwsError> {
    let encryption = Element::new("ServerSideEncryptionConfiguration").node(
        Element::new("Rule")
            .node(Element::new("ApplyServerSideEncryptionByDefault").leaf("SSEAlgorithm", "AES256"))
            .leaf("BucketKeyEnabled", "false"),
    );
    let block = public::SETTINGS.into_iter().fold(
        Element::new("PublicAccessBlockConfiguration"),
        |block, name| block.leaf(name, "true"),
    );
    for (key, body) in [("encryption", encryption), ("publicAccessBlock", block)] {
        cloud
            .moto
            .rest(
                "s3",
                caller,
                Method::PUT,
                &format!("/{bucket}?{key}"),
                body.document(),
            )
            .await?;
    }
    Ok(())
}

/// Validates lifecycle rules.
fn check_lifecycle(config: &Element) -> Result<(), AwsError> {
    let invalid = |message: String| AwsError::new("InvalidArgument", message);
    for rule in config.all("Rule") {
        let days = |action: &str| {
            rule.at(&[action, "Days"])
                .and_then(|days| days.text().parse::<u32>().ok())
        };
        for name in ["Days", "NoncurrentDays", "DaysAfterInitiation"] {
            for element in rule.all(name) {
                if !element
                    .text()
                    .parse::<u32>()
                    .is_ok_and(|days| days > 0 || name == "Days")
                {
                    return Err(invalid(format!(
                        "'{name}' for lifecycle actions must be a positive integer"
                    )));
                }
            }
        }
        if days("Expiration") == Some(0) {
            return Err(invalid(
                "'Days' for Expiration action must be a positive integer".to_owned(),
            ));
        }
        if let (Some(expiry), Some(transition)) = (days("Expiration"), days("Transition"))
            && expiry <= transition
        {
            return Err(invalid(
                "'Days' in the Expiration action must be greater than 'Days' in the Transition \
                 action"
                    .to_owned(),
            ));
        }
    }
    Ok(())
}

/// Whether a bucket contains objects, versions or delete markers.
async fn holds_something(
    cloud: &Cloud,
    caller: Caller<'_>,
    bucket: &str,
) -> Result<bool, AwsError> {
    let tree = cloud
        .moto
        .rest(
            "s3",
            caller,
            Method::GET,
            &format!("/{bucket}?versions"),
            String::new(),
        )
        .await?;
    Ok(tree
        .elements()
        .any(|element| ["Version", "DeleteMarker"].contains(&element.name.as_str())))
}

async fn delete(cloud: &Cloud, request: &Request, account: &str) -> Result<Response, AwsError> {
    if holds_something(cloud, caller(request, account), &request.bucket).await? {
        return Err(AwsError::new(
            "BucketNotEmpty",
            "The bucket you tried to delete is not empty. You must delete all versions in the \
             bucket.",
        )
        .with_status(StatusCode::CONFLICT));
    }
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok() {
        let mut state = cloud.state();
        state.buckets.remove(&request.bucket);
        state.replicable_from.remove(&request.bucket);
        state.bucket_policies.remove(&request.bucket);
    }
    Ok(response)
}
