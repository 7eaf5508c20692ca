//! Certificates that nodes issue with the CAs in their configs, and the TLS configurations of their
//! servers.

use std::net::IpAddr;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    CertificateParams, DnType, ExtendedKeyUsagePurpose, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256, PKCS_ED25519, SanType, SerialNumber,
};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, RootCertStore, ServerConfig,
    SignatureScheme,
};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{
    CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, PrivateSec1KeyDer, UnixTime,
};
use sha2::{Digest as _, Sha256};
use time::{Duration, OffsetDateTime};
use x509_parser::pem::parse_x509_pem;

use super::config::Authority;

/// Error of issuing a certificate or configuring TLS.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PkiError {
    /// The CA in the machine config is invalid or has no key.
    #[error("the CA in the machine config is invalid or has no key")]
    Authority,
    /// The certificate cannot be signed.
    #[error(transparent)]
    Certificate(#[from] rcgen::Error),
    /// The TLS configuration is invalid.
    #[error(transparent)]
    Tls(#[from] rustls::Error),
    /// Client certificates cannot be verified.
    #[error(transparent)]
    Verifier(#[from] rustls::server::VerifierBuilderError),
}

/// A certificate with its key.
pub(crate) struct Issued {
    pub(crate) certificate: CertificateDer<'static>,
    pub(crate) key: KeyPair,
}

impl Issued {
    fn key_der(&self) -> PrivateKeyDer<'static> {
        PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(self.key.serialize_der()))
    }

    pub(crate) fn certificate_pem(&self) -> String {
        pem("CERTIFICATE", &self.certificate)
    }

    /// Returns the key with the PEM label that Talos uses.
    pub(crate) fn key_pem(&self) -> String {
        let label = if self.key.algorithm() == &PKCS_ED25519 {
            "ED25519 PRIVATE KEY"
        } else {
            "PRIVATE KEY"
        };
        pem(label, &self.key.serialize_der())
    }
}

fn pem(label: &str, der: &[u8]) -> String {
    let text = STANDARD.encode(der);
    let mut pem = format!("-----BEGIN {label}-----\n");
    for line in text.as_bytes().chunks(64) {
        pem.push_str(&String::from_utf8_lossy(line));
        pem.push('\n');
    }
    pem + &format!("-----END {label}-----\n")
}

/// Content of a certificate.
pub(crate) struct Subject<'a> {
    pub(crate) common_name: Option<&'a str>,
    pub(crate) organizations: &'a [String],
    pub(crate) names: &'a [String],
    pub(crate) addresses: &'a [IpAddr],
    pub(crate) usage: ExtendedKeyUsagePurpose,
    pub(crate) lifetime: Duration,
}

fn authority_key(pem_text: &str) -> Result<KeyPair, PkiError> {
    let (_, block) = parse_x509_pem(pem_text.as_bytes()).map_err(|_| PkiError::Authority)?;
    let der = block.contents;
    let key = match block.label.as_str() {
        "ED25519 PRIVATE KEY" => KeyPair::from_der_and_sign_algo(
            &PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(der)),
            &PKCS_ED25519,
        ),
        "EC PRIVATE KEY" => KeyPair::from_der_and_sign_algo(
            &PrivateKeyDer::Sec1(PrivateSec1KeyDer::from(der)),
            &PKCS_ECDSA_P256_SHA256,
        ),
        _ => KeyPair::try_from(&PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(der))),
    };
    Ok(key?)
}

fn certificate_of(pem_text: &str) -> Result<CertificateDer<'static>, PkiError> {
    CertificateDer::from_pem_slice(pem_text.as_bytes()).map_err(|_| PkiError::Authority)
}

