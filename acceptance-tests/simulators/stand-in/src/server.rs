//! An HTTPS server on 127.0.0.1.

use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

use crate::http::{self, Request, Response};

/// A running server. It stops when this is dropped.
pub(crate) struct Server {
    pub(crate) port: u16,
    pub(crate) ca_certificate: String,
    is_stopped: Arc<AtomicBool>,
}

impl Server {
    /// Starts a server on a free port, with a certificate for `name` from a new CA.
    pub(crate) fn start(
        name: &str,
        answer: impl Fn(&Request) -> Response + Send + Sync + 'static,
    ) -> Self {
        let (tls, ca_certificate) = tls(name);
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let server = Self {
            port: listener.local_addr().unwrap().port(),
            ca_certificate,
            is_stopped: Arc::default(),
        };
        let answer = Arc::new(answer);
        let is_stopped = Arc::clone(&server.is_stopped);
        std::thread::spawn(move || {
            for stream in listener
                .incoming()
                .flatten()
                .take_while(|_| !is_stopped.load(Ordering::SeqCst))
            {
                let mut stream =
                    StreamOwned::new(ServerConnection::new(Arc::clone(&tls)).unwrap(), stream);
                let answer = Arc::clone(&answer);
                std::thread::spawn(move || http::serve(&mut stream, &*answer));
            }
        });
        server
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        let _ = TcpStream::connect(("127.0.0.1", self.port));
    }
}

fn tls(name: &str) -> (Arc<ServerConfig>, String) {
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    ca.distinguished_name
        .push(DnType::CommonName, "stand-in CA");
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
    (Arc::new(config), ca.pem())
}
