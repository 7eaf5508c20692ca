//! Objects in a bucket.

use aws_sdk_s3::Client;
use aws_sdk_s3::types::{Delete, ObjectIdentifier};
use clouds::{Error, Result};

use super::bucket::{PAGE, client, invalid_request};
use super::call::Api;
use super::client::Aws;

/// Maximum number of pages to delete at once: a hundred million versions.
const MAX_PAGES: usize = 100_000;

/// Returns whether the bucket has no versions and no delete markers.
pub(crate) async fn is_empty(aws: &Aws, region: &str, bucket: &str) -> Result<bool> {
    let client = client(aws, region).await?;
    let first = aws
        .call(
            Api::S3,
            "s3:ListBucketVersions",
            format!("bucket `{bucket}`"),
        )
        .send(|| {
            client
                .list_object_versions()
                .bucket(bucket)
                .max_keys(1)
                .send()
        })
        .await;
    match first {
        Ok(page) => Ok(page.versions().is_empty() && page.delete_markers().is_empty()),
        Err(failure) if failure.is(&["NoSuchBucket"]) => Ok(true),
        Err(failure) => Err(failure.into()),
    }
}

/// Deletes the objects with these keys.
pub(crate) async fn delete(
    aws: &Aws,
    client: &Client,
    bucket: &str,
    keys: &[String],
) -> Result<()> {
    let object = format!("objects in bucket `{bucket}`");
    for keys in keys.chunks(usize::try_from(PAGE).unwrap_or(1)) {
        let identifiers = keys
            .iter()
            .filter_map(|key| ObjectIdentifier::builder().key(key).build().ok())
            .collect();
        let delete = Delete::builder()
            .set_objects(Some(identifiers))
            .quiet(true)
            .build();
        let delete = delete.map_err(|error| invalid_request(&object, &error))?;
        let response = aws
            .call(Api::S3, "s3:DeleteObject", object.as_str())
            .send(|| {
                client
                    .delete_objects()
                    .bucket(bucket)
                    .delete(delete.clone())
                    .send()
            })
            .await?;
        if let Some(error) = response.errors().first() {
            return Err(Error::Api {
                operation: "s3:DeleteObject",
                object: format!("`{}` in bucket `{bucket}`", error.key().unwrap_or_default()),
                code: error.code().unwrap_or_default().to_owned(),
                message: error.message().unwrap_or_default().to_owned(),
            });
        }
    }
    Ok(())
}

/// What a deletion does about locks in governance mode.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Locks {
    Respect,
    Bypass,
}

/// Deletes all versions and delete markers.
pub(crate) async fn delete_all(aws: &Aws, region: &str, bucket: &str, locks: Locks) -> Result<()> {
    let client = &client(aws, region).await?;
    let object = format!("the objects of bucket `{bucket}`");
    for _ in 0..MAX_PAGES {
        // Read the first page each time, because its objects have been deleted.
        let page = aws
            .call(Api::S3, "s3:ListBucketVersions", object.as_str())
            .send(|| {
                client
                    .list_object_versions()
                    .bucket(bucket)
                    .max_keys(PAGE)
                    .send()
            })
            .await;
        let page = match page {
            Err(failure) if failure.is(&["NoSuchBucket"]) => return Ok(()),
            other => other?,
        };
        let versions = page
            .versions()
            .iter()
            .map(|version| (version.key(), version.version_id()));
        let markers = page
            .delete_markers()
            .iter()
            .map(|marker| (marker.key(), marker.version_id()));
        let all: Vec<ObjectIdentifier> = versions
            .chain(markers)
            .filter_map(|(key, version)| {
                let version = version.map(str::to_owned);
                ObjectIdentifier::builder()
                    .key(key?)
                    .set_version_id(version)
                    .build()
                    .ok()
            })
            .collect();
        if all.is_empty() {
            return Ok(());
        }
        let delete = Delete::builder().set_objects(Some(all)).quiet(true).build();
        let delete = delete.map_err(|error| invalid_request(&object, &error))?;
        let answer = aws
            .call(Api::S3, "s3:DeleteObject", object.as_str())
            .send(|| {
                client
                    .delete_objects()
                    .bucket(bucket)
                    .set_bypass_governance_retention((locks == Locks::Bypass).then_some(true))
                    .delete(delete.clone())
                    .send()
            })
            .await?;
        if let Some(error) = answer
            .errors()
            .iter()
            .find(|error| !matches!(error.code(), Some("InternalError" | "SlowDown")))
        {
            return Err(Error::Api {
                operation: "s3:DeleteObject",
                object: format!("`{}` of bucket `{bucket}`", error.key().unwrap_or_default()),
                code: error.code().unwrap_or_default().to_owned(),
                message: error.message().unwrap_or_default().to_owned(),
            });
        }
    }
    Err(Error::Failed {
        operation: "s3:DeleteObject",
        object: format!("bucket `{bucket}`"),
        message: "it has too many objects to delete in one run. Try again to delete the rest"
            .to_owned(),
    })
}
