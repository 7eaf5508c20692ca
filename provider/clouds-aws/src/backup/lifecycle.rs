//! Lifecycle rules of a bucket.

use std::time::Duration;

use aws_sdk_s3::types::{
    AbortIncompleteMultipartUpload, BucketLifecycleConfiguration, ExpirationStatus,
    LifecycleExpiration, LifecycleRule, LifecycleRuleFilter, NoncurrentVersionExpiration,
    Transition, TransitionStorageClass,
};
use clouds::{Error, Result};

use crate::bucket::client;
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;

/// ID of the rule that deletes noncurrent versions, incomplete uploads and expired delete markers.
const CLEAN_UP: &str = "inferadb-noncurrent";
/// ID of the rule that moves objects to the archive storage class.
const ARCHIVE: &str = "inferadb-archive";
/// ID of the rule that deletes objects after the retention period.
const EXPIRE: &str = "inferadb-retention";

/// Lifecycle settings, in days.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Lifecycle {
    pub(crate) noncurrent: Option<u32>,
    pub(crate) abort_incomplete: Option<u32>,
    pub(crate) archive_after: Option<u32>,
    pub(crate) retention: Option<u32>,
    /// Whether the rules do anything else, which could delete or archive backups.
    pub(crate) has_foreign_rules: bool,
}

impl Lifecycle {
    pub(crate) fn drift(self, bucket: &str) -> Option<String> {
        self.has_foreign_rules
            .then(|| format!("bucket `{bucket}` has foreign or changed lifecycle rules"))
    }
}

fn to_i32(days: u32) -> i32 {
    i32::try_from(days).unwrap_or(i32::MAX)
}

fn rule(id: &str) -> aws_sdk_s3::types::builders::LifecycleRuleBuilder {
    let everything = LifecycleRuleFilter::builder().prefix("").build();
    LifecycleRule::builder()
        .id(id)
        .status(ExpirationStatus::Enabled)
        .filter(everything)
}

/// Returns the lifecycle rules for these settings.
///
/// The first rule also removes expired delete markers. S3 does not allow that together with an
/// expiration in days, so retention needs its own rule.
fn rules(
    settings: Lifecycle,
) -> std::result::Result<Vec<LifecycleRule>, aws_sdk_s3::error::BuildError> {
    let mut clean_up = rule(CLEAN_UP).expiration(
        LifecycleExpiration::builder()
            .expired_object_delete_marker(true)
            .build(),
    );
    if let Some(after) = settings.noncurrent {
        let expiration = NoncurrentVersionExpiration::builder()
            .noncurrent_days(to_i32(after))
            .build();
        clean_up = clean_up.noncurrent_version_expiration(expiration);
    }
    if let Some(after) = settings.abort_incomplete {
        let abort = AbortIncompleteMultipartUpload::builder()
            .days_after_initiation(to_i32(after))
            .build();
        clean_up = clean_up.abort_incomplete_multipart_upload(abort);
    }
    let mut all = vec![clean_up.build()?];
    if let Some(after) = settings.archive_after {
        let class = TransitionStorageClass::GlacierIr;
        all.push(
            rule(ARCHIVE)
                .transitions(
                    Transition::builder()
                        .days(to_i32(after))
                        .storage_class(class)
                        .build(),
                )
                .build()?,
        );
    }
    if let Some(after) = settings.retention {
        all.push(
            rule(EXPIRE)
                .expiration(LifecycleExpiration::builder().days(to_i32(after)).build())
                .build()?,
        );
    }
    Ok(all)
}

fn is_managed(rule: &LifecycleRule) -> bool {
    rule.id()
        .is_some_and(|id| [CLEAN_UP, ARCHIVE, EXPIRE].contains(&id))
}

/// Compares two rules. S3 returns an empty filter and a disabled option in several forms, which
/// count as the same.
fn is_same(actual: &LifecycleRule, desired: &LifecycleRule) -> bool {
    let normalized = |rule: &LifecycleRule| {
        let mut rule = rule.clone();
        let filter = rule
            .filter
            .get_or_insert_with(|| LifecycleRuleFilter::builder().build());
        filter.prefix.get_or_insert_default();
        if let Some(expiration) = &mut rule.expiration {
            expiration
                .expired_object_delete_marker
                .get_or_insert_default();
        }
        rule.transitions.get_or_insert_default();
        rule.noncurrent_version_transitions.get_or_insert_default();
        rule
    };
    normalized(actual) == normalized(desired)
}

fn from_rules(actual: &[LifecycleRule]) -> Lifecycle {
    let settings = managed_settings(actual);
    let are_own = rules(settings).is_ok_and(|own| {
        actual
            .iter()
            .all(|rule| own.iter().any(|own| is_same(rule, own)))
    });
    Lifecycle {
        has_foreign_rules: !are_own,
        ..settings
    }
}

