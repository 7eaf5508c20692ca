//! Reads and writes Secrets, such as those of `secrets_wo`.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use generated_keys::Values;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use tf_provider::Diagnostic;

use super::cluster::Cluster;
use super::object::{
    FLUX_NAMESPACE, Id, KEYS_MANAGER, MANAGER, Metadata, NAMESPACE, Object, SECRET,
};
use super::sync::DECRYPTION_KEY;
use super::validators::SecretValues;

/// The annotation with the time at which a Secret got its access key, in seconds since 1970.
const CREATED: &str = "inferadb.com/key-created";

/// A live Secret.
#[derive(Default, Deserialize)]
pub(super) struct Secret {
    metadata: Metadata,
    #[serde(default)]
    data: BTreeMap<String, String>,
}

impl Secret {
    /// Returns the values that are text.
    pub(super) fn values(&self) -> Values {
        let decode = |(key, value): (&String, &String)| {
            let text = String::from_utf8(BASE64_STANDARD.decode(value).ok()?).ok()?;
            Some((key.clone(), text.into()))
        };
        self.data.iter().filter_map(decode).collect()
    }

    pub(super) fn created(&self) -> Option<i64> {
        self.metadata.annotations.get(CREATED)?.parse().ok()
    }
}

impl Drop for Secret {
    fn drop(&mut self) {
        self.data.values_mut().for_each(zeroize::Zeroize::zeroize);
    }
}

/// Returns the Secret that a key of `secrets_wo` names.
pub(super) fn id(key: &str) -> Id {
    let (namespace, name) = key.split_once('/').unwrap_or((FLUX_NAMESPACE, key));
    Id::new(SECRET.name, namespace, name)
}

/// Returns the Secrets of `secrets_wo` as `NAMESPACE/NAME`.
pub(super) fn keys(secrets: &SecretValues) -> BTreeSet<String> {
    let given = secrets.iter().filter(|(_, values)| values.is_known());
    given.map(|(key, _)| id(key).key()).collect()
}

pub(super) async fn exists(cluster: &Cluster, id: &Id) -> Result<bool, Diagnostic> {
    let secret = cluster.get::<Object>(SECRET, Some(&id.namespace), &id.name);
    Ok(secret.await?.is_some())
}

/// Returns a Secret, or an empty one.
pub(super) async fn read(cluster: &Cluster, id: &Id) -> Result<Secret, Diagnostic> {
    let secret = cluster.get(SECRET, Some(&id.namespace), &id.name);
    Ok(secret.await?.unwrap_or_default())
}

fn manifest(id: &Id, data: &Json) -> Json {
    let is_for_images = data.get(".dockerconfigjson").is_some();
    json!({
        "apiVersion": SECRET.api_version,
        "kind": SECRET.name,
        "metadata": {
            "name": id.name,
            "namespace": id.namespace,
            "labels": {"reconcile.fluxcd.io/watch": "Enabled"},
        },
        "type": if is_for_images { "kubernetes.io/dockerconfigjson" } else { "Opaque" },
        "data": data,
    })
}

fn encode<'a>(values: impl Iterator<Item = (&'a String, &'a str)>) -> Json {
    let encoded = values.map(|(key, value)| (key, BASE64_STANDARD.encode(value)));
    encoded.collect()
}

async fn apply(cluster: &Cluster, manager: &str, id: &Id, secret: &Json) -> Result<(), Diagnostic> {
    // The Kustomization that brings the namespace may wait for this Secret.
    let namespace = cluster.get::<Object>(NAMESPACE, None, &id.namespace);
    if namespace.await?.is_none() {
        let metadata = json!({"name": id.namespace});
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
        cluster.apply(&namespace).await?;
    }
    cluster.apply_as(manager, secret).await
}

/// Writes values that the provider has generated. Those of `secrets_wo` in the Secret stay.
pub(super) async fn write_keys(
    cluster: &Cluster,
    id: &Id,
    values: &Values,
    created: Option<i64>,
) -> Result<(), Diagnostic> {
    let values = values.iter().map(|(key, value)| (key, value.as_str()));
    let mut secret = manifest(id, &encode(values));
    if let Some(created) = created {
        secret["metadata"]["annotations"] = json!({CREATED: created.to_string()});
    }
    apply(cluster, KEYS_MANAGER, id, &secret).await
}

/// Writes the Secrets. The root Kustomization needs a decryption key, even if that is empty.
pub(super) async fn write(cluster: &Cluster, secrets: &SecretValues) -> Result<(), Diagnostic> {
    for (key, values) in secrets {
        let Some(values) = values.known() else {
            continue;
        };
        let values = values.iter();
        let values = values.filter_map(|(key, value)| Some((key, value.as_str()?)));
        let id = id(key);
        apply(cluster, MANAGER, &id, &manifest(&id, &encode(values))).await?;
    }
    if !exists(cluster, &id(DECRYPTION_KEY)).await? {
        empty(cluster, &id(DECRYPTION_KEY)).await?;
    }
    Ok(())
}

/// Removes the values that `secrets_wo` has put into a Secret.
pub(super) async fn empty(cluster: &Cluster, secret: &Id) -> Result<(), Diagnostic> {
    cluster.apply(&manifest(secret, &json!({}))).await
}
