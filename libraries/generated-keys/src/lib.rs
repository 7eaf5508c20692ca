//! Generates the keys of a secret, for the provider and for the plugin.

use std::collections::BTreeMap;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, KeyPair, KeyUsagePurpose,
};
use time::{Duration, OffsetDateTime};
use zeroize::Zeroizing;

/// The values of a secret, by property.
pub type Values = BTreeMap<String, Zeroizing<String>>;

/// What a property contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// 32 random bytes in Base64.
    Random,
    /// An Ed25519 private key in PEM.
    Ed25519,
    /// The certificate of the secret's CA in PEM.
    CaCertificate,
    /// The private key of the secret's CA in PEM.
    CaKey,
}

impl FromStr for Kind {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "random" => Ok(Self::Random),
            "ed25519" => Ok(Self::Ed25519),
            "ca_certificate" => Ok(Self::CaCertificate),
            "ca_key" => Ok(Self::CaKey),
            // The text may be a secret that belongs into another attribute.
            _ => Err("Use `random`, `ed25519`, `ca_certificate` or `ca_key`.".to_owned()),
        }
    }
}

/// Returns new values for the properties of the secret with this name.
///
/// # Errors
///
/// If the cryptographic library fails.
pub fn generate<'a>(
    name: &str,
    properties: impl IntoIterator<Item = (&'a str, Kind)>,
) -> Result<Values, rcgen::Error> {
    let ca_key = KeyPair::generate()?;
    let entry = |(property, kind): (&str, Kind)| {
        let value = match kind {
            Kind::Random => STANDARD.encode(random_key().as_slice()),
            Kind::Ed25519 => signing_key(),
            Kind::CaCertificate => ca_certificate(name, &ca_key)?,
            Kind::CaKey => ca_key.serialize_pem(),
        };
        Ok((property.to_owned(), Zeroizing::new(value)))
    };
    properties.into_iter().map(entry).collect()
}

fn random_key() -> Zeroizing<[u8; 32]> {
    Zeroizing::new(rand::random())
}

/// Returns an Ed25519 key as OpenSSL writes it (RFC 8410, section 10.3). rcgen writes version 2 of
/// PKCS #8, which not every parser reads.
fn signing_key() -> String {
    const HEADER: [u8; 16] = [
        0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04,
        0x20,
    ];
    let der = Zeroizing::new([HEADER.as_slice(), random_key().as_slice()].concat());
    let text = Zeroizing::new(STANDARD.encode(der.as_slice()));
    format!(
        "-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n",
        text.as_str()
    )
}

/// Returns a certificate for ten years. Each has its own name, so that two can be trusted during a
/// rotation.
fn ca_certificate(name: &str, key: &KeyPair) -> Result<String, rcgen::Error> {
    let now = OffsetDateTime::now_utc();
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    // A common name has at most 64 characters (RFC 5280, appendix A).
    params.distinguished_name.push(
        DnType::CommonName,
        format!("{name:.55}-{:08x}", rand::random::<u32>()),
    );
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params.not_before = now - Duration::hours(1);
    params.not_after = now + Duration::days(3650);
    Ok(params.self_signed(key)?.pem())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signing_keys_are_ed25519() {
        let key = KeyPair::from_pem(&signing_key()).unwrap();
        assert_eq!(key.algorithm(), &rcgen::PKCS_ED25519);
    }
}
