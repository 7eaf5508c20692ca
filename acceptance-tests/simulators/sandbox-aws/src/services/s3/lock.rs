//! The rules of Object Lock that moto does not have (S3 user guide, "Object Lock considerations").

use http::StatusCode;

use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

pub(super) async fn is_enabled(cloud: &Cloud, caller: Caller<'_>, bucket: &str) -> bool {
    let target = format!("/{bucket}?object-lock");
    cloud.moto.rest_text("s3", caller, &target).await.is_ok()
}

pub(super) async fn check(cloud: &Cloud, request: &Request, account: &str) -> Result<(), AwsError> {
    let caller = caller(request, account);
    let suspends =
        request.action == "PutBucketVersioning" && request.tree().text_of("Status") != "Enabled";
    if suspends && is_enabled(cloud, caller, &request.bucket).await {
        let message = "An Object Lock configuration is present on this bucket, so the versioning \
                       state cannot be changed.";
        return Err(AwsError::new("InvalidBucketState", message).with_status(StatusCode::CONFLICT));
    }
    // S3 refuses this header without Object Lock. That is why `force_destroy` of hashicorp/aws only
    // sends it to locked buckets.
    let bypasses = request
        .headers
        .contains_key("x-amz-bypass-governance-retention");
    if bypasses && !is_enabled(cloud, caller, &request.bucket).await {
        return Err(AwsError::new(
            "InvalidArgument",
            "x-amz-bypass-governance-retention is only applicable to Object Lock enabled buckets.",
        ));
    }
    Ok(())
}
