//! The `gcp` block of the provider configuration.

use clouds::gcp::GcpSettings;
use tf_provider::{Model, Value};
use zeroize::Zeroizing;

use super::optional;

/// Settings for Google Cloud.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Gcp {
    /// ID of the project. Defaults to `GOOGLE_PROJECT`, `GOOGLE_CLOUD_PROJECT`, `GCLOUD_PROJECT` or
    /// `CLOUDSDK_CORE_PROJECT`.
    #[attr(optional)]
    pub(crate) project: Value<String>,
    /// Content or path of a credentials file in JSON. Defaults to `GOOGLE_CREDENTIALS`,
    /// `GOOGLE_CLOUD_KEYFILE_JSON` or `GCLOUD_KEYFILE_JSON`, then to Application Default
    /// Credentials.
    #[attr(optional, sensitive)]
    pub(crate) credentials: Value<String>,
    /// OAuth 2.0 access token, which takes precedence over `credentials`. It is not refreshed.
    /// Defaults to `GOOGLE_OAUTH_ACCESS_TOKEN`.
    #[attr(optional, sensitive)]
    pub(crate) access_token: Value<String>,
    /// Email address of a service account to act as. Defaults to
    /// `GOOGLE_IMPERSONATE_SERVICE_ACCOUNT`.
    #[attr(optional)]
    pub(crate) impersonate_service_account: Value<String>,
    /// Whether requests use the quota of `billing_project`. Defaults to `USER_PROJECT_OVERRIDE`,
    /// then to `false`.
    #[attr(optional)]
    pub(crate) user_project_override: Value<bool>,
    /// Quota project for `user_project_override`. Defaults to `GOOGLE_BILLING_PROJECT`, then to
    /// `project`.
    #[attr(optional)]
    pub(crate) billing_project: Value<String>,
    /// URL of Compute Engine. Defaults to `GOOGLE_COMPUTE_CUSTOM_ENDPOINT`, then to
    /// `https://compute.googleapis.com/compute/v1/`.
    #[attr(optional)]
    pub(crate) compute_custom_endpoint: Value<String>,
    /// URL of Cloud Storage. Defaults to `GOOGLE_STORAGE_CUSTOM_ENDPOINT`, then to
    /// `https://storage.googleapis.com/storage/v1/`.
    #[attr(optional)]
    pub(crate) storage_custom_endpoint: Value<String>,
    /// URL of Cloud DNS. Defaults to `GOOGLE_DNS_CUSTOM_ENDPOINT`, then to
    /// `https://dns.googleapis.com/dns/v1/`.
    #[attr(optional)]
    pub(crate) dns_custom_endpoint: Value<String>,
    /// URL of Secret Manager. Defaults to `GOOGLE_SECRET_MANAGER_CUSTOM_ENDPOINT`, then to
    /// `https://secretmanager.googleapis.com/v1/`.
    #[attr(optional)]
    pub(crate) secret_manager_custom_endpoint: Value<String>,
    /// URL of IAM. Defaults to `GOOGLE_IAM_BETA_CUSTOM_ENDPOINT`, then to
    /// `https://iam.googleapis.com/v1/`.
    #[attr(optional)]
    pub(crate) iam_beta_custom_endpoint: Value<String>,
    /// URL of Resource Manager. Defaults to `GOOGLE_RESOURCE_MANAGER_CUSTOM_ENDPOINT`, then to
    /// `https://cloudresourcemanager.googleapis.com/v1/`.
    #[attr(optional)]
    pub(crate) resource_manager_custom_endpoint: Value<String>,
}

/// Converts the block. Returns `None` if a value is unknown.
pub(super) fn settings(block: &Value<Gcp>) -> Option<GcpSettings> {
    let Some(block) = optional(block)? else {
        return Some(GcpSettings::default());
    };
    Some(GcpSettings {
        project: optional(&block.project)?,
        credentials: optional(&block.credentials)?.map(Zeroizing::new),
        access_token: optional(&block.access_token)?.map(Zeroizing::new),
        impersonate_service_account: optional(&block.impersonate_service_account)?,
        user_project_override: optional(&block.user_project_override)?,
        billing_project: optional(&block.billing_project)?,
        compute_custom_endpoint: optional(&block.compute_custom_endpoint)?,
        storage_custom_endpoint: optional(&block.storage_custom_endpoint)?,
        dns_custom_endpoint: optional(&block.dns_custom_endpoint)?,
        secret_manager_custom_endpoint: optional(&block.secret_manager_custom_endpoint)?,
        iam_beta_custom_endpoint: optional(&block.iam_beta_custom_endpoint)?,
        resource_manager_custom_endpoint: optional(&block.resource_manager_custom_endpoint)?,
    })
}
