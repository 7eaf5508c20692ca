//! Replication between buckets.

use std::time::Instant;

use http::Method;

use super::lock;
use super::uploads::invalid_request;
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

async fn is_versioned(cloud: &Cloud, caller: Caller<'_>, bucket: &str) -> Result<bool, AwsError> {
    let tree = cloud
        .moto
        .rest(
            "s3",
            caller,
            Method::GET,
            &format!("/{bucket}?versioning"),
            String::new(),
        )
        .await?;
    let known = cloud
        .state()
        .replicable_from
        .get(bucket)
        .is_some_and(|from| *from <= Instant::now());
    Ok(known && tree.text_of("Status") == "Enabled")
}

/// Replication requires versioning on both buckets and a usable role.
pub(super) async fn put_replication(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let caller = caller(request, account);
    let config = request.tree();
    if !is_versioned(cloud, caller, &request.bucket).await? {
        return Err(invalid_request(
            "Versioning must be 'Enabled' on the bucket to apply a replication configuration",
        ));
    }
    for destination in config.all("Destination") {
        let bucket = destination
            .text_of("Bucket")
            .rsplit(':')
            .next()
            .unwrap_or_default()
            .to_owned();
        let owner = cloud
            .state()
            .buckets
            .get(&bucket)
            .map(|bucket| bucket.account.clone());
        let owner = Caller {
            account: owner.as_deref().unwrap_or(account),
            ..caller
        };
        match is_versioned(cloud, owner, &bucket).await {
            Ok(true) => {}
            Ok(false) => {
                return Err(invalid_request(
                    "Destination bucket must have versioning enabled.",
                ));
            }
            Err(_) => return Err(invalid_request("Destination bucket must exist.")),
        }
        // S3 user guide, "Using Object Lock with S3 Replication". The error is not documented.
        if lock::is_enabled(cloud, caller, &request.bucket).await
            && !lock::is_enabled(cloud, owner, &bucket).await
        {
            return Err(invalid_request(
                "Destination bucket must have Object Lock enabled.",
            ));
        }
    }
    for rule in config.all("Rule") {
        let filtered = rule.child("Filter").is_some();
        if filtered && rule.child("DeleteMarkerReplication").is_none() {
            return Err(invalid_request(
                "DeleteMarkerReplication must be specified for this version of Cross Region \
                 Replication configuration schema.",
            ));
        }
        if filtered && rule.child("Priority").is_none() {
            return Err(invalid_request(
                "Priority must be specified for this version of Cross Region Replication \
                 configuration schema.",
            ));
        }
    }
    let role = config.text_of("Role").to_owned();
    let name = role.rsplit('/').next().unwrap_or_default().to_owned();
    let usable_from = cloud
        .state()
        .roles_usable_from
        .get(&(account.to_owned(), name))
        .copied();
    if usable_from.is_none_or(|from| from > Instant::now()) {
        // The error code of S3 is not documented.
        return Err(AwsError::new(
            "InvalidArgument",
            format!("Invalid role: `{role}` does not exist or cannot be used yet"),
        ));
    }
    cloud.moto.forward(request, account).await
}
