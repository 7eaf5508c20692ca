//! Clients of the AWS SDK.

use std::time::Duration;

use aws_config::profile::ProfileFileCredentialsProvider;
use aws_config::provider_config::ProviderConfig;
use aws_config::retry::RetryConfig;
use aws_config::sts::AssumeRoleProvider;
use aws_config::timeout::TimeoutConfig;
use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_credential_types::provider::SharedCredentialsProvider;
use aws_credential_types::provider::error::CredentialsError;
use aws_smithy_http_client::Connector;
use aws_smithy_http_client::proxy::ProxyConfig;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use aws_smithy_http_client::tls::{Provider, TlsContext, TrustStore};
use aws_smithy_runtime_api::client::http::{
    HttpConnectorSettings, SharedHttpClient, SharedHttpConnector, http_client_fn,
};
use clouds::aws::AwsSettings;
use clouds::{Error, Result};

use super::s3_client::S3Clients;

/// Timeout for a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for one attempt. [`super::call`] retries.
const ATTEMPT_TIMEOUT: Duration = Duration::from_mins(1);
/// Default name of role sessions.
const SESSION_NAME: &str = "terraform-provider-inferadb";

/// One client per service.
pub(crate) struct SdkClients {
    pub(crate) config: SdkConfig,
    pub(crate) autoscaling: aws_sdk_autoscaling::Client,
    pub(crate) ebs: aws_sdk_ebs::Client,
    pub(crate) ec2: aws_sdk_ec2::Client,
    pub(crate) elb: aws_sdk_elasticloadbalancingv2::Client,
    pub(crate) classic_elb: aws_sdk_elasticloadbalancing::Client,
    pub(crate) free_tier: aws_sdk_freetier::Client,
    pub(crate) iam: aws_sdk_iam::Client,
    pub(crate) route53: aws_sdk_route53::Client,
    pub(crate) s3: S3Clients,
    pub(crate) secrets_manager: aws_sdk_secretsmanager::Client,
    pub(crate) service_quotas: aws_sdk_servicequotas::Client,
    pub(crate) sts: aws_sdk_sts::Client,
}

/// Builds a client without the SDK's retries: [`super::call`] knows which calls can be repeated.
macro_rules! client {
    ($sdk:ident, $config:expr, $endpoint:expr) => {{
        let mut builder =
            $sdk::config::Builder::from($config).retry_config(RetryConfig::disabled());
        if let Some(endpoint) = $endpoint {
            builder = builder.endpoint_url(endpoint);
        }
        $sdk::Client::from_conf(builder.build())
    }};
}

impl SdkClients {
    /// Reads the config files and builds the clients without calling AWS.
    pub(crate) async fn build(region: &str, settings: &AwsSettings) -> Result<Self> {
        check_endpoints(|name| std::env::var(name).ok())?;
        let config = shared_config(region, settings).await?;
        let config = assume_roles(config, settings).await;
        let mut s3 = aws_sdk_s3::config::Builder::from(&config)
            .retry_config(RetryConfig::disabled())
            .force_path_style(settings.s3_use_path_style);
        if let Some(endpoint) = settings.endpoint("s3") {
            s3 = s3.endpoint_url(endpoint);
        }
        Ok(Self {
            autoscaling: client!(
                aws_sdk_autoscaling,
                &config,
                settings.endpoint("autoscaling")
            ),
            ebs: client!(aws_sdk_ebs, &config, settings.endpoint("ebs")),
            ec2: client!(aws_sdk_ec2, &config, settings.endpoint("ec2")),
            elb: client!(
                aws_sdk_elasticloadbalancingv2,
                &config,
                settings.endpoint("elbv2")
            ),
            classic_elb: client!(
                aws_sdk_elasticloadbalancing,
                &config,
                settings.endpoint("elbv2")
            ),
            free_tier: client!(aws_sdk_freetier, &config, None::<&str>),
            iam: client!(aws_sdk_iam, &config, settings.endpoint("iam")),
            route53: client!(aws_sdk_route53, &config, settings.endpoint("route53")),
            s3: S3Clients::new(s3.build()),
            secrets_manager: client!(
                aws_sdk_secretsmanager,
                &config,
                settings.endpoint("secretsmanager")
            ),
            service_quotas: client!(
                aws_sdk_servicequotas,
                &config,
                settings.endpoint("servicequotas")
            ),
            sts: client!(aws_sdk_sts, &config, settings.endpoint("sts")),
            config,
        })
    }
}

