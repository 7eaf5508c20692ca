//! The bucket of an issuer. Everybody can read its documents, and it grants nothing else.
//!
//! Its policy denies writes to everybody. The provider lifts that while it writes, so a writer must
//! be able to change the policy, and CloudTrail records that
//! (docs/architecture-decisions/clouds.md).

use aws_sdk_s3::types::{ObjectOwnership, OwnershipControlsRule, PublicAccessBlockConfiguration};
use clouds::policy::is_same;
use clouds::{ClusterRef, DISCOVERY, Error, KEYS, Result};
use serde_json::{Value, json};

use crate::bucket;
use crate::call::Api;
use crate::client::Aws;
use crate::failure::Failure;
use crate::tags::{self, Tags};

/// What the provider's policy says about writing objects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Writes {
    Denied,
    /// The policy does not deny writes, so IAM permissions decide.
    Possible,
}

/// Which of the settings that grant access are as the provider has set them.
struct Settings {
    has_access_block: bool,
    /// Whether it has the policy that denies writes.
    has_policy: bool,
    /// Whether ACLs are disabled. An ACL could let another account write, whatever the policy says.
    disables_acls: bool,
}

/// Allows a public policy, and blocks public ACLs.
fn access_block() -> PublicAccessBlockConfiguration {
    let block = PublicAccessBlockConfiguration::builder()
        .block_public_acls(true)
        .ignore_public_acls(true);
    block
        .block_public_policy(false)
        .restrict_public_buckets(false)
        .build()
}

/// Returns the policy that lets everybody read the documents, and nothing else.
fn public_policy(partition: &str, bucket: &str, writes: Writes) -> Value {
    let arn = |path: &str| format!("arn:{partition}:s3:::{bucket}/{path}");
    let mut statements = vec![json!({
        "Sid": "InferadbPublicDocuments",
        "Effect": "Allow",
        "Principal": "*",
        "Action": "s3:GetObject",
        "Resource": [arn(DISCOVERY), arn(KEYS)],
    })];
    if writes == Writes::Denied {
        statements.push(json!({
            "Sid": "InferadbNoWrites",
            "Effect": "Deny",
            "Principal": "*",
            "Action": ["s3:PutObject", "s3:ReplicateObject"],
            "Resource": arn("*"),
        }));
    }
    json!({ "Version": "2012-10-17", "Statement": statements })
}

/// Replaces the policy of the bucket.
pub(super) async fn set_policy(aws: &Aws, bucket: &str, writes: Writes) -> Result<()> {
    let client = &bucket::client(aws, aws.region()).await?;
    let policy = public_policy(&aws.identity().await?.partition, bucket, writes).to_string();
    aws.call(Api::S3, "s3:PutBucketPolicy", format!("bucket `{bucket}`"))
        .retry_not_found()
        // The previous setting applies for a while. The code is `AccessDenied`.
        .retry_message("BlockPublicPolicy")
        .send(|| {
            client
                .put_bucket_policy()
                .bucket(bucket)
                .policy(&policy)
                .send()
        })
        .await?;
    Ok(())
}

/// Returns `None` if the bucket or its setting does not exist.
fn optional<T>(response: std::result::Result<T, Failure>, missing: &str) -> Result<Option<T>> {
    match response {
        Err(failure) if failure.is(&[missing, "NoSuchBucket"]) => Ok(None),
        other => Ok(Some(other?)),
    }
}

async fn settings(aws: &Aws, bucket: &str) -> Result<Settings> {
    let client = &bucket::client(aws, aws.region()).await?;
    let partition = &aws.identity().await?.partition;
    let call = |operation| aws.call(Api::S3, operation, format!("bucket `{bucket}`"));
    let (block, policy, ownership) = tokio::join!(
        call("s3:GetBucketPublicAccessBlock")
            .send(|| client.get_public_access_block().bucket(bucket).send()),
        call("s3:GetBucketPolicy").send(|| client.get_bucket_policy().bucket(bucket).send()),
        call("s3:GetBucketOwnershipControls")
            .send(|| client.get_bucket_ownership_controls().bucket(bucket).send()),
    );
    let block = optional(block, "NoSuchPublicAccessBlockConfiguration")?
        .and_then(|it| it.public_access_block_configuration);
    let policy = optional(policy, "NoSuchBucketPolicy")?
        .and_then(|it| serde_json::from_str(it.policy()?).ok());
    let ownership =
        optional(ownership, "OwnershipControlsNotFoundError")?.and_then(|it| it.ownership_controls);
    let is_enforced = |rule: &OwnershipControlsRule| {
        rule.object_ownership == ObjectOwnership::BucketOwnerEnforced
    };
    Ok(Settings {
        has_access_block: block == Some(access_block()),
        has_policy: policy.is_some_and(|policy| {
            is_same(&policy, &public_policy(partition, bucket, Writes::Denied))
        }),
        disables_acls: ownership.is_some_and(|controls| controls.rules().iter().any(is_enforced)),
    })
}

