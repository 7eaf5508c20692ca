//! The key `oidc`, which is a variable of the module `talos-patches`.

use inferadb_environment_macros::keys;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::Change;
use super::formats;

/// An OpenID Connect provider.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Oidc {
    /// URL of the issuer, as in the claim `iss`.
    #[schemars(pattern(formats::HTTPS_URL), example = &"https://example.okta.com")]
    #[change(Free)]
    pub issuer_url: String,
    /// ID of the client, as in the claim `aud`.
    #[schemars(pattern(formats::CLAIM), example = &"kubernetes")]
    #[change(Free)]
    pub client_id: String,
    /// Claim with the person's name. Defaults to `email`.
    #[schemars(pattern(formats::CLAIM), example = &"preferred_username")]
    #[change(Free)]
    pub username_claim: Option<String>,
    /// Claim with the person's groups. Defaults to `groups`.
    #[schemars(pattern(formats::CLAIM), example = &"roles")]
    #[change(Free)]
    pub groups_claim: Option<String>,
    /// Certificates of the issuer's CA, in PEM format. Defaults to the public CAs.
    #[change(Free)]
    pub certificate_authority: Option<String>,
    /// The issuer's groups that get each role. Other groups give no permissions.
    #[change(Free)]
    pub roles: OidcRoles,
}

/// The issuer's groups for each role.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct OidcRoles {
    /// Groups with all permissions.
    #[change(Free)]
    pub admins: Option<Vec<String>>,
    /// Groups that can view, run `fdbcli` and repair the database.
    #[change(Free)]
    pub database_admins: Option<Vec<String>>,
    /// Groups that can view, delete pods, drain nodes and use Grafana.
    #[change(Free)]
    pub operators: Option<Vec<String>>,
    /// Groups that can read objects and logs, but not Secrets.
    #[change(Free)]
    pub viewers: Option<Vec<String>>,
}
