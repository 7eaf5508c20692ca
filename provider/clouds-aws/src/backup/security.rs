//! Security settings of a bucket: versioning, encryption, blocked public access, TLS.

use aws_sdk_s3::types::{
    BucketVersioningStatus, ObjectOwnership, PublicAccessBlockConfiguration, ServerSideEncryption,
    ServerSideEncryptionByDefault, ServerSideEncryptionConfiguration, ServerSideEncryptionRule,
    VersioningConfiguration,
};
use clouds::policy::{is_grant, is_same, statements};
use clouds::{Error, Result};
use serde_json::{Value, json};

use crate::bucket::{client, disable_acls, invalid_request};
use crate::call::Api;
use crate::client::Aws;

/// ID of the managed statement in the bucket policy.
const TLS_ONLY: &str = "InferadbTlsOnly";

/// Security settings of a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SecuritySettings {
    pub(crate) versioning: bool,
    pub(crate) encrypted: bool,
    pub(crate) public_access_blocked: bool,
    pub(crate) tls_only: bool,
    owner_enforced: bool,
    /// Whether the bucket's policy grants access. That is drift, because roles of the account need
    /// no grant there.
    has_grants: bool,
}

impl SecuritySettings {
    pub(crate) fn drift(&self, bucket: &str) -> impl Iterator<Item = String> {
        let policy = self
            .has_grants
            .then(|| format!("the policy of bucket `{bucket}` gives others access"));
        let acls = (!self.owner_enforced).then(|| format!("bucket `{bucket}` allows ACLs"));
        policy.into_iter().chain(acls)
    }
}

/// Reads a configuration that a bucket may lack. S3 returns a different error code for each.
macro_rules! read_optional {
    ($aws:expr, $operation:literal, $bucket:expr, $send:expr, $missing:expr) => {
        match $aws
            .call(Api::S3, $operation, format!("bucket `{}`", $bucket))
            .send($send)
            .await
        {
            Ok(response) => Some(response),
            Err(failure) if failure.is($missing) => None,
            Err(failure) => return Err(Error::from(failure)),
        }
    };
}

/// Returns the security settings of a bucket.
pub(crate) async fn read(aws: &Aws, region: &str, bucket: &str) -> Result<SecuritySettings> {
    let client = &client(aws, region).await?;
    let versioning =
        async {
            let response = read_optional!(
                aws,
                "s3:GetBucketVersioning",
                bucket,
                || client.get_bucket_versioning().bucket(bucket).send(),
                &[]
            );
            Ok::<_, Error>(response.is_some_and(|response| {
                response.status() == Some(&BucketVersioningStatus::Enabled)
            }))
        };
    let encryption = async {
        let missing_code = &["ServerSideEncryptionConfigurationNotFoundError"];
        let response = read_optional!(
            aws,
            "s3:GetEncryptionConfiguration",
            bucket,
            || client.get_bucket_encryption().bucket(bucket).send(),
            missing_code
        );
        let rules = response.and_then(|response| response.server_side_encryption_configuration);
        Ok(rules.is_some_and(|rules| {
            rules
                .rules()
                .iter()
                .any(|r| r.apply_server_side_encryption_by_default().is_some())
        }))
    };
    let public_access = async {
        let missing_code = &["NoSuchPublicAccessBlockConfiguration"];
        let response = read_optional!(
            aws,
            "s3:GetBucketPublicAccessBlock",
            bucket,
            || client.get_public_access_block().bucket(bucket).send(),
            missing_code
        );
        Ok(response
            .and_then(|response| response.public_access_block_configuration)
            .is_some_and(|public_access| {
                [
                    public_access.block_public_acls(),
                    public_access.ignore_public_acls(),
                    public_access.block_public_policy(),
                    public_access.restrict_public_buckets(),
                ]
                .iter()
                .all(|enabled| *enabled == Some(true))
            }))
    };
    let ownership = async {
        let missing_code = &["OwnershipControlsNotFoundError"];
        let response = read_optional!(
            aws,
            "s3:GetBucketOwnershipControls",
            bucket,
            || client.get_bucket_ownership_controls().bucket(bucket).send(),
            missing_code
        );
        Ok(response
            .and_then(|response| response.ownership_controls)
            .is_some_and(|controls| {
                controls
                    .rules()
                    .iter()
                    .any(|rule| rule.object_ownership() == &ObjectOwnership::BucketOwnerEnforced)
            }))
    };
    let policy = policy(aws, region, bucket);
    let (versioning, encrypted, public_access_blocked, owner_enforced, policy) =
        tokio::try_join!(versioning, encryption, public_access, ownership, policy)?;
    let policy = Value::from(policy);
    let own = tls_only(&aws.identity().await?.partition, bucket);
    Ok(SecuritySettings {
        versioning,
        encrypted,
        public_access_blocked,
        tls_only: statements(&policy)
            .iter()
            .any(|statement| is_same(statement, &own)),
        has_grants: statements(&policy).iter().any(is_grant),
        owner_enforced,
    })
}

/// Returns the bucket policy.
async fn policy(aws: &Aws, region: &str, bucket: &str) -> Result<Option<Value>> {
    let client = &client(aws, region).await?;
    let response = read_optional!(
        aws,
        "s3:GetBucketPolicy",
        bucket,
        || client.get_bucket_policy().bucket(bucket).send(),
        &["NoSuchBucketPolicy"]
    );
    let text = response.as_ref().and_then(|response| response.policy());
    text.map(serde_json::from_str)
        .transpose()
        .map_err(|error| Error::Failed {
            operation: "s3:GetBucketPolicy",
            object: format!("bucket `{bucket}`"),
            message: format!("its policy is not valid JSON: {error}"),
        })
}

