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

impl SecretCopy<'_> {
    /// A template replaces the plain values with texts around them, such as a file of credentials or a
    /// longer URL.
    fn is_current(&self, secret: &Object, version: &Properties) -> bool {
        let template = &self.external_secret.0["spec"]["target"]["template"];
        let texts = template["data"].as_object();
        let texts = texts.filter(|_| template["mergePolicy"] != "Merge");
        let has = |key: &str, wanted: &str| match texts {
            None => secret
                .secret_value(key)
                .is_some_and(|value| *value == wanted.as_bytes()),
            Some(texts) => texts
                .keys()
                .filter_map(|key| secret.secret_value(key))
                .any(|text| {
                    str::from_utf8(&text).is_ok_and(|text| text.contains(wanted.trim_suffix('/')))
                }),
        };
        self.fields.iter().all(|(key, property)| {
            let wanted = version.get(*property);
            wanted.is_some_and(|wanted| has(key, wanted.expose()))
        })
    }
}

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
        if secret.is_some_and(|secret| copy.is_current(&secret, version)) {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::secrets::secret_store::manifest;

    fn properties(name: &str, value: &str) -> Properties {
        Properties::from([(name.to_owned(), value.to_owned().into())])
    }

    #[test]
    fn finds_a_value_in_the_text_of_a_template() {
        let file = json!({ "data": { "file": "key = {{ .id }}" } });
        let merged = json!({ "mergePolicy": "Merge", "data": file["data"] });
        for (template, key, value, is_current) in [
            (&json!(null), "id", "new", true),
            (&json!(null), "id", "newer", false),
            (&file, "file", "key = new", true),
            (&file, "file", "key = old", false),
            (&merged, "id", "new", true),
            (&merged, "file", "key = new", false),
        ] {
            let copy = SecretCopy {
                external_secret: &Object(json!({ "spec": { "target": { "template": template } } })),
                secret: "key",
                fields: vec![("id", "id")],
            };
            let secret = Object(manifest(&json!({}), &properties(key, value)));
            let version = properties("id", "new");
            assert_eq!(copy.is_current(&secret, &version), is_current, "{value}");
        }
    }
}
