//! The engine's gRPC port. It reads no message: a call gets the result of an empty batch of checks
//! at the pod's HTTP port, so that tokens and behaviors apply to both protocols.

use std::error::Error;
use std::future::poll_fn;
use std::{io, thread};

use bytes::Bytes;
use h2::RecvStream;
use h2::server::SendResponse;
use http::{HeaderMap, HeaderValue, Request, Response};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const EMPTY_MESSAGE: &[u8] = &[0; 5];
const OK: u16 = 0;
const RESOURCE_EXHAUSTED: u16 = 8;
const INTERNAL: u16 = 13;
const UNAVAILABLE: u16 = 14;
const UNAUTHENTICATED: u16 = 16;

/// Serves in the background.
pub(crate) fn start(address: &str, http_port: u16) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_io()
        .build()?;
    let listener = runtime.block_on(TcpListener::bind(address))?;
    thread::spawn(move || {
        runtime.block_on(async {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, http_port));
            }
        });
    });
    Ok(())
}

async fn serve(stream: TcpStream, http_port: u16) -> Result<()> {
    stream.set_nodelay(true)?;
    let mut connection = h2::server::handshake(stream).await?;
    while let Some((request, client)) = connection.accept().await.transpose()? {
        tokio::spawn(answer(request, client, http_port));
    }
    Ok(())
}

async fn answer(
    request: Request<RecvStream>,
    mut client: SendResponse<Bytes>,
    http_port: u16,
) -> Result<()> {
    let status = tokio::select! {
        status = status_of(request.headers().get("authorization"), http_port) => status?,
        _ = poll_fn(|context| client.poll_reset(context)) => return Ok(()),
    };
    let head = Response::builder().header("content-type", "application/grpc");
    if status != OK {
        client.send_response(head.header("grpc-status", status).body(())?, true)?;
        return Ok(());
    }
    let mut stream = client.send_response(head.body(())?, false)?;
    if request.uri().path().ends_with("/Watch") {
        poll_fn(|context| stream.poll_reset(context)).await?;
        return Ok(());
    }
    stream.send_data(Bytes::from_static(EMPTY_MESSAGE), false)?;
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", OK.into());
    Ok(stream.send_trailers(trailers)?)
}

async fn status_of(token: Option<&HeaderValue>, http_port: u16) -> Result<u16> {
    let token = token.map_or(Ok(""), HeaderValue::to_str)?;
    let request = format!("POST /access/v1/evaluations HTTP/1.1\r\nauthorization: {token}\r\n\r\n");
    let mut pod = TcpStream::connect(("127.0.0.1", http_port)).await?;
    pod.write_all(request.as_bytes()).await?;
    let mut response = String::new();
    pod.read_to_string(&mut response).await?;
    Ok(match response.split(' ').nth(1) {
        Some("200") => OK,
        Some("401") => UNAUTHENTICATED,
        Some("429") => RESOURCE_EXHAUSTED,
        Some("503") => UNAVAILABLE,
        _ => INTERNAL,
    })
}
