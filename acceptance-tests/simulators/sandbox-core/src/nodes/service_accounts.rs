//! Service-account tokens, as the API server issues them for pods (`pkg/serviceaccount/jwt.go` of
//! Kubernetes).

use std::time::{SystemTime, UNIX_EPOCH};

use aws_lc_rs::encoding::{AsDer, PublicKeyX509Der};
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::KeyPair;
use aws_lc_rs::signature::{KeyPair as _, RSA_PKCS1_SHA256};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use serde_json::json;
use sha2::{Digest, Sha256};

use super::config::MachineConfig;

/// Returns a token for an audience that is valid for an hour, signed with the key in the machine
/// config of a control-plane node.
pub(super) fn token(
    config: &MachineConfig,
    namespace: &str,
    name: &str,
    audience: &str,
) -> Option<String> {
    let pem = config.service_account_key()?;
    let body: String = pem
        .lines()
        .filter(|line| !line.starts_with("-----"))
        .collect();
    let key = KeyPair::from_der(&STANDARD.decode(body).ok()?).ok()?;
    let public: PublicKeyX509Der<'_> = key.public_key().as_der().ok()?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).ok()?.as_secs();
    let header =
        json!({ "alg": "RS256", "kid": URL_SAFE_NO_PAD.encode(Sha256::digest(public.as_ref())) });
    let claims = json!({
        "iss": config.service_account_issuers().first()?,
        "sub": format!("system:serviceaccount:{namespace}:{name}"),
        "aud": [audience],
        "iat": now, "nbf": now, "exp": now + 3600,
    });
    let encode = |json: &serde_json::Value| URL_SAFE_NO_PAD.encode(json.to_string());
    let signed = format!("{}.{}", encode(&header), encode(&claims));
    let mut signature = vec![0; key.public_modulus_len()];
    key.sign(
        &RSA_PKCS1_SHA256,
        &SystemRandom::new(),
        signed.as_bytes(),
        &mut signature,
    )
    .ok()?;
    Some(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
}
