//! Lets hyper read the request of each connection, and write the response.

use std::cell::Cell;
use std::net::TcpStream;
use std::{io, thread};

use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::runtime;
use tokio_rustls::TlsAcceptor;

use crate::response::Takeover;
use crate::{Request, Response};

type Answer<'a> = &'a (dyn Fn(&Request) -> Response + Sync);

/// With or without TLS. As a trait object, it lets hyper's server compile only once.
trait Transport: AsyncRead + AsyncWrite + Unpin {}

impl<T: AsyncRead + AsyncWrite + Unpin> Transport for T {}

pub(crate) fn serve_each(
    streams: &mut dyn Iterator<Item = TcpStream>,
    tls: Option<&TlsAcceptor>,
    answer: Answer,
) {
    thread::scope(|scope| {
        for stream in streams {
            // Errors are normal: tests kill clients, and let them distrust the certificate.
            scope.spawn(move || serve(stream, tls, answer));
        }
    });
}

fn serve(stream: TcpStream, tls: Option<&TlsAcceptor>, answer: Answer) -> io::Result<()> {
    stream.set_nodelay(true)?;
    stream.set_nonblocking(true)?;
    let runtime = runtime::Builder::new_current_thread().enable_io().build()?;
    let handover = runtime.block_on(async {
        let mut stream = tokio::net::TcpStream::from_std(stream)?;
        let takeover = match tls {
            Some(tls) => exchange(&mut tls.accept(&mut stream).await?, answer).await,
            None => exchange(&mut stream, answer).await,
        };
        let with_stream = |takeover| stream.into_std().map(|stream| (takeover, stream));
        takeover.map(with_stream).transpose()
    })?;
    // It has four file descriptors, and the stand-in keeps thousands of connections.
    drop(runtime);
    let Some((takeover, stream)) = handover else {
        return Ok(());
    };
    stream.set_nonblocking(false)?;
    takeover(stream)
}

/// Answers one request. Returns the function that gets the connection next.
async fn exchange(stream: &mut dyn Transport, answer: Answer<'_>) -> Option<Takeover> {
    let takeover = Cell::new(None);
    let service = service_fn(|request| async {
        let request = Request::read(request).await.map_err(io::Error::other)?;
        let response = answer(&request);
        takeover.set(response.takeover);
        // After an error, hyper writes nothing and leaves the connection open.
        response
            .message
            .ok_or_else(|| io::Error::other("no response"))
    });
    let _ = http1::Builder::new()
        // A request takes effect even if its client has been killed since.
        .half_close(true)
        .serve_connection(TokioIo::new(stream), service)
        .await;
    takeover.take()
}
