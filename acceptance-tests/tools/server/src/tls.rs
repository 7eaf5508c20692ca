//! An HTTPS server on 127.0.0.1.

use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::ServerConfig;
use rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_rustls::TlsAcceptor;

use crate::{Request, Response, connection, listen};

/// A running server. It stops when this is dropped.
pub struct TlsServer {
    /// Where it listens.
    pub address: SocketAddr,
    /// The CA of its certificate, as PEM.
    pub ca_certificate: String,
    is_stopped: Arc<AtomicBool>,
}

impl TlsServer {
    /// Starts a server on a free port, with a certificate for `name` from a new CA.
    pub fn start(
        name: &str,
        answer: impl Fn(&Request) -> Response + Send + Sync + 'static,
    ) -> Self {
        let (tls, ca_certificate) = tls(name);
        let (listener, address) = listen();
        let server = Self {
            address,
            ca_certificate,
            is_stopped: Arc::default(),
        };
        let is_stopped = Arc::clone(&server.is_stopped);
        std::thread::spawn(move || {
            let mut streams = listener
                .incoming()
                .flatten()
                .take_while(|_| !is_stopped.load(Ordering::SeqCst));
            connection::serve_each(&mut streams, Some(&tls), &answer);
        });
        server
    }
}

impl Drop for TlsServer {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        let _ = TcpStream::connect(self.address);
    }
}

fn tls(name: &str) -> (TlsAcceptor, String) {
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    ca.distinguished_name.push(DnType::CommonName, "test CA");
    let ca = CertifiedIssuer::self_signed(ca, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let mut certificate = CertificateParams::new([name.to_owned()]).unwrap();
    // As cert-manager's default.
    certificate.not_after = (SystemTime::now() + Duration::from_hours(90 * 24)).into();
    let certificate = certificate.signed_by(&key, &ca).unwrap();
    let config =
        ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(
                vec![certificate.der().clone()],
                PrivatePkcs8KeyDer::from(key.serialize_der()).into(),
            )
            .unwrap();
    (Arc::new(config).into(), ca.pem())
}
