//! The `aws` block of the provider configuration.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use clouds::aws::{AwsSettings, arn};
use tf_provider::{Diagnostic, Model, Value, parse_duration, path};

use super::{list, optional, paths, strings};
use crate::values::string_map;

/// Settings for AWS.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Aws {
    /// Name of a profile in the shared config and credentials files. If set, the provider uses no
    /// other credentials.
    #[attr(optional)]
    pub(crate) profile: Value<String>,
    /// Paths of shared config files. Later files override earlier ones. Defaults to
    /// `AWS_CONFIG_FILE`, then to `~/.aws/config`.
    #[attr(optional)]
    pub(crate) shared_config_files: Value<Vec<Value<String>>>,
    /// Paths of shared credentials files. Later files override earlier ones. Defaults to
    /// `AWS_SHARED_CREDENTIALS_FILE`, then to `~/.aws/credentials`.
    #[attr(optional)]
    pub(crate) shared_credentials_files: Value<Vec<Value<String>>>,
    /// Maximum number of retries of a request that is throttled or fails, from 0 to 1000. Defaults
    /// to `25`.
    #[attr(optional, validate = max_retries)]
    pub(crate) max_retries: Value<i64>,
    /// Path of a PEM file with additional CA certificates. Defaults to `AWS_CA_BUNDLE`.
    #[attr(optional)]
    pub(crate) custom_ca_bundle: Value<String>,
    /// URL of the proxy for requests to AWS. Defaults to `HTTPS_PROXY`, then to `ALL_PROXY`.
    #[attr(optional, validate = url)]
    pub(crate) http_proxy: Value<String>,
    /// Comma-separated list of hosts to reach without a proxy. Defaults to `NO_PROXY`.
    #[attr(optional)]
    pub(crate) no_proxy: Value<String>,
    /// Whether to skip the request to STS that validates the credentials. The provider still sends
    /// the request if it needs to look up the account ID. Defaults to `false`.
    #[attr(optional)]
    pub(crate) skip_credentials_validation: Value<bool>,
    /// Whether to use FIPS endpoints. Defaults to `AWS_USE_FIPS_ENDPOINT`, then to the profile's
    /// setting.
    #[attr(optional)]
    pub(crate) use_fips_endpoint: Value<bool>,
    /// Whether to use dual-stack endpoints, which support IPv6. Defaults to
    /// `AWS_USE_DUALSTACK_ENDPOINT`, then to the profile's setting.
    #[attr(optional)]
    pub(crate) use_dualstack_endpoint: Value<bool>,
    /// Whether to use path-style S3 URLs (`https://HOST/BUCKET`), as some S3-compatible stores
    /// require. Defaults to `false`.
    #[attr(optional)]
    pub(crate) s3_use_path_style: Value<bool>,
    /// AWS regions that will not return. A backup store forgets its replicas there without a
    /// request, so that it can get another one.
    #[attr(optional)]
    pub(crate) lost_regions: Value<Vec<Value<String>>>,

    #[block]
    pub(crate) assume_role: Value<Vec<AssumeRole>>,
    #[block]
    pub(crate) endpoints: Value<Endpoints>,
}

/// IAM role to assume. If there are several blocks, the provider assumes the roles in order, each
/// with the credentials of the previous one.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct AssumeRole {
    /// ARN of the role.
    #[attr(required, validate = arn::validate_role)]
    pub(crate) role_arn: Value<String>,
    /// Name of the session. Defaults to `terraform-provider-inferadb`.
    #[attr(optional)]
    pub(crate) session_name: Value<String>,
    /// External ID that the role's trust policy requires.
    #[attr(optional)]
    pub(crate) external_id: Value<String>,
    /// Duration of the session, from 15 minutes to 12 hours, such as `1h30m`. Defaults to `1h`.
    #[attr(optional, validate = validate_session_duration)]
    pub(crate) duration: Value<String>,
    /// IAM policy in JSON that further restricts the session.
    #[attr(optional)]
    pub(crate) policy: Value<String>,
    /// Session tags.
    #[attr(optional)]
    pub(crate) tags: Value<BTreeMap<String, Value<String>>>,
}

