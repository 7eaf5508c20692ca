//! Reads X.509 certificates.

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use time::OffsetDateTime;

/// Returns the certificates in PEM text.
pub(crate) fn from_pem(pem: &[u8]) -> Vec<CertificateDer<'static>> {
    CertificateDer::pem_slice_iter(pem).flatten().collect()
}

/// Returns when a certificate expires.
pub(crate) fn expiry(certificate: &[u8]) -> Option<OffsetDateTime> {
    x509_parser::parse_x509_certificate(certificate)
        .ok()
        .map(|(_, certificate)| certificate.validity().not_after.to_datetime())
}