/// Environment variables that set endpoints.
const ENDPOINT_VARIABLES: &[&str] = &[
    "AWS_ENDPOINT_URL",
    "AWS_ENDPOINT_URL_AUTO_SCALING",
    "AWS_ENDPOINT_URL_EBS",
    "AWS_ENDPOINT_URL_EC2",
    "AWS_ENDPOINT_URL_ELASTIC_LOAD_BALANCING",
    "AWS_ENDPOINT_URL_ELASTIC_LOAD_BALANCING_V2",
    "AWS_ENDPOINT_URL_IAM",
    "AWS_ENDPOINT_URL_ROUTE_53",
    "AWS_ENDPOINT_URL_S3",
    "AWS_ENDPOINT_URL_SECRETS_MANAGER",
    "AWS_ENDPOINT_URL_SERVICE_QUOTAS",
    "AWS_ENDPOINT_URL_STS",
];

/// Checks that endpoints from the environment are URLs. The SDK ignores an invalid one and calls
/// AWS itself.
fn check_endpoints(variable: impl Fn(&str) -> Option<String>) -> Result<()> {
    for setting in ENDPOINT_VARIABLES {
        let Some(url) = variable(setting).filter(|url| !url.is_empty()) else {
            continue;
        };
        let rest = url
            .strip_prefix("https://")
            .or_else(|| url.strip_prefix("http://"));
        if !rest
            .is_some_and(|host| !host.is_empty() && !host.starts_with('/') && !host.contains(' '))
        {
            let message =
                format!("`{url}` is not a URL: expected a form such as `https://ec2.example.com`");
            return Err(Error::Settings { setting, message });
        }
    }
    Ok(())
}

async fn shared_config(region: &str, settings: &AwsSettings) -> Result<SdkConfig> {
    let timeouts = TimeoutConfig::builder()
        .connect_timeout(CONNECT_TIMEOUT)
        .operation_attempt_timeout(ATTEMPT_TIMEOUT)
        .build();
    let mut loader = aws_config::defaults(BehaviorVersion::latest())
        .region(Region::new(region.to_owned()))
        .timeout_config(timeouts);
    let mut providers =
        ProviderConfig::without_region().with_region(Some(Region::new(region.to_owned())));
    if let Some(client) = http_client(settings).await? {
        providers = providers.with_http_client(client.clone());
        loader = loader.http_client(client);
    }
    if let Some(profile) = &settings.profile {
        // The SDK's default chain prefers keys from the environment to a requested profile. They
        // may belong to another account.
        let mut credentials = ProfileFileCredentialsProvider::builder()
            .configure(&providers)
            .profile_name(profile);
        if let Some(files) = profile_files(settings) {
            credentials = credentials.profile_files(files);
        }
        loader = loader
            .profile_name(profile)
            .credentials_provider(credentials.build());
    }
    if let Some(files) = profile_files(settings) {
        loader = loader.profile_files(files);
    }
    if let Some(use_fips) = settings.use_fips_endpoint {
        loader = loader.use_fips(use_fips);
    }
    if let Some(use_dual_stack) = settings.use_dualstack_endpoint {
        loader = loader.use_dual_stack(use_dual_stack);
    }
    Ok(loader.load().await)
}

fn profile_files(settings: &AwsSettings) -> Option<aws_runtime::env_config::file::EnvConfigFiles> {
    use aws_runtime::env_config::file::{EnvConfigFileKind, EnvConfigFiles};

    if settings.shared_config_files.is_empty() && settings.shared_credentials_files.is_empty() {
        return None;
    }
    let mut files = EnvConfigFiles::builder();
    if settings.shared_config_files.is_empty() {
        files = files.include_default_config_file(true);
    }
    for file in &settings.shared_config_files {
        files = files.with_file(EnvConfigFileKind::Config, file);
    }
    if settings.shared_credentials_files.is_empty() {
        files = files.include_default_credentials_file(true);
    }
    for file in &settings.shared_credentials_files {
        files = files.with_file(EnvConfigFileKind::Credentials, file);
    }
    Some(files.build())
}

