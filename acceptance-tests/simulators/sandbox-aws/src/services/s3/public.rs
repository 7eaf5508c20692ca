//! Public access: the settings that block it, and reads without credentials.

use std::time::Instant;

use http::{HeaderMap, StatusCode};
use sandbox_core::xml::Element;
use serde_json::Value as Json;

use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};
use crate::wire::wildcards::glob;

/// The settings in a `PublicAccessBlockConfiguration`.
pub(super) const SETTINGS: [&str; 4] = [
    "BlockPublicAcls",
    "IgnorePublicAcls",
    "BlockPublicPolicy",
    "RestrictPublicBuckets",
];

/// Returns the settings of the account: it blocks everything or has none.
pub(super) fn of_account(cloud: &Cloud, headers: &HeaderMap) -> Result<Response, AwsError> {
    if !headers.contains_key("x-amz-account-id") {
        return Err(AwsError::new(
            "InvalidRequest",
            "Missing required header for this request: x-amz-account-id",
        ));
    }
    if !cloud.state().account_blocks_public_buckets {
        let message = "The public access block configuration was not found";
        return Err(
            AwsError::new("NoSuchPublicAccessBlockConfiguration", message)
                .with_status(StatusCode::NOT_FOUND),
        );
    }
    let block = Element::new("PublicAccessBlockConfiguration");
    Ok(Response::xml(
        &SETTINGS
            .into_iter()
            .fold(block, |block, name| block.leaf(name, "true")),
    ))
}

/// Whether a setting of the account or of the bucket is on.
async fn blocks(cloud: &Cloud, caller: Caller<'_>, bucket: &str, setting: &str) -> bool {
    if cloud.state().account_blocks_public_buckets {
        return true;
    }
    let tree = cloud
        .moto
        .rest(
            "s3",
            caller,
            http::Method::GET,
            &format!("/{bucket}?publicAccessBlock"),
            String::new(),
        )
        .await;
    tree.is_ok_and(|tree| tree.text_of(setting).eq_ignore_ascii_case("true"))
}

/// Returns the state's key for the time when a bucket starts to accept public policies.
fn block_id(bucket: &str) -> String {
    format!("public-access-block/{bucket}")
}

/// `PutPublicAccessBlock`: public policies stay blocked for a while
/// (`resourceBucketPublicAccessBlockUpdate` in hashicorp/terraform-provider-aws).
pub(super) async fn put_block(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let was_blocked = blocks(
        cloud,
        caller(request, account),
        &request.bucket,
        "BlockPublicPolicy",
    )
    .await;
    let response = cloud.moto.forward(request, account).await?;
    if was_blocked && response.is_ok() {
        let from = Instant::now() + cloud.config.timing.visible_after;
        cloud
            .state()
            .visible_from
            .insert(block_id(&request.bucket), from);
    }
    Ok(response)
}

fn allows_everybody(statement: &Json) -> bool {
    statement["Effect"] == "Allow"
        && (statement["Principal"] == "*" || statement["Principal"]["AWS"] == "*")
}

/// Rejects public policies that the settings block (S3 user guide, "Blocking public access to your
/// Amazon S3 storage").
pub(super) async fn check_policy(
    cloud: &Cloud,
    caller: Caller<'_>,
    bucket: &str,
    policy: &Json,
) -> Result<(), AwsError> {
    let is_public = policy["Statement"]
        .as_array()
        .into_iter()
        .flatten()
        .any(allows_everybody);
    let is_still_blocked = cloud.state().is_hidden(&block_id(bucket));
    let is_blocked =
        is_public && (is_still_blocked || blocks(cloud, caller, bucket, "BlockPublicPolicy").await);
    if !is_blocked {
        return Ok(());
    }
    let message = format!(
        "User: arn:aws:iam::{}:user/sandbox is not authorized to perform: s3:PutBucketPolicy on \
         resource: \"arn:aws:s3:::{bucket}\" because public policies are blocked by the \
         BlockPublicPolicy block public access setting.",
        caller.account
    );
    Err(AwsError::new("AccessDenied", message).with_status(StatusCode::FORBIDDEN))
}

/// Returns the content of a URL without credentials: an object in a public bucket, or a page that a
/// test has published.
pub(crate) async fn read(cloud: &Cloud, url: &str) -> Option<String> {
    if let Some(page) = cloud.state().web_pages.get(url).cloned() {
        return Some(page);
    }
    let (host, path) = url.strip_prefix("https://")?.split_once('/')?;
    let (bucket, endpoint) = host.split_once(".s3.")?;
    let (owner, policy) = {
        let state = cloud.state();
        (
            state.buckets.get(bucket)?.clone(),
            state.bucket_policies.get(bucket)?.clone(),
        )
    };
    let caller = Caller {
        account: &owner.account,
        region: &owner.region,
    };
    if endpoint != format!("{}.amazonaws.com", owner.region)
        || blocks(cloud, caller, bucket, "RestrictPublicBuckets").await
    {
        return None;
    }
    let policy: Json = serde_json::from_slice(&policy).ok()?;
    let resource = format!("arn:aws:s3:::{bucket}/{path}");
    let names = |value: &Json, name: &str| {
        let list = value
            .as_array()
            .cloned()
            .unwrap_or_else(|| vec![value.clone()]);
        list.iter()
            .filter_map(Json::as_str)
            .any(|pattern| glob(pattern, name))
    };
    let is_readable = policy["Statement"]
        .as_array()
        .into_iter()
        .flatten()
        .any(|statement| {
            allows_everybody(statement)
                && names(&statement["Action"], "s3:GetObject")
                && names(&statement["Resource"], &resource)
        });
    if !is_readable {
        return None;
    }
    cloud
        .moto
        .rest_text("s3", caller, &format!("/{bucket}/{path}"))
        .await
        .ok()
}