fn managed_settings(rules: &[LifecycleRule]) -> Lifecycle {
    let enabled = || {
        rules
            .iter()
            .filter(|rule| is_managed(rule) && rule.status() == &ExpirationStatus::Enabled)
    };
    let number = |days: i32| u32::try_from(days).ok();
    Lifecycle {
        noncurrent: enabled().find_map(|r| {
            r.noncurrent_version_expiration()?
                .noncurrent_days()
                .and_then(number)
        }),
        abort_incomplete: enabled().find_map(|r| {
            r.abort_incomplete_multipart_upload()?
                .days_after_initiation()
                .and_then(number)
        }),
        archive_after: enabled().find_map(|r| {
            r.transitions()
                .iter()
                .find_map(|t| t.days().and_then(number))
        }),
        retention: enabled().find_map(|r| r.expiration()?.days().and_then(number)),
        has_foreign_rules: false,
    }
}

/// Returns all lifecycle rules of a bucket.
async fn read_rules(
    aws: &Aws,
    client: &aws_sdk_s3::Client,
    bucket: &str,
) -> Result<Vec<LifecycleRule>> {
    let response = aws
        .call(
            Api::S3,
            "s3:GetLifecycleConfiguration",
            format!("bucket `{bucket}`"),
        )
        .send(|| {
            client
                .get_bucket_lifecycle_configuration()
                .bucket(bucket)
                .send()
        })
        .await;
    match response {
        Ok(response) => Ok(response.rules().to_vec()),
        Err(failure) if failure.is(&["NoSuchLifecycleConfiguration"]) => Ok(Vec::new()),
        Err(failure) => Err(failure.into()),
    }
}

/// Returns the lifecycle settings of a bucket.
pub(crate) async fn read(aws: &Aws, region: &str, bucket: &str) -> Result<Lifecycle> {
    Ok(from_rules(
        &read_rules(aws, &client(aws, region).await?, bucket).await?,
    ))
}

/// Updates the managed rules, removes all others, and waits until reads show it.
pub(crate) async fn ensure(
    aws: &Aws,
    region: &str,
    bucket: &str,
    desired: Lifecycle,
) -> Result<()> {
    let client = client(aws, region).await?;
    let existing = read_rules(aws, &client, bucket).await?;
    if from_rules(&existing) == desired {
        return Ok(());
    }
    let object = format!("bucket `{bucket}`");
    let invalid = |error: aws_sdk_s3::error::BuildError| Error::Api {
        operation: "s3:PutLifecycleConfiguration",
        object: object.clone(),
        code: String::new(),
        message: error.to_string(),
    };
    let all = rules(desired).map_err(invalid)?;
    let configuration = BucketLifecycleConfiguration::builder()
        .set_rules(Some(all))
        .build()
        .map_err(invalid)?;
    aws.call(Api::S3, "s3:PutLifecycleConfiguration", object.as_str())
        .retry_not_found()
        .send(|| {
            let request = client.put_bucket_lifecycle_configuration().bucket(bucket);
            request
                .lifecycle_configuration(configuration.clone())
                .send()
        })
        .await?;
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    while from_rules(&read_rules(aws, &client, bucket).await?) != desired {
        poll.pause_or_timeout(&object, "updated with its lifecycle rules")
            .await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_survive_a_round_trip() {
        for desired in [
            Lifecycle {
                noncurrent: Some(7),
                abort_incomplete: Some(1),
                ..Lifecycle::default()
            },
            Lifecycle {
                noncurrent: Some(7),
                abort_incomplete: Some(1),
                archive_after: Some(30),
                retention: Some(365),
                has_foreign_rules: false,
            },
        ] {
            assert_eq!(from_rules(&rules(desired).unwrap()), desired);
        }
    }

    #[test]
    fn reports_foreign_rules_apart_from_the_settings() {
        let expiration = LifecycleExpiration::builder().days(3).build();
        let unmanaged = || rule("logs").expiration(expiration.clone()).build().unwrap();
        let desired = Lifecycle {
            noncurrent: Some(7),
            abort_incomplete: Some(1),
            ..Lifecycle::default()
        };
        let all: Vec<LifecycleRule> = std::iter::once(unmanaged())
            .chain(rules(desired).unwrap())
            .collect();
        let with_foreign = |settings| Lifecycle {
            has_foreign_rules: true,
            ..settings
        };
        assert_eq!(from_rules(&all), with_foreign(desired));
        assert_eq!(
            from_rules(&[unmanaged()]),
            with_foreign(Lifecycle::default())
        );
    }
}
