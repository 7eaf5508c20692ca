//! Starts a provider as Terraform does, and reads its schema.

use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use protocol_tests::{Handshake, Identity, client_config, command_of, connect_with};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{
    WebPkiSupportedAlgorithms, aws_lc_rs, verify_tls12_signature, verify_tls13_signature,
};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{DigitallySignedStruct, SignatureScheme};
use tempfile::TempDir;
use tf_provider_protocol::tfplugin5;
use tf_provider_protocol::tfplugin5::provider_client::ProviderClient;

pub(crate) struct Start {
    /// From the start of the process to the answer.
    pub(crate) time: Duration,
    /// In kB. Only known on Linux.
    pub(crate) peak_memory: Option<u64>,
}

pub(crate) async fn start(program: &Path, identity: &Identity) -> Start {
    let socket_directory = TempDir::new().unwrap();
    let started = Instant::now();
    let mut provider = command_of(program, identity, socket_directory.path())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let handshake = Handshake::read(provider.stdout.take().unwrap()).await;
    let verifier = Arc::new(ExactCertificate::new(&handshake.certificate));
    let tls = identity.connector(
        client_config()
            .dangerous()
            .with_custom_certificate_verifier(verifier),
    );
    let channel = connect_with(&handshake, Some(tls)).await.unwrap();
    let mut connection = ProviderClient::new(channel).max_decoding_message_size(usize::MAX);
    let schema = connection
        .get_schema(tfplugin5::get_provider_schema::Request {})
        .await
        .unwrap()
        .into_inner();
    let time = started.elapsed();
    assert!(!schema.resource_schemas.is_empty());
    let peak_memory = provider.id().and_then(peak_memory);
    provider.kill().await.unwrap();
    Start { time, peak_memory }
}

fn peak_memory(process: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("VmHWM:"))?;
    line.trim().strip_suffix(" kB")?.parse().ok()
}

/// Accepts only the certificate from the handshake. Providers in Go use a CA certificate for their
/// server, which rustls rejects.
#[derive(Debug)]
struct ExactCertificate {
    certificate: CertificateDer<'static>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ExactCertificate {
    fn new(base64: &str) -> Self {
        let certificate = CertificateDer::from(STANDARD_NO_PAD.decode(base64).unwrap());
        Self {
            certificate,
            algorithms: aws_lc_rs::default_provider().signature_verification_algorithms,
        }
    }
}

impl ServerCertVerifier for ExactCertificate {
    fn verify_server_cert(
        &self,
        server: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if *server == self.certificate {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(rustls::CertificateError::UnknownIssuer.into())
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
