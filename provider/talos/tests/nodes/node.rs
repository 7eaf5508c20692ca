//! A Talos node: a gRPC server with mutual TLS. The test decides how it responds, and can close or
//! freeze its connections.

use std::{
    collections::VecDeque,
    convert::Infallible,
    future::pending,
    io,
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    task::{Context, Poll},
};

use bytes::{BufMut, Bytes, BytesMut};
use futures_util::stream;
use http::{HeaderMap, HeaderValue, Request, Response};
use http_body_util::{BodyExt, StreamBody, combinators::UnsyncBoxBody};
use hyper::{
    body::{Frame, Incoming},
    server::conn::http2,
    service::service_fn,
};
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::{TcpListener, TcpStream},
    task::{JoinHandle, JoinSet},
};
use tokio_rustls::TlsAcceptor;
use tonic::Code;

use crate::certificate_authority::CertificateAuthority;

/// The response to a call.
#[derive(Clone)]
pub(crate) enum GrpcResponse {
    /// Success, with encoded messages.
    Messages(Vec<Vec<u8>>),
    /// An error with its code and message.
    Error(Code, String),
    /// The node never responds.
    Never,
}

impl GrpcResponse {
    pub(crate) fn message(message: &impl Message) -> Self {
        Self::Messages(vec![message.encode_to_vec()])
    }

    pub(crate) fn error(code: Code, message: &str) -> Self {
        Self::Error(code, message.to_owned())
    }
}

type Handler = dyn Fn(&str, &[u8]) -> GrpcResponse + Send + Sync;

struct Shared {
    handler: Box<Handler>,
    calls: Mutex<Vec<String>>,
    connection_count: AtomicUsize,
    /// How often connections were frozen. This freezes all connections that were open at the time.
    freezes: AtomicUsize,
    open_connections: Mutex<JoinSet<()>>,
}

/// A node. Stops when dropped.
pub(crate) struct FakeNode {
    pub(crate) address: String,
    shared: Arc<Shared>,
    listener: JoinHandle<()>,
}

impl Drop for FakeNode {
    fn drop(&mut self) {
        self.listener.abort();
        self.close_connections();
    }
}

impl FakeNode {
    /// Starts a node that responds with `handler`, which gets the name of the method and the
    /// encoded request.
    pub(crate) async fn start(
        ca: &CertificateAuthority,
        handler: impl Fn(&str, &[u8]) -> GrpcResponse + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let shared = Arc::new(Shared {
            handler: Box::new(handler),
            calls: Mutex::default(),
            connection_count: AtomicUsize::new(0),
            freezes: AtomicUsize::new(0),
            open_connections: Mutex::default(),
        });
        let tls = TlsAcceptor::from(ca.server_config());
        let listener = tokio::spawn({
            let shared = Arc::clone(&shared);
            async move {
                while let Ok((tcp, _)) = listener.accept().await {
                    shared.connection_count.fetch_add(1, Ordering::SeqCst);
                    let serving = serve(tcp, tls.clone(), Arc::clone(&shared));
                    shared.open_connections.lock().unwrap().spawn(serving);
                }
            }
        });
        Self {
            address,
            shared,
            listener,
        }
    }

    /// Starts a node that returns these responses in order, and then repeats the last one.
    pub(crate) async fn with_responses(
        ca: &CertificateAuthority,
        responses: Vec<GrpcResponse>,
    ) -> Self {
        let responses = Mutex::new(VecDeque::from(responses));
        Self::start(ca, move |_, _| {
            let mut responses = responses.lock().unwrap();
            let response = if responses.len() > 1 {
                responses.pop_front()
            } else {
                responses.front().cloned()
            };
            response.unwrap_or(GrpcResponse::Never)
        })
        .await
    }

    /// Returns the names of the called methods, in order.
    pub(crate) fn calls(&self) -> Vec<String> {
        self.shared.calls.lock().unwrap().clone()
    }

    /// Returns how many connections clients have opened.
    pub(crate) fn connection_count(&self) -> usize {
        self.shared.connection_count.load(Ordering::SeqCst)
    }

    /// Closes all connections.
    pub(crate) fn close_connections(&self) {
        self.shared.open_connections.lock().unwrap().abort_all();
    }

    /// Leaves all connections half-open: no data arrives, but they are not closed. This happens if
    /// a node loses power.
    pub(crate) fn freeze_connections(&self) {
        self.shared.freezes.fetch_add(1, Ordering::SeqCst);
    }
}

async fn serve(tcp: TcpStream, tls: TlsAcceptor, shared: Arc<Shared>) {
    let freezes = shared.freezes.load(Ordering::SeqCst);
    let tcp = FreezableStream {
        tcp,
        freezes,
        shared: Arc::clone(&shared),
    };
    let Ok(stream) = tls.accept(tcp).await else {
        return;
    };
    let service = service_fn(move |request| respond(request, Arc::clone(&shared)));
    let _ = http2::Builder::new(TokioExecutor::new())
        .serve_connection(TokioIo::new(stream), service)
        .await;
}

type Body = UnsyncBoxBody<Bytes, Infallible>;

async fn respond(
    request: Request<Incoming>,
    shared: Arc<Shared>,
) -> Result<Response<Body>, Infallible> {
    let method = request
        .uri()
        .path()
        .rsplit('/')
        .next()
        .unwrap_or_default()
        .to_owned();
    let body = request
        .into_body()
        .collect()
        .await
        .map_or_default(http_body_util::Collected::to_bytes);
    shared.calls.lock().unwrap().push(method.clone());
    // The first five bytes contain the length of the message.
    let request = body.get(5..).unwrap_or_default();
    let (messages, code, text) = match (shared.handler)(&method, request) {
        GrpcResponse::Never => pending().await,
        GrpcResponse::Messages(messages) => (messages, Code::Ok, String::new()),
        GrpcResponse::Error(code, text) => (Vec::new(), code, text),
    };
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", HeaderValue::from(code as i32));
    trailers.insert(
        "grpc-message",
        HeaderValue::try_from(text.replace('%', "%25").replace('\n', "%0A")).unwrap(),
    );
    let frames = messages
        .into_iter()
        .map(|message| {
            let mut frame = BytesMut::new();
            frame.put_u8(0);
            frame.put_u32(u32::try_from(message.len()).unwrap());
            frame.put_slice(&message);
            Ok(Frame::data(frame.freeze()))
        })
        .chain([Ok(Frame::trailers(trailers))])
        .collect::<Vec<Result<_, Infallible>>>();
    let body = StreamBody::new(stream::iter(frames)).boxed_unsync();
    Ok(Response::builder()
        .header("content-type", "application/grpc")
        .body(body)
        .unwrap())
}

/// A TCP stream that the test can freeze.
struct FreezableStream {
    tcp: TcpStream,
    /// The value of [`Shared::freezes`] when the connection was opened.
    freezes: usize,
    shared: Arc<Shared>,
}

impl FreezableStream {
    fn is_frozen(&self) -> bool {
        self.shared.freezes.load(Ordering::SeqCst) != self.freezes
    }
}

impl AsyncRead for FreezableStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.tcp).poll_read(context, buffer);
        if self.is_frozen() {
            buffer.clear();
            return Poll::Pending;
        }
        polled
    }
}

impl AsyncWrite for FreezableStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.is_frozen() {
            return Poll::Pending;
        }
        Pin::new(&mut self.tcp).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tcp).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tcp).poll_shutdown(context)
    }
}
