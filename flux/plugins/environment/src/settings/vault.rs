//! The key `vault`.

use inferadb_environment_macros::keys;
use schemars::JsonSchema;
use serde::Deserialize;

use super::change::{Change, Way};
use super::formats;
use super::scope::Scope;

/// A server of Vault or OpenBao.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Vault {
    /// URL of the server, without a path.
    #[schemars(pattern(formats::HTTPS_ORIGIN), example = &"https://vault.example.com:8200")]
    #[change(Free)]
    pub url: String,
    /// Certificates of the server's CA, in PEM format. Defaults to the public CAs.
    #[schemars(pattern(formats::CERTIFICATES))]
    #[change(Free)]
    pub certificate_authority: Option<String>,
    /// Path of the KV secrets engine, which has version 2. Defaults to `secret`.
    #[serde(default = "default_mount")]
    #[schemars(pattern(formats::MOUNT), example = &"kv")]
    #[change(Free)]
    pub mount: String,
    /// Whether InferaDB's keys and SMTP account are in Vault. Defaults to `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::InferaDb]))]
    #[change(Never(Way::NewEnvironment))]
    pub inferadb: bool,
}

impl Vault {
    /// Returns the server's port.
    pub(crate) fn port(&self) -> &str {
        let address = self.url.trim_prefix("https://").trim_suffix('/');
        address.split_once(':').map_or("443", |(_, port)| port)
    }
}

fn default_mount() -> String {
    "secret".to_owned()
}
