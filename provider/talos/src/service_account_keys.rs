//! The public keys with which others verify the service-account tokens of a cluster.

use aws_lc_rs::encoding::{AsDer, PublicKeyX509Der};
use aws_lc_rs::rsa::KeyPair;
use aws_lc_rs::signature::KeyPair as _;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::json;
use sha2::{Digest, Sha256};

use crate::pki::{PkiError, der_element, pem_decode};
use crate::secrets::SecretsBundle;

const KEY: &str = "key of the service accounts";
/// Tags of the DER types.
const SEQUENCE: u8 = 0x30;
const INTEGER: u8 = 0x02;

impl SecretsBundle {
    /// Returns a JSON Web Key Set with the public key of the service accounts, like the API server
    /// serves at `/openid/v1/jwks`.
    ///
    /// # Errors
    ///
    /// [`PkiError::UnknownKey`] if it is not an RSA key.
    pub fn service_account_keys(&self) -> Result<String, PkiError> {
        let (label, der) = pem_decode(&self.service_account_key, KEY)?;
        let key = match label.as_str() {
            "RSA PRIVATE KEY" => KeyPair::from_der(&der),
            "PRIVATE KEY" => KeyPair::from_pkcs8(&der),
            _ => return Err(PkiError::UnknownKey(KEY)),
        };
        let key = key.map_err(|_| PkiError::UnknownKey(KEY))?;
        let public = key.public_key();
        let (modulus, exponent) = components(public.as_ref()).ok_or(PkiError::UnknownKey(KEY))?;
        let x509: PublicKeyX509Der<'_> = public.as_der().map_err(|_| PkiError::UnknownKey(KEY))?;
        let keys = json!({
            "keys": [{
                "use": "sig",
                "kty": "RSA",
                // The API server sets the same ID in tokens (`keyIDFromPublicKey` in
                // `pkg/serviceaccount/jwt.go` of Kubernetes).
                "kid": URL_SAFE_NO_PAD.encode(Sha256::digest(x509.as_ref())),
                "alg": "RS256",
                "n": URL_SAFE_NO_PAD.encode(modulus),
                "e": URL_SAFE_NO_PAD.encode(exponent),
            }],
        });
        Ok(keys.to_string())
    }
}

/// Returns modulus and exponent of a public key in the format of PKCS #1, without leading zeros.
fn components(der: &[u8]) -> Option<(&[u8], &[u8])> {
    let (body, _) = der_element(der, SEQUENCE)?;
    let (modulus, rest) = der_element(body, INTEGER)?;
    let (exponent, _) = der_element(rest, INTEGER)?;
    let strip = |number: &'_ [u8]| number.iter().position(|byte| *byte != 0);
    Some((
        modulus.get(strip(modulus)?..)?,
        exponent.get(strip(exponent)?..)?,
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn contains_the_public_key() {
        let keys = SecretsBundle::generate()
            .unwrap()
            .service_account_keys()
            .unwrap();
        let keys: Value = serde_json::from_str(&keys).unwrap();
        let key = &keys["keys"][0];
        let decode = |name: &str| URL_SAFE_NO_PAD.decode(key[name].as_str().unwrap()).unwrap();
        assert_eq!(decode("n").len(), 512, "4096 bits");
        assert_eq!(decode("e"), [1, 0, 1]);
        assert_eq!(decode("kid").len(), 32);
        assert!(!keys.to_string().contains("\"d\""), "no private key");
    }
}
