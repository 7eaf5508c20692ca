//! A server for a few small pages. It has a thread of its own, so that it answers while a call of
//! the client library blocks the main thread.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode};
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, oneshot};

/// Anybody on the internet can reach `/epoch`, so connections are few, short and small.
const MAX_CONNECTIONS: usize = 256;
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_REQUEST_BYTES: usize = 64 << 10;

/// Returns the page for a path and the headers of a request. It may read small files.
type Pages = Arc<dyn Fn(&str, &HeaderMap) -> Option<String> + Send + Sync>;

/// Dropping it stops the server.
pub(crate) struct Server {
    pub(crate) address: SocketAddr,
    _stop: oneshot::Sender<()>,
}

pub(crate) fn serve(
    address: SocketAddr,
    pages: impl Fn(&str, &HeaderMap) -> Option<String> + Send + Sync + 'static,
) -> Result<Server> {
    let listener = std::net::TcpListener::bind(address)
        .with_context(|| format!("cannot listen on {address}"))?;
    listener.set_nonblocking(true)?;
    let address = listener.local_addr()?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .max_blocking_threads(4)
        .build()?;
    let listener = {
        let _entered = runtime.enter();
        TcpListener::from_std(listener)?
    };
    let (stop, stopped) = oneshot::channel();
    std::thread::Builder::new().spawn(move || {
        runtime.spawn(accept(listener, Arc::new(pages)));
        let _ = runtime.block_on(stopped);
    })?;
    Ok(Server {
        address,
        _stop: stop,
    })
}

async fn accept(listener: TcpListener, pages: Pages) {
    let connections = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    while let Ok(permit) = Arc::clone(&connections).acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                let pages = Arc::clone(&pages);
                tokio::spawn(async move {
                    let _ = tokio::time::timeout(CONNECTION_TIMEOUT, converse(stream, pages)).await;
                    drop(permit);
                });
            }
            // Such as too many open files.
            Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn converse(stream: TcpStream, pages: Pages) -> hyper::Result<()> {
    let service = service_fn(|request| answer(request, Arc::clone(&pages)));
    http1::Builder::new()
        .keep_alive(false)
        .max_buf_size(MAX_REQUEST_BYTES)
        .serve_connection(TokioIo::new(stream), service)
        .await
}

async fn answer(
    request: Request<Incoming>,
    pages: Pages,
) -> Result<Response<Full<Bytes>>, Infallible> {
    let (request, _) = request.into_parts();
    let page = tokio::task::spawn_blocking(move || {
        (request.method == Method::GET).then(|| pages(request.uri.path(), &request.headers))?
    });
    let (status, body) = match page.await {
        Ok(Some(page)) => (StatusCode::OK, page),
        Ok(None) => (StatusCode::NOT_FOUND, String::new()),
        Err(_) => (StatusCode::INTERNAL_SERVER_ERROR, String::new()),
    };
    let mut response = Response::new(Full::from(body));
    *response.status_mut() = status;
    // Prometheus refuses a page without its format.
    let format = HeaderValue::from_static(prometheus::TEXT_FORMAT);
    response.headers_mut().insert(CONTENT_TYPE, format);
    Ok(response)
}
