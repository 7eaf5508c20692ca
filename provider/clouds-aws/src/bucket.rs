//! S3 buckets: finding, creating, tagging and deleting them.

use std::time::{Duration, Instant};

use aws_sdk_s3::Client;
use aws_sdk_s3::types::{
    BucketCannedAcl, BucketLocationConstraint, CreateBucketConfiguration, ObjectOwnership,
    OwnershipControls, OwnershipControlsRule, Tagging,
};
use clouds::{Error, Result};

use super::caches::TagWrite;
use super::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use super::client::Aws;
use super::inventory::pages;
use super::tags::{self, Tags};

/// Default region of `CreateBucket`, which does not accept it as a location constraint.
const DEFAULT_REGION: &str = "us-east-1";
/// Error codes for a bucket that is in another region.
pub(crate) const OTHER_REGION: &[&str] = &[
    "PermanentRedirect",
    "AuthorizationHeaderMalformed",
    "IllegalLocationConstraintException",
];
/// Maximum page size of `ListObjectVersions` and maximum batch size of `DeleteObjects`.
pub(crate) const PAGE: i32 = 1000;

/// Returns a client for the buckets that the account of the credentials has in a region.
pub(crate) async fn client(aws: &Aws, region: &str) -> Result<Client> {
    Ok(aws
        .clients()
        .s3
        .get(region, &aws.identity().await?.account)
        .await)
}

/// Lists the names of the account's buckets in a region.
pub(crate) async fn names(aws: &Aws, region: &str) -> Result<Vec<String>> {
    list(aws, region, Some(region)).await
}

/// Asks a region for the names of the account's buckets, in one region or in all.
pub(crate) async fn list(aws: &Aws, region: &str, only_in: Option<&str>) -> Result<Vec<String>> {
    let client = &client(aws, region).await?;
    let buckets = pages(
        aws,
        Api::S3,
        "s3:ListAllMyBuckets",
        "the buckets",
        |token| {
            client
                .list_buckets()
                .set_bucket_region(only_in.map(str::to_owned))
                .max_buckets(PAGE)
                .set_continuation_token(token)
                .send()
        },
        |mut page| {
            (
                page.buckets.take().unwrap_or_default(),
                page.continuation_token.take(),
            )
        },
    )
    .await?;
    Ok(buckets
        .into_iter()
        .filter_map(|bucket| bucket.name)
        .collect())
}

/// Returns the tags of a bucket, or `None` if this account has no such bucket.
pub(crate) async fn tags(aws: &Aws, region: &str, bucket: &str) -> Result<Option<Tags>> {
    let client = client(aws, region).await?;
    let answer = aws
        .call(Api::S3, "s3:GetBucketTagging", format!("bucket `{bucket}`"))
        .send(|| client.get_bucket_tagging().bucket(bucket).send())
        .await;
    match answer {
        Ok(answer) => Ok(Some(
            answer
                .tag_set()
                .iter()
                .map(|tag| (tag.key().to_owned(), tag.value().to_owned()))
                .collect(),
        )),
        Err(failure) if failure.is(&["NoSuchTagSet"]) => Ok(Some(Tags::new())),
        Err(failure) if failure.is(&["NoSuchBucket"]) || failure.is(OTHER_REGION) => Ok(None),
        // S3 also denies access to buckets of other accounts. Fail only if the bucket belongs to
        // this account.
        Err(failure) if failure.is(&["AccessDenied"]) => match names(aws, region).await {
            Ok(names) if !names.iter().any(|name| name == bucket) => Ok(None),
            _ => Err(failure.into()),
        },
        Err(failure) => Err(failure.into()),
    }
}

/// Sets and removes tags. S3 only accepts the whole set, so a change by another process at the same
/// time can undo this one. [`anchors::update_tags`](super::anchors::update_tags) repeats it then.
pub(crate) async fn update_tags(
    aws: &Aws,
    region: &str,
    bucket: &str,
    set: &Tags,
    removed: &[&str],
) -> Result<()> {
    let mut writes = aws.caches().bucket_tags.lock().await;
    let writes = writes.entry(bucket.to_owned()).or_default();
    writes.retain(|write| write.at.elapsed() < CONSISTENCY_TIMEOUT);
    // Managed buckets always have tags. S3 may not show them for a while, and writing the set back
    // would then delete them (hashicorp/terraform-provider-aws#13008).
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    let before = loop {
        match tags(aws, region, bucket).await? {
            Some(existing) if !existing.is_empty() => break existing,
            _ => {
                poll.pause_or_timeout(&format!("bucket `{bucket}`"), "available with its tags")
                    .await?;
            }
        }
    };
    // S3 can return an older set after a newer one. An apply sets several tags in a row, and to
    // write such a set back would drop the last of them, for example the deletion protection.
    let was_replaced = writes.iter().any(|write| write.before == before);
    let newest = writes
        .last()
        .filter(|write| was_replaced && write.after != before);
    let is_stale = newest.is_some();
    let before = newest.map_or(before, |write| write.after.clone());
    let mut after = before.clone();
    after.retain(|key, _| !removed.contains(&key.as_str()));
    after.extend(set.clone());
    // If the read was right after all, another process has undone the last write.
    if after != before || is_stale {
        put_tags(aws, region, bucket, &after).await?;
    }
    if after != before {
        let at = Instant::now();
        writes.push(TagWrite { before, after, at });
    }
    Ok(())
}

