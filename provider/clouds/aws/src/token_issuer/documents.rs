//! The public bucket with the documents of an issuer.

use std::collections::BTreeMap;

use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::PublicAccessBlockConfiguration;
use clouds::{ClusterRef, Error, Result};
use clouds::{DISCOVERY, KEYS};
use futures_util::future::try_join_all;
use serde_json::{Value, json};

use crate::bucket;
use crate::bucket_content::delete_all;
use crate::call::Api;
use crate::client::Aws;
use crate::cluster::belongs;
use crate::failure::Failure;
use crate::tags::{self, Tags};

/// What everybody needs to read the documents.
pub(crate) struct Status {
    has_documents: bool,
    /// Whether the settings of the bucket allow public policies.
    allows_public: bool,
    /// Whether the policy lets everybody read the documents.
    is_readable: bool,
}

impl Status {
    pub(crate) fn problem(&self) -> Option<&'static str> {
        if !self.has_documents {
            Some("the documents of the OIDC issuer are missing in their bucket")
        } else if !self.allows_public || !self.is_readable {
            Some("the documents of the OIDC issuer are not public")
        } else {
            None
        }
    }
}

/// Returns `None` if the bucket or its setting does not exist.
fn optional<T>(response: std::result::Result<T, Failure>, missing: &str) -> Result<Option<T>> {
    match response {
        Err(failure) if failure.is(&[missing, "NoSuchBucket"]) => Ok(None),
        other => Ok(Some(other?)),
    }
}

fn arns(partition: &str, bucket: &str) -> [String; 2] {
    [DISCOVERY, KEYS].map(|path| format!("arn:{partition}:s3:::{bucket}/{path}"))
}

/// Returns the policy that lets everybody read the documents, and nothing else.
fn public_policy(partition: &str, bucket: &str) -> Value {
    json!({
        "Version": "2012-10-17",
        "Statement": [{
            "Sid": "InferadbPublicDocuments",
            "Effect": "Allow",
            "Principal": "*",
            "Action": "s3:GetObject",
            "Resource": arns(partition, bucket),
        }],
    })
}

/// Returns whether a policy lets everybody read the documents. S3 can return a policy in another form than it was written.
fn is_readable(policy: &str, partition: &str, bucket: &str) -> bool {
    let policy: Value = serde_json::from_str(policy).unwrap_or_default();
    let texts = |value: &Value| -> Vec<String> {
        let list = value.as_array().cloned().unwrap_or_else(|| vec![value.clone()]);
        list.iter().filter_map(|text| text.as_str().map(str::to_owned)).collect()
    };
    policy["Statement"].as_array().into_iter().flatten().any(|statement| {
        let resources = texts(&statement["Resource"]);
        statement["Effect"] == "Allow"
            && (statement["Principal"] == "*" || statement["Principal"]["AWS"] == "*")
            && texts(&statement["Action"]).iter().any(|action| action == "s3:GetObject")
            && arns(partition, bucket).iter().all(|arn| resources.contains(arn))
    })
}

pub(crate) async fn status(aws: &Aws, bucket: &str) -> Result<Status> {
    let client = &aws.clients().s3;
    let partition = &aws.identity().await?.partition;
    let object = format!("bucket `{bucket}`");
    let call = |operation| aws.call(Api::S3, operation, object.as_str());
    let block = async {
        let request = || client.get_public_access_block().bucket(bucket).send();
        let response = call("s3:GetBucketPublicAccessBlock").send(request).await;
        let response = optional(response, "NoSuchPublicAccessBlockConfiguration")?;
        let block = response.and_then(|response| response.public_access_block_configuration);
        let blocks = |block: &PublicAccessBlockConfiguration| {
            block.block_public_policy() == Some(true) || block.restrict_public_buckets() == Some(true)
        };
        Ok::<_, Error>(!block.as_ref().is_some_and(blocks))
    };
    let policy = async {
        let response = call("s3:GetBucketPolicy").send(|| client.get_bucket_policy().bucket(bucket).send()).await;
        let policy = optional(response, "NoSuchBucketPolicy")?.and_then(|response| response.policy);
        Ok(policy.is_some_and(|policy| is_readable(&policy, partition, bucket)))
    };
    let documents = async {
        let response = call("s3:ListBucket").send(|| client.list_objects_v2().bucket(bucket).send()).await;
        let objects = optional(response, "NoSuchBucket")?.and_then(|response| response.contents).unwrap_or_default();
        Ok([DISCOVERY, KEYS].iter().all(|path| objects.iter().any(|object| object.key() == Some(path))))
    };
    let (allows_public, is_readable, has_documents) = tokio::try_join!(block, policy, documents)?;
    Ok(Status { has_documents, allows_public, is_readable })
}

