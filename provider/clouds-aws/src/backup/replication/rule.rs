//! The replication configuration of a bucket.

use aws_sdk_s3::types::{
    DeleteMarkerReplication, DeleteMarkerReplicationStatus, Destination, ReplicationConfiguration,
    ReplicationRule, ReplicationRuleFilter, ReplicationRuleStatus,
};
use clouds::aws::arn::Arn;
use clouds::{Error, Result};

use crate::call::Api;
use crate::client::Aws;

/// ID of the managed rule.
const RULE: &str = "inferadb-replica";
/// AWS' name of the permission for the call.
const PUT: &str = "s3:PutReplicationConfiguration";

/// Points the managed rule to the replica and keeps all others.
pub(crate) async fn write_rule(aws: &Aws, source: &str, replica: &str, role: &str) -> Result<()> {
    let existing = read_configuration(aws, source).await?;
    let unmanaged = unmanaged(existing.as_ref());
    if let Some(existing) = &existing {
        if destination(existing) == Some(replica) && existing.role() == role {
            return Ok(());
        }
        if !unmanaged.is_empty() && existing.role() != role {
            return Err(role_conflict(source, existing));
        }
    }
    let partition = &aws.identity().await?.partition;
    let destination = format!("arn:{partition}:s3:::{replica}");
    let configuration = managed_rule(&destination, &unmanaged)
        .and_then(|rule| with_rules(role, unmanaged, Some(rule)));
    write_configuration(
        aws,
        source,
        &configuration.map_err(|error| invalid_request(source, &error))?,
    )
    .await
}

/// Returns the error for other rules that use another role. A bucket has one role for all its
/// rules, and the managed role may only write to the managed replica.
fn role_conflict(source: &str, existing: &ReplicationConfiguration) -> Error {
    let rules: Vec<String> = unmanaged(Some(existing))
        .iter()
        .map(|rule| format!("`{}`", rule.id().unwrap_or_default()))
        .collect();
    Error::NotOwned {
        object: format!("the replication of bucket `{source}`"),
        message: format!(
            "its rules {} use role `{}`, and all rules of a bucket must use the same role. \
             Remove these rules, or remove `replica`",
            rules.join(", "),
            existing.role()
        ),
    }
}

fn is_managed(rule: &ReplicationRule) -> bool {
    rule.id() == Some(RULE)
}

/// Returns the rules that others have set.
pub(crate) fn unmanaged(existing: Option<&ReplicationConfiguration>) -> Vec<ReplicationRule> {
    let rules = existing.map_or_default(ReplicationConfiguration::rules);
    rules
        .iter()
        .filter(|rule| !is_managed(rule))
        .cloned()
        .collect()
}

/// Returns the managed rule.
fn managed_rule(
    destination: &str,
    unmanaged: &[ReplicationRule],
) -> std::result::Result<ReplicationRule, aws_sdk_s3::error::BuildError> {
    // Each rule needs its own priority.
    let priority = (1..=i32::MAX).find(|priority| {
        !unmanaged
            .iter()
            .any(|rule| rule.priority() == Some(*priority))
    });
    ReplicationRule::builder()
        .id(RULE)
        // Filter and priority make it a V2 rule, which can replicate delete markers.
        .set_priority(priority)
        .filter(ReplicationRuleFilter::builder().prefix("").build())
        .status(ReplicationRuleStatus::Enabled)
        .delete_marker_replication(
            DeleteMarkerReplication::builder()
                .status(DeleteMarkerReplicationStatus::Enabled)
                .build(),
        )
        .destination(Destination::builder().bucket(destination).build()?)
        .build()
}

pub(crate) fn with_rules(
    role: &str,
    unmanaged: Vec<ReplicationRule>,
    managed: Option<ReplicationRule>,
) -> std::result::Result<ReplicationConfiguration, aws_sdk_s3::error::BuildError> {
    ReplicationConfiguration::builder()
        .role(role)
        .set_rules(Some(unmanaged.into_iter().chain(managed).collect()))
        .build()
}

pub(crate) fn invalid_request(source: &str, error: &aws_sdk_s3::error::BuildError) -> Error {
    Error::Api {
        operation: PUT,
        object: format!("the replication of bucket `{source}`"),
        code: String::new(),
        message: error.to_string(),
    }
}

pub(crate) async fn write_configuration(
    aws: &Aws,
    source: &str,
    configuration: &ReplicationConfiguration,
) -> Result<()> {
    let client = &crate::bucket::client(aws, aws.region()).await?;
    aws.call(
        Api::S3,
        PUT,
        format!("the replication of bucket `{source}`"),
    )
    // Role and versioning may not be visible to S3's replication yet.
    .retry_not_found()
    .retry_codes(&[
        "InvalidRequest",
        "InvalidArgument",
        "MalformedPolicy",
        "AccessDenied",
    ])
    .send(|| {
        client
            .put_bucket_replication()
            .bucket(source)
            .replication_configuration(configuration.clone())
            .send()
    })
    .await?;
    Ok(())
}

/// Returns the replication configuration, if the bucket has one.
pub(crate) async fn read_configuration(
    aws: &Aws,
    source: &str,
) -> Result<Option<ReplicationConfiguration>> {
    let client = &crate::bucket::client(aws, aws.region()).await?;
    let response = aws
        .call(
            Api::S3,
            "s3:GetReplicationConfiguration",
            format!("the replication of bucket `{source}`"),
        )
        .send(|| client.get_bucket_replication().bucket(source).send())
        .await;
    match response {
        Ok(response) => Ok(response.replication_configuration),
        Err(failure) if failure.is(&["ReplicationConfigurationNotFoundError", "NoSuchBucket"]) => {
            Ok(None)
        }
        Err(failure) => Err(failure.into()),
    }
}

/// Returns the destination of the managed rule, if it is enabled.
fn destination(configuration: &ReplicationConfiguration) -> Option<&str> {
    let is_enabled = |rule: &&ReplicationRule| {
        is_managed(rule) && rule.status() == &ReplicationRuleStatus::Enabled
    };
    let arn = configuration
        .rules()
        .iter()
        .find(is_enabled)?
        .destination()?
        .bucket();
    Arn::parse(arn).map(|arn| arn.resource)
}

/// Returns destination bucket and role of the managed rule.
pub(crate) async fn target(aws: &Aws, source: &str) -> Result<Option<(String, String)>> {
    let Some(existing) = read_configuration(aws, source).await? else {
        return Ok(None);
    };
    Ok(destination(&existing).map(|bucket| (bucket.to_owned(), existing.role().to_owned())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn other(priority: i32) -> ReplicationRule {
        let destination = Destination::builder()
            .bucket("arn:aws:s3:::archive")
            .build()
            .unwrap();
        let rule = ReplicationRule::builder()
            .id("archive")
            .priority(priority)
            .status(ReplicationRuleStatus::Enabled);
        rule.destination(destination).build().unwrap()
    }

    #[test]
    fn keeps_unmanaged_rules() {
        let managed = managed_rule("arn:aws:s3:::copy", &[other(1)]).unwrap();
        assert_eq!(
            managed.priority(),
            Some(2),
            "each rule has its own priority"
        );
        let all = with_rules("role", vec![other(1)], Some(managed)).unwrap();
        assert_eq!(
            destination(&all),
            Some("copy"),
            "not the first enabled rule"
        );
        assert_eq!(unmanaged(Some(&all)), [other(1)]);
        assert_eq!(
            destination(&with_rules("role", vec![other(1)], None).unwrap()),
            None
        );
    }
}
