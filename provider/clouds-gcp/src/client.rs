//! The client for one region, and where its settings come from.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clouds::gcp::GcpSettings;
use clouds::{CloudRegion, Error, MachineType, ProviderType, Result};
use http::Method;
use reqwest::Url;
use tokio::sync::{Mutex, OnceCell};

use crate::caller::Caller;
use crate::compute::Compute;
use crate::credentials::{self, variable};
use crate::failure::causes;
use crate::rest::{Rest, text};
use crate::secrets::Secrets;

pub(crate) struct Gcp {
    pub(crate) cloud_region: CloudRegion,
    pub(crate) caller: Caller,
    pub(crate) compute: Compute,
    /// The REST API of Compute Engine, to read the quotas. Google's client for projects would add
    /// much to the build for one call.
    pub(crate) compute_rest: Rest,
    pub(crate) secrets: Secrets,
    pub(crate) storage: Rest,
    pub(crate) dns: Rest,
    pub(crate) iam: Rest,
    pub(crate) resource_manager: Rest,
    pub(crate) machine_types: Mutex<BTreeMap<String, MachineType>>,
    /// A lock for each cluster, held while it imports an image, so that its pools share one.
    pub(crate) importing: Mutex<BTreeMap<String, Arc<Mutex<()>>>>,
    /// Held while a group joins or leaves a load balancer, which allows one change at a time.
    pub(crate) changing_backends: Mutex<()>,
    project_number: OnceCell<String>,
}

impl Gcp {
    pub(crate) fn new(region: &str, settings: &GcpSettings) -> Result<Self> {
        // Google's crates build their own HTTP clients, which panic without a default crypto
        // provider. An error means that one is already installed.
        let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
        let cloud_region = CloudRegion {
            provider_type: ProviderType::Gcp,
            provider_region: region.to_owned(),
        };
        let variables = [
            "GOOGLE_PROJECT",
            "GOOGLE_CLOUD_PROJECT",
            "GCLOUD_PROJECT",
            "CLOUDSDK_CORE_PROJECT",
        ];
        let project = settings.project.clone().or_else(|| variable(&variables));
        let project = project
            .filter(|id| (cloud_region.descriptor().account_id_format.is_valid)(id))
            .ok_or_else(|| {
                let message =
                    "set it or `GOOGLE_PROJECT` to the ID of a project, such as `my-project-123`"
                        .to_owned();
                Error::Settings {
                    setting: "project",
                    message,
                }
            })?;
        let (source, service_account) = credentials::find(settings)?;
        let credentials = credentials::with_quota_project(source.clone(), settings, &project)?;
        let http = reqwest::Client::builder()
            .user_agent(concat!(
                "terraform-provider-inferadb/",
                env!("CARGO_PKG_VERSION")
            ))
            .connect_timeout(Duration::from_secs(10))
            .read_timeout(Duration::from_mins(5))
            .redirect(reqwest::redirect::Policy::none())
            .build()
            .map_err(|error| Error::Unreachable {
                endpoint: "Google Cloud".to_owned(),
                message: causes(&error),
            })?;
        let rest = |setting, value: &Option<String>, default| {
            endpoint(setting, value.as_deref(), default)
                .map(|url| Rest::new(http.clone(), credentials.clone(), url))
        };
        let compute = settings.compute_custom_endpoint.as_deref();
        let compute = endpoint(
            "compute_custom_endpoint",
            compute,
            "compute.googleapis.com/compute",
        )?;
        let secrets = rest(
            "secret_manager_custom_endpoint",
            &settings.secret_manager_custom_endpoint,
            "secretmanager.googleapis.com",
        )?;
        let caller = if let Some(email) = service_account {
            Caller::ServiceAccount(email)
        } else {
            let default = "openidconnect.googleapis.com";
            let url = endpoint("openid_connect_custom_endpoint", None, default)?;
            Caller::Token(Rest::new(http.clone(), source, url))
        };
        Ok(Self {
            caller,
            compute: Compute::new(
                &project,
                region,
                compute.origin().ascii_serialization(),
                credentials.clone(),
            ),
            compute_rest: Rest::new(http.clone(), credentials.clone(), compute),
            secrets: Secrets::new(secrets, &project, region),
            storage: rest(
                "storage_custom_endpoint",
                &settings.storage_custom_endpoint,
                "storage.googleapis.com/storage",
            )?,
            dns: rest(
                "dns_custom_endpoint",
                &settings.dns_custom_endpoint,
                "dns.googleapis.com/dns",
            )?,
            iam: rest(
                "iam_beta_custom_endpoint",
                &settings.iam_beta_custom_endpoint,
                "iam.googleapis.com",
            )?,
            resource_manager: rest(
                "resource_manager_custom_endpoint",
                &settings.resource_manager_custom_endpoint,
                "cloudresourcemanager.googleapis.com",
            )?,
            cloud_region,
            machine_types: Mutex::default(),
            importing: Mutex::default(),
            changing_backends: Mutex::default(),
            project_number: OnceCell::new(),
        })
    }

    pub(crate) fn region(&self) -> &str {
        &self.cloud_region.provider_region
    }

    pub(crate) fn project(&self) -> &str {
        &self.compute.project
    }

    pub(crate) async fn project_number(&self) -> Result<&str> {
        let read = || async {
            let path = format!("projects/{}", self.project());
            let project = self
                .resource_manager
                .request("resourcemanager.projects.get", Method::GET, &path)
                .send()
                .await?;
            Ok::<_, Error>(text(&project["projectNumber"]))
        };
        Ok(self.project_number.get_or_try_init(read).await?)
    }
}

fn endpoint(setting: &'static str, value: Option<&str>, default: &str) -> Result<Url> {
    let default = format!("https://{default}/v1/");
    let value = value
        .map(str::to_owned)
        .or_else(|| variable(&[&format!("GOOGLE_{}", setting.to_uppercase())]));
    let url = Url::parse(value.as_ref().unwrap_or(&default)).ok();
    url.filter(|url| ["http", "https"].contains(&url.scheme()) && url.path().ends_with("/v1/"))
        .ok_or_else(|| Error::Settings {
            setting,
            message: format!("it must be a URL such as `{default}`"),
        })
}
