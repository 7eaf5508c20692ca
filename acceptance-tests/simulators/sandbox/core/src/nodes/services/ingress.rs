//! Node ports of the ingress gateway.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;

use crate::nodes::pki;
use crate::nodes::port;
use crate::nodes::runtime::Runtime;

const HTTP_PORT: u16 = 30_080;
const HTTPS_PORT: u16 = 30_443;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// Opens the node ports: HTTP answers 404, and HTTPS answers 200.
pub(super) fn open(runtime: &Arc<Runtime>, id: &str) {
    port::open(
        runtime,
        id,
        HTTP_PORT,
        |_| true,
        |stream| respond(stream, "404 Not Found"),
    );
    port::open(runtime, id, HTTPS_PORT, |_| true, serve_https);
}

async fn serve_https(stream: TcpStream) {
    static TLS: OnceLock<Option<TlsAcceptor>> = OnceLock::new();
    let Some(tls) = TLS.get_or_init(|| pki::gateway_tls().ok().map(TlsAcceptor::from)) else {
        return;
    };
    let Ok(Ok(mut stream)) = tokio::time::timeout(HANDSHAKE_TIMEOUT, tls.accept(stream)).await
    else {
        return;
    };
    let mut request = [0; 4096];
    if stream.read(&mut request).await.is_ok_and(|bytes| bytes > 0) {
        respond(stream, "200 OK").await;
    }
}

async fn respond(mut stream: impl AsyncWrite + Unpin, status: &str) {
    let response = format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
    if stream.write_all(response.as_bytes()).await.is_ok() {
        let _ = stream.shutdown().await;
    }
}
