//! Tags of buckets. `CreateBucket` and the actions of S3 Control work on the same tags as
//! `PutBucketTagging`.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::{HeaderMap, Method, StatusCode};
use sandbox_core::xml::Element;

use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::parameters::decode_path;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

const MAX_TAGS: usize = 50;

/// Returns the tags of a bucket.
pub(crate) async fn of(
    cloud: &Cloud,
    caller: Caller<'_>,
    bucket: &str,
) -> BTreeMap<String, String> {
    let tree = cloud
        .moto
        .rest(
            "s3",
            caller,
            Method::GET,
            &format!("/{bucket}?tagging"),
            String::new(),
        )
        .await;
    // A bucket without tags has no tag set.
    tree.map_or_default(|tree| read(&tree))
}

/// Returns the tags in a document.
pub(super) fn read(document: &Element) -> BTreeMap<String, String> {
    document
        .all("Tag")
        .iter()
        .map(|tag| {
            (
                tag.text_of("Key").to_owned(),
                tag.text_of("Value").to_owned(),
            )
        })
        .collect()
}

/// Replaces the tags of a bucket.
pub(super) async fn set(
    cloud: &Cloud,
    caller: Caller<'_>,
    bucket: &str,
    tags: &BTreeMap<String, String>,
) -> Result<(), AwsError> {
    if tags.len() > MAX_TAGS {
        return Err(AwsError::new(
            "InvalidTag",
            format!("Bucket tag count cannot be greater than {MAX_TAGS}"),
        ));
    }
    let (method, body) = if tags.is_empty() {
        (Method::DELETE, String::new())
    } else {
        (
            Method::PUT,
            Element::new("Tagging")
                .node(list("TagSet", tags))
                .document(),
        )
    };
    cloud
        .moto
        .rest("s3", caller, method, &format!("/{bucket}?tagging"), body)
        .await
        .map(|_| ())
}

/// `PutBucketTagging`.
pub(super) async fn put(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    if cloud.state().older_tags.is_some() {
        let before = of(cloud, caller(request, account), &request.bucket).await;
        if let Some(older) = &mut cloud.state().older_tags {
            older.insert(request.bucket.clone(), (before, 0));
        }
    }
    cloud.moto.forward(request, account).await
}

/// `GetBucketTagging`: a read can go back in time. That is why hashicorp/terraform-provider-aws
/// waits for several equal reads of a bucket's settings.
pub(super) fn older(cloud: &Cloud, bucket: &str) -> Option<Response> {
    let mut state = cloud.state();
    let (tags, reads) = state.older_tags.as_mut()?.get_mut(bucket)?;
    *reads += 1;
    (*reads == 2).then(|| Response::xml(&Element::new("Tagging").node(list("TagSet", tags))))
}

fn list(name: &str, tags: &BTreeMap<String, String>) -> Element {
    tags.iter().fold(Element::new(name), |list, (key, value)| {
        list.node(Element::new("Tag").leaf("Key", key).leaf("Value", value))
    })
}

/// `ListTagsForResource`, `TagResource` and `UntagResource` of S3 Control.
pub(super) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let owner = cloud
        .state()
        .buckets
        .get(&request.bucket)
        .filter(|it| it.region == request.region)
        .map(|it| it.account.clone());
    let Some(owner) = owner else {
        return Err(
            AwsError::new("NoSuchResource", "The specified resource doesn't exist.")
                .with_status(StatusCode::NOT_FOUND),
        );
    };
    if owner != account
        || request
            .headers
            .get("x-amz-account-id")
            .is_none_or(|named| named != account)
    {
        return Err(
            AwsError::new("AccessDenied", "Access Denied").with_status(StatusCode::FORBIDDEN)
        );
    }
    let caller = caller(request, account);
    let mut tags = of(cloud, caller, &request.bucket).await;
    match request.action.as_str() {
        "TagResource" => tags.extend(read(&request.tree())),
        "UntagResource" => {
            for key in request
                .target
                .split(['?', '&'])
                .filter_map(|pair| pair.strip_prefix("tagKeys="))
            {
                tags.remove(&decode_path(key));
            }
        }
        _ => {
            return Ok(Response::xml(
                &Element::new("ListTagsForResourceResult").node(list("Tags", &tags)),
            ));
        }
    }
    set(cloud, caller, &request.bucket, &tags).await?;
    Ok(Response {
        status: StatusCode::NO_CONTENT,
        headers: HeaderMap::new(),
        body: Bytes::new(),
    })
}
