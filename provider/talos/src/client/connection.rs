//! An HTTP/2 connection to a node, and why it ended.

use std::{
    error::Error as _,
    future::Future,
    io,
    pin::Pin,
    sync::{Arc, Mutex, OnceLock},
    task::{Context, Poll},
    time::{Duration, Instant},
};

use http::HeaderValue;
use hyper::{
    body::Incoming,
    client::conn::http2::{self, SendRequest},
};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use rustls::{AlertDescription, pki_types::ServerName};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpStream,
    sync::watch,
    task::JoinHandle,
    time::timeout,
};
use tokio_rustls::{TlsConnector, client::TlsStream};
use tonic::body::Body;

use super::ErrorKind;

/// Metadata with the node that a call is for (Talos documentation, "talosctl": endpoints and
/// nodes).
const TARGET: &str = "node";

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// How long a call can be silent before a ping. grpc-go closes the connection after the fourth ping
/// without data in between, so calls can be silent for up to 40 s.
const PING_INTERVAL: Duration = Duration::from_secs(10);
const PING_TIMEOUT: Duration = Duration::from_secs(5);

/// How long to wait for the errors of calls after their connection has ended.
const ERROR_TIMEOUT: Duration = Duration::from_millis(250);

/// Reconnect after being idle for this long, because the node may have rebooted.
const MAX_IDLE_TIME: Duration = Duration::from_secs(30);

/// Whether to check a silent connection with pings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pings {
    /// Every [`PING_INTERVAL`].
    Regular,
    /// Never, for calls that are silent for longer than grpc-go allows.
    Never,
}

/// A connection. Dropping it closes it.
pub(super) struct Connection {
    sender: SendRequest<Body>,
    driver: JoinHandle<()>,
    /// Closes when the driver ends.
    driver_ended: watch::Receiver<()>,
    /// Why the connection ended, if either side rejected the other's certificate.
    rejection: Arc<OnceLock<ErrorKind>>,
    last_used: Mutex<Instant>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

impl Connection {
    /// Connects to a node. Callers must set a timeout.
    pub(super) async fn open(
        host: &str,
        port: u16,
        name: ServerName<'static>,
        tls: &TlsConnector,
        pings: Pings,
    ) -> Result<Self, ErrorKind> {
        let unreachable = |error: io::Error| ErrorKind::Unreachable(error.to_string());
        let tcp = TcpStream::connect((host, port))
            .await
            .map_err(unreachable)?;
        tcp.set_nodelay(true).map_err(unreachable)?;
        let stream = tls
            .connect(name, tcp)
            .await
            .map_err(|error| certificate_error(&error).unwrap_or_else(|| unreachable(error)))?;
        let rejection = Arc::new(OnceLock::new());
        let stream = RejectionRecorder {
            stream,
            rejection: Arc::clone(&rejection),
        };
        let (sender, connection) = http2::Builder::new(TokioExecutor::new())
            .timer(TokioTimer::new())
            .keep_alive_interval((pings == Pings::Regular).then_some(PING_INTERVAL))
            .keep_alive_timeout(PING_TIMEOUT)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(|error| {
                rejection
                    .get()
                    .cloned()
                    .unwrap_or_else(|| ErrorKind::Unreachable(error.to_string()))
            })?;
        let (alive, driver_ended) = watch::channel(());
        let driver = tokio::spawn(async move {
            // The error is ignored here, because the calls on the connection return it.
            let _ = connection.await;
            drop(alive);
        });
        Ok(Self {
            sender,
            driver,
            driver_ended,
            rejection,
            last_used: Mutex::new(Instant::now()),
        })
    }

    /// Returns whether new calls can use the connection.
    pub(super) fn is_fresh(&self) -> bool {
        let last_used = *self
            .last_used
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        !self.sender.is_closed()
            && self.rejection.get().is_none()
            && last_used.elapsed() < MAX_IDLE_TIME
    }

    /// Records that the node responded.
    pub(super) fn touch(&self) {
        *self
            .last_used
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner) = Instant::now();
    }

    /// Returns the error if the connection ended because either side rejected the other's
    /// certificate.
    pub(super) fn rejection(&self) -> Option<ErrorKind> {
        self.rejection.get().cloned()
    }

    /// Returns the transport for one call. The node forwards the call to `target`, if there is one.
    pub(super) fn http(self: &Arc<Self>, target: Option<HeaderValue>) -> Http {
        Http {
            sender: self.sender.clone(),
            driver_ended: self.driver_ended.clone(),
            target,
        }
    }
}

/// The transport of tonic clients.
#[derive(Clone)]
pub(super) struct Http {
    sender: SendRequest<Body>,
    driver_ended: watch::Receiver<()>,
    target: Option<HeaderValue>,
}

