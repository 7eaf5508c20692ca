//! An OpenID Connect issuer on loopback. It serves its keys, and signs any claims.

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value as Json, json};
use test_server::{Response, TlsServer};
use time::OffsetDateTime;

pub(super) const CLIENT_ID: &str = "kubernetes";

pub(super) struct Issuer {
    pub(super) url: String,
    pub(super) server: TlsServer,
    key: EcdsaKeyPair,
}

impl Issuer {
    pub(super) fn start() -> Self {
        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
        let (x, y) = key.public_key().as_ref()[1..].split_at(32);
        let [x, y] = [x, y].map(|coordinate| URL_SAFE_NO_PAD.encode(coordinate));
        // One document serves as the discovery document and as the set of keys.
        let server = TlsServer::start("127.0.0.1", move |request| {
            let url = format!("https://{}", request.header("host").unwrap());
            let document = json!({
                "issuer": url,
                "jwks_uri": format!("{url}/keys"),
                "keys": [{ "kty": "EC", "crv": "P-256", "alg": "ES256", "x": x, "y": y }],
            });
            Response::json(200, &document)
        });
        Self {
            url: format!("https://{}", server.address),
            server,
            key,
        }
    }

    /// Returns an ID token. `claims` replace the defaults.
    pub(super) fn token(&self, claims: &Json) -> String {
        let mut all = json!({
            "iss": self.url,
            "aud": CLIENT_ID,
            "sub": "1",
            "exp": OffsetDateTime::now_utc().unix_timestamp() + 3600,
        });
        all.as_object_mut()
            .unwrap()
            .extend(claims.as_object().unwrap().clone());
        let signed = [json!({ "alg": "ES256" }), all]
            .map(|part| URL_SAFE_NO_PAD.encode(part.to_string()))
            .join(".");
        let signature = self.key.sign(&SystemRandom::new(), signed.as_bytes());
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature.unwrap()))
    }
}
