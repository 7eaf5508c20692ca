//! TLS configuration of kube-apiserver.

use std::io;
use std::sync::Arc;

use rcgen::{
    CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256,
};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    DigitallySignedStruct, DistinguishedName as CaName, RootCertStore, ServerConfig,
    SignatureScheme,
};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, UnixTime};
use time::{Duration, OffsetDateTime};

const LIFETIME: Duration = Duration::days(365);

/// CA, certificate names and version of an API server.
#[derive(Clone)]
pub struct ServingIdentity {
    /// CA of the cluster, which signs serving and client certificates.
    pub ca_certificate_pem: String,
    /// Key of the CA: ECDSA P-256, as SEC 1 (`EC PRIVATE KEY`) or PKCS #8.
    pub ca_key_pem: String,
    /// Further CAs whose client certificates are accepted.
    pub accepted_cas: Vec<CertificateDer<'static>>,
    /// DNS names and IP addresses in the serving certificate.
    pub names: Vec<String>,
    /// Version, such as `v1.35.4`.
    pub version: String,
}

/// TLS configuration and client verification.
pub(super) struct Tls {
    pub(super) config: Arc<ServerConfig>,
    /// Verifies whether a client certificate belongs to the cluster.
    pub(super) clients: Arc<dyn ClientCertVerifier>,
}

impl Tls {
    /// Issues a serving certificate and creates the configuration.
    pub(super) fn new(identity: &ServingIdentity) -> io::Result<Self> {
        let authority = CertificateDer::from_pem_slice(identity.ca_certificate_pem.as_bytes())
            .map_err(invalid)?;
        let (certificate, key) = serving_certificate(identity, &authority)?;
        let provider = Arc::new(aws_lc_rs::default_provider());
        let mut roots = RootCertStore::empty();
        for ca in identity.accepted_cas.iter().cloned().chain([authority]) {
            roots.add(ca).map_err(invalid)?;
        }
        let clients =
            WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider))
                .build()
                .map_err(invalid)?;
        let lenient = Arc::new(AnyClient {
            clients: Arc::clone(&clients),
            provider: Arc::clone(&provider),
        });
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&rustls::version::TLS13, &rustls::version::TLS12])
            .map_err(invalid)?
            .with_client_cert_verifier(lenient)
            .with_single_cert(vec![certificate], key)
            .map_err(invalid)?;
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Ok(Self {
            config: Arc::new(config),
            clients,
        })
    }
}

/// Issues a certificate like Talos: `CN=kube-apiserver, O=kube-master`, valid for a year.
fn serving_certificate(
    identity: &ServingIdentity,
    authority: &CertificateDer<'_>,
) -> io::Result<(CertificateDer<'static>, PrivateKeyDer<'static>)> {
    let ca_key =
        match PrivateKeyDer::from_pem_slice(identity.ca_key_pem.as_bytes()).map_err(invalid)? {
            key @ PrivateKeyDer::Sec1(_) => {
                KeyPair::from_der_and_sign_algo(&key, &PKCS_ECDSA_P256_SHA256)
            }
            key => KeyPair::try_from(&key),
        };
    let issuer = Issuer::from_ca_cert_der(authority, ca_key.map_err(invalid)?).map_err(invalid)?;
    let mut params = CertificateParams::new(identity.names.clone()).map_err(invalid)?;
    let mut name = DistinguishedName::new();
    name.push(DnType::OrganizationName, "kube-master");
    name.push(DnType::CommonName, "kube-apiserver");
    params.distinguished_name = name;
    let now = OffsetDateTime::now_utc();
    // For clocks that are slow.
    params.not_before = now - Duration::minutes(1);
    params.not_after = now + LIFETIME;
    params.key_usages = vec![
        KeyUsagePurpose::DigitalSignature,
        KeyUsagePurpose::KeyEncipherment,
    ];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(invalid)?;
    let certificate = params.signed_by(&key, &issuer).map_err(invalid)?;
    Ok((
        certificate.der().clone(),
        PrivatePkcs8KeyDer::from(key.serialize_der()).into(),
    ))
}

/// Accepts any client certificate, or none. Like kube-apiserver, the server responds with 401
/// instead of failing the handshake.
#[derive(Debug)]
struct AnyClient {
    clients: Arc<dyn ClientCertVerifier>,
    provider: Arc<CryptoProvider>,
}

impl ClientCertVerifier for AnyClient {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[CaName] {
        self.clients.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        Ok(ClientCertVerified::assertion())
    }

    // TLS still verifies that the client has the key of its certificate.
    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.clients.supported_verify_schemes()
    }
}

fn invalid(error: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, error.to_string())
}
