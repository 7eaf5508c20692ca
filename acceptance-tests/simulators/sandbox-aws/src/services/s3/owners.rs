//! Who owns a bucket and its objects: the expected owner of a request, access by other accounts,
//! and ACLs.

use http::{Method, StatusCode};
use sandbox_core::xml::Element;
use serde_json::Value as Json;

use crate::cloud::{Cloud, caller};
use crate::wire::request::Request;
use crate::wire::response::AwsError;
use crate::wire::s3_actions;
use crate::wire::wildcards::glob;

/// Object ownership that disables ACLs.
const ENFORCED: &str = "BucketOwnerEnforced";

/// Returns the account that must own the bucket, if the request names one.
pub(crate) fn expected(request: &Request) -> Option<&str> {
    request
        .headers
        .get("x-amz-expected-bucket-owner")?
        .to_str()
        .ok()
}

/// Returns the account in which to execute a request: that of the bucket, if its policy lets the
/// caller in. Refuses a request that expects another owner (S3 user guide, "Verifying bucket
/// ownership with bucket owner condition").
pub(super) fn account(cloud: &Cloud, request: &Request, caller: &str) -> Result<String, AwsError> {
    let state = cloud.state();
    let Some(bucket) = state
        .buckets
        .get(&request.bucket)
        .filter(|_| request.action != "CreateBucket")
    else {
        return Ok(caller.to_owned());
    };
    let policy = state
        .bucket_policies
        .get(&request.bucket)
        .and_then(|policy| serde_json::from_slice::<Json>(policy).ok());
    let is_allowed = bucket.account == caller
        || policy.is_some_and(|policy| allows(&policy, caller, &request.action));
    if is_allowed && expected(request).is_none_or(|owner| owner == bucket.account) {
        return Ok(bucket.account.clone());
    }
    Err(AwsError::new("AccessDenied", "Access Denied").with_status(StatusCode::FORBIDDEN))
}

/// Whether a statement without conditions allows an action to an account. No policy can give away
/// the bucket's policy.
fn allows(policy: &Json, account: &str, action: &str) -> bool {
    let matches = |value: &Json, name: &str| {
        let list = value
            .as_array()
            .cloned()
            .unwrap_or_else(|| vec![value.clone()]);
        list.iter()
            .filter_map(Json::as_str)
            .any(|pattern| glob(pattern, name))
    };
    !action.ends_with("BucketPolicy")
        && policy["Statement"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|statement| {
                statement["Effect"] == "Allow"
                    && statement["Condition"].is_null()
                    && (statement["Principal"] == "*"
                        || matches(
                            &statement["Principal"]["AWS"],
                            &format!("arn:aws:iam::{account}:root"),
                        ))
                    && matches(&statement["Action"], &s3_actions::permission(action))
            })
}

/// A bucket has either grants in its ACL, or ACLs disabled (S3 user guide, "Troubleshooting" of
/// Object Ownership).
pub(super) async fn check_acls(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let read = |setting: &'static str| async move {
        cloud
            .moto
            .rest(
                "s3",
                caller(request, account),
                Method::GET,
                &format!("/{}?{setting}", request.bucket),
                String::new(),
            )
            .await
    };
    let is_enforced = |tree: &Element| {
        tree.all("ObjectOwnership")
            .iter()
            .any(|it| it.text() == ENFORCED)
    };
    match request.action.as_str() {
        "PutBucketAcl"
            if read("ownershipControls")
                .await
                .is_ok_and(|tree| is_enforced(&tree)) =>
        {
            Err(AwsError::new(
                "AccessControlListNotSupported",
                "The bucket does not allow ACLs",
            ))
        }
        "PutBucketOwnershipControls" if is_enforced(&request.tree()) => {
            let acl = read("acl").await?;
            let owner = acl
                .at(&["Owner", "ID"])
                .map_or_default(|id| id.text().to_owned());
            if acl
                .all("Grantee")
                .iter()
                .all(|grantee| grantee.text_of("ID") == owner)
            {
                return Ok(());
            }
            let message =
                "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting";
            Err(AwsError::new(
                "InvalidBucketAclWithObjectOwnership",
                message,
            ))
        }
        _ => Ok(()),
    }
}
