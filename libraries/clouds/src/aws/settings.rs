//! Settings of the connection to AWS, with the names of Terraform's AWS provider.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

/// How to connect to AWS. The default uses the environment and the shared config files, like the
/// AWS CLI.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AwsSettings {
    /// Profile to use exclusively. Defaults to the whole credential chain with `AWS_PROFILE` or
    /// `default`.
    pub profile: Option<String>,
    /// Shared config files. Defaults to `~/.aws/config`. Later files override earlier ones.
    pub shared_config_files: Vec<PathBuf>,
    /// Shared credentials files. Defaults to `~/.aws/credentials`. Later files override earlier
    /// ones.
    pub shared_credentials_files: Vec<PathBuf>,
    /// Roles to assume, each with the credentials of the previous one.
    pub assume_role: Vec<AssumeRole>,
    /// Endpoint URLs by service: `autoscaling`, `ebs`, `ec2`, `elbv2`, `iam`, `route53`, `s3`,
    /// `secretsmanager`, `servicequotas`, `sts`, or an alias that [`AwsSettings::endpoint`] knows.
    ///
    /// Services without an entry use `AWS_ENDPOINT_URL_*`, then `AWS_ENDPOINT_URL`.
    pub endpoints: BTreeMap<String, String>,
    /// Maximum number of retries after throttling or a temporary failure. Defaults to 25.
    pub max_retries: Option<u32>,
    /// PEM file with additional trusted certificates. Defaults to `AWS_CA_BUNDLE`.
    pub custom_ca_bundle: Option<PathBuf>,
    /// URL of the proxy for all calls. Defaults to `HTTPS_PROXY` and the other proxy variables.
    pub http_proxy: Option<String>,
    /// Comma-separated hosts that bypass `http_proxy`.
    pub no_proxy: Option<String>,
    /// Whether to take the account from the credentials, if they name it, instead of asking STS.
    pub skip_credentials_validation: bool,
    /// Whether to read and update existing clusters without IAM and Route 53, whose APIs are in
    /// us-east-1. Regions then appear to have no DNS record.
    pub skip_global_services: bool,
    /// Regions that will not return. Replicas of backup stores there count as deleted.
    pub lost_regions: Vec<String>,
    /// Whether to use `https://host/bucket/key` instead of `https://bucket.host/key`.
    pub s3_use_path_style: bool,
    /// Whether to use FIPS endpoints. Defaults to `AWS_USE_FIPS_ENDPOINT`, then to the profile's
    /// setting.
    pub use_fips_endpoint: Option<bool>,
    /// Whether to use dual-stack endpoints. Defaults to `AWS_USE_DUALSTACK_ENDPOINT`, then to the
    /// profile's setting.
    pub use_dualstack_endpoint: Option<bool>,
}

/// A role to assume.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AssumeRole {
    /// ARN of the role.
    pub role_arn: String,
    /// Name of the session. Defaults to `terraform-provider-inferadb`.
    pub session_name: Option<String>,
    /// External ID that the trust policy of the role requires.
    pub external_id: Option<String>,
    /// Duration of the session.
    pub duration: Option<Duration>,
    /// JSON policy that further restricts the session.
    pub policy: Option<String>,
    /// Session tags.
    pub tags: BTreeMap<String, String>,
}

impl AwsSettings {
    /// Returns the endpoint that is set for a service under any of its names.
    pub fn endpoint(&self, service: &str) -> Option<&str> {
        let names: &[&str] = match service {
            "elbv2" => &[
                "elbv2",
                "elb",
                "elasticloadbalancing",
                "elasticloadbalancingv2",
            ],
            "s3" => &["s3", "s3api"],
            other => return self.endpoints.get(other).map(String::as_str),
        };
        names
            .iter()
            .find_map(|name| self.endpoints.get(*name))
            .map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_endpoints_by_service_alias() {
        let endpoints = BTreeMap::from([("elb".to_owned(), "http://127.0.0.1:1".to_owned())]);
        let settings = AwsSettings {
            endpoints,
            ..AwsSettings::default()
        };
        assert_eq!(settings.endpoint("elbv2"), Some("http://127.0.0.1:1"));
        assert_eq!(settings.endpoint("ec2"), None);
    }
}
