//! What a rotation changes in a key, and what it refuses to change.

use std::path::Path;

use inferadb_terminal::error::{Error, Result};

use crate::output::secret::Secret;
use crate::secrets::rotation::authority;
use crate::secrets::secret_store::catalog::{self, Entry, SECRETS};
use crate::secrets::secret_store::{Properties, app_of_key};

const MASTER_KEY: &str = "master_key";

/// Returns the key with this name.
pub(super) fn entry(environment: &str, key: &str) -> Result<&'static Entry> {
    if let Some((app, _)) = app_of_key(key) {
        return Err(
            Error::new(format!("`{key}` belongs to an app")).next(format!(
                "Run `flux inferadb secrets set {environment} {app} VARIABLE` for each variable."
            )),
        );
    }
    // People know the master key by several names, such as that of its Secret.
    if key.to_lowercase().contains("master") {
        return Err(refuse_master_key());
    }
    SECRETS
        .iter()
        .find(|entry| entry.key == key)
        .ok_or_else(|| {
            let keys: Vec<&str> = SECRETS.iter().map(|entry| entry.key).collect();
            Error::new(format!("unknown key `{key}`"))
                .next(format!("Available: {}.", keys.join(", ")))
        })
}

/// Returns the new values of the properties that change. Returns `None` for the database's CA,
/// which has other values in each phase of its rotation.
pub(super) async fn new_values(entry: &Entry, file: Option<&Path>) -> Result<Option<Properties>> {
    let Some(file) = file else {
        let mut generated = catalog::generate(entry.key)?;
        generated.remove(MASTER_KEY);
        if generated.is_empty() {
            return Err(
                Error::new(format!("the {} cannot be generated", entry.description))
                    .next(values_advice(entry)),
            );
        }
        return Ok((entry.key != authority::KEY).then_some(generated));
    };
    let path = file.to_owned();
    let read = move || {
        if path == Path::new("-") {
            user_files::read_from(std::io::stdin())
        } else {
            user_files::read(&path)
        }
    };
    let text = tokio::task::spawn_blocking(read)
        .await
        .unwrap_or_else(|error| Err(std::io::Error::other(error)));
    // Neither the parser's message nor a name is shown: they could be the secret, in the wrong
    // place.
    let text = Secret::from(
        text.map_err(|error| Error::new(format!("cannot read the file in `--values`: {error}")))?,
    );
    let values: Properties = serde_json::from_str(text.expose()).unwrap_or_default();
    if values.contains_key(MASTER_KEY) {
        return Err(refuse_master_key());
    }
    if values.is_empty()
        || values
            .iter()
            .any(|(name, value)| !entry.asked.contains(&name.as_str()) || value.expose().is_empty())
    {
        return Err(
            Error::new(format!("the values do not fit the key `{}`", entry.key))
                .next(values_advice(entry)),
        );
    }
    Ok(Some(values))
}

fn values_advice(entry: &Entry) -> String {
    if entry.asked.is_empty() {
        return "It is generated. Leave out `--values`.".to_owned();
    }
    format!(
        "Pass `--values FILE`, with a JSON object that sets one or more of these strings: {}.",
        entry.asked.join(", ")
    )
}

fn refuse_master_key() -> Error {
    Error::new("control's master key cannot be rotated").next(
        "It encrypts the clients' private keys in the database and in every backup, and control \
         cannot encrypt them again. With another key, control could issue no tokens. `secrets \
         rotate control` rotates the signing key, and keeps the master key.",
    )
}
