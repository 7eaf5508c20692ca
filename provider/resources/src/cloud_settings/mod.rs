//! The provider's settings for each cloud, and connections with them.
//!
//! The modules have the blocks of the provider configuration. To add a cloud, add a module with its
//! block, a field to [`Connectors`], and a line to each method of [`CloudSettings`].

mod aws;
mod digitalocean;
mod docker;
mod gcp;
mod metal;

use std::path::PathBuf;
use std::sync::Arc;

use clouds::aws::AwsSettings;
use clouds::digitalocean::DigitalOceanSettings;
use clouds::docker::DockerSettings;
use clouds::gcp::GcpSettings;
use clouds::metal::MetalSettings;
use clouds::{Cloud, CloudRegion, ProviderType};
use futures_util::future::BoxFuture;
use provider_requests::ProblemKind;
use tf_provider::{Diagnostic, Value};

use crate::diagnostics;

pub(crate) use aws::Aws;
pub(crate) use digitalocean::DigitalOcean;
pub(crate) use docker::Docker;
pub(crate) use gcp::Gcp;
pub(crate) use metal::Metal;

/// Returns a client for a cloud region, with the cloud's settings.
pub type Connector<Settings> =
    fn(&CloudRegion, Settings) -> BoxFuture<'_, clouds::Result<Arc<dyn Cloud>>>;

/// The implementation of each cloud. `None` if the program was built without it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Connectors {
    /// Connects to AWS.
    pub aws: Option<Connector<AwsSettings>>,
    /// Connects to DigitalOcean.
    pub digitalocean: Option<Connector<DigitalOceanSettings>>,
    /// Connects to a Docker engine.
    pub docker: Option<Connector<DockerSettings>>,
    /// Connects to Google Cloud.
    pub gcp: Option<Connector<GcpSettings>>,
    /// Opens the inventory of machines that already exist.
    pub metal: Option<Connector<MetalSettings>>,
}

/// The settings of each cloud. `None` if a value is still unknown.
#[derive(Clone, Default)]
pub(crate) struct CloudSettings {
    connectors: Connectors,
    aws: Option<AwsSettings>,
    digitalocean: Option<DigitalOceanSettings>,
    docker: Option<DockerSettings>,
    gcp: Option<GcpSettings>,
    metal: Option<MetalSettings>,
}

impl CloudSettings {
    /// Reads the blocks of the provider configuration.
    pub(crate) fn new(
        connectors: Connectors,
        aws: &Value<Aws>,
        digitalocean: &Value<DigitalOcean>,
        docker: &Value<Docker>,
        gcp: &Value<Gcp>,
        metal: &Value<Metal>,
    ) -> Result<Self, Diagnostic> {
        Ok(Self {
            connectors,
            aws: aws::settings(aws)?,
            digitalocean: digitalocean::settings(digitalocean),
            docker: docker::settings(docker),
            gcp: gcp::settings(gcp),
            metal: metal::settings(metal),
        })
    }

    /// Returns settings with which no cloud is connected to.
    pub(crate) const fn unknown(connectors: Connectors) -> Self {
        Self {
            connectors,
            aws: None,
            digitalocean: None,
            docker: None,
            gcp: None,
            metal: None,
        }
    }

    /// Leaves out the services that an outage of another region can stop.
    pub(crate) fn skip_global_services(&mut self) {
        if let Some(aws) = &mut self.aws {
            aws.skip_global_services = true;
        }
    }

    /// Returns whether all settings of a cloud are known.
    pub(crate) fn are_known(&self, cloud: ProviderType) -> bool {
        match cloud {
            ProviderType::Aws => self.aws.is_some(),
            ProviderType::DigitalOcean => self.digitalocean.is_some(),
            ProviderType::Docker => self.docker.is_some(),
            ProviderType::Gcp => self.gcp.is_some(),
            ProviderType::Metal => self.metal.is_some(),
        }
    }

