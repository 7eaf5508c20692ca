//! The key `release`: where the modules and the GitOps tree come from.

use std::borrow::Cow;
use std::fmt;

use inferadb_terminal::PAGES;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::formats;

/// A version of the provider, the plugin, the modules and the GitOps tree.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Release {
    /// The repository itself has the modules and the GitOps tree.
    Local,
    /// They come from elsewhere.
    #[serde(untagged)]
    Pinned(PinnedRelease),
}

/// A published release, or a commit of the product's repository.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("dependencies" = {
    "oci": ["digest"], "digest": ["oci"], "signer": ["oci"],
    "downloads": ["installer_sha256"], "installer_sha256": ["downloads"],
}))]
pub struct PinnedRelease {
    /// Version of the provider and the plugin.
    #[schemars(pattern(formats::VERSION), example = &"0.2.0")]
    pub version: String,
    /// HTTPS URL of the Git repository with the modules. Without `oci`, clusters read it too,
    /// without credentials.
    #[schemars(pattern(formats::URL), example = &"https://git.example.com/deploy.git")]
    pub git: String,
    /// Full ID of the commit in that repository.
    #[schemars(pattern("^[0-9a-f]{40}$"))]
    pub commit: String,
    /// OCI repository with the GitOps tree of a published release.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern("^oci://[a-z0-9.:-]+/[a-z0-9._/-]+$"))]
    pub oci: Option<String>,
    /// Digest of the artifact in that repository.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern("^sha256:[0-9a-f]{64}$"))]
    pub digest: Option<String>,
    /// GitHub workflow whose signature Flux requires on the artifact.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern(formats::SIGNER))]
    pub signer: Option<String>,
    /// URL below which `vVERSION/install.sh` is published.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern(formats::URL))]
    pub downloads: Option<String>,
    /// Checksum of that `install.sh`, which has the key that verifies the programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern("^[0-9a-f]{64}$"))]
    pub installer_sha256: Option<String>,
}

impl Release {
    /// Returns the name of an environment's JSON Schema. Only local releases are sure to agree.
    pub(crate) fn schema_file(&self, environment: &str) -> String {
        match self {
            Self::Local => "schema.json".to_owned(),
            Self::Pinned(_) => format!("{environment}.schema.json"),
        }
    }

    /// Returns the URL of one of its pages, such as `docs/runbooks`. The user's repository does not
    /// have them.
    pub fn page(&self, path: &str) -> String {
        let Some(pin) = self.pinned() else {
            return format!("{PAGES}/{path}");
        };
        let repository = pin.git.trim_end_matches(".git");
        format!("{repository}/blob/{}/{path}", pin.commit)
    }

    /// Returns the pin, unless the release is `local`.
    pub fn pinned(&self) -> Option<&PinnedRelease> {
        match self {
            Self::Local => None,
            Self::Pinned(release) => Some(release),
        }
    }
}

impl PinnedRelease {
    /// Returns the OCI repository and the digest of a published release.
    pub fn artifact(&self) -> Option<(&str, &str)> {
        self.oci.as_deref().zip(self.digest.as_deref())
    }

    /// Returns the version of a published release, and otherwise the commit.
    pub fn name(&self) -> &str {
        match self.artifact() {
            Some(_) => &self.version,
            None => &self.commit,
        }
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.pinned().map_or("local", PinnedRelease::name))
    }
}

// With the derived `anyOf`, an error could not say which key is wrong.
impl JsonSchema for Release {
    fn schema_name() -> Cow<'static, str> {
        "Release".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = PinnedRelease::json_schema(generator);
        schema.insert("type".to_owned(), json!(["object", "string"]));
        schema.insert("pattern".to_owned(), json!("^local$"));
        schema
    }
}