/// Returns the settings that were changed, one sentence each.
pub(super) async fn drift(aws: &Aws, bucket: &str) -> Result<Vec<String>> {
    let Settings {
        has_access_block,
        has_policy,
        disables_acls,
    } = settings(aws, bucket).await?;
    let checks = [
        (
            has_access_block,
            "the public access settings of the OIDC issuer's bucket were changed",
        ),
        (
            has_policy,
            "the policy of the OIDC issuer's bucket was changed",
        ),
        (disables_acls, "the bucket of the OIDC issuer allows ACLs"),
    ];
    Ok(checks
        .into_iter()
        .filter(|(is_intact, _)| !is_intact)
        .map(|(_, text)| text.to_owned())
        .collect())
}

/// Creates the bucket, or restores its settings and the user's tags, except for the policy. Returns
/// whether that is intact.
pub(super) async fn ensure(
    aws: &Aws,
    cluster: &ClusterRef,
    name: &str,
    all: &Tags,
    user: &Tags,
) -> Result<bool> {
    let existing = bucket::ensure(aws, aws.region(), name, all).await.map_err(|error| match error {
        // The usual advice to choose another name does not apply, because the user cannot.
        Error::NotOwned { object, .. } => Error::NotOwned {
            object,
            message: "another account or region has the name of the OIDC issuer's bucket, so IAM must \
                 not trust it. Replace the cluster"
                .to_owned(),
        },
        other => other,
    })?;
    let object = format!("bucket `{name}`");
    if !tags::belongs(&existing, &cluster.scope, &cluster.name) {
        let message = format!(
            "it was not created for cluster `{}`: delete it",
            cluster.name
        );
        return Err(Error::NotOwned { object, message });
    }
    let settings = settings(aws, name).await?;
    let client = &bucket::client(aws, aws.region()).await?;
    let call = |operation| {
        aws.call(Api::S3, operation, object.as_str())
            .retry_not_found()
    };
    // A new bucket blocks public policies, even if reads do not show that yet.
    if !settings.has_access_block || !settings.has_policy {
        call("s3:PutBucketPublicAccessBlock")
            .send(|| {
                client
                    .put_public_access_block()
                    .bucket(name)
                    .public_access_block_configuration(access_block())
                    .send()
            })
            .await?;
    }
    if !settings.disables_acls {
        bucket::disable_acls(aws, aws.region(), name).await?;
    }
    let (set, removed) = tags::difference(&existing, user);
    if !set.is_empty() || !removed.is_empty() {
        let removed: Vec<&str> = removed.iter().map(String::as_str).collect();
        bucket::update_tags(aws, aws.region(), name, &set, &removed).await?;
    }
    Ok(settings.has_policy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_its_policy_in_any_form_and_no_other() {
        let is_own = |field: &str, value: Value| {
            let mut policy = public_policy("aws", "b", Writes::Denied);
            policy["Statement"][0][field] = value;
            clouds::policy::is_same(&policy, &public_policy("aws", "b", Writes::Denied))
        };
        assert!(is_own("Principal", json!({ "AWS": ["*"] })));
        assert!(is_own("Action", json!(["s3:GetObject"])));
        assert!(is_own(
            "Resource",
            json!([
                format!("arn:aws:s3:::b/{KEYS}"),
                format!("arn:aws:s3:::b/{DISCOVERY}")
            ])
        ));
        assert!(!is_own("Principal", json!({ "AWS": "123456789012" })));
        assert!(!is_own("Action", json!(["s3:GetObject", "s3:PutObject"])));
        assert!(!is_own("Resource", json!("arn:aws:s3:::b/*")));
        assert!(!is_own(
            "Condition",
            json!({ "Bool": { "aws:SecureTransport": "false" } })
        ));
    }
}
