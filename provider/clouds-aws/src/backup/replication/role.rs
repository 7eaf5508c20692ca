//! The IAM role that S3 assumes for replication.

use clouds::{ReplicaState, Result};
use serde_json::json;

use crate::caches::Identity;
use crate::client::Aws;
use crate::iam_role::{self, RoleSpec};
use crate::naming;
use crate::tags::{self, Tags};

/// Name of the role's only policy.
const POLICY: &str = "replicate";
const SERVICE: &str = "s3.amazonaws.com";

/// Returns the name of the role, which is unique in the account and has at most 64 characters.
pub(crate) fn role_name(source: &str) -> String {
    format!(
        "inferadb-replication-{}",
        naming::digest(&["replication", source], 16)
    )
}

/// Creates or updates the role. Returns its ARN.
pub(crate) async fn ensure_role(
    aws: &Aws,
    source: &str,
    permissions_boundary: Option<&str>,
    all: &Tags,
) -> Result<String> {
    let name = role_name(source);
    if let Some(existing) = iam_role::find(aws, &name).await? {
        iam_role::update(aws, &existing, permissions_boundary, &tags::user_tags(all)).await?;
        iam_role::revoke_foreign_access(aws, &existing, SERVICE, POLICY).await?;
        return Ok(existing.arn);
    }
    let spec = RoleSpec {
        name: &name,
        service: SERVICE,
        description: format!("Replicates bucket {source}"),
        permissions_boundary,
        tags: all,
    };
    Ok(iam_role::ensure(aws, &spec).await?.arn)
}

/// Returns the permissions boundary of the role.
pub(crate) async fn read_boundary(aws: &Aws, source: &str) -> Result<Option<String>> {
    let role = iam_role::find(aws, &role_name(source)).await?;
    Ok(role
        .as_ref()
        .and_then(iam_role::permissions_boundary)
        .map(str::to_owned))
}

/// Allows the role to replicate to these buckets, of this account or of `other_account`.
pub(crate) async fn write_policy(
    aws: &Aws,
    source: &str,
    replicas: &[&str],
    other_account: Option<&str>,
) -> Result<()> {
    let policy = policy(aws, source, replicas, other_account).await?;
    iam_role::put_policy(aws, &role_name(source), POLICY, &policy).await
}

/// Reports out-of-band changes to the role, which can read all backups.
pub(crate) async fn drift(aws: &Aws, source: &str, replica: &ReplicaState) -> Result<Vec<String>> {
    let name = role_name(source);
    let Some(role) = iam_role::details(aws, &name).await? else {
        return Ok(vec![format!("role `{name}` is missing")]);
    };
    let policy = policy(
        aws,
        source,
        &[&replica.bucket],
        replica.account_id.as_deref(),
    )
    .await?;
    Ok(iam_role::access_drift(&role, SERVICE, POLICY, &policy))
}

async fn policy(
    aws: &Aws,
    source: &str,
    replicas: &[&str],
    other_account: Option<&str>,
) -> Result<String> {
    let Identity { partition, account } = aws.identity().await?;
    let arn = |bucket: &str| format!("arn:{partition}:s3:::{bucket}");
    let owners = other_account.map_or_else(|| json!(account), |other| json!([account, other]));
    // From S3's user guide, "Setting up permissions for live replication" and "Using Object Lock
    // with S3 Replication".
    let policy = json!({
        "Version": "2012-10-17",
        "Statement": [
            {
                "Effect": "Allow",
                "Action": ["s3:GetReplicationConfiguration", "s3:ListBucket"],
                "Resource": arn(source),
            },
            {
                "Effect": "Allow",
                "Action": [
                    "s3:GetObjectLegalHold",
                    "s3:GetObjectRetention",
                    "s3:GetObjectVersionAcl",
                    "s3:GetObjectVersionForReplication",
                    "s3:GetObjectVersionTagging",
                ],
                "Resource": format!("{}/*", arn(source)),
            },
            {
                "Effect": "Allow",
                "Action": ["s3:ReplicateObject", "s3:ReplicateDelete", "s3:ReplicateTags"],
                "Resource": replicas.iter().map(|replica| format!("{}/*", arn(replica))).collect::<Vec<_>>(),
                // If a replica is deleted, any account can take its name.
                "Condition": { "StringEquals": { "s3:ResourceAccount": owners } },
            },
        ],
    })
    .to_string();
    Ok(policy)
}

/// Deletes the role with its policy.
pub(crate) async fn delete_role(aws: &Aws, source: &str) -> Result<()> {
    iam_role::delete(aws, &role_name(source), POLICY).await
}
