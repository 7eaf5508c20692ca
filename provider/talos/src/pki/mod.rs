//! Keys and certificates in the formats of Talos, which uses the package `x509` of
//! `github.com/siderolabs/crypto`.

mod subject;

use aws_lc_rs::encoding::{AsDer, EcPrivateKeyRfc5915Der, Pkcs8V1Der};
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, Ed25519KeyPair};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyIdMethod, KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PKCS_ED25519,
    SerialNumber, SigningKey,
};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, PrivateSec1KeyDer};
use serde::{Deserialize, Serialize};
use time::{Duration, OffsetDateTime};
use zeroize::Zeroizing;

/// The lifetime of a certificate authority: Talos' `CAValidityTime`, ten years of 365 days.
const CA_LIFETIME: Duration = Duration::hours(87_600);

const CERTIFICATE: &str = "CERTIFICATE";
const RSA_KEY: &str = "RSA PRIVATE KEY";
const EC_KEY: &str = "EC PRIVATE KEY";
const ED25519_KEY: &str = "ED25519 PRIVATE KEY";
const PKCS8_KEY: &str = "PRIVATE KEY";

/// An error with a key or certificate. Never contains key material.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    /// The cryptography library failed, for example without entropy.
    #[error("cannot generate a {0}")]
    Generate(&'static str),
    /// Invalid PEM, or PEM of another type.
    #[error("the {0} is not valid PEM")]
    Pem(&'static str),
    /// A private key that belongs to another certificate.
    #[error("the private key of the {0} belongs to another certificate")]
    KeyMismatch(&'static str),
    /// A key of an unsupported type.
    #[error("the key type of the {0} is not supported")]
    UnknownKey(&'static str),
    /// The certificate library failed.
    #[error("the {what} is invalid: {source}")]
    Certificate {
        /// The certificate.
        what: &'static str,
        /// The cause.
        source: rcgen::Error,
    },
}

/// A certificate and its private key as PEM. Has no `Debug` because the key is secret.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateAndKey {
    /// The certificate.
    pub crt: String,
    /// The private key.
    pub key: Zeroizing<String>,
}

/// The type of a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum KeyKind {
    /// For the Talos API.
    Ed25519,
    /// For Kubernetes and etcd.
    EcdsaP256,
}

/// A new key, as PEM and for signing.
struct NewKey {
    pem: Zeroizing<String>,
    pair: KeyPair,
}

impl KeyKind {
    fn generate(self) -> Result<NewKey, PkiError> {
        match self {
            Self::Ed25519 => {
                let failed = |_| PkiError::Generate("key (Ed25519)");
                // PKCS #8 version 1, without the public key, like Go.
                let document = Ed25519KeyPair::generate()
                    .and_then(|key| key.to_pkcs8v1())
                    .map_err(failed)?;
                new_key(ED25519_KEY, document.as_ref(), "new key")
            }
            Self::EcdsaP256 => {
                let failed = |_| PkiError::Generate("key (ECDSA P-256)");
                let key =
                    EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).map_err(failed)?;
                let der: EcPrivateKeyRfc5915Der<'_> = key.private_key().as_der().map_err(failed)?;
                new_key(EC_KEY, der.as_ref(), "new key")
            }
        }
    }
}

fn new_key(label: &str, der: &[u8], what: &'static str) -> Result<NewKey, PkiError> {
    Ok(NewKey {
        pem: pem_encode(label, der),
        pair: key_pair(label, der, what)?,
    })
}

