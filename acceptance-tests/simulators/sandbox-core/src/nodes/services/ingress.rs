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

/// Opens the node ports: HTTP answers 404 or plays podinfo, and HTTPS answers 200.
pub(super) fn open(runtime: &Arc<Runtime>, id: &str) {
    let shared = Arc::clone(runtime);
    let serve = move |stream| serve_http(stream, podinfo_reaches_backend(&shared));
    port::open(runtime, id, HTTP_PORT, |_| true, serve);
    port::open(runtime, id, HTTPS_PORT, |_| true, serve_https);
}

/// Returns `None` unless an inline manifest has podinfo with a backend, as in `make test-cloud`.
fn podinfo_reaches_backend(runtime: &Runtime) -> Option<bool> {
    let state = runtime.state.read();
    let mut configs = state.nodes.values().filter_map(|it| it.config.as_ref());
    let has_podinfo =
        configs.any(|it| it.inline_manifests().any(|it| it.contains("--backend-url")));
    has_podinfo.then_some(!state.drops_pod_traffic)
}

async fn serve_http(mut stream: TcpStream, reaches_backend: Option<bool>) {
    let Some(reaches_backend) = reaches_backend else {
        return respond(stream, "404 Not Found", "").await;
    };
    let mut request = [0; 4096];
    let Ok(Ok(length)) = tokio::time::timeout(HANDSHAKE_TIMEOUT, stream.read(&mut request)).await
    else {
        return;
    };
    let request = String::from_utf8_lossy(&request[..length]);
    // podinfo's `pkg/api/http/echo.go` also reports a failure with the status 200.
    let result = match request.split_once("\r\n\r\n") {
        Some((head, body)) if head.starts_with("POST /echo ") && reaches_backend => body,
        _ => "backend call failed: i/o timeout",
    };
    respond(stream, "200 OK", &format!("[\n  {result:?}\n]")).await;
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
        respond(stream, "200 OK", "").await;
    }
}

async fn respond(mut stream: impl AsyncWrite + Unpin, status: &str, body: &str) {
    let response = format!(
        "HTTP/1.1 {status}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}",
        body.len()
    );
    if stream.write_all(response.as_bytes()).await.is_ok() {
        let _ = stream.shutdown().await;
    }
}