/// Issues a certificate. Its key has the same algorithm as the CA.
pub(crate) fn issue(authority: &Authority, subject: &Subject<'_>) -> Result<Issued, PkiError> {
    let key_pem = authority.key.as_deref().ok_or(PkiError::Authority)?;
    let ca_key = authority_key(key_pem)?;
    let algorithm = if ca_key.algorithm() == &PKCS_ED25519 {
        &PKCS_ED25519
    } else {
        &PKCS_ECDSA_P256_SHA256
    };
    let issuer = Issuer::from_ca_cert_der(&certificate_of(&authority.certificate)?, ca_key)?;
    let key = KeyPair::generate_for(algorithm)?;
    let certificate = params(subject, algorithm == &PKCS_ED25519)?.signed_by(&key, &issuer)?;
    Ok(Issued {
        certificate: certificate.der().clone(),
        key,
    })
}

/// Issues a self-signed certificate.
fn issue_self_signed(subject: &Subject<'_>) -> Result<Issued, PkiError> {
    let key = KeyPair::generate_for(&PKCS_ED25519)?;
    let certificate = params(subject, true)?.self_signed(&key)?;
    Ok(Issued {
        certificate: certificate.der().clone(),
        key,
    })
}

fn params(subject: &Subject<'_>, ed25519: bool) -> Result<CertificateParams, PkiError> {
    let mut params = CertificateParams::default();
    params.distinguished_name = rcgen::DistinguishedName::new();
    for (index, organization) in subject.organizations.iter().enumerate() {
        // rcgen keeps one value per type, so the second organisation uses a custom type. No test
        // needs more than two.
        let kind = if index == 0 {
            DnType::OrganizationName
        } else {
            DnType::CustomDnType(ORGANIZATION.to_vec())
        };
        params.distinguished_name.push(kind, organization.as_str());
    }
    if let Some(name) = subject.common_name {
        params.distinguished_name.push(DnType::CommonName, name);
    }
    for name in subject.names {
        params
            .subject_alt_names
            .push(SanType::DnsName(name.as_str().try_into()?));
    }
    params.subject_alt_names.extend(
        subject
            .addresses
            .iter()
            .map(|address| SanType::IpAddress(*address)),
    );
    let now = OffsetDateTime::now_utc();
    let now = now.replace_nanosecond(0).unwrap_or(now);
    // Like Talos, for clocks that are slow.
    params.not_before = now - Duration::seconds(10);
    params.not_after = now + subject.lifetime;
    let mut serial: [u8; 16] = rand::random();
    serial[0] = (serial[0] & 0x7f) | 0x40;
    params.serial_number = Some(SerialNumber::from_slice(&serial));
    params.use_authority_key_identifier_extension = true;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    if !ed25519 {
        params.key_usages.push(KeyUsagePurpose::KeyEncipherment);
    }
    params.extended_key_usages = vec![subject.usage.clone()];
    Ok(params)
}

/// OID of `organizationName`.
const ORGANIZATION: [u64; 4] = [2, 5, 4, 10];

/// Separates names and addresses.
pub(crate) fn split_sans(sans: &[String]) -> (Vec<String>, Vec<IpAddr>) {
    let mut names = Vec::new();
    let mut addresses = Vec::new();
    for san in sans {
        match san.parse::<IpAddr>() {
            Ok(address) => addresses.push(address),
            Err(_) => names.push(san.clone()),
        }
    }
    names.sort();
    names.dedup();
    addresses.sort();
    addresses.dedup();
    (names, addresses)
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(aws_lc_rs::default_provider())
}

fn builder(
    tls13_only: bool,
) -> Result<rustls::ConfigBuilder<ServerConfig, rustls::WantsVerifier>, PkiError> {
    let versions: &[&rustls::SupportedProtocolVersion] = if tls13_only {
        &[&rustls::version::TLS13]
    } else {
        &[&rustls::version::TLS13, &rustls::version::TLS12]
    };
    Ok(ServerConfig::builder_with_provider(provider()).with_protocol_versions(versions)?)
}