/// Generates a self-signed certificate authority like Talos does: the subject has only an
/// organization, if any.
pub(crate) fn generate_ca(
    kind: KeyKind,
    organization: Option<&str>,
    now: OffsetDateTime,
) -> Result<CertificateAndKey, PkiError> {
    let what = "new certificate authority";
    let key = kind.generate()?;
    let mut params = params(organization, None, now, now + CA_LIFETIME)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_identifier_method = KeyIdMethod::PreSpecified(random::<20>()?.to_vec());
    params.key_usages = vec![
        KeyUsagePurpose::DigitalSignature,
        KeyUsagePurpose::KeyCertSign,
    ];
    params.extended_key_usages = vec![
        ExtendedKeyUsagePurpose::ServerAuth,
        ExtendedKeyUsagePurpose::ClientAuth,
    ];
    let certificate = params
        .self_signed(&key.pair)
        .map_err(|source| PkiError::Certificate { what, source })?;
    Ok(CertificateAndKey {
        crt: String::clone(&pem_encode(CERTIFICATE, certificate.der())),
        key: key.pem,
    })
}

/// Returns a CA whose certificates are only valid for servers, and which a seed determines whole.
///
/// Go checks a certificate's purpose against each certificate of its chain, including the root
/// (`checkChainForKeyUsage` in `crypto/x509`). So the key of this CA opens no API.
pub(crate) fn server_ca(seed: &[u8; 32]) -> Result<CertificateAndKey, PkiError> {
    let what = "temporary certificate authority";
    let document = Ed25519KeyPair::from_seed_unchecked(seed)
        .ok()
        .and_then(|key| key.to_pkcs8v1().ok())
        .ok_or(PkiError::Generate(what))?;
    let key = new_key(ED25519_KEY, document.as_ref(), what)?;
    let (start, end) = (
        rcgen::date_time_ymd(2020, 1, 1),
        rcgen::date_time_ymd(9999, 1, 1),
    );
    let mut params = params(Some("talos-temporary"), None, start, end)?;
    params.serial_number = Some(SerialNumber::from(1));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![
        KeyUsagePurpose::DigitalSignature,
        KeyUsagePurpose::KeyCertSign,
    ];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let certificate = params
        .self_signed(&key.pair)
        .map_err(|source| PkiError::Certificate { what, source })?;
    Ok(CertificateAndKey {
        crt: String::clone(&pem_encode(CERTIFICATE, certificate.der())),
        key: key.pem,
    })
}

/// The content of a client certificate.
pub(crate) struct ClientCertificate<'a> {
    pub(crate) common_name: Option<&'a str>,
    /// Kubernetes reads them as groups, and Talos as roles.
    pub(crate) organizations: &'a [String],
    pub(crate) not_before: OffsetDateTime,
    pub(crate) not_after: OffsetDateTime,
    /// Whether the key can encrypt keys. Talos sets this only for Kubernetes.
    pub(crate) key_encipherment: bool,
}

/// Generates a key of the same type as the CA's, and signs a client certificate for it. `what`
/// describes the certificate in errors.
pub(crate) fn sign_client_certificate(
    ca: &CertificateAndKey,
    client: &ClientCertificate<'_>,
    what: &'static str,
) -> Result<CertificateAndKey, PkiError> {
    const CA: &str = "certificate authority";
    const CA_KEY: &str = "key of the certificate authority";
    let failed = |source| PkiError::Certificate { what, source };
    let (_, ca_der) = pem_decode(&ca.crt, CA)?;
    let (label, key_der) = pem_decode(&ca.key, CA_KEY)?;
    let ca_key = key_pair(&label, &key_der, CA_KEY)?;
    let kind = if ca_key.algorithm() == &PKCS_ED25519 {
        KeyKind::Ed25519
    } else {
        KeyKind::EcdsaP256
    };
    let issuer = Issuer::from_ca_cert_der(&CertificateDer::from(ca_der.as_slice()), ca_key)
        .map_err(|source| PkiError::Certificate { what: CA, source })?;
    let key = kind.generate()?;
    let (first, others) = client.organizations.split_first().unzip();
    let mut params = params(
        first.map(String::as_str),
        client.common_name,
        client.not_before,
        client.not_after,
    )?;
    params.use_authority_key_identifier_extension = true;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    if client.key_encipherment {
        params.key_usages.push(KeyUsagePurpose::KeyEncipherment);
    }
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    let certificate = params.signed_by(&key.pair, &issuer).map_err(failed)?;
    let certificate = match others {
        None | Some([]) => certificate.der().to_vec(),
        Some(others) => {
            let ca_key = key_pair(&label, &key_der, CA_KEY)?;
            subject::add_organizations(certificate.der(), others, |content| {
                ca_key.sign(content).map_err(failed)
            })?
            .ok_or(PkiError::Generate("certificate"))?
        }
    };
    Ok(CertificateAndKey {
        crt: String::clone(&pem_encode(CERTIFICATE, &certificate)),
        key: key.pem,
    })
}