/// Custom endpoints, such as `https://ec2.example.com`. Each defaults to the service's
/// `AWS_ENDPOINT_URL_…`, then to `AWS_ENDPOINT_URL`.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Endpoints {
    /// URL of EC2 Auto Scaling.
    #[attr(optional, validate = url)]
    pub(crate) autoscaling: Value<String>,
    /// URL of the EBS direct APIs.
    #[attr(optional, validate = url)]
    pub(crate) ebs: Value<String>,
    /// URL of EC2.
    #[attr(optional, validate = url)]
    pub(crate) ec2: Value<String>,
    /// URL of Elastic Load Balancing.
    #[attr(optional, validate = url)]
    pub(crate) elbv2: Value<String>,
    /// URL of IAM.
    #[attr(optional, validate = url)]
    pub(crate) iam: Value<String>,
    /// URL of Route 53.
    #[attr(optional, validate = url)]
    pub(crate) route53: Value<String>,
    /// URL of S3.
    #[attr(optional, validate = url)]
    pub(crate) s3: Value<String>,
    /// URL of Service Quotas.
    #[attr(optional, validate = url)]
    pub(crate) servicequotas: Value<String>,
    /// URL of STS.
    #[attr(optional, validate = url)]
    pub(crate) sts: Value<String>,
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
fn max_retries(retries: &i64) -> Result<(), String> {
    if (0..=1000).contains(retries) {
        Ok(())
    } else {
        Err(format!("Use 0 to 1000 retries, not {retries}."))
    }
}

fn url(text: &str) -> Result<(), String> {
    let rest = text
        .strip_prefix("https://")
        .or_else(|| text.strip_prefix("http://"));
    match rest {
        Some(host)
            if !host.is_empty()
                && !host.starts_with('/')
                && !host.contains(char::is_whitespace) =>
        {
            Ok(())
        }
        _ => Err(format!(
            "`{text}` is not a URL. Use a form such as `https://ec2.example.com`."
        )),
    }
}

fn validate_session_duration(text: &str) -> Result<(), String> {
    session_duration(text).map(drop)
}

/// Parses a duration that STS allows for sessions.
fn session_duration(text: &str) -> Result<Duration, String> {
    let duration = parse_duration(text)
        .ok_or_else(|| format!("`{text}` is not a duration. Use a form such as `1h30m`."))?;
    if (900..=43_200).contains(&duration.as_secs()) {
        Ok(duration)
    } else {
        Err(format!(
            "A session cannot last `{text}`. Use 15 minutes to 12 hours."
        ))
    }
}

/// Converts the block. Returns `None` if a value is unknown.
pub(super) fn settings(block: &Value<Aws>) -> Result<Option<AwsSettings>, Diagnostic> {
    match block {
        Value::Null => Ok(Some(AwsSettings::default())),
        Value::Unknown(_) => Ok(None),
        Value::Known(block) => known_settings(block).transpose(),
    }
}

fn known_settings(block: &Aws) -> Option<Result<AwsSettings, Diagnostic>> {
    let mut roles = Vec::new();
    for (index, role) in list(&block.assume_role)?.into_iter().enumerate() {
        let duration = match optional(&role.duration)?
            .as_deref()
            .map(session_duration)
            .transpose()
        {
            Ok(duration) => duration,
            Err(problem) => {
                return Some(Err(Diagnostic::error("Invalid session duration")
                    .detail(problem)
                    .at(path!("aws", "assume_role", [index], "duration"))));
            }
        };
        roles.push(clouds::aws::AssumeRole {
            role_arn: optional(&role.role_arn)??,
            session_name: optional(&role.session_name)?,
            external_id: optional(&role.external_id)?,
            duration,
            policy: optional(&role.policy)?,
            tags: string_map(&role.tags)?,
        });
    }
    Some(Ok(AwsSettings {
        profile: optional(&block.profile)?,
        shared_config_files: paths(&block.shared_config_files)?,
        shared_credentials_files: paths(&block.shared_credentials_files)?,
        assume_role: roles,
        endpoints: endpoints(&block.endpoints)?,
        max_retries: optional(&block.max_retries)?.and_then(|retries| u32::try_from(retries).ok()),
        custom_ca_bundle: optional(&block.custom_ca_bundle)?.map(PathBuf::from),
        http_proxy: optional(&block.http_proxy)?,
        no_proxy: optional(&block.no_proxy)?,
        skip_credentials_validation: optional(&block.skip_credentials_validation)?
            .unwrap_or_default(),
        skip_global_services: false,
        lost_regions: strings(&block.lost_regions)?,
        s3_use_path_style: optional(&block.s3_use_path_style)?.unwrap_or_default(),
        use_fips_endpoint: optional(&block.use_fips_endpoint)?,
        use_dualstack_endpoint: optional(&block.use_dualstack_endpoint)?,
    }))
}