async fn put_tags(aws: &Aws, region: &str, bucket: &str, all: &Tags) -> Result<()> {
    let client = client(aws, region).await?;
    // Tags that AWS sets cannot be written.
    let writable: Tags = all
        .iter()
        .filter(|(key, _)| !key.starts_with("aws:"))
        .map(|(k, v)| (k.clone(), v.clone()))
        .collect();
    let object = format!("bucket `{bucket}`");
    let tagging = Tagging::builder()
        .set_tag_set(Some(tags::s3(&writable)))
        .build()
        .map_err(|error| invalid_request(&object, &error))?;
    aws.call(Api::S3, "s3:PutBucketTagging", object)
        .retry_not_found()
        .send(|| {
            client
                .put_bucket_tagging()
                .bucket(bucket)
                .tagging(tagging.clone())
                .send()
        })
        .await?;
    Ok(())
}

/// Returns the error for a request that the SDK cannot build.
pub(crate) fn invalid_request(object: &str, error: &dyn std::error::Error) -> Error {
    Error::Api {
        operation: "s3",
        object: object.to_owned(),
        code: String::new(),
        message: error.to_string(),
    }
}

/// Creates the bucket with these tags, or finds it. Returns its tags.
///
/// # Errors
///
/// [`Error::NotOwned`] if another account or another region has a bucket with this name.
pub(crate) async fn ensure(aws: &Aws, region: &str, bucket: &str, wanted: &Tags) -> Result<Tags> {
    let client = client(aws, region).await?;
    let object = format!("bucket `{bucket}`");
    if let Some(existing) = tags(aws, region, bucket).await? {
        return Ok(existing);
    }
    // An earlier bucket can have had this name.
    aws.caches().bucket_tags.lock().await.remove(bucket);
    let mut configuration = CreateBucketConfiguration::builder().set_tags(Some(tags::s3(wanted)));
    if region != DEFAULT_REGION {
        configuration = configuration.location_constraint(BucketLocationConstraint::from(region));
    }
    let configuration = configuration.build();
    let created = aws
        .call(Api::S3, "s3:CreateBucket", object.as_str())
        .send(|| {
            client
                .create_bucket()
                .bucket(bucket)
                .object_ownership(ObjectOwnership::BucketOwnerEnforced)
                .create_bucket_configuration(configuration.clone())
                .send()
        })
        .await;
    let exists = match created {
        Ok(_) => false,
        Err(failure) if failure.is(&["BucketAlreadyOwnedByYou"]) => true,
        Err(failure) if failure.is(&["BucketAlreadyExists"]) => {
            return Err(Error::NotOwned {
                object,
                message:
                    "bucket names are unique across all AWS accounts, and another account uses \
                     this one: choose another name"
                        .to_owned(),
            });
        }
        Err(failure) => return Err(failure.into()),
    };
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    loop {
        match tags(aws, region, bucket).await? {
            Some(existing) if !existing.is_empty() => return Ok(existing),
            // Some S3-compatible stores ignore the tags of `CreateBucket`.
            Some(_) => put_tags(aws, region, bucket, wanted).await?,
            None => {}
        }
        if exists
            && names(aws, region)
                .await
                .is_ok_and(|names| !names.iter().any(|name| name == bucket))
        {
            let message =
                "this account has a bucket with this name in another region: choose another name"
                    .to_owned();
            return Err(Error::NotOwned { object, message });
        }
        poll.pause_or_timeout(&object, "available with its tags")
            .await?;
    }
}

/// Deletes the bucket.
///
/// # Errors
///
/// [`Error::NotEmpty`] if it contains objects.
pub(crate) async fn delete(aws: &Aws, region: &str, bucket: &str) -> Result<()> {
    let client = client(aws, region).await?;
    let object = format!("bucket `{bucket}`");
    let result = aws
        .call(Api::S3, "s3:DeleteBucket", object.as_str())
        .send(|| client.delete_bucket().bucket(bucket).send())
        .await;
    match result {
        Ok(_) => Ok(()),
        Err(failure) if failure.is(&["NoSuchBucket"]) => Ok(()),
        Err(failure) if failure.is(&["BucketNotEmpty"]) => Err(Error::NotEmpty {
            message: format!("there are objects in {object}"),
            object,
        }),
        Err(failure) => Err(failure.into()),
    }
}

/// Disables the ACLs of a bucket. S3 allows that only if the bucket's ACL grants nothing (S3 user
/// guide, "Prerequisites for disabling ACLs").
pub(crate) async fn disable_acls(aws: &Aws, region: &str, bucket: &str) -> Result<()> {
    let object = &format!("bucket `{bucket}`");
    let client = &client(aws, region).await?;
    let reset = aws
        .call(Api::S3, "s3:PutBucketAcl", object)
        .retry_not_found()
        .send(|| {
            client
                .put_bucket_acl()
                .bucket(bucket)
                .acl(BucketCannedAcl::Private)
                .send()
        })
        .await;
    match reset {
        // They are disabled, but reads do not show it yet.
        Err(failure) if failure.is(&["AccessControlListNotSupported"]) => return Ok(()),
        other => drop(other?),
    }
    let rule = OwnershipControlsRule::builder()
        .object_ownership(ObjectOwnership::BucketOwnerEnforced)
        .build();
    let controls = rule.and_then(|rule| OwnershipControls::builder().rules(rule).build());
    let controls = controls.map_err(|error| invalid_request(object, &error))?;
    aws.call(Api::S3, "s3:PutBucketOwnershipControls", object)
        .retry_codes(&["InvalidBucketAclWithObjectOwnership"])
        .send(|| {
            client
                .put_bucket_ownership_controls()
                .bucket(bucket)
                .ownership_controls(controls.clone())
                .send()
        })
        .await?;
    Ok(())
}
