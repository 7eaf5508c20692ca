//! The keys of a region that become attributes of the provider, and that the plugin also reads.

use std::collections::BTreeMap;

use inferadb_environment_macros::keys;
use schemars::JsonSchema;
use serde::Deserialize;

use super::change::{Change, Way};
use super::formats;
use super::scope::Scope;

/// Optional keys of a region.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
pub struct RegionOptions {
    /// Image that nodes boot from. Defaults to the official one of `talos_version`.
    #[change(Free)]
    pub image: Option<String>,
    /// Where you publish the keys of service-account tokens, if your account blocks public buckets.
    #[schemars(pattern(formats::URL), example = &"https://oidc.example.com")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Never(Way::NewRegion))]
    pub oidc_issuer_url: Option<String>,
    /// Version of `TF_VAR_digitalocean_controller_token`, which no state has. Increase it to write a
    /// new token to the cluster. Defaults to 1.
    #[schemars(extend("x-scope" = [Scope::DigitalOcean]))]
    #[change(Free)]
    pub digitalocean_controller_token_wo_version: Option<u32>,
    /// Host ports for the ports `"80"` and `"443"` of the ingress. Defaults to 8080 and 8443.
    #[schemars(extend("propertyNames" = {"enum": ["80", "443"]}))]
    #[schemars(extend("x-scope" = [Scope::Docker]))]
    #[change(Free)]
    pub ports: Option<BTreeMap<String, u16>>,
}