fn endpoints(block: &Value<Endpoints>) -> Option<BTreeMap<String, String>> {
    let Some(block) = optional(block)? else {
        return Some(BTreeMap::new());
    };
    let named = [
        ("autoscaling", &block.autoscaling),
        ("ebs", &block.ebs),
        ("ec2", &block.ec2),
        ("elbv2", &block.elbv2),
        ("iam", &block.iam),
        ("route53", &block.route53),
        ("s3", &block.s3),
        ("servicequotas", &block.servicequotas),
        ("sts", &block.sts),
    ];
    let mut endpoints = BTreeMap::new();
    for (service, url) in named {
        if let Some(url) = optional(url)? {
            endpoints.insert(service.to_owned(), url);
        }
    }
    Some(endpoints)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn empty() -> Aws {
        Aws {
            profile: Value::Null,
            shared_config_files: Value::Null,
            shared_credentials_files: Value::Null,
            max_retries: Value::Null,
            custom_ca_bundle: Value::Null,
            http_proxy: Value::Null,
            no_proxy: Value::Null,
            skip_credentials_validation: Value::Null,
            use_fips_endpoint: Value::Null,
            use_dualstack_endpoint: Value::Null,
            s3_use_path_style: Value::Null,
            lost_regions: Value::Null,
            assume_role: Value::Known(Vec::new()),
            endpoints: Value::Null,
        }
    }

    #[test]
    fn an_empty_block_has_the_defaults() {
        assert_eq!(settings(&Value::Null), Ok(Some(AwsSettings::default())));
        assert_eq!(
            settings(&Value::Known(empty())),
            Ok(Some(AwsSettings::default()))
        );
    }

    #[test]
    fn settings_are_unknown_if_one_value_is() {
        for block in [
            Aws {
                profile: Value::unknown(),
                ..empty()
            },
            Aws {
                shared_config_files: Value::Known(vec![Value::unknown()]),
                ..empty()
            },
            Aws {
                endpoints: Value::unknown(),
                ..empty()
            },
        ] {
            assert_eq!(settings(&Value::Known(block)), Ok(None));
        }
    }

    #[test]
    fn converts_all_values() {
        let role = AssumeRole {
            role_arn: "arn:aws:iam::123456789012:role/deploy".into(),
            session_name: Value::Null,
            external_id: "outside".into(),
            duration: "1h30m".into(),
            policy: Value::Null,
            tags: Value::Null,
        };
        let endpoints = Endpoints {
            autoscaling: Value::Null,
            ebs: Value::Null,
            ec2: "http://127.0.0.1:5000".into(),
            elbv2: Value::Null,
            iam: Value::Null,
            route53: Value::Null,
            s3: Value::Null,
            servicequotas: Value::Null,
            sts: Value::Null,
        };
        let block = Aws {
            max_retries: 3.into(),
            shared_config_files: Value::Known(vec!["a".into(), "b".into()]),
            assume_role: Value::Known(vec![role]),
            endpoints: endpoints.into(),
            ..empty()
        };
        let settings = settings(&Value::Known(block)).unwrap().unwrap();
        assert_eq!(settings.max_retries, Some(3));
        assert_eq!(
            settings.shared_config_files,
            [PathBuf::from("a"), PathBuf::from("b")]
        );
        assert_eq!(
            settings.assume_role[0].duration,
            Some(Duration::from_mins(90))
        );
        assert_eq!(
            settings.assume_role[0].external_id.as_deref(),
            Some("outside")
        );
        assert_eq!(settings.endpoints["ec2"], "http://127.0.0.1:5000");
    }

    #[test]
    fn sessions_last_15_minutes_to_12_hours() {
        assert_eq!(session_duration("900s"), Ok(Duration::from_mins(15)));
        assert_eq!(session_duration("12h"), Ok(Duration::from_hours(12)));
        for wrong in ["", "1d", "14m", "13h"] {
            assert!(session_duration(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn accepts_only_urls_as_endpoints() {
        assert_eq!(url("http://127.0.0.1:5000"), Ok(()));
        for wrong in [
            "127.0.0.1:5000",
            "https://",
            "ftp://a",
            "https:///a",
            "https://a b",
        ] {
            assert!(url(wrong).is_err(), "{wrong}");
        }
    }
}
