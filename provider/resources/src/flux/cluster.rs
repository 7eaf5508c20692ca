//! The Kubernetes API of the resource's cluster, with retries and diagnostics.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};
use talos::kubernetes::{Error, Kind, KubernetesClient};
use tf_provider::{Diagnostic, Diagnostics};

use super::object::{CONFIG_MAP, ConfigMap, FLUX_NAMESPACE, Id, MANAGER, Object, Objects, REQUEST};
use crate::cluster::Api;
use crate::credentials::Issuer;
use crate::provider_data::ProviderData;

const PAUSE: Duration = Duration::from_secs(2);

/// How often a request is sent.
#[derive(Clone, Copy)]
pub(super) enum Patience {
    /// For plans, which go on without the cluster.
    Once,
    /// Until an API server has restarted, or serves a new kind.
    Repeatedly,
}

pub(super) struct Cluster {
    pub(super) name: String,
    client: KubernetesClient,
    attempts: u32,
}

impl Cluster {
    pub(super) async fn open(
        provider: &ProviderData,
        id: &str,
        patience: Patience,
    ) -> Result<Self, Diagnostics> {
        let issuer = Issuer::open(provider, id, "`cluster_id`", Api::Kubernetes).await?;
        Ok(Self {
            name: issuer.cluster_name().to_owned(),
            client: issuer.client(MANAGER)?,
            attempts: match patience {
                Patience::Once => 1,
                Patience::Repeatedly => 60,
            },
        })
    }

    async fn send<T, F>(&self, request: impl Fn() -> F) -> Result<T, Diagnostic>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let mut remaining = self.attempts;
        loop {
            remaining -= 1;
            match request().await {
                Ok(answer) => return Ok(answer),
                // A kind is only served a moment after its definition was applied.
                Err(error)
                    if remaining > 0 && (error.is_transient() || error.code() == Some(404)) =>
                {
                    tracing::info!("{}: repeating a request: {error}", self.name);
                    tokio::time::sleep(PAUSE).await;
                }
                Err(error) => {
                    let summary = format!("A request to cluster `{}` has failed", self.name);
                    return Err(Diagnostic::error(summary).detail(format!(
                        "{error}.\n\nCorrect the cause, and run Terraform again. An apply resumes \
                         where it has stopped."
                    )));
                }
            }
        }
    }

    /// Returns the objects of these kinds, in one namespace or in all.
    pub(super) async fn list(
        &self,
        kinds: &[Kind<'_>],
        namespace: Option<&str>,
    ) -> Result<Objects, Diagnostic> {
        let mut all = Objects::new();
        for &kind in kinds {
            let request = || self.client.objects::<Object>(kind, namespace, None);
            all.extend(self.send(request).await?.into_iter().map(|object| {
                let id = Id::new(kind.name, &object.metadata.namespace, &object.metadata.name);
                (id, object)
            }));
        }
        Ok(all)
    }

    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        kind: Kind<'_>,
        namespace: Option<&str>,
        name: &str,
    ) -> Result<Option<T>, Diagnostic> {
        let request = || self.client.objects(kind, namespace, Some(name));
        Ok(self.send(request).await?.pop())
    }

    /// Returns a ConfigMap in Flux' namespace.
    pub(super) async fn config_map(&self, name: &str) -> Result<Option<ConfigMap>, Diagnostic> {
        self.get(CONFIG_MAP, Some(FLUX_NAMESPACE), name).await
    }

    pub(super) async fn apply(&self, object: &Json) -> Result<(), Diagnostic> {
        self.apply_as(MANAGER, object).await
    }

    pub(super) async fn apply_as(&self, manager: &str, object: &Json) -> Result<(), Diagnostic> {
        self.send(|| self.client.apply_object(manager, object))
            .await
    }

    /// Sends a merge patch.
    pub(super) async fn patch(
        &self,
        kind: Kind<'_>,
        id: &Id,
        patch: &Json,
    ) -> Result<(), Diagnostic> {
        let place = (id.namespace.as_str(), id.name.as_str());
        self.send(|| self.client.patch_object(kind, place, MANAGER, patch))
            .await
    }

    pub(super) async fn delete(&self, kind: Kind<'_>, id: &Id) -> Result<(), Diagnostic> {
        let place = (id.namespace.as_str(), id.name.as_str());
        self.send(|| self.client.delete_object(kind, place)).await
    }

    /// Does what `flux reconcile` does, without the wait. The object's status then repeats `token`.
    pub(super) async fn request_reconciliation(
        &self,
        kind: Kind<'_>,
        id: &Id,
        token: &str,
    ) -> Result<(), Diagnostic> {
        let patch = json!({"metadata": {"annotations": {REQUEST: token}}});
        let place = (id.namespace.as_str(), id.name.as_str());
        let request = async || match self.client.patch_object(kind, place, MANAGER, &patch).await {
            // Flux has pruned the object meanwhile.
            Err(error) if error.code() == Some(404) => Ok(()),
            result => result,
        };
        self.send(request).await
    }

    /// Returns a sentence for each pod that does not start. It only adds to other messages.
    pub(super) async fn stuck_pods(&self) -> Vec<String> {
        let pods = self.client.stuck_pods().await;
        pods.unwrap_or_else(|error| vec![format!("The pods are unknown: {error}")])
    }
}
