//! Credentials for a cluster, which are renewed when its API refuses them. That needs no clock, and
//! also works after a laptop has slept.

use std::sync::Arc;

use error_causes::root_cause;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use kube::config::{KubeConfigOptions, Kubeconfig};
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;

use crate::clients::inventory::{Cluster, KubeconfigContext};
use crate::clients::provider::Provider;
use crate::output::secret::Secret;

/// Where credentials come from.
pub(super) enum Source {
    Cloud(Provider, Box<Cluster>),
    File(KubeconfigContext),
    Text(Secret),
}

pub(super) struct Session {
    pub(super) server: String,
    source: Source,
    client: Mutex<Arc<kube::Client>>,
}

impl Session {
    pub(super) async fn open(source: Source) -> Result<Self> {
        let (server, client) = Box::pin(source.client()).await?;
        Ok(Self {
            server,
            source,
            client: Mutex::new(Arc::new(client)),
        })
    }

    pub(super) async fn client(&self) -> Arc<kube::Client> {
        Arc::clone(&*self.client.lock().await)
    }

    /// Replaces a client that got the status 401. Concurrent requests share one renewal.
    pub(super) async fn renew(&self, refused: &Arc<kube::Client>) -> Result<Arc<kube::Client>> {
        let mut current = self.client.lock().await;
        if Arc::ptr_eq(&current, refused) {
            tracing::debug!("renew the credentials for {}", self.server);
            // Waits retry an unreachable error, so the user can log in while a restore continues.
            let (server, client) = Box::pin(self.source.client()).await.map_err(|error| {
                error
                    .context("cannot renew the credentials")
                    .with_kind(ErrorKind::Unreachable)
            })?;
            // What the command has checked only holds for the cluster that it began with.
            if server != self.server {
                return Err(Error::new(format!(
                    "the new credentials are for {server}, not for {}",
                    self.server
                ))
                .next("Run the command again."));
            }
            *current = Arc::new(client);
        }
        Ok(Arc::clone(&current))
    }
}

impl Source {
    /// Returns the URL of the API, and a client for it.
    async fn client(&self) -> Result<(String, kube::Client)> {
        let parse =
            |text: &Secret| Kubeconfig::from_yaml(text.expose()).map_err(|_| self.invalid());
        let mut options = KubeConfigOptions::default();
        let kubeconfig = match self {
            Self::Cloud(provider, cluster) => parse(&provider.kubeconfig(cluster).await?)?,
            Self::Text(text) => parse(text)?,
            Self::File(context) => {
                options.context = Some(context.name.clone());
                let context = context.clone();
                spawn_blocking(move || context.read())
                    .await
                    .map_err(|_| self.invalid())??
            }
        };
        let mut clusters = kubeconfig
            .clusters
            .iter()
            .filter_map(|it| it.cluster.as_ref());
        let names_proxy = clusters.any(|cluster| cluster.proxy_url.is_some());
        let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &options)
            .await
            .map_err(|_| self.invalid())?;
        // The client supports no proxy. It would fail for `HTTPS_PROXY`, whatever `NO_PROXY` says.
        config.proxy_url.take_if(|_| !names_proxy);
        // A 503 is often the answer that a command looks for, and waits repeat their requests
        // anyway.
        config.default_retry = false;
        let server = config
            .cluster_url
            .to_string()
            .trim_end_matches('/')
            .to_owned();
        // This blocks if the context has a credential plugin, because it runs that program.
        let client = spawn_blocking(move || {
            kube::Client::try_from(config).map_err(|error| match error {
                // The original message has the plugin's environment and output, which can be
                // secret.
                kube::Error::Auth(_) => "the context gives no credentials".to_owned(),
                _ => root_cause(&error),
            })
        })
        .await
        .map_err(|_| self.invalid())?
        .map_err(|cause| Error::new(format!("cannot connect to {server}: {cause}")))?;
        Ok((server, client))
    }

    /// Returns an error without the parser's message, which would quote the private key.
    fn invalid(&self) -> Error {
        match self {
            Self::File(KubeconfigContext { file, name }) => Error::new(format!(
                "the context `{name}` of `{}` is invalid",
                file.display()
            ))
            .next("Correct `--kubeconfig`."),
            Self::Cloud(..) | Self::Text(_) => {
                Error::new("the provider printed an invalid kubeconfig")
                    .next("Check that it has the plugin's version.")
            }
        }
    }
}
