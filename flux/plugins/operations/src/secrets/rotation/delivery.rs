//! Waits until the Secrets of a cluster have a new version. It compares their contents, because a
//! status can describe the old one.

use std::time::Duration;

use inferadb_terminal::error::Result;
use serde_json::json;
use time::OffsetDateTime;

use super::consumers::SecretCopy;
use super::{Consumers, Site, authority};
use crate::clients::kubernetes::{Object, kinds};
use crate::output::count;
use crate::output::duration::format_time;
use crate::output::progress::{Poll, Step, wait_until};
use crate::secrets::secret_store::Properties;

impl Site<'_> {
    /// Brings the Secrets and certificates to the version that the store has.
    pub(crate) async fn deliver(
        &self,
        consumers: &Consumers<'_>,
        version: &Properties,
        timeout: Duration,
    ) -> Result<()> {
        let step = Step::start(format!("Updating the Secrets of {}", self.cluster.name));
        for copy in &consumers.copies {
            wait_until(&step, timeout, async || {
                self.synchronize(copy, version).await
            })
            .await?;
        }
        for certificate in &consumers.certificates {
            wait_until(&step, timeout, async || {
                self.reissue(certificate, version).await
            })
            .await?;
        }
        let secrets = count(
            consumers.copies.len() + consumers.certificates.len(),
            "Secret",
        );
        step.finish(format!("Updated {secrets} in {}", self.cluster.name));
        Ok(())
    }

    async fn synchronize(&self, copy: &SecretCopy<'_>, version: &Properties) -> Result<Poll<()>> {
        let namespace = copy.external_secret.namespace();
        let name = copy.external_secret.name();
        let secret = self.api.get(kinds::SECRET, namespace, copy.secret).await?;
        let is_current = |(key, property): &(&str, &str)| {
            let value = secret.as_ref().and_then(|secret| secret.secret_value(key));
            value
                .zip(version.get(*property))
                .is_some_and(|(value, wanted)| *value == wanted.expose().as_bytes())
        };
        if copy.fields.iter().all(is_current) {
            return Ok(Poll::Done(()));
        }
        // Force a sync at every check, because the store's copy in this region can still be behind.
        let patch = json!({ "metadata": { "annotations": { "force-sync": format_time(OffsetDateTime::now_utc()) } } });
        let current = self
            .api
            .patch(kinds::EXTERNAL_SECRET, namespace, name, &patch)
            .await?;
        let failure = current
            .condition("Ready")
            .filter(|ready| ready.status == Some(false));
        let state = failure.map_or("has the old version", |failure| failure.reason);
        Ok(Poll::Pending(format!(
            "ExternalSecret {}: {state}",
            current.qualified_name()
        )))
    }

    /// cert-manager does not notice that a CA has changed. This asks for a new certificate, as
    /// `cmctl renew` does.
    async fn reissue(&self, certificate: &Object, version: &Properties) -> Result<Poll<()>> {
        let namespace = certificate.namespace();
        let name = certificate.name();
        let secret = self
            .api
            .get(
                kinds::SECRET,
                namespace,
                certificate.text("/spec/secretName").unwrap_or_default(),
            )
            .await?;
        if secret.is_some_and(|secret| authority::has_issued(version, &secret)) {
            return Ok(Poll::Done(()));
        }
        let Some(current) = self.api.get(kinds::CERTIFICATE, namespace, name).await? else {
            return Ok(Poll::Done(()));
        };
        if current
            .condition("Issuing")
            .is_none_or(|issuing| issuing.status != Some(true))
        {
            let mut conditions = current.items("/status/conditions").to_vec();
            conditions.retain(|condition| condition["type"] != "Issuing");
            conditions.push(json!({
                "type": "Issuing", "status": "True", "reason": "ManuallyTriggered", "message": "The CA is being rotated",
                "lastTransitionTime": format_time(OffsetDateTime::now_utc()), "observedGeneration": current.number("/metadata/generation"),
            }));
            let patch = json!({ "status": { "conditions": conditions } });
            self.api
                .patch(
                    kinds::CERTIFICATE,
                    namespace,
                    &format!("{name}/status"),
                    &patch,
                )
                .await?;
        }
        Ok(Poll::Pending(format!(
            "Certificate {} is being issued",
            current.qualified_name()
        )))
    }
}
