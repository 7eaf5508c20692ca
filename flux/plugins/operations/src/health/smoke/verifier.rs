//! Verifies certificates for another name than the one that the client has connected to.

use std::sync::Arc;

use inferadb_terminal::error::{Error, Result};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};

/// Makes a client accept only trusted certificates for `name`, wherever it connects.
pub(super) fn require_name(
    tls: &mut ClientConfig,
    trusted: RootCertStore,
    name: ServerName<'static>,
) -> Result<()> {
    let crypto = Arc::clone(tls.crypto_provider());
    let standard = WebPkiServerVerifier::builder_with_provider(trusted.into(), crypto)
        .build()
        .map_err(|error| Error::new(format!("cannot verify certificates: {error}")))?;
    tls.dangerous()
        .set_certificate_verifier(Arc::new(FixedName { standard, name }));
    Ok(())
}

#[derive(Debug)]
struct FixedName {
    standard: Arc<WebPkiServerVerifier>,
    name: ServerName<'static>,
}

type Verified<T> = std::result::Result<T, rustls::Error>;

impl ServerCertVerifier for FixedName {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Verified<ServerCertVerified> {
        self.standard
            .verify_server_cert(end_entity, intermediates, &self.name, ocsp_response, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Verified<HandshakeSignatureValid> {
        self.standard.verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Verified<HandshakeSignatureValid> {
        self.standard.verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.standard.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_required_address_counts_not_the_connected_one() {
        let required = "192.0.2.1";
        let connected = "127.0.0.1";
        for (subject, is_accepted) in [(required, true), (connected, false)] {
            let issued = rcgen::generate_simple_self_signed([subject.to_owned()]).unwrap();
            let mut trusted = RootCertStore::empty();
            trusted.add(issued.cert.der().clone()).unwrap();
            let crypto = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
            let standard = WebPkiServerVerifier::builder_with_provider(trusted.into(), crypto);
            let verifier = FixedName {
                standard: standard.build().unwrap(),
                name: required.try_into().unwrap(),
            };
            let peer = connected.try_into().unwrap();
            let result =
                verifier.verify_server_cert(issued.cert.der(), &[], &peer, &[], UnixTime::now());
            assert_eq!(result.is_ok(), is_accepted, "{subject}: {result:?}");
        }
    }
}
