//! The content of an export, and the one place that knows its earlier formats.

use std::collections::BTreeMap;

use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;
use serde_json::{Map, Value as Json, json};

use super::catalog::SECRETS;
use super::values::{Properties, app_of_key, expose};
use crate::output::secret::Secret;

/// The format that this release writes. An export without the field `format` is older.
const FORMAT: u32 = 2;

/// The secrets of an environment, in the current format.
pub(crate) struct Export {
    pub(crate) environment: String,
    pub(crate) secrets: BTreeMap<String, Properties>,
}

/// The only field that every later format must keep.
#[derive(Deserialize)]
struct Header {
    format: Option<u32>,
}

#[derive(Deserialize)]
struct Content {
    #[serde(rename = "format")]
    _format: Option<u32>,
    environment: String,
    secrets: BTreeMap<String, Properties>,
    #[serde(flatten)]
    unknown: Map<String, Json>,
}

impl Export {
    /// Takes the secrets of an older export too, or of a store that an earlier release has filled.
    pub(crate) fn new(environment: String, mut secrets: BTreeMap<String, Properties>) -> Self {
        // Format 1 has an auth key for the routers, which accept one until it expires.
        if let Some(router) = secrets.get_mut("tailscale-router")
            && !router.contains_key("client_secret")
            && let Some(auth_key) = router.remove("auth_key")
        {
            router.insert("client_secret".to_owned(), auth_key);
        }
        Self {
            environment,
            secrets,
        }
    }

    /// Reads a decrypted export. No error has the parser's message, which would quote a secret.
    pub(crate) fn parse(text: &Secret) -> Result<Self> {
        let header: Header = serde_json::from_str(text.expose()).map_err(|_| not_an_export())?;
        if let Some(format) = header.format.filter(|format| *format > FORMAT) {
            return Err(newer(&format!("the format {format}")));
        }
        let content: Content = serde_json::from_str(text.expose()).map_err(|_| not_an_export())?;
        let is_known = |key: &&String| match app_of_key(key) {
            // They become paths.
            Some(names) => <[&str; 2]>::from(names)
                .iter()
                .all(|name| !name.is_empty() && !name.starts_with('.') && !name.contains('/')),
            None => SECRETS.iter().any(|entry| entry.key == *key),
        };
        let unknown_keys = content.secrets.keys().filter(|key| !is_known(key));
        if let Some(name) = unknown_keys.chain(content.unknown.keys()).next() {
            let is_name = name.chars().all(|c| matches!(c, 'a'..='z' | '-' | '_'));
            return Err(if is_name {
                newer(&format!("`{name}`"))
            } else {
                not_an_export()
            });
        }
        // Only an environment with InferaDB has these two.
        let is_complete = match content.secrets.get("control") {
            Some(control) => control.contains_key("master_key"),
            None => !content.secrets.is_empty() && !content.secrets.contains_key("engine"),
        };
        if !is_complete {
            return Err(not_an_export());
        }
        Ok(Self::new(content.environment, content.secrets))
    }

    /// Returns the text to encrypt.
    pub(crate) fn text(&self) -> Secret {
        let secrets: BTreeMap<_, _> = (self.secrets.iter())
            .map(|(key, properties)| (key, expose(properties)))
            .collect();
        let export = json!({
            "format": FORMAT,
            "environment": self.environment,
            "secrets": secrets,
        });
        export.to_string().into()
    }
}

pub(crate) fn not_an_export() -> Error {
    Error::new("standard input is not a decrypted export")
        .next("Pipe the output of `age --decrypt` into this command.")
}

fn newer(what: &str) -> Error {
    Error::new(format!(
        "the export has {what}, which only a later release knows"
    ))
    .next(
        "Nothing was changed. Install the release that wrote the export, pin it with `flux \
         inferadb upgrade`, and import again.",
    )
}