/// Generates the key that signs service account tokens: RSA with 4096 bits, PKCS #1.
pub(crate) fn generate_service_account_key() -> Result<Zeroizing<String>, PkiError> {
    let failed = |_| PkiError::Generate("key (RSA)");
    let key = aws_lc_rs::rsa::KeyPair::generate(KeySize::Rsa4096).map_err(failed)?;
    let der: Pkcs8V1Der<'_> = key.as_der().map_err(failed)?;
    let inner = pkcs8_payload(der.as_ref()).ok_or(PkiError::Generate("key (RSA)"))?;
    Ok(pem_encode(RSA_KEY, inner))
}

/// Returns random bytes in the format of [`generate_service_account_key`], with the length of its
/// longest keys.
pub(crate) fn placeholder_service_account_key() -> Result<Zeroizing<String>, PkiError> {
    Ok(pem_encode(RSA_KEY, &random::<2351>()?))
}

/// Checks that the private key belongs to the certificate.
pub(crate) fn check_pair(pair: &CertificateAndKey, what: &'static str) -> Result<(), PkiError> {
    let (label, der) = pem_decode(&pair.crt, what)?;
    if label != CERTIFICATE {
        return Err(PkiError::Pem(what));
    }
    let (_, certificate) =
        x509_parser::parse_x509_certificate(&der).map_err(|_| PkiError::Pem(what))?;
    let (label, der) = pem_decode(&pair.key, what)?;
    let key = key_pair(&label, &der, what)?;
    if certificate.public_key().subject_public_key.data.as_ref() != key.public_key_raw() {
        return Err(PkiError::KeyMismatch(what));
    }
    Ok(())
}

/// Returns when a certificate in PEM format expires.
pub(crate) fn pem_certificate_expiry(pem: &str) -> Option<OffsetDateTime> {
    let (_, der) = pem_decode(pem, "certificate").ok()?;
    der_certificate_expiry(&der)
}

/// Returns when a certificate in DER format expires.
pub(crate) fn der_certificate_expiry(der: &[u8]) -> Option<OffsetDateTime> {
    let (_, certificate) = x509_parser::parse_x509_certificate(der).ok()?;
    OffsetDateTime::from_unix_timestamp(certificate.validity().not_after.timestamp()).ok()
}

/// Returns random bytes.
pub(crate) fn random<const N: usize>() -> Result<[u8; N], PkiError> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| PkiError::Generate("random number"))?;
    Ok(bytes)
}

fn params(
    organization: Option<&str>,
    common_name: Option<&str>,
    not_before: OffsetDateTime,
    not_after: OffsetDateTime,
) -> Result<CertificateParams, PkiError> {
    let mut params = CertificateParams::default();
    let mut name = DistinguishedName::new();
    if let Some(organization) = organization {
        name.push(DnType::OrganizationName, organization);
    }
    if let Some(common_name) = common_name {
        name.push(DnType::CommonName, common_name);
    }
    params.distinguished_name = name;
    // Certificates have a precision of one second.
    params.not_before = not_before.replace_nanosecond(0).unwrap_or(not_before);
    params.not_after = not_after.replace_nanosecond(0).unwrap_or(not_after);
    let mut serial = random::<16>()?;
    // A serial number is positive and has no leading zeros.
    serial[0] = (serial[0] & 0x7f) | 0x40;
    params.serial_number = Some(SerialNumber::from_slice(&serial));
    Ok(params)
}