/// Returns the config with the credentials of the last role. Each role is assumed with the
/// credentials of the previous one.
async fn assume_roles(mut config: SdkConfig, settings: &AwsSettings) -> SdkConfig {
    for role in &settings.assume_role {
        let mut builder = AssumeRoleProvider::builder(&role.role_arn)
            .session_name(role.session_name.as_deref().unwrap_or(SESSION_NAME));
        let mut sts = config.clone().into_builder();
        if let Some(endpoint) = settings.endpoint("sts") {
            sts.set_endpoint_url(Some(endpoint.to_owned()));
        }
        builder = builder.configure(&sts.build());
        if let Some(id) = &role.external_id {
            builder = builder.external_id(id);
        }
        if let Some(duration) = role.duration {
            builder = builder.session_length(duration);
        }
        if let Some(policy) = &role.policy {
            builder = builder.policy(policy);
        }
        if !role.tags.is_empty() {
            builder = builder.tags(role.tags.clone());
        }
        let provider = SharedCredentialsProvider::new(builder.build().await);
        // Each role needs its own cache, or it would get the credentials of the previous one.
        config = config
            .into_builder()
            .credentials_provider(provider)
            .identity_cache(aws_config::identity::IdentityCache::lazy().build())
            .build();
    }
    config
}

/// Returns an HTTP client if a CA bundle or a proxy is set. The SDK's default client uses the proxy
/// variables of the environment.
async fn http_client(settings: &AwsSettings) -> Result<Option<SharedHttpClient>> {
    let bundle = settings
        .custom_ca_bundle
        .clone()
        .or_else(|| std::env::var_os("AWS_CA_BUNDLE").map(Into::into));
    if bundle.is_none() && settings.http_proxy.is_none() {
        return Ok(None);
    }
    let mut trust = TrustStore::default();
    if let Some(path) = bundle {
        let invalid = |message: String| Error::Settings {
            setting: "custom_ca_bundle",
            message,
        };
        let pem = tokio::task::spawn_blocking({
            let path = path.clone();
            move || std::fs::read(path)
        })
        .await
        .map_err(|error| invalid(error.to_string()))?
        .map_err(|error| invalid(format!("`{}` cannot be read: {error}", path.display())))?;
        if !pem.windows(11).any(|window| window == b"-----BEGIN ") {
            return Err(invalid(format!(
                "`{}` contains no PEM certificate",
                path.display()
            )));
        }
        trust.add_pem_certificate(pem);
    }
    let proxy = match &settings.http_proxy {
        None => ProxyConfig::from_env(),
        Some(url) => {
            let proxy = ProxyConfig::all(url.as_str()).map_err(|error| Error::Settings {
                setting: "http_proxy",
                message: error.to_string(),
            })?;
            let exceptions = settings
                .no_proxy
                .clone()
                .or_else(|| std::env::var("NO_PROXY").ok())
                .or_else(|| std::env::var("no_proxy").ok());
            match exceptions {
                Some(exceptions) => proxy.no_proxy(exceptions),
                None => proxy,
            }
        }
    };
    let tls = TlsContext::builder()
        .with_trust_store(trust)
        .build()
        .map_err(|error| Error::Settings {
            setting: "custom_ca_bundle",
            message: error.to_string(),
        })?;
    let connector = Connector::builder()
        .connector_settings(
            HttpConnectorSettings::builder()
                .connect_timeout(CONNECT_TIMEOUT)
                .read_timeout(ATTEMPT_TIMEOUT)
                .build(),
        )
        .proxy_config(proxy)
        .tls_provider(Provider::Rustls(CryptoMode::AwsLc))
        .tls_context(tls)
        .build();
    let connector = SharedHttpConnector::new(connector);
    Ok(Some(http_client_fn(move |_, _| connector.clone())))
}

impl SdkClients {
    /// Returns the account that the credentials name, if they do.
    pub(crate) async fn account_of_credentials(
        &self,
    ) -> std::result::Result<Option<String>, CredentialsError> {
        use aws_credential_types::provider::ProvideCredentials;

        let Some(provider) = self.config.credentials_provider() else {
            return Ok(None);
        };
        let credentials = provider.provide_credentials().await?;
        Ok(credentials
            .account_id()
            .map(|account| account.as_str().to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_invalid_endpoints() {
        let check = |set: &'static str, url: &str| {
            check_endpoints(|name| (name == set).then(|| url.to_owned()))
                .map_err(|error| error.to_string())
        };
        assert_eq!(check("AWS_ENDPOINT_URL", "http://127.0.0.1:5000"), Ok(()));
        assert_eq!(
            check("AWS_ENDPOINT_URL_S3", "https://s3.example.com/"),
            Ok(())
        );
        assert_eq!(check("AWS_ENDPOINT_URL", ""), Ok(()));
        for (setting, url) in [
            ("AWS_ENDPOINT_URL", "foo"),
            ("AWS_ENDPOINT_URL_S3", "localhost:9000"),
        ] {
            let message = format!(
                "`{setting}`: `{url}` is not a URL: expected a form such as \
                 `https://ec2.example.com`"
            );
            assert_eq!(check(setting, url), Err(message));
        }
    }
}