fn roots(authorities: &[CertificateDer<'static>]) -> Result<Arc<RootCertStore>, PkiError> {
    let mut roots = RootCertStore::empty();
    for authority in authorities {
        roots.add(authority.clone())?;
    }
    Ok(Arc::new(roots))
}

/// Returns the TLS configuration of apid: requires a client certificate from one of these CAs,
/// without ALPN.
pub(crate) fn talos_tls(
    accepted: &[CertificateDer<'static>],
    server: &Issued,
    tls13_only: bool,
) -> Result<Arc<ServerConfig>, PkiError> {
    let verifier =
        WebPkiClientVerifier::builder_with_provider(roots(accepted)?, provider()).build()?;
    let config = builder(tls13_only)?
        .with_client_cert_verifier(Arc::new(GoAlerts(verifier)))
        .with_single_cert(vec![server.certificate.clone()], server.key_der())?;
    Ok(Arc::new(config))
}

/// Returns the TLS configuration of the ingress gateway.
pub(crate) fn gateway_tls() -> Result<Arc<ServerConfig>, PkiError> {
    let server = issue_self_signed(&Subject {
        common_name: None,
        organizations: &[],
        names: &["ingress.example".to_owned()],
        addresses: &[],
        usage: ExtendedKeyUsagePurpose::ServerAuth,
        lifetime: Duration::days(1),
    })?;
    let config = builder(false)?
        .with_no_client_auth()
        .with_single_cert(vec![server.certificate.clone()], server.key_der())?;
    Ok(Arc::new(config))
}

/// Returns the TLS configuration of the maintenance service: no client certificates, ALPN `h2`.
pub(crate) fn maintenance_tls(
    hostname: &str,
    addresses: &[IpAddr],
) -> Result<(Arc<ServerConfig>, String), PkiError> {
    let server = issue_self_signed(&Subject {
        common_name: Some("maintenance-service.talos.dev"),
        organizations: &[],
        names: &[hostname.to_owned()],
        addresses,
        usage: ExtendedKeyUsagePurpose::ServerAuth,
        lifetime: Duration::days(1),
    })?;
    let mut config = builder(false)?
        .with_no_client_auth()
        .with_single_cert(vec![server.certificate.clone()], server.key_der())?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    // `SPKIFingerprintFromPEM` of siderolabs/crypto.
    let (_, parsed) = x509_parser::parse_x509_certificate(&server.certificate)
        .map_err(|_| PkiError::Authority)?;
    let fingerprint = STANDARD.encode(Sha256::digest(parsed.public_key().raw));
    Ok((Arc::new(config), fingerprint))
}

/// Returns the organisations in the subject of a certificate.
pub(crate) fn organizations(certificate: &CertificateDer<'_>) -> Vec<String> {
    let Ok((_, parsed)) = x509_parser::parse_x509_certificate(certificate) else {
        return Vec::new();
    };
    parsed
        .subject()
        .iter_organization()
        .filter_map(|attribute| attribute.as_str().ok().map(str::to_owned))
        .collect()
}

/// Verifies client certificates, and sends the same alerts as Go for invalid ones.
#[derive(Debug)]
struct GoAlerts(Arc<dyn ClientCertVerifier>);

impl ClientCertVerifier for GoAlerts {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.0.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.0
            .verify_client_cert(end_entity, intermediates, now)
            .map_err(|error| match error {
                rustls::Error::InvalidCertificate(
                    CertificateError::Expired
                    | CertificateError::ExpiredContext { .. }
                    | CertificateError::NotValidYet
                    | CertificateError::NotValidYetContext { .. },
                ) => rustls::Error::InvalidCertificate(CertificateError::Expired),
                rustls::Error::InvalidCertificate(
                    CertificateError::InvalidPurpose
                    | CertificateError::InvalidPurposeContext { .. },
                ) => rustls::Error::InvalidCertificate(CertificateError::BadEncoding),
                // The CAs of all clusters have the same name, so only the signature differs.
                rustls::Error::InvalidCertificate(CertificateError::BadSignature) => {
                    rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)
                }
                other => other,
            })
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
