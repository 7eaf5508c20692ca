//! Kubernetes Secrets whose values `sops` has encrypted for age keys. Values only pass through
//! pipes.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::process::find_on_path;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use super::values::{Properties, VersionId, expose};
use crate::process::Program;
use crate::secret::Secret;

/// The annotation for what can be read without a key.
const NOTE: &str = "inferadb.com/note";

/// The text of a file.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Encrypted(pub(super) String);

impl Encrypted {
    pub(super) async fn new(
        name: &str,
        properties: &Properties,
        note: Option<&str>,
        recipients: &BTreeSet<String>,
    ) -> Result<Self> {
        let data: Properties = properties
            .iter()
            .map(|(name, value)| (name.clone(), STANDARD.encode(value.expose()).into()))
            .collect();
        let mut metadata = json!({ "name": name, "namespace": "secret-store" });
        if let Some(note) = note {
            metadata["annotations"] = json!({ NOTE: note });
        }
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": expose(&data),
        });
        let recipients: Vec<&str> = recipients.iter().map(String::as_str).collect();
        let recipients = recipients.join(",");
        let text = sops()?
            .args([
                "--encrypt",
                "--encrypted-regex",
                "^data$",
                "--age",
                &recipients,
            ])
            .args([
                "--input-type",
                "json",
                "--output-type",
                "yaml",
                "/dev/stdin",
            ])
            .input(secret.to_string().into())
            .output()
            .await?;
        Ok(Self(text.expose().to_owned()))
    }

    /// Uses the user's age keys, wherever `sops` finds them.
    pub(super) async fn decrypt(&self, path: &str) -> Result<Properties> {
        #[derive(Deserialize)]
        struct Decrypted {
            data: Properties,
        }
        let text = sops()?
            .args(["--decrypt", "--input-type", "yaml", "--output-type", "json"])
            .arg("/dev/stdin")
            .input(self.0.clone().into())
            .output()
            .await
            .map_err(|error| {
                error.context(format!("cannot decrypt `{path}`")).next(
                    "Set `SOPS_AGE_KEY_FILE` to the file with one of the keys in \
                     `secret_recipients`.",
                )
            })?;
        let decode = |(name, value): (String, Secret)| {
            let value = String::from_utf8(STANDARD.decode(value.expose()).ok()?).ok()?;
            Some((name, Secret::from(value).conceal()))
        };
        // The parser's message would quote the value.
        serde_json::from_str(text.expose())
            .ok()
            .and_then(|secret: Decrypted| secret.data.into_iter().map(decode).collect())
            .ok_or_else(|| {
                Error::new(format!("`{path}` is not a Secret with text in `data`"))
                    .next("Restore it from Git's history.")
            })
    }

    pub(super) fn version(&self) -> VersionId {
        VersionId(hex::encode(Sha256::digest(&self.0)))
    }

    pub(super) fn note(&self) -> Option<String> {
        let note = &self.outline()["metadata"]["annotations"][NOTE];
        note.as_str().map(str::to_owned)
    }

    pub(super) fn recipients(&self) -> BTreeSet<String> {
        let outline = self.outline();
        let entries = outline["sops"]["age"].as_array().into_iter().flatten();
        entries
            .filter_map(|entry| Some(entry["recipient"].as_str()?.to_owned()))
            .collect()
    }

    /// A damaged file has no note and no recipients, and fails when it is decrypted.
    fn outline(&self) -> Json {
        serde_saphyr::from_str(&self.0).unwrap_or_default()
    }
}

/// The user's own `.sops.yaml` is for other files.
fn sops() -> Result<Program> {
    let path = find_on_path("sops").ok_or_else(|| {
        Error::new("cannot find `sops`").next("Install it from https://getsops.io")
    })?;
    Ok(Program::new(path).args(["--config", "/dev/null"]))
}
