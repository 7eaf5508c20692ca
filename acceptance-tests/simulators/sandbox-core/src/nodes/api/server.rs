//! Port 50000 of a node: TLS and HTTP/2.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::Client;
use crate::nodes::runtime::Runtime;
use crate::nodes::{pki, port};

const PORT: u16 = 50_000;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// Opens the port until the node's API changes to or from maintenance mode.
pub(crate) fn open(runtime: &Arc<Runtime>, id: &str, maintenance: bool) {
    let shared = Arc::clone(runtime);
    let endpoint = id.to_owned();
    port::open(
        runtime,
        id,
        PORT,
        move |node| {
            node.api
                .as_ref()
                .is_some_and(|api| api.maintenance == maintenance)
        },
        move |stream| serve(Arc::clone(&shared), endpoint.clone(), stream),
    );
}

async fn serve(runtime: Arc<Runtime>, id: String, stream: TcpStream) {
    let api = runtime
        .state
        .read()
        .nodes
        .get(&id)
        .and_then(|node| node.api.clone());
    let Some(api) = api else { return };
    let handshake = TlsAcceptor::from(api.tls).accept(stream);
    let Ok(Ok(tls)) = tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake).await else {
        return;
    };
    let certificates = tls.get_ref().1.peer_certificates();
    let organizations = certificates
        .and_then(|chain| chain.first())
        .map_or_default(pki::organizations);
    let (close, drain) = (CancellationToken::new(), CancellationToken::new());
    let _closed = close.clone().drop_guard();
    let client = Client {
        maintenance: api.maintenance,
        organizations: Arc::new(organizations),
        close: close.clone(),
        drain: drain.clone(),
        calls: Arc::default(),
    };
    let service = service_fn(move |request| {
        let call = super::serve(Arc::clone(&runtime), id.clone(), client.clone(), request);
        async move { Ok::<_, Infallible>(call.await) }
    });
    let connection = http2::Builder::new(TokioExecutor::new())
        .initial_stream_window_size(4 << 20)
        .initial_connection_window_size(8 << 20)
        .max_concurrent_streams(1000)
        .serve_connection(TokioIo::new(tls), service);
    let serve = async {
        tokio::pin!(connection);
        if drain.run_until_cancelled(&mut connection).await.is_none() {
            connection.as_mut().graceful_shutdown();
            let _ = connection.await;
        }
    };
    close.run_until_cancelled(serve).await;
}
