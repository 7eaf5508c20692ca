//! The Unix socket and its connections, with or without TLS.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::io;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::Connected;

use super::shutdown::{ConnectionGuard, Connections};

/// Timeout of TLS handshakes.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long to wait if a connection cannot be accepted, for example because the process has no free
/// file descriptor.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);
/// Number of accepted connections that can wait for the server. A client opens one.
const QUEUE_SIZE: usize = 8;

/// A listening socket. Its file is removed when the socket is dropped.
#[derive(Debug)]
pub(super) struct Socket {
    listener: UnixListener,
    file: SocketFile,
}

#[derive(Debug)]
struct SocketFile(PathBuf);

impl Drop for SocketFile {
    fn drop(&mut self) {
        // An error means that the file is already gone.
        let _ = std::fs::remove_file(&self.0);
    }
}

impl Socket {
    /// Creates a socket in `directory`.
    pub(super) fn bind(directory: &Path) -> io::Result<Self> {
        // The name is random, so that no other process can create the file first.
        let name = format!("plugin{:016x}", RandomState::new().build_hasher().finish());
        let path = directory.join(name);
        let listener = UnixListener::bind(&path).map_err(|error| {
            io::Error::new(
                error.kind(),
                format!("cannot create the socket `{}`: {error}", path.display()),
            )
        })?;
        Ok(Self {
            listener,
            file: SocketFile(path),
        })
    }

    pub(super) fn path(&self) -> &Path {
        &self.file.0
    }

    /// Accepts connections until the stream is dropped.
    pub(super) fn incoming(
        self,
        tls: Option<TlsAcceptor>,
        connections: Arc<Connections>,
    ) -> ReceiverStream<io::Result<Connection>> {
        let (sender, receiver) = mpsc::channel(QUEUE_SIZE);
        let Self { listener, file } = self;
        tokio::spawn(async move {
            let _file = file;
            loop {
                let accepted = tokio::select! {
                    () = sender.closed() => return,
                    accepted = listener.accept() => accepted,
                };
                let Ok((stream, _)) = accepted else {
                    tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                    continue;
                };
                let sender = sender.clone();
                let tls = tls.clone();
                let connections = Arc::clone(&connections);
                tokio::spawn(async move {
                    match Connection::open(stream, tls, &connections).await {
                        Ok(connection) => {
                            // An error means that the server has shut down.
                            let _ = sender.send(Ok(connection)).await;
                        }
                        Err(error) => tracing::warn!("rejected a connection: {error}"),
                    }
                });
            }
        });
        ReceiverStream::new(receiver)
    }
}

/// A client's connection.
#[derive(Debug)]
pub(super) struct Connection {
    stream: Stream,
    _guard: ConnectionGuard,
}

#[derive(Debug)]
enum Stream {
    Plain(UnixStream),
    Tls(Box<tokio_rustls::server::TlsStream<UnixStream>>),
}

impl Connection {
    async fn open(
        stream: UnixStream,
        tls: Option<TlsAcceptor>,
        connections: &Arc<Connections>,
    ) -> io::Result<Self> {
        let stream = match tls {
            None => Stream::Plain(stream),
            Some(tls) => Stream::Tls(Box::new(
                tokio::time::timeout(HANDSHAKE_TIMEOUT, tls.accept(stream)).await??,
            )),
        };
        Ok(Self {
            stream,
            _guard: connections.opened(),
        })
    }
}

impl Connected for Connection {
    type ConnectInfo = ();

    fn connect_info(&self) {}
}

impl AsyncRead for Connection {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match &mut self.get_mut().stream {
            Stream::Plain(stream) => Pin::new(stream).poll_read(cx, buffer),
            Stream::Tls(stream) => Pin::new(stream).poll_read(cx, buffer),
        }
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match &mut self.get_mut().stream {
            Stream::Plain(stream) => Pin::new(stream).poll_write(cx, bytes),
            Stream::Tls(stream) => Pin::new(stream).poll_write(cx, bytes),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.get_mut().stream {
            Stream::Plain(stream) => Pin::new(stream).poll_flush(cx),
            Stream::Tls(stream) => Pin::new(stream).poll_flush(cx),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.get_mut().stream {
            Stream::Plain(stream) => Pin::new(stream).poll_shutdown(cx),
            Stream::Tls(stream) => Pin::new(stream).poll_shutdown(cx),
        }
    }
}
