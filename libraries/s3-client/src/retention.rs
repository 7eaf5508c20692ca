//! How long a bucket keeps objects: its versioning and its lifecycle rules.

use clouds::Result;
use http::Method;

use crate::bucket::S3Bucket;
use crate::responses::{LifecycleRule, Versioning};

/// ID of the provider's lifecycle rule. Any other is drift, because it could delete backups.
const RULE: &str = "inferadb";

/// The days of the provider's rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// For replaced and deleted objects.
    pub noncurrent: Option<u32>,
    /// For multipart uploads.
    pub incomplete: Option<u32>,
    /// For the newest version of each object.
    pub current: Option<u32>,
}

fn is_own(rule: &LifecycleRule) -> bool {
    let prefixes = rule
        .filter
        .iter()
        .map(|filter| &filter.prefix)
        .chain([&rule.prefix]);
    rule.id.as_deref() == Some(RULE)
        && rule.status == "Enabled"
        && prefixes.flatten().all(String::is_empty)
}

impl S3Bucket {
    /// Returns whether the bucket keeps replaced and deleted objects.
    pub async fn is_versioned(&self) -> Result<bool> {
        let request = self
            .request("s3:GetBucketVersioning", Method::GET)
            .query("versioning", "");
        let versioning: Versioning = request.read("VersioningConfiguration").await?;
        Ok(versioning.status.as_deref() == Some("Enabled"))
    }

    /// Lets the bucket keep replaced and deleted objects.
    pub async fn enable_versioning(&self) -> Result<()> {
        self.request("s3:PutBucketVersioning", Method::PUT)
            .query("versioning", "")
            .xml("VersioningConfiguration", "<Status>Enabled</Status>")
            .send()
            .await?;
        Ok(())
    }

    /// Returns the provider's rule, and whether the bucket has a foreign rule.
    pub async fn retention(&self) -> Result<(Retention, bool)> {
        let rules = self.lifecycle_rules().await?;
        let rule = rules.iter().find(|rule| is_own(rule));
        let retention = Retention {
            noncurrent: rule.and_then(|rule| rule.noncurrent_version_expiration.as_ref()?.days),
            incomplete: rule.and_then(|rule| rule.abort_incomplete_multipart_upload.as_ref()?.days),
            current: rule.and_then(|rule| rule.expiration.as_ref()?.days),
        };
        Ok((retention, !rules.iter().all(is_own)))
    }

    /// Replaces all rules.
    pub async fn set_retention(&self, retention: Retention) -> Result<()> {
        let action = |name: &str, field: &str, days: Option<u32>| {
            days.map(|days| format!("<{name}><{field}>{days}</{field}></{name}>"))
        };
        let markers =
            "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>";
        let actions: String = [
            action("Expiration", "Days", retention.current).or_else(|| Some(markers.to_owned())),
            action(
                "NoncurrentVersionExpiration",
                "NoncurrentDays",
                retention.noncurrent,
            ),
            action(
                "AbortIncompleteMultipartUpload",
                "DaysAfterInitiation",
                retention.incomplete,
            ),
        ]
        .into_iter()
        .flatten()
        .collect();
        let rule = format!(
            "<Rule><ID>{RULE}</ID><Filter><Prefix></Prefix></Filter><Status>Enabled</Status>\
             {actions}</Rule>"
        );
        self.request("s3:PutBucketLifecycleConfiguration", Method::PUT)
            .query("lifecycle", "")
            .xml("LifecycleConfiguration", &rule)
            .send()
            .await?;
        Ok(())
    }
}
