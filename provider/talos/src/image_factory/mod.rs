//! The Image Factory, which builds images of Talos with system extensions.
//!
//! A schematic lists the extensions. Its ID is a hash of its content, so creating it again has no
//! effect.

mod additions;
pub(crate) mod http;

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::BoxStream;
use serde::Deserialize;
use serde_json::{Value as Json, json};

pub use self::additions::Addition;
use crate::version::TalosVersion;

/// Timeout for requests that build nothing.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout until a download starts. The first request for an image builds it, for which the Image
/// Factory allows 20 minutes.
const BUILD_TIMEOUT: Duration = Duration::from_mins(20);

/// A failed request to an Image Factory.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// It does not respond, or the connection broke.
    #[error("the Image Factory `{host}` does not respond: {message}")]
    Unreachable {
        /// Its host.
        host: String,
        /// The cause.
        message: String,
    },
    /// It refused the request.
    #[error("the Image Factory `{host}` responded with status {status}: {message}")]
    Refused {
        /// Its host.
        host: String,
        /// HTTP status.
        status: u16,
        /// Its message.
        message: String,
    },
    /// The response has another format.
    #[error("the Image Factory `{host}` sent an invalid response: {message}")]
    Malformed {
        /// Its host.
        host: String,
        /// What is wrong.
        message: String,
    },
}

/// A client for an Image Factory.
#[derive(Clone, Debug)]
pub struct ImageFactory {
    host: String,
}

#[derive(Deserialize)]
struct CreatedSchematic {
    id: String,
}

#[derive(Deserialize)]
struct Extension {
    name: String,
}

impl ImageFactory {
    /// Returns a client for a host such as `factory.talos.dev`. Like Docker, it uses HTTP for hosts
    /// such as `127.0.0.1:5000`.
    pub fn new(host: &str) -> Self {
        Self {
            host: host.to_owned(),
        }
    }

    /// Returns the names of the extensions that exist for a version of Talos.
    pub async fn extensions(&self, version: &TalosVersion) -> Result<BTreeSet<String>, Error> {
        let response = http::get(
            &self.host,
            &format!("/version/{version}/extensions/official"),
            TIMEOUT,
        )
        .await?;
        let extensions: Vec<Extension> = self.parse(serde_json::from_slice(&response))?;
        Ok(extensions
            .into_iter()
            .map(|extension| extension.name)
            .collect())
    }

    /// Creates the schematic with these extensions, unless it exists. Returns its ID. Does not
    /// check whether the extensions exist.
    pub async fn create_schematic(&self, extensions: &BTreeSet<String>) -> Result<String, Error> {
        let schematic = json!({ "customization": { "systemExtensions": { "officialExtensions": extensions } } });
        let response =
            http::post(&self.host, "/schematics", schematic.to_string(), TIMEOUT).await?;
        self.parse(serde_json::from_slice::<CreatedSchematic>(&response))
            .map(|created| created.id)
    }

    /// Returns the extensions in a schematic, or `None` if it also has other customizations, such
    /// as kernel arguments.
    pub async fn schematic(&self, id: &str) -> Result<Option<BTreeSet<String>>, Error> {
        let response = http::get(&self.host, &format!("/schematics/{id}"), TIMEOUT).await?;
        let schematic: Json =
            self.parse(serde_saphyr::from_str(&String::from_utf8_lossy(&response)))?;
        Ok(only_extensions(&schematic))
    }

    /// Returns what the images of a schematic add to the stock Talos.
    pub async fn additions(&self, id: &str) -> Result<BTreeSet<Addition>, Error> {
        let response = http::get(&self.host, &format!("/schematics/{id}"), TIMEOUT).await?;
        let additions = Addition::all_in(&String::from_utf8_lossy(&response));
        self.parse(additions.ok_or("it is not a schematic"))
    }

    /// Downloads a disk image. `file` is `PLATFORM-ARCHITECTURE.FORMAT`, with Talos' name of the
    /// cloud.
    pub async fn disk_image(
        &self,
        schematic: &str,
        version: &TalosVersion,
        file: &str,
    ) -> Result<BoxStream<'static, Result<Bytes, Error>>, Error> {
        http::download(
            &self.host,
            &image_path(schematic, version, file),
            BUILD_TIMEOUT,
        )
        .await
    }

    /// Returns the URL of [`ImageFactory::disk_image`].
    pub fn disk_image_url(&self, schematic: &str, version: &TalosVersion, file: &str) -> String {
        http::url(&self.host, &image_path(schematic, version, file))
    }

    fn parse<T, E: std::fmt::Display>(&self, parsed: Result<T, E>) -> Result<T, Error> {
        parsed.map_err(|error| Error::Malformed {
            host: self.host.clone(),
            message: error.to_string(),
        })
    }
}

fn image_path(schematic: &str, version: &TalosVersion, file: &str) -> String {
    format!("/image/{schematic}/{version}/{file}")
}

fn only_extensions(schematic: &Json) -> Option<BTreeSet<String>> {
    let only = |value: &Json, key: &str| match value {
        Json::Null => Some(Json::Null),
        Json::Object(fields) if fields.keys().all(|field| field == key) => {
            Some(fields.get(key).cloned().unwrap_or_default())
        }
        _ => None,
    };
    let extensions = only(
        &only(&only(schematic, "customization")?, "systemExtensions")?,
        "officialExtensions",
    )?;
    let names = extensions.as_array().cloned().unwrap_or_default();
    names
        .iter()
        .map(|name| name.as_str().map(str::to_owned))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_schematics_that_have_only_extensions() {
        let read = |yaml: &str| only_extensions(&serde_saphyr::from_str(yaml).unwrap());
        assert_eq!(read("customization: {}\n"), Some(BTreeSet::new()));
        let yaml = "customization:\n    systemExtensions:\n        officialExtensions:\n            - siderolabs/gvisor\n";
        assert_eq!(read(yaml), Some(["siderolabs/gvisor".to_owned()].into()));
        assert_eq!(
            read(&format!("{yaml}    extraKernelArgs:\n        - vga=791\n")),
            None
        );
        assert_eq!(
            read("overlay:\n    name: rpi_generic\ncustomization: {}\n"),
            None
        );
    }
}