/// Creates or updates the bucket and its documents.
pub(crate) async fn publish(
    aws: &Aws,
    cluster: &ClusterRef,
    name: &str,
    documents: &BTreeMap<String, String>,
    all: &Tags,
    user: &Tags,
) -> Result<()> {
    let existing = bucket::ensure(aws, aws.region(), name, all).await?;
    let object = format!("bucket `{name}`");
    if !belongs(&existing, &cluster.scope, &cluster.name) {
        let message = format!("it was not created for cluster `{}`: delete it", cluster.name);
        return Err(Error::NotOwned { object, message });
    }
    let (set, removed) = tags::difference(&existing, user);
    if !set.is_empty() || !removed.is_empty() {
        let removed: Vec<&str> = removed.iter().map(String::as_str).collect();
        bucket::update_tags(aws, aws.region(), name, &set, &removed).await?;
    }
    let status = status(aws, name).await?;
    let client = &aws.clients().s3;
    let partition = &aws.identity().await?.partition;
    let make_public = async {
        // A new bucket blocks public policies, even if reads do not show that yet.
        if !status.allows_public || !status.is_readable {
            // Access by ACLs stays blocked.
            let block = PublicAccessBlockConfiguration::builder()
                .block_public_acls(true)
                .ignore_public_acls(true)
                .block_public_policy(false)
                .restrict_public_buckets(false)
                .build();
            aws.call(Api::S3, "s3:PutBucketPublicAccessBlock", object.as_str())
                .retry_not_found()
                .send(|| {
                    let request = client.put_public_access_block().bucket(name);
                    request.public_access_block_configuration(block.clone()).send()
                })
                .await?;
        }
        if !status.is_readable {
            let policy = public_policy(partition, name).to_string();
            aws.call(Api::S3, "s3:PutBucketPolicy", object.as_str())
                .retry_not_found()
                // The previous setting applies for a while. The code is `AccessDenied`.
                .retry_message("BlockPublicPolicy")
                .send(|| client.put_bucket_policy().bucket(name).policy(&policy).send())
                .await?;
        }
        Ok::<_, Error>(())
    };
    let put_all = try_join_all(documents.iter().map(|(path, content)| async move {
        aws.call(Api::S3, "s3:PutObject", format!("`{path}` in bucket `{name}`"))
            .retry_not_found()
            .send(|| {
                let body = ByteStream::from(content.clone().into_bytes());
                client.put_object().bucket(name).key(path).content_type("application/json").body(body).send()
            })
            .await?;
        Ok::<_, Error>(())
    }));
    tokio::try_join!(make_public, put_all)?;
    Ok(())
}

/// Deletes the bucket with its documents, unless it belongs to someone else.
pub(crate) async fn delete(aws: &Aws, cluster: &ClusterRef, name: &str) -> Result<()> {
    match bucket::tags(aws, aws.region(), name).await? {
        Some(existing) if belongs(&existing, &cluster.scope, &cluster.name) => {}
        _ => return Ok(()),
    }
    delete_all(aws, aws.region(), name).await?;
    bucket::delete(aws, aws.region(), name).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_its_policy_in_any_form() {
        let policy = public_policy("aws", "b");
        assert!(is_readable(&policy.to_string(), "aws", "b"));
        let mut other_form = policy.clone();
        other_form["Statement"][0]["Principal"] = json!({ "AWS": "*" });
        other_form["Statement"][0]["Action"] = json!(["s3:GetObject"]);
        assert!(is_readable(&other_form.to_string(), "aws", "b"));
        let mut restricted = policy;
        restricted["Statement"][0]["Principal"] = json!({ "AWS": "123456789012" });
        assert!(!is_readable(&restricted.to_string(), "aws", "b"));
        assert!(!is_readable("{}", "aws", "b"));
    }
}
