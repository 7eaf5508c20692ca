//! Who else can use a bucket: its ACL and its policy.

use clouds::{Result, policy};
use http::Method;
use serde_json::Value as Json;

use crate::bucket::S3Bucket;
use crate::failure::{Failure, if_exists};
use crate::responses::AccessControlPolicy;

impl S3Bucket {
    /// Returns whether the ACL grants something to anyone but the owner.
    async fn has_foreign_acl(&self) -> Result<bool> {
        let request = self
            .request("s3:GetBucketAcl", Method::GET)
            .query("acl", "");
        let acl: AccessControlPolicy = request.read("AccessControlPolicy").await?;
        Ok(acl
            .access_control_list
            .grants
            .iter()
            .any(|grant| grant.grantee.id != acl.owner.id))
    }

    /// Returns the policy if it grants access. One that only denies is the user's.
    async fn granting_policy(&self) -> Result<Option<Json>> {
        const OPERATION: &str = "s3:GetBucketPolicy";
        let request = self.request(OPERATION, Method::GET).query("policy", "");
        let Some(response) = if_exists(request.send().await)? else {
            return Ok(None);
        };
        let document: Json = serde_json::from_slice(response.body()).map_err(|error| {
            Failure::without_response(
                OPERATION,
                &format!("bucket `{}`", self.name),
                error.to_string(),
            )
        })?;
        Ok(policy::statements(&document)
            .iter()
            .any(policy::is_grant)
            .then_some(document))
    }

    /// Reports access that [`S3Bucket::make_private`] revokes.
    pub async fn access_drift(&self) -> Result<Vec<String>> {
        let (has_acl, policy) = tokio::try_join!(self.has_foreign_acl(), self.granting_policy())?;
        let settings = [has_acl.then_some("ACL"), policy.map(|_| "policy")]
            .into_iter()
            .flatten();
        Ok(settings
            .map(|setting| {
                format!(
                    "the {setting} of bucket `{}` gives others access",
                    self.name
                )
            })
            .collect())
    }

    /// Reports what lets others use the bucket, or lets its objects expire.
    pub async fn privacy_drift(&self) -> Result<Vec<String>> {
        let (mut drift, rules) = tokio::try_join!(self.access_drift(), self.lifecycle_rules())?;
        if !rules.is_empty() {
            drift.push(format!(
                "bucket `{}` has a foreign lifecycle rule",
                self.name
            ));
        }
        Ok(drift)
    }

    /// Removes what [`S3Bucket::privacy_drift`] reports.
    pub async fn protect(&self) -> Result<()> {
        tokio::try_join!(self.make_private(), self.delete_lifecycle_rules()).map(drop)
    }

    /// Revokes all grants in the ACL and the policy.
    pub async fn make_private(&self) -> Result<()> {
        if self.has_foreign_acl().await? {
            self.request("s3:PutBucketAcl", Method::PUT)
                .query("acl", "")
                .header("x-amz-acl", "private")
                .send()
                .await?;
        }
        let Some(mut document) = self.granting_policy().await? else {
            return Ok(());
        };
        let mut denials = policy::statements(&document).to_vec();
        denials.retain(|statement| !policy::is_grant(statement));
        let request = if denials.is_empty() {
            self.request("s3:DeleteBucketPolicy", Method::DELETE)
        } else {
            document["Statement"] = denials.into();
            self.request("s3:PutBucketPolicy", Method::PUT)
                .body(document.to_string().as_bytes())
        };
        request.query("policy", "").send().await?;
        Ok(())
    }
}
