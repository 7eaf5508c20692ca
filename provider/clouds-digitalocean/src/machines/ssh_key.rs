//! DigitalOcean requires an SSH key for Droplets from custom images. Talos has no SSH, and nobody
//! keeps the private key.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::{Error, Result};
use serde_json::json;

use crate::api::types::{Resource, SshKey};
use crate::api::{Api, CACHED};
use crate::naming;

pub(crate) async fn ensure(api: &Api, cluster_id: &str) -> Result<SshKey> {
    let name = naming::object(cluster_id);
    let is_same = |key: &SshKey| key.name == name;
    if let Some(key) = api.find(CACHED, is_same).await? {
        return Ok(key);
    }
    let pair = Ed25519KeyPair::generate().map_err(|error| Error::Failed {
        operation: SshKey::CREATE,
        object: format!("SSH key `{name}`"),
        message: format!("cannot generate it: {error}"),
    })?;
    // RFC 8709, section 4.
    let encoded = STANDARD.encode(
        [
            b"\0\0\0\x0bssh-ed25519\0\0\0\x20",
            pair.public_key().as_ref(),
        ]
        .concat(),
    );
    let key = api
        .create(
            &name,
            &json!({ "name": name, "public_key": format!("ssh-ed25519 {encoded}") }),
            is_same,
        )
        .await?;
    api.wait(&key, "listed", |_| true).await
}