impl tower::Service<http::Request<Body>> for Http {
    type Response = http::Response<Incoming>;
    type Error = BoxError;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Self::Error>> + Send>>;

    /// Always ready, because tonic would report an error from here as a response of the node.
    /// `call` reports it instead.
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        if let Some(target) = self.target.clone() {
            request.headers_mut().insert(TARGET, target);
        }
        let response = self.sender.send_request(request);
        let mut driver_ended = self.driver_ended.clone();
        Box::pin(async move {
            tokio::pin!(response);
            tokio::select! {
                biased;
                result = &mut response => Ok(result?),
                // hyper never completes a call that starts at the moment when the driver ends.
                _ = driver_ended.changed() => match timeout(ERROR_TIMEOUT, response).await {
                    Ok(result) => Ok(result?),
                    Err(_) => Err(io::Error::from(io::ErrorKind::ConnectionAborted).into()),
                },
            }
        })
    }
}

/// Records that a node rejects the client certificate. In TLS 1.3, it does that only after the
/// handshake, and HTTP/2 keeps only the text of the error.
struct RejectionRecorder {
    stream: TlsStream<TcpStream>,
    rejection: Arc<OnceLock<ErrorKind>>,
}

impl RejectionRecorder {
    fn record(&self, error: &io::Error) {
        if let Some(kind) = certificate_error(error) {
            // Keep the first one, which is the cause.
            let _ = self.rejection.set(kind);
        }
    }

    /// Reads the alert after a failed write. When a node rejects the certificate, writes fail with
    /// `broken pipe` before the alert has been read.
    fn fail_write<T>(
        &mut self,
        failure: io::Error,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<T>> {
        loop {
            let mut space = [0; 1024];
            let mut buffer = ReadBuf::new(&mut space);
            match Pin::new(&mut self.stream).poll_read(context, &mut buffer) {
                Poll::Ready(Ok(())) if !buffer.filled().is_empty() => {}
                Poll::Ready(Ok(())) => return Poll::Ready(Err(failure)),
                Poll::Ready(Err(error)) => {
                    self.record(&error);
                    return Poll::Ready(Err(failure));
                }
                // The connection is closing: wait for the rest.
                Poll::Pending => return Poll::Pending,
            }
        }
    }
}

impl AsyncRead for RejectionRecorder {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        if let Poll::Ready(Err(error)) = &polled {
            self.record(error);
        }
        polled
    }
}

impl AsyncWrite for RejectionRecorder {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match Pin::new(&mut self.stream).poll_write(context, bytes) {
            Poll::Ready(Err(failure)) => self.fail_write(failure, context),
            polled => polled,
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match Pin::new(&mut self.stream).poll_flush(context) {
            Poll::Ready(Err(failure)) => self.fail_write(failure, context),
            polled => polled,
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// Returns the error if either side has rejected the other's certificate.
fn certificate_error(error: &io::Error) -> Option<ErrorKind> {
    let tls = error
        .get_ref()
        .and_then(|inner| inner.downcast_ref::<rustls::Error>())?;
    match tls {
        rustls::Error::AlertReceived(AlertDescription::CertificateExpired) => {
            Some(ErrorKind::CertificateExpired)
        }
        rustls::Error::AlertReceived(
            alert @ (AlertDescription::BadCertificate
            | AlertDescription::UnsupportedCertificate
            | AlertDescription::CertificateRevoked
            | AlertDescription::CertificateUnknown
            | AlertDescription::CertificateRequired
            | AlertDescription::UnknownCA),
        ) => Some(ErrorKind::CertificateRejected(format!("{alert:?}"))),
        rustls::Error::InvalidCertificate(reason) => Some(ErrorKind::Untrusted(reason.to_string())),
        _ => None,
    }
}

/// Returns whether a status was created by the client and not by the node.
pub(super) fn is_local(status: &tonic::Status) -> bool {
    status.source().is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_outside_its_validity_points_to_the_clock() {
        let alert = rustls::Error::AlertReceived(AlertDescription::CertificateExpired);
        let message = certificate_error(&io::Error::other(alert))
            .unwrap()
            .to_string();
        assert!(message.contains("clock") && !message.contains("another cluster"));
    }

    #[test]
    fn only_alerts_about_certificates_are_rejections() {
        let kind =
            |alert| certificate_error(&io::Error::other(rustls::Error::AlertReceived(alert)));
        assert_eq!(
            kind(AlertDescription::UnknownCA),
            Some(ErrorKind::CertificateRejected("UnknownCA".to_owned()))
        );
        for alert in [
            AlertDescription::InternalError,
            AlertDescription::HandshakeFailure,
            AlertDescription::ProtocolVersion,
        ] {
            assert_eq!(kind(alert), None);
        }
    }
}
