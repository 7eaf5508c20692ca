//! The Secret `env` of an app in a cluster.

use std::time::Duration;

use inferadb_environment::APP_SECRET;
use inferadb_terminal::error::Result;
use serde_json::json;
use time::OffsetDateTime;

use super::Site;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::output::duration::format_time;
use crate::output::progress::{Poll, Step, wait_until};
use crate::output::secret::Secret;
use crate::secrets::secret_store::{Properties, app_metadata, manifest};

const FLUX: &str = "flux-system";

/// Returns the values of a Secret that are text.
pub(crate) fn values_of(secret: &Object) -> Properties {
    let names = secret.0["data"].as_object().into_iter().flatten();
    let value = |(name, _): (&String, _)| {
        let text = String::from_utf8(secret.secret_value(name)?.to_vec()).ok()?;
        Some((name.clone(), Secret::from(text).conceal()))
    };
    names.filter_map(value).collect()
}

/// Changes the Secret itself, because Docker has no store. Returns all its values.
pub(crate) async fn edit(
    api: &Kubernetes,
    app: &str,
    edit: impl Fn(&mut Properties),
) -> Result<Properties> {
    let stored = api.get(kinds::SECRET, Some(app), APP_SECRET).await?;
    let mut values = stored.as_ref().map_or_default(values_of);
    edit(&mut values);
    api.create_namespace(app).await?;
    let secret = Object(manifest(&app_metadata(app, APP_SECRET), &values));
    api.apply(kinds::SECRET, &secret).await?;
    Ok(values)
}

impl Site<'_> {
    /// Returns whether Flux has given an app its namespace.
    pub(crate) async fn has_app(&self, app: &str) -> Result<bool> {
        let namespace = self.api.get(kinds::NAMESPACE, None, app).await?;
        Ok(namespace.is_some_and(|it| it.label("inferadb.com/app").is_some()))
    }

    /// Waits until an app's Secret has exactly these values, and restarts the pods that read it.
    /// Returns their workloads.
    pub(crate) async fn update_app(
        &self,
        app: &str,
        values: &Properties,
        timeout: Duration,
    ) -> Result<Vec<String>> {
        let step = Step::start(format!(
            "Updating {app}/{APP_SECRET} in {}",
            self.cluster.name
        ));
        wait_until(&step, timeout, async || {
            let secret = self.api.get(kinds::SECRET, Some(app), APP_SECRET).await?;
            if secret.as_ref().map_or_default(values_of) == *values {
                return Ok(Poll::Done(()));
            }
            self.request_secret(app).await.map(Poll::Pending)
        })
        .await?;
        drop(step);
        let readers = self.inventory.readers(app, APP_SECRET);
        self.restart(&readers, timeout).await?;
        Ok(readers.workloads())
    }

    /// Asks Flux or external-secrets to read the store now. Returns why the Secret is not current.
    async fn request_secret(&self, app: &str) -> Result<String> {
        let name = format!("secret-{app}");
        let (kind, reader) = if let Some(layer) = self
            .api
            .get(kinds::KUSTOMIZATION, Some(FLUX), &name)
            .await?
        {
            self.api
                .reconcile(kinds::GIT_REPOSITORY, FLUX, FLUX)
                .await?;
            self.api
                .reconcile(kinds::KUSTOMIZATION, FLUX, &name)
                .await?;
            (kinds::KUSTOMIZATION, layer)
        } else {
            let now = format_time(OffsetDateTime::now_utc());
            let patch = json!({ "metadata": { "annotations": { "force-sync": now } } });
            let kind = kinds::EXTERNAL_SECRET;
            (
                kind,
                self.api.patch(kind, Some(app), APP_SECRET, &patch).await?,
            )
        };
        let failure = reader
            .condition("Ready")
            .filter(|it| it.status == Some(false));
        let state = failure.map_or("has the old version", |it| it.reason);
        Ok(format!(
            "{} {}: {state}",
            kind.name,
            reader.qualified_name()
        ))
    }
}
