//! Starts a provider and connects to it with mutual TLS, as Terraform does. The tests and the
//! benchmark of this package use it.
//!
//! They have their own package, because Cargo only rebuilds the programs of a test's own package,
//! and users of the framework do not need them.

#![allow(
    clippy::missing_panics_doc,
    clippy::unwrap_used,
    reason = "only for tests"
)]

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use hyper_util::rt::TokioIo;
use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use rustls::client::{ResolvesClientCert, WantsClientCert};
use rustls::crypto::aws_lc_rs::sign::any_supported_type;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, ConfigBuilder, RootCertStore, WantsVerifier};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::UnixStream;
use tokio::process::{ChildStdout, Command};
use tokio_rustls::TlsConnector;
use tonic::transport::{Channel, Endpoint};

/// The variable by which a provider knows that Terraform has started it.
pub const MAGIC_COOKIE: (&str, &str) = (
    "TF_PLUGIN_MAGIC_COOKIE",
    "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2",
);
/// Timeout of each step of a test.
pub const TIMEOUT: Duration = Duration::from_secs(20);

/// A client's key and certificate. Like go-plugin, uses P-521 and a self-signed CA certificate.
pub struct Identity {
    key: Arc<SingleCertAndKey>,
    /// The certificate.
    pub pem: String,
}

impl Identity {
    /// Generates both.
    pub fn generate() -> Self {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P521_SHA512).unwrap();
        let mut params = CertificateParams::new(["localhost".to_owned()]).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = params.self_signed(&key).unwrap();
        // Load the key only once: aws-lc checks it, which takes longer than the start of a
        // provider.
        let signer =
            any_supported_type(&PrivateKeyDer::try_from(key.serialize_der()).unwrap()).unwrap();
        let certified_key = CertifiedKey::new(vec![certificate.der().clone()], signer);
        Self {
            key: Arc::new(certified_key.into()),
            pem: certificate.pem(),
        }
    }

    /// Returns a connector that accepts only the server with this certificate.
    fn tls(&self, server: &str) -> TlsConnector {
        let server = CertificateDer::from(STANDARD_NO_PAD.decode(server).unwrap());
        let mut roots = RootCertStore::empty();
        roots.add(server).unwrap();
        self.connector(client_config().with_root_certificates(roots))
    }

    /// Adds the client's certificate, and HTTP/2.
    pub fn connector(&self, builder: ConfigBuilder<ClientConfig, WantsClientCert>) -> TlsConnector {
        let mut config =
            builder.with_client_cert_resolver(Arc::clone(&self.key) as Arc<dyn ResolvesClientCert>);
        config.alpn_protocols = vec![b"h2".to_vec()];
        TlsConnector::from(Arc::new(config))
    }
}

/// Returns the start of a TLS configuration.
pub fn client_config() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    let crypto = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    ClientConfig::builder_with_provider(crypto)
        .with_safe_default_protocol_versions()
        .unwrap()
}

/// The provider's handshake line and its fields.
#[derive(Clone, Debug)]
pub struct Handshake {
    /// The whole line.
    pub line: String,
    /// Path of the socket.
    pub socket: PathBuf,
    /// The server's certificate in base64.
    pub certificate: String,
}

impl Handshake {
    /// Reads the first line of a provider's output.
    pub async fn read(stdout: ChildStdout) -> Self {
        let mut line = String::new();
        let mut stdout = BufReader::new(stdout);
        tokio::time::timeout(TIMEOUT, stdout.read_line(&mut line))
            .await
            .unwrap()
            .unwrap();
        let line = line.trim_end().to_owned();
        let parts: Vec<&str> = line.split('|').collect();
        let socket = PathBuf::from(parts[3]);
        let certificate = parts[5].to_owned();
        Self {
            line,
            socket,
            certificate,
        }
    }
}

/// Connects to the provider's socket, with TLS if there is an `identity`.
pub async fn connect(
    handshake: &Handshake,
    identity: Option<&Identity>,
) -> Result<Channel, tonic::transport::Error> {
    connect_with(
        handshake,
        identity.map(|identity| identity.tls(&handshake.certificate)),
    )
    .await
}

/// The same with a TLS configuration.
pub async fn connect_with(
    handshake: &Handshake,
    tls: Option<TlsConnector>,
) -> Result<Channel, tonic::transport::Error> {
    let socket = handshake.socket.clone();
    let connector = tower::service_fn(move |_| {
        let tls = tls.clone();
        let socket = socket.clone();
        async move {
            let stream = UnixStream::connect(socket).await?;
            match tls {
                None => Ok(TokioIo::new(Box::new(stream) as Box<dyn Stream>)),
                Some(tls) => {
                    let name = ServerName::try_from("localhost").unwrap();
                    Ok::<_, std::io::Error>(TokioIo::new(
                        Box::new(tls.connect(name, stream).await?) as Box<dyn Stream>,
                    ))
                }
            }
        }
    });
    Endpoint::from_static("http://localhost")
        .connect_with_connector(connector)
        .await
}

trait Stream: tokio::io::AsyncRead + tokio::io::AsyncWrite + Send + Unpin {}
impl<T: tokio::io::AsyncRead + tokio::io::AsyncWrite + Send + Unpin> Stream for T {}

/// Returns the command with which Terraform starts a provider.
pub fn command_of(
    program: impl AsRef<OsStr>,
    identity: &Identity,
    socket_directory: &Path,
) -> Command {
    let mut command = Command::new(program);
    command
        .env(MAGIC_COOKIE.0, MAGIC_COOKIE.1)
        .env("PLUGIN_PROTOCOL_VERSIONS", "5,6")
        .env("PLUGIN_CLIENT_CERT", &identity.pem)
        .env("PLUGIN_UNIX_SOCKET_DIR", socket_directory)
        .env_remove("TF_LOG")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .kill_on_drop(true);
    command
}
