//! Client certificates and the TLS configuration.

use std::{io, sync::Arc};

use rustls::{
    ClientConfig, RootCertStore,
    client::Resumption,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    version::TLS13,
};
use time::OffsetDateTime;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use zeroize::Zeroizing;

use super::address::split_port;
use crate::{
    credentials,
    pki::{self, PkiError},
    secrets::SecretsBundle,
};

/// A client certificate for the Talos or Kubernetes API, and the CA of the server. Has no `Debug`
/// because the key is secret.
#[derive(Clone)]
pub struct Identity {
    ca: String,
    certificate: String,
    key: Zeroizing<String>,
}

/// An invalid identity.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// A certificate is missing or invalid.
    #[error("the {what} is not a valid PEM certificate")]
    Certificate {
        /// `certificate authority` or `client certificate`.
        what: &'static str,
    },
    /// The key is missing, invalid, or belongs to another certificate.
    #[error("the client key is not the PEM private key of the client certificate")]
    Key,
}

impl Identity {
    /// Creates an identity from PEM: one or more CA certificates, the client's certificate chain,
    /// and its private key in PKCS #8, SEC 1 or PKCS #1 format, or in Talos' `ED25519 PRIVATE KEY`
    /// format. Does not validate them.
    pub fn new(
        ca: impl Into<String>,
        certificate: impl Into<String>,
        key: Zeroizing<String>,
    ) -> Self {
        Self {
            ca: ca.into(),
            certificate: certificate.into(),
            key,
        }
    }

    /// Creates an identity with the role `os:admin`, which can use the whole Talos API. Valid for
    /// `lifetime`.
    pub fn talos_admin(bundle: &SecretsBundle, lifetime: time::Duration) -> Result<Self, PkiError> {
        let admin = credentials::talos_admin_certificate(bundle, lifetime)?;
        Ok(Self::new(bundle.os.crt.clone(), admin.crt, admin.key))
    }

    /// Creates an identity in the group `system:masters`, which can use the whole Kubernetes API.
    /// Valid for `lifetime`.
    pub fn kubernetes_admin(
        bundle: &SecretsBundle,
        lifetime: time::Duration,
    ) -> Result<Self, PkiError> {
        let admin = credentials::provider_certificate(bundle, lifetime)?;
        Ok(Self::new(
            bundle.kubernetes.crt.clone(),
            admin.crt,
            admin.key,
        ))
    }

    /// Returns an identity that also accepts servers with a certificate of this CA.
    pub fn also_trusting(self, ca_pem: &str) -> Result<Self, IdentityError> {
        certificates(ca_pem, "certificate authority")?;
        Ok(Self {
            ca: format!("{}\n{ca_pem}", self.ca.trim_end()),
            ..self
        })
    }

    /// Returns an identity that accepts only servers with a certificate of this CA.
    #[must_use]
    pub fn only_trusting(self, ca_pem: &str) -> Self {
        Self {
            ca: ca_pem.to_owned(),
            ..self
        }
    }

    /// Connects to `address`, like `HOST:PORT` or `[IPV6]:PORT`, and returns when the server's
    /// certificate expires. Returns an error if it has already expired. Callers must set a timeout.
    pub async fn server_certificate_expiry(
        &self,
        address: &str,
    ) -> io::Result<Option<OffsetDateTime>> {
        let (host, _) = split_port(address);
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let tls = TlsConnector::from(self.tls().map_err(io::Error::other)?);
        let stream = tls
            .connect(name, TcpStream::connect(address).await?)
            .await?;
        let (_, session) = stream.get_ref();
        Ok(session
            .peer_certificates()
            .and_then(|chain| pki::der_certificate_expiry(chain.first()?)))
    }

    /// Returns the client certificate as PEM.
    pub(crate) fn certificate(&self) -> &str {
        &self.certificate
    }

    /// Returns the client key as PEM.
    pub(crate) fn key(&self) -> &str {
        &self.key
    }

    /// Returns the CA certificates as DER.
    pub(crate) fn ca_certificates(&self) -> Result<Vec<CertificateDer<'static>>, IdentityError> {
        certificates(&self.ca, "certificate authority")
    }

    /// Returns the TLS configuration: TLS 1.3, and no ALPN because Talos does not support it.
    pub(crate) fn tls(&self) -> Result<Arc<ClientConfig>, IdentityError> {
        let mut roots = RootCertStore::empty();
        for certificate in self.ca_certificates()? {
            roots
                .add(certificate)
                .map_err(|_| IdentityError::Certificate {
                    what: "certificate authority",
                })?;
        }
        let chain = certificates(&self.certificate, "client certificate")?;
        // Talos uses this label for Ed25519 keys in PKCS #8 format.
        let key = Zeroizing::new(self.key.replace("ED25519 PRIVATE KEY", "PRIVATE KEY"));
        let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|_| IdentityError::Key)?;
        let mut config =
            ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
                .with_protocol_versions(&[&TLS13])
                .map_err(|_| IdentityError::Key)?
                .with_root_certificates(roots)
                .with_client_auth_cert(chain, key)
                .map_err(|_| IdentityError::Key)?;
        // A node forgets its sessions when it reboots.
        config.resumption = Resumption::disabled();
        Ok(Arc::new(config))
    }
}

fn certificates(
    pem: &str,
    what: &'static str,
) -> Result<Vec<CertificateDer<'static>>, IdentityError> {
    let certificates = CertificateDer::pem_slice_iter(pem.as_bytes())
        .collect::<Result<Vec<_>, _>>()
        .map_err(|_| IdentityError::Certificate { what })?;
    if certificates.is_empty() {
        Err(IdentityError::Certificate { what })
    } else {
        Ok(certificates)
    }
}