/// Returns the statement that denies access without TLS.
fn tls_only(partition: &str, bucket: &str) -> Value {
    json!({
        "Sid": TLS_ONLY,
        "Effect": "Deny",
        "Principal": "*",
        "Action": "s3:*",
        "Resource": [format!("arn:{partition}:s3:::{bucket}"), format!("arn:{partition}:s3:::{bucket}/*")],
        "Condition": { "Bool": { "aws:SecureTransport": "false" } },
    })
}

/// Returns a policy with the managed statement, and with those of others that only deny.
fn corrected(existing: Option<&Value>, partition: &str, bucket: &str) -> Value {
    let mut kept = existing.map_or_default(statements).to_vec();
    kept.retain(|statement| !is_grant(statement) && statement["Sid"] != TLS_ONLY);
    kept.push(tls_only(partition, bucket));
    let mut policy = existing
        .filter(|policy| policy.is_object())
        .cloned()
        .unwrap_or_else(|| json!({ "Version": "2012-10-17" }));
    policy["Statement"] = kept.into();
    policy
}

/// Applies missing settings, all at once. Their order does not matter, because only the owner can
/// read the new bucket.
///
/// S3 returns `OperationAborted` for conflicting changes, which is retried.
pub(crate) async fn ensure(aws: &Aws, region: &str, bucket: &str) -> Result<()> {
    let actual = read(aws, region, bucket).await?;
    let client = &client(aws, region).await?;
    let partition = aws.identity().await?.partition.clone();
    let object = format!("bucket `{bucket}`");
    let object = object.as_str();
    let versioning = async {
        if actual.versioning {
            return Ok::<(), Error>(());
        }
        let enabled = VersioningConfiguration::builder()
            .status(BucketVersioningStatus::Enabled)
            .build();
        aws.call(Api::S3, "s3:PutBucketVersioning", object)
            .retry_not_found()
            .send(|| {
                client
                    .put_bucket_versioning()
                    .bucket(bucket)
                    .versioning_configuration(enabled.clone())
                    .send()
            })
            .await?;
        Ok(())
    };
    let encryption = async {
        if actual.encrypted {
            return Ok(());
        }
        // S3-managed keys, because replication then needs no key grants.
        let default = ServerSideEncryptionByDefault::builder()
            .sse_algorithm(ServerSideEncryption::Aes256)
            .build();
        let default = default.map_err(|error| invalid_request(object, &error))?;
        let rule = ServerSideEncryptionRule::builder()
            .apply_server_side_encryption_by_default(default)
            .build();
        let rules = ServerSideEncryptionConfiguration::builder()
            .rules(rule)
            .build();
        let rules = rules.map_err(|error| invalid_request(object, &error))?;
        aws.call(Api::S3, "s3:PutEncryptionConfiguration", object)
            .retry_not_found()
            .send(|| {
                let request = client.put_bucket_encryption().bucket(bucket);
                request
                    .server_side_encryption_configuration(rules.clone())
                    .send()
            })
            .await?;
        Ok(())
    };
    let block = async {
        if actual.public_access_blocked {
            return Ok(());
        }
        let all = PublicAccessBlockConfiguration::builder()
            .block_public_acls(true)
            .ignore_public_acls(true)
            .block_public_policy(true)
            .restrict_public_buckets(true)
            .build();
        aws.call(Api::S3, "s3:PutBucketPublicAccessBlock", object)
            .retry_not_found()
            .send(|| {
                let request = client.put_public_access_block().bucket(bucket);
                request
                    .public_access_block_configuration(all.clone())
                    .send()
            })
            .await?;
        Ok(())
    };
    let ownership = async {
        if actual.owner_enforced {
            return Ok(());
        }
        disable_acls(aws, region, bucket).await
    };
    let tls = async {
        if actual.tls_only && !actual.has_grants {
            return Ok(());
        }
        let policy = corrected(
            policy(aws, region, bucket).await?.as_ref(),
            &partition,
            bucket,
        )
        .to_string();
        aws.call(Api::S3, "s3:PutBucketPolicy", object)
            .retry_not_found()
            .send(|| {
                client
                    .put_bucket_policy()
                    .bucket(bucket)
                    .policy(&policy)
                    .send()
            })
            .await?;
        Ok(())
    };
    tokio::try_join!(versioning, encryption, block, ownership, tls)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_other_statements_that_deny() {
        let existing = json!({ "Statement": [{ "Effect": "Allow" }, { "Effect": "Deny" }] });
        let policy = corrected(Some(&existing), "aws-cn", "b");
        assert_eq!(
            statements(&policy),
            [json!({ "Effect": "Deny" }), tls_only("aws-cn", "b")]
        );
        assert_eq!(policy["Statement"][1]["Resource"][1], "arn:aws-cn:s3:::b/*");
        assert_eq!(corrected(Some(&policy), "aws-cn", "b"), policy);
    }

    #[test]
    fn keeps_a_policy_with_a_single_statement() {
        let audit = json!({ "Sid": "Audit", "Effect": "Deny" });
        let mut existing = json!({ "Version": "2008-10-17", "Id": "Logs", "Statement": audit });
        let policy = corrected(Some(&existing), "aws", "b");
        existing["Statement"] = json!([audit, tls_only("aws", "b")]);
        assert_eq!(policy, existing);
    }
}