    /// Connects to a region of a cloud. `summary` is that of errors from the cloud.
    pub(crate) async fn connect(
        &self,
        cloud_region: &CloudRegion,
        summary: &str,
    ) -> Result<Arc<dyn Cloud>, Diagnostic> {
        let Connectors {
            aws,
            digitalocean,
            docker,
            gcp,
            metal,
        } = self.connectors;
        let connecting =
            match cloud_region.provider_type {
                ProviderType::Aws => {
                    aws.map(|connect| connect(cloud_region, self.aws.clone().unwrap_or_default()))
                }
                ProviderType::DigitalOcean => digitalocean.map(|connect| {
                    connect(cloud_region, self.digitalocean.clone().unwrap_or_default())
                }),
                ProviderType::Docker => docker
                    .map(|connect| connect(cloud_region, self.docker.clone().unwrap_or_default())),
                ProviderType::Gcp => {
                    gcp.map(|connect| connect(cloud_region, self.gcp.clone().unwrap_or_default()))
                }
                ProviderType::Metal => metal
                    .map(|connect| connect(cloud_region, self.metal.clone().unwrap_or_default())),
            };
        let connecting = connecting.ok_or_else(|| not_included(cloud_region.provider_type))?;
        connecting
            .await
            .map_err(|error| diagnostics::read_error(summary, &error))
    }
}

fn not_included(cloud: ProviderType) -> Diagnostic {
    Diagnostic::error(format!(
        "This build of the provider does not support `{cloud}`"
    ))
    .detail(format!(
        "It was built without the Cargo feature `{cloud}`. Nothing was changed. To use \
         `provider_type = \"{cloud}\"`, run `make install CLOUDS={cloud}` in the clone that you \
         built it from."
    ))
    .code(ProblemKind::UnsupportedCloud.code())
}

/// Returns `None` if the value is unknown, and `Some(None)` if it is null.
#[allow(clippy::option_option, reason = "null and unknown differ")]
fn optional<T: Clone>(value: &Value<T>) -> Option<Option<T>> {
    match value {
        Value::Null => Some(None),
        Value::Unknown(_) => None,
        Value::Known(value) => Some(Some(value.clone())),
    }
}

/// Returns `None` if the list is unknown. Null is an empty list.
fn list<T: Clone>(value: &Value<Vec<T>>) -> Option<Vec<T>> {
    Some(optional(value)?.unwrap_or_default())
}

fn strings(values: &Value<Vec<Value<String>>>) -> Option<Vec<String>> {
    let mut strings = Vec::new();
    for value in list(values)? {
        strings.extend(optional(&value)?);
    }
    Some(strings)
}

fn paths(files: &Value<Vec<Value<String>>>) -> Option<Vec<PathBuf>> {
    Some(strings(files)?.into_iter().map(PathBuf::from).collect())
}

#[cfg(test)]
mod tests {
    use clouds::Error;

    use super::*;

    #[tokio::test]
    async fn connects_only_to_the_clouds_of_the_build() {
        let connectors = Connectors {
            aws: None,
            digitalocean: None,
            gcp: None,
            metal: None,
            docker: Some(|_, _| {
                Box::pin(async {
                    Err(Error::Settings {
                        setting: "host",
                        message: "it is empty".to_owned(),
                    })
                })
            }),
        };
        let settings = CloudSettings::new(
            connectors,
            &Value::Null,
            &Value::Null,
            &Value::Null,
            &Value::Null,
            &Value::Null,
        )
        .unwrap();
        let error = async |provider_type| {
            let cloud_region = CloudRegion {
                provider_type,
                provider_region: "a".to_owned(),
            };
            settings
                .connect(&cloud_region, "Cannot connect")
                .await
                .err()
                .unwrap()
                .to_string()
        };
        insta::assert_snapshot!(error(ProviderType::Aws).await, @r#"This build of the provider does not support `aws`: It was built without the Cargo feature `aws`. Nothing was changed. To use `provider_type = "aws"`, run `make install CLOUDS=aws` in the clone that you built it from."#);
        assert!(
            error(ProviderType::Docker)
                .await
                .starts_with("Cannot connect: The setting `host` is invalid")
        );
    }
}