fn key_pair(label: &str, der: &[u8], what: &'static str) -> Result<KeyPair, PkiError> {
    let failed = |source| PkiError::Certificate { what, source };
    match label {
        ED25519_KEY => KeyPair::from_der_and_sign_algo(
            &PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(der)),
            &PKCS_ED25519,
        )
        .map_err(failed),
        EC_KEY => KeyPair::from_der_and_sign_algo(
            &PrivateKeyDer::Sec1(PrivateSec1KeyDer::from(der)),
            &PKCS_ECDSA_P256_SHA256,
        )
        .map_err(failed),
        PKCS8_KEY => {
            KeyPair::try_from(&PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(der))).map_err(failed)
        }
        _ => Err(PkiError::UnknownKey(what)),
    }
}

/// Returns the key in a PKCS #8 document: the octet string after version and algorithm.
fn pkcs8_payload(der: &[u8]) -> Option<&[u8]> {
    let (body, _) = der_element(der, 0x30)?;
    let (_, rest) = der_element(body, 0x02)?;
    let (_, rest) = der_element(rest, 0x30)?;
    Some(der_element(rest, 0x04)?.0)
}

/// Returns the content of the first element, which must have this tag, and the rest.
pub(crate) fn der_element(der: &[u8], tag: u8) -> Option<(&[u8], &[u8])> {
    let (&first_tag, rest) = der.split_first()?;
    let (&first, rest) = rest.split_first()?;
    let (length, rest) = if first < 0x80 {
        (usize::from(first), rest)
    } else {
        let (bytes, rest) = rest.split_at_checked(usize::from(first & 0x7f))?;
        let length = bytes.iter().try_fold(0_usize, |length, byte| {
            Some(length.checked_mul(256)? + usize::from(*byte))
        })?;
        (length, rest)
    };
    (first_tag == tag).then(|| rest.split_at_checked(length))?
}

pub(crate) fn pem_encode(label: &str, der: &[u8]) -> Zeroizing<String> {
    let body = Zeroizing::new(STANDARD.encode(der));
    let mut pem = Zeroizing::new(String::with_capacity(body.len() * 66 / 64 + 128));
    pem.push_str("-----BEGIN ");
    pem.push_str(label);
    pem.push_str("-----\n");
    let mut rest = body.as_str();
    while !rest.is_empty() {
        let (line, after) = rest.split_at(rest.len().min(64));
        pem.push_str(line);
        pem.push('\n');
        rest = after;
    }
    pem.push_str("-----END ");
    pem.push_str(label);
    pem.push_str("-----\n");
    pem
}

/// Returns the label and content of the first block.
pub(crate) fn pem_decode(
    pem: &str,
    what: &'static str,
) -> Result<(String, Zeroizing<Vec<u8>>), PkiError> {
    let decode = || {
        let (_, rest) = pem.split_once("-----BEGIN ")?;
        let (label, rest) = rest.split_once("-----")?;
        let (body, _) = rest.split_once("-----END ")?;
        let body: Zeroizing<String> =
            Zeroizing::new(body.chars().filter(|c| !c.is_whitespace()).collect());
        let der = STANDARD.decode(body.as_bytes()).ok()?;
        Some((label.to_owned(), Zeroizing::new(der)))
    };
    decode().ok_or(PkiError::Pem(what))
}

/// How far the clock of this computer can be ahead of a node's. Kubernetes' signer backdates its
/// certificates by the same time.
pub(crate) const CLOCK_SKEW: time::Duration = time::Duration::minutes(5);

#[cfg(test)]
mod tests {
    use x509_parser::prelude::*;

    use super::*;

    fn now() -> OffsetDateTime {
        OffsetDateTime::from_unix_timestamp(1_800_000_000).unwrap()
    }

