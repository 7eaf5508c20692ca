//! The Secrets of `secrets_wo`.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value as Json, json};
use tf_provider::Diagnostic;

use super::cluster::Cluster;
use super::object::{FLUX_NAMESPACE, Id, NAMESPACE, Object, SECRET};
use super::sync::DECRYPTION_KEY;
use super::validators::SecretValues;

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

/// Writes the Secrets. The root Kustomization needs a decryption key, even if that is empty.
pub(super) async fn write(cluster: &Cluster, secrets: &SecretValues) -> Result<(), Diagnostic> {
    for (key, values) in secrets {
        let Some(values) = values.known() else {
            continue;
        };
        let id = id(key);
        // The Kustomization that brings the namespace may wait for this Secret.
        let namespace = cluster.get::<Object>(NAMESPACE, None, &id.namespace);
        if namespace.await?.is_none() {
            let metadata = json!({"name": id.namespace});
            let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
            cluster.apply(&namespace).await?;
        }
        let data = values
            .iter()
            .filter_map(|(key, value)| Some((key, BASE64_STANDARD.encode(value.known()?))));
        cluster.apply(&manifest(&id, &data.collect())).await?;
    }
    if !exists(cluster, &id(DECRYPTION_KEY)).await? {
        remove(cluster, &id(DECRYPTION_KEY)).await?;
    }
    Ok(())
}

/// Deletes a Secret, or empties the decryption key.
pub(super) async fn remove(cluster: &Cluster, secret: &Id) -> Result<(), Diagnostic> {
    if *secret == id(DECRYPTION_KEY) {
        cluster.apply(&manifest(secret, &json!({}))).await
    } else {
        cluster.delete(SECRET, secret).await
    }
}
