//! Kubernetes Secrets whose values `sops` has encrypted for age keys. Values only pass through
//! pipes.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_environment::SecretFiles;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::process::find_on_path;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use super::values::{Properties, VersionId, manifest};
use crate::clients::process::Program;
use crate::output::secret::Secret;

/// The only property of a file that is not one Secret with text, such as an app's keystore. It has
/// the decrypted file.
pub(super) const DOCUMENT: &str = "sops/document";
const VALUES: &str = "^(data|stringData)$";

/// The text of a file.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Encrypted(pub(super) String);

impl Encrypted {
    /// Encrypts a Secret of the store's namespace.
    pub(super) async fn new(
        name: &str,
        properties: &Properties,
        note: Option<&str>,
        recipients: &BTreeSet<String>,
    ) -> Result<Self> {
        let mut metadata = json!({ "name": name, "namespace": "secret-store" });
        if let Some(note) = note {
            metadata["annotations"] = json!({ SecretFiles::NOTE: note });
        }
        Self::with_metadata(&metadata, properties, recipients).await
    }

    pub(super) async fn with_metadata(
        metadata: &Json,
        properties: &Properties,
        recipients: &BTreeSet<String>,
    ) -> Result<Self> {
        match properties.get(DOCUMENT) {
            Some(document) => Self::encrypt(document.clone(), "yaml", recipients).await,
            None => {
                Self::encrypt(
                    manifest(metadata, properties).to_string().into(),
                    "json",
                    recipients,
                )
                .await
            }
        }
    }

    async fn encrypt(text: Secret, format: &str, recipients: &BTreeSet<String>) -> Result<Self> {
        let recipients: Vec<&str> = recipients.iter().map(String::as_str).collect();
        let text = sops()?
            .args([
                "--encrypt",
                "--encrypted-regex",
                VALUES,
                "--age",
                &recipients.join(","),
            ])
            .args([
                "--input-type",
                format,
                "--output-type",
                "yaml",
                "/dev/stdin",
            ])
            .input(text)
            .output()
            .await?;
        Ok(Self(text.expose().to_owned()))
    }

    /// Returns the same file for other recipients, whatever its values are.
    pub(super) async fn for_recipients(
        &self,
        path: &str,
        recipients: &BTreeSet<String>,
    ) -> Result<Self> {
        Self::encrypt(self.plain_text(path).await?, "yaml", recipients).await
    }

    pub(super) async fn decrypt(&self, path: &str) -> Result<Properties> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Decrypted {
            #[serde(rename = "apiVersion")]
            _version: IgnoredAny,
            #[serde(rename = "kind")]
            _kind: IgnoredAny,
            metadata: Json,
            data: Properties,
        }
        let text = self.plain_text(path).await?;
        let decode = |(name, value): (String, Secret)| {
            let value = String::from_utf8(STANDARD.decode(value.expose()).ok()?).ok()?;
            Some((name, Secret::from(value).conceal()))
        };
        let is_named_as_file = |it: &Decrypted| {
            let name = it.metadata["name"].as_str().unwrap_or_default();
            !path.contains(".apps/") || path.ends_with(&format!("/{name}.yaml"))
        };
        let secret = serde_saphyr::from_str(text.expose())
            .ok()
            .filter(is_named_as_file);
        let properties = secret.and_then(|it| it.data.into_iter().map(decode).collect());
        Ok(properties.unwrap_or_else(|| Properties::from([(DOCUMENT.to_owned(), text)])))
    }

    /// Uses the user's age keys, wherever `sops` finds them.
    async fn plain_text(&self, path: &str) -> Result<Secret> {
        sops()?
            .args(["--decrypt", "--input-type", "yaml", "--output-type", "yaml"])
            .arg("/dev/stdin")
            .input(self.0.clone().into())
            .output()
            .await
            .map_err(|error| {
                error.context(format!("cannot decrypt `{path}`")).next(
                    "Set `SOPS_AGE_KEY_FILE` to the file with one of the keys in \
                     `secret_recipients`.",
                )
            })
    }

    pub(super) fn version(&self) -> VersionId {
        VersionId(hex::encode(Sha256::digest(&self.0)))
    }

    pub(super) fn note(&self) -> Option<String> {
        let note = &self.outline()["metadata"]["annotations"][SecretFiles::NOTE];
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
        let documents: Vec<Json> = serde_saphyr::from_multiple(&self.0).unwrap_or_default();
        documents.into_iter().next().unwrap_or_default()
    }
}

/// The user's own `.sops.yaml` is for other files.
fn sops() -> Result<Program> {
    let path = find_on_path("sops").ok_or_else(|| {
        Error::new("cannot find `sops`").next("Install it from https://getsops.io")
    })?;
    Ok(Program::new(path).args(["--config", "/dev/null"]))
}
