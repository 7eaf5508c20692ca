//! The connection to AWS that every module works with.

use std::sync::Arc;

use clouds::aws::AwsSettings;
use clouds::{CloudRegion, ProviderType, Result};

use super::caches::Caches;
use super::concurrency::ConcurrencyLimits;
use super::sdk::SdkClients;

/// AWS in one of its regions. Clones share everything.
#[derive(Clone)]
pub(crate) struct Aws {
    inner: Arc<Inner>,
}

struct Inner {
    cloud_region: CloudRegion,
    settings: AwsSettings,
    clients: SdkClients,
    concurrency_limits: ConcurrencyLimits,
    caches: Caches,
}

impl Aws {
    pub(crate) async fn connect(provider_region: &str, settings: AwsSettings) -> Result<Self> {
        let cloud_region = CloudRegion {
            provider_type: ProviderType::Aws,
            provider_region: provider_region.to_owned(),
        };
        let clients = SdkClients::build(provider_region, &settings).await?;
        let concurrency_limits = ConcurrencyLimits::new();
        let inner = Inner {
            cloud_region,
            settings,
            clients,
            concurrency_limits,
            caches: Caches::default(),
        };
        Ok(Self {
            inner: Arc::new(inner),
        })
    }

    pub(crate) fn cloud_region(&self) -> &CloudRegion {
        &self.inner.cloud_region
    }

    /// Returns the name of the region, for example `us-east-1`.
    pub(crate) fn region(&self) -> &str {
        &self.inner.cloud_region.provider_region
    }

    pub(crate) fn settings(&self) -> &AwsSettings {
        &self.inner.settings
    }

    pub(crate) fn clients(&self) -> &SdkClients {
        &self.inner.clients
    }

    pub(crate) fn concurrency_limits(&self) -> &ConcurrencyLimits {
        &self.inner.concurrency_limits
    }

    pub(crate) fn caches(&self) -> &Caches {
        &self.inner.caches
    }
}
