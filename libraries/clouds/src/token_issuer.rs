//! Token issuers: public documents with which a cloud verifies the service-account tokens of a
//! cluster, so that its pods can assume roles.

use std::collections::BTreeMap;

use clouds_macros::async_trait;
use serde_json::json;

use crate::{AnchorResource, ClusterRef, Result};

/// Path of the OpenID Connect discovery document below the URL of an issuer.
pub const DISCOVERY: &str = ".well-known/openid-configuration";
/// Path of the keys, like on a Kubernetes API server.
pub const KEYS: &str = "openid/v1/jwks";

/// Manages the token issuers of clusters.
#[async_trait]
pub trait TokenIssuerApi: Send + Sync {
    /// Returns whether the account allows public buckets. True on clouds whose issuers need none.
    async fn allows_public_buckets(&self) -> Result<bool>;

    /// Publishes the documents, and makes the cloud trust the issuer.
    /// [`crate::ClusterApi::delete_cluster`] deletes both.
    async fn apply_token_issuer(
        &self,
        cluster: &ClusterRef,
        spec: &TokenIssuerSpec,
    ) -> Result<TokenIssuer>;

    /// Returns why the cloud refuses the tokens of a cluster, or accepts those of others, one
    /// sentence for each reason. [`Self::apply_token_issuer`] reverts all of it. `keys` is
    /// [`TokenIssuerSpec::keys`], if the caller knows them.
    async fn token_issuer_drift(
        &self,
        cluster: &AnchorResource,
        keys: Option<&str>,
    ) -> Result<Vec<String>>;
}

/// Desired state of a token issuer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TokenIssuerSpec {
    /// URL at which the user publishes the documents. `None` for a public bucket of the cluster.
    pub url: Option<String>,
    /// JSON Web Key Set with the public keys of the cluster.
    pub keys: String,
    /// The user's tags, set on every object besides the provider's own.
    pub tags: BTreeMap<String, String>,
}

/// A token issuer that the cloud trusts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TokenIssuer {
    /// URL of the issuer.
    pub url: String,
    /// The cloud's ID of the identity provider (on AWS the ARN). `None` on clouds without roles for
    /// pods.
    pub provider_id: Option<String>,
}

/// Returns the documents that must be public at the URL of an issuer, by path.
pub fn issuer_documents(url: &str, keys: &str) -> BTreeMap<String, String> {
    let url = url.trim_end_matches('/');
    let discovery = json!({
        "issuer": url,
        "jwks_uri": format!("{url}/{KEYS}"),
        "response_types_supported": ["id_token"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["RS256"],
        // Optional in OpenID Connect, but not for AWS (IAM user guide, "Create an OpenID Connect
        // (OIDC) identity provider in IAM").
        "claims_supported": ["aud", "iat", "iss", "sub"],
    });
    BTreeMap::from([
        (DISCOVERY.to_owned(), discovery.to_string()),
        (KEYS.to_owned(), keys.to_owned()),
    ])
}
