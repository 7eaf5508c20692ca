//! An empty AWS account in a sandbox.

use std::sync::Arc;

use aws_config::{BehaviorVersion, SdkConfig};
use aws_credential_types::Credentials;
use clouds::Cloud;
use clouds::aws::AwsSettings;
use ipnet::Ipv4Net;
use sandbox::{Sandbox, SandboxConfig};
use tempfile::NamedTempFile;

const REGION: &str = "us-east-1";
/// The sandbox accepts any secret.
const SECRET: &str = "sandbox";

/// Its clients use neither the credentials nor the endpoints of this computer.
pub(crate) struct Account {
    sandbox: Sandbox,
    access_key_id: String,
    credentials_file: NamedTempFile,
}

impl Account {
    pub(crate) async fn start() -> Self {
        let filter = tracing_subscriber::EnvFilter::from_default_env();
        let _ = tracing_subscriber::fmt()
            .with_env_filter(filter)
            .with_writer(std::io::stderr)
            .try_init();
        let sandbox = Sandbox::start_cloud(SandboxConfig::default())
            .await
            .expect("a sandbox");
        let access_key_id = sandbox.aws().credentials()[0].access_key_id.clone();
        let credentials_file = NamedTempFile::new().unwrap();
        let profile = format!(
            "[sandbox]\naws_access_key_id = {access_key_id}\naws_secret_access_key = {SECRET}\n"
        );
        std::fs::write(&credentials_file, profile).unwrap();
        Self {
            sandbox,
            access_key_id,
            credentials_file,
        }
    }

    pub(crate) fn simulator(&self) -> &sandbox::aws::Aws {
        self.sandbox.aws()
    }

    /// Returns a CIDR block for a region.
    pub(crate) fn cidr(&self) -> Ipv4Net {
        self.sandbox.vpc_cidr()
    }

    /// Returns a new client, which has cached nothing.
    pub(crate) async fn connect(&self) -> Arc<dyn Cloud> {
        let services = [
            "autoscaling",
            "ebs",
            "ec2",
            "elbv2",
            "iam",
            "route53",
            "s3",
            "secretsmanager",
            "servicequotas",
            "sts",
        ];
        let endpoints = services.map(|name| (name.to_owned(), self.sandbox.aws().endpoint()));
        let settings = AwsSettings {
            profile: Some("sandbox".to_owned()),
            shared_config_files: vec!["/dev/null".into()],
            shared_credentials_files: vec![self.credentials_file.path().to_owned()],
            endpoints: endpoints.into(),
            ..AwsSettings::default()
        };
        clouds_aws::connect(REGION, settings)
            .await
            .expect("settings")
    }

    /// Returns the configuration for clients of the SDK.
    pub(crate) async fn sdk_config(&self) -> SdkConfig {
        aws_config::defaults(BehaviorVersion::latest())
            .region(REGION)
            .endpoint_url(self.sandbox.aws().endpoint())
            .credentials_provider(Credentials::new(
                &self.access_key_id,
                SECRET,
                None,
                None,
                "sandbox",
            ))
            .load()
            .await
    }
}
