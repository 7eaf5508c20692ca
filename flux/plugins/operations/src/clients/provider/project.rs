//! The requests about a project, for the home Google Cloud.

use clouds::{CloudRegion, ProviderType};
use inferadb_terminal::error::Result;
use provider_requests::Request;
use provider_requests::project::{CreateHmacKey, DeleteHmacKey, GetNumber, ListHmacKeys};

use super::{NewKey, Provider, location};

/// A project on Google Cloud.
pub(crate) struct Project {
    provider: Provider,
    location: CloudRegion,
}

impl Project {
    /// Any region gives the same answers.
    pub(crate) fn new(provider: &Provider, id: &str, region: &str) -> Self {
        Self {
            provider: provider.in_project(Some(id)),
            location: location(ProviderType::Gcp, region),
        }
    }

    pub(crate) async fn number(&self) -> Result<String> {
        self.ask(GetNumber {}).await
    }

    /// Returns the IDs of the active HMAC keys of a service account.
    pub(crate) async fn keys(&self, account: &str) -> Result<Vec<String>> {
        let account = account.to_owned();
        self.ask(ListHmacKeys { account }).await
    }

    pub(crate) async fn create_key(&self, account: &str) -> Result<NewKey> {
        let account = account.to_owned();
        self.ask(CreateHmacKey { account }).await.map(NewKey::from)
    }

    pub(crate) async fn delete_key(&self, id: &str) -> Result<()> {
        let id = id.to_owned();
        self.ask(DeleteHmacKey { id }).await
    }

    async fn ask<R: Request<Target = CloudRegion>>(&self, request: R) -> Result<R::Answer> {
        self.provider.ask(self.location.clone(), request).await
    }
}
