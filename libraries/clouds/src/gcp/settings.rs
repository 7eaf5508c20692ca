//! Settings of the connection to Google Cloud. They have the names of the `hashicorp/google`
//! provider.

use zeroize::Zeroizing;

/// How to connect to Google Cloud. The default uses the environment.
#[derive(Clone, Default)]
pub struct GcpSettings {
    /// ID of the project.
    pub project: Option<String>,
    /// Content or path of a credentials file in JSON.
    pub credentials: Option<Zeroizing<String>>,
    /// OAuth 2.0 access token, which takes precedence over `credentials`.
    pub access_token: Option<Zeroizing<String>>,
    /// Email address of a service account to act as.
    pub impersonate_service_account: Option<String>,
    /// Whether requests name the project whose quota they use.
    pub user_project_override: Option<bool>,
    /// That project, if it is not `project`.
    pub billing_project: Option<String>,
    /// URL of Compute Engine.
    pub compute_custom_endpoint: Option<String>,
    /// URL of Cloud Storage.
    pub storage_custom_endpoint: Option<String>,
    /// URL of Cloud DNS.
    pub dns_custom_endpoint: Option<String>,
    /// URL of Secret Manager.
    pub secret_manager_custom_endpoint: Option<String>,
    /// URL of IAM.
    pub iam_beta_custom_endpoint: Option<String>,
    /// URL of Resource Manager.
    pub resource_manager_custom_endpoint: Option<String>,
}
