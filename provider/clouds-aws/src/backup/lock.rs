//! S3 Object Lock: the default retention of a bucket.
//!
//! S3 then refuses uploads without a checksum. FoundationDB sends `Content-MD5` with every object
//! and part (apple/foundationdb 7.3.79, `fdbclient/S3BlobStore.actor.cpp`).

use std::time::Duration;

use aws_sdk_s3::Client;
use aws_sdk_s3::types::{
    DefaultRetention, ObjectLockConfiguration, ObjectLockEnabled, ObjectLockRetentionMode,
    ObjectLockRule,
};
use clouds::{Lock, LockMode, Result};

use crate::bucket::client;
use crate::bucket_content::{self, Locks};
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;

/// Returns `None` unless Object Lock is enabled.
async fn configuration(
    aws: &Aws,
    client: &Client,
    bucket: &str,
) -> Result<Option<ObjectLockConfiguration>> {
    let response = aws
        .call(
            Api::S3,
            "s3:GetBucketObjectLockConfiguration",
            format!("bucket `{bucket}`"),
        )
        .send(|| client.get_object_lock_configuration().bucket(bucket).send())
        .await;
    match response {
        Ok(response) => Ok(response.object_lock_configuration),
        Err(failure) if failure.is(&["ObjectLockConfigurationNotFoundError", "NoSuchBucket"]) => {
            Ok(None)
        }
        Err(failure) => Err(failure.into()),
    }
}

fn default_lock(configuration: &ObjectLockConfiguration) -> Option<Lock> {
    let retention = configuration.rule()?.default_retention()?;
    let mode = match retention.mode()? {
        ObjectLockRetentionMode::Governance => LockMode::Governance,
        ObjectLockRetentionMode::Compliance => LockMode::Compliance,
        _ => return None,
    };
    let years = retention.years().map(|years| years.saturating_mul(365));
    let days = retention.days().max(years)?.try_into().ok()?;
    Some(Lock { mode, days })
}

/// Returns the lock of new versions in a bucket of this account.
pub(crate) async fn read(aws: &Aws, region: &str, bucket: &str) -> Result<Option<Lock>> {
    read_with(aws, &client(aws, region).await?, bucket).await
}

/// Returns the lock of new versions in a bucket of the account that `client` expects.
pub(crate) async fn read_with(aws: &Aws, client: &Client, bucket: &str) -> Result<Option<Lock>> {
    let configuration = configuration(aws, client, bucket).await?;
    Ok(configuration.as_ref().and_then(default_lock))
}

/// Sets the lock of new versions, and waits until reads show it. The bucket must be versioned.
pub(crate) async fn ensure(aws: &Aws, region: &str, bucket: &str, lock: Lock) -> Result<()> {
    let client = &client(aws, region).await?;
    if read_with(aws, client, bucket).await? == Some(lock) {
        return Ok(());
    }
    let retention = DefaultRetention::builder()
        .mode(match lock.mode {
            LockMode::Governance => ObjectLockRetentionMode::Governance,
            LockMode::Compliance => ObjectLockRetentionMode::Compliance,
        })
        .set_days(lock.days.try_into().ok())
        .build();
    let configuration = ObjectLockConfiguration::builder()
        .object_lock_enabled(ObjectLockEnabled::Enabled)
        .rule(
            ObjectLockRule::builder()
                .default_retention(retention)
                .build(),
        )
        .build();
    let object = format!("bucket `{bucket}`");
    aws.call(
        Api::S3,
        "s3:PutBucketObjectLockConfiguration",
        object.as_str(),
    )
    .retry_not_found()
    // Versioning may not be visible yet.
    .retry_codes(&["InvalidBucketState"])
    .send(|| {
        client
            .put_object_lock_configuration()
            .bucket(bucket)
            .object_lock_configuration(configuration.clone())
            .send()
    })
    .await?;
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    while read_with(aws, client, bucket).await? != Some(lock) {
        poll.pause_or_timeout(&object, "updated with its lock")
            .await?;
    }
    Ok(())
}

/// Deletes all versions, including those that are locked in governance mode.
pub(crate) async fn delete_all_versions(aws: &Aws, region: &str, bucket: &str) -> Result<()> {
    // S3 refuses the bypass for a bucket without Object Lock.
    let locks = match configuration(aws, &client(aws, region).await?, bucket).await? {
        Some(_) => Locks::Bypass,
        None => Locks::Respect,
    };
    bucket_content::delete_all(aws, region, bucket, locks).await
}