    #[test]
    fn generates_cas_like_talos() {
        for (kind, organization, subject, label) in [
            (KeyKind::Ed25519, Some("talos"), "O=talos", ED25519_KEY),
            (KeyKind::EcdsaP256, Some("etcd"), "O=etcd", EC_KEY),
            (KeyKind::EcdsaP256, None, "", EC_KEY),
        ] {
            let ca = generate_ca(kind, organization, now()).unwrap();
            check_pair(&ca, "CA").unwrap();
            assert!(ca.key.starts_with(&format!("-----BEGIN {label}-----\n")));
            let (_, der) = pem_decode(&ca.crt, "CA").unwrap();
            let (_, certificate) = parse_x509_certificate(&der).unwrap();
            assert_eq!(certificate.subject().to_string(), subject);
            assert_eq!(certificate.issuer().to_string(), subject);
            assert_eq!(certificate.validity().not_before.timestamp(), 1_800_000_000);
            assert_eq!(
                certificate.validity().not_after.timestamp(),
                1_800_000_000 + 315_360_000
            );
            let usage = certificate.key_usage().unwrap().unwrap().value;
            assert!(usage.digital_signature() && usage.key_cert_sign() && !usage.crl_sign());
            let extended = certificate.extended_key_usage().unwrap().unwrap().value;
            assert!(extended.server_auth && extended.client_auth);
            assert!(certificate.basic_constraints().unwrap().unwrap().value.ca);
            certificate.verify_signature(None).unwrap();
        }
    }

    #[test]
    fn ecdsa_keys_contain_their_curve_and_public_key() {
        let key = KeyKind::EcdsaP256.generate().unwrap();
        let (_, der) = pem_decode(&key.pem, "key").unwrap();
        // version, 32 bytes of key, [0] named curve, [1] public point: 121 bytes.
        assert_eq!(der.len(), 121);
    }

    #[test]
    fn ed25519_keys_use_pkcs8_version_1() {
        let key = KeyKind::Ed25519.generate().unwrap();
        let (_, der) = pem_decode(&key.pem, "key").unwrap();
        assert_eq!(der.len(), 48);
        assert_eq!(der[..5], [0x30, 0x2e, 0x02, 0x01, 0x00]);
    }

    #[test]
    fn client_certificates_name_their_issuer_and_are_for_clients_only() {
        let ca = generate_ca(KeyKind::EcdsaP256, Some("kubernetes"), now()).unwrap();
        let certificate = ClientCertificate {
            common_name: Some("admin"),
            organizations: &["system:masters".to_owned()],
            not_before: now(),
            not_after: now() + Duration::HOUR,
            key_encipherment: true,
        };
        let pair = sign_client_certificate(&ca, &certificate, "client certificate").unwrap();
        check_pair(&pair, "client certificate").unwrap();
        let (_, ca_der) = pem_decode(&ca.crt, "CA").unwrap();
        let (_, issuer) = parse_x509_certificate(&ca_der).unwrap();
        let (_, der) = pem_decode(&pair.crt, "client certificate").unwrap();
        let (_, certificate) = parse_x509_certificate(&der).unwrap();
        certificate
            .verify_signature(Some(issuer.public_key()))
            .unwrap();
        assert_eq!(
            certificate.subject().to_string(),
            "O=system:masters, CN=admin"
        );
        assert_eq!(certificate.issuer().as_raw(), issuer.subject().as_raw());
        let extended = certificate.extended_key_usage().unwrap().unwrap().value;
        assert!(extended.client_auth && !extended.server_auth);
        assert!(certificate.basic_constraints().unwrap().is_none());
    }

    #[test]
    fn rejects_the_key_of_another_certificate() {
        let a = generate_ca(KeyKind::EcdsaP256, Some("a"), now()).unwrap();
        let b = generate_ca(KeyKind::EcdsaP256, Some("b"), now()).unwrap();
        let mixed = CertificateAndKey {
            crt: a.crt,
            key: b.key,
        };
        assert_eq!(
            check_pair(&mixed, "CA").unwrap_err().to_string(),
            "the private key of the CA belongs to another certificate"
        );
    }
}
