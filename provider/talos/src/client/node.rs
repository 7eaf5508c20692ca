//! The client of a single node: connecting, timeouts and retries.

use std::{future::Future, sync::Arc, time::Duration};

use error_causes::root_cause;
use http::{HeaderValue, Uri};
use proto::{
    cosi::resource::state_client::StateClient,
    talos::machine::machine_service_client::MachineServiceClient,
};
use rustls::{ClientConfig, pki_types::ServerName};
use tokio::{
    sync::Mutex,
    time::{self, Instant, timeout_at},
};
use tokio_rustls::TlsConnector;
use tonic::{Request, Status};

use super::{
    Error, ErrorKind, Identity, IdentityError,
    address::split_port,
    connection::{Connection, Http, Pings, is_local},
};

/// The maximum size of a message, as in Talos' own client.
const MAX_MESSAGE_BYTES: usize = 32 << 20;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The default timeout of a call. Long enough for a busy node, and short enough to detect half-open
/// connections.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// The Talos API of one node. Connects with the first call, and reconnects when necessary. Clones
/// share the connection.
#[derive(Clone)]
pub struct Client {
    node: Arc<Node>,
    timeout: Duration,
}

struct Node {
    address: String,
    /// Address of the node to forward calls to, if `host` leads to another one.
    target: Option<HeaderValue>,
    host: String,
    port: u16,
    name: ServerName<'static>,
    tls: TlsConnector,
    pings: Pings,
    connection: Mutex<Option<Arc<Connection>>>,
}

/// Whether to retry a call immediately if its connection breaks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Retry {
    /// The call only reads, or repeating it is harmless.
    Yes,
    /// The call changes something, so callers must check the state first.
    No,
}

impl Client {
    /// Creates a client for `address`: an IP address or hostname, with `:PORT` if it is not
    /// [`super::API_PORT`]. The node's certificate must be valid for the address. Does not connect
    /// yet.
    ///
    /// For `HOST/NODE` or `HOST:PORT/NODE`, the control-plane node at `HOST` forwards all calls to
    /// the IP address `NODE`.
    pub fn new(address: &str, identity: &Identity) -> Result<Self, IdentityError> {
        Ok(Self::with_tls(address, identity.tls()?))
    }

    pub(super) fn with_tls(address: &str, tls: Arc<ClientConfig>) -> Self {
        let (endpoint, target) = address
            .split_once('/')
            .map_or((address, None), |(endpoint, node)| (endpoint, Some(node)));
        let (host, port) = split_port(endpoint);
        // An address that is not a valid header becomes one that no node has. Calls then fail,
        // instead of reaching the wrong node.
        let header = |node| {
            HeaderValue::from_str(node).unwrap_or_else(|_| HeaderValue::from_static("invalid"))
        };
        let name = ServerName::try_from(host.to_owned())
            // An invalid name matches no certificate, so the handshake fails with an error.
            .unwrap_or_else(|_| ServerName::IpAddress(std::net::Ipv4Addr::UNSPECIFIED.into()));
        Self {
            node: Arc::new(Node {
                address: address.to_owned(),
                target: target.map(header),
                host: host.to_owned(),
                port,
                name,
                tls: TlsConnector::from(tls),
                pings: Pings::Regular,
                connection: Mutex::new(None),
            }),
            timeout: CALL_TIMEOUT,
        }
    }

    /// Returns a client of the same node for calls during which the node is silent for minutes. It
    /// has a connection of its own, and does not notice if the node loses power.
    #[must_use]
    pub fn for_silent_calls(&self, timeout: Duration) -> Self {
        let Node {
            address,
            target,
            host,
            port,
            name,
            tls,
            ..
        } = &*self.node;
        let node = Node {
            address: address.clone(),
            target: target.clone(),
            host: host.clone(),
            port: *port,
            name: name.clone(),
            tls: tls.clone(),
            pings: Pings::Never,
            connection: Mutex::new(None),
        };
        Self {
            node: Arc::new(node),
            timeout,
        }
    }

    /// Returns a client of the same node with another timeout for each call.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Self {
            node: Arc::clone(&self.node),
            timeout,
        }
    }

    /// Makes the next call open a new connection. Calls that have begun keep theirs.
    pub(crate) async fn disconnect(&self) {
        *self.node.connection.lock().await = None;
    }

    /// Returns the address of the node.
    pub fn address(&self) -> &str {
        &self.node.address
    }

    pub(super) fn error(&self, call: &'static str, kind: ErrorKind) -> Error {
        Error {
            node: self.node.address.clone(),
            call,
            kind,
        }
    }

    pub(super) fn error_from_code(
        &self,
        call: &'static str,
        code: tonic::Code,
        message: String,
    ) -> Error {
        self.error(call, ErrorKind::from_code(code, message, self.timeout))
    }

    /// Calls a method of the machine service.
    pub(super) async fn machine<T, F>(
        &self,
        call: &'static str,
        retry: Retry,
        method: impl Fn(MachineServiceClient<Http>) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Status>>,
    {
        self.call(call, retry, |http, origin| {
            method(
                MachineServiceClient::with_origin(http, origin)
                    .max_decoding_message_size(MAX_MESSAGE_BYTES)
                    .max_encoding_message_size(MAX_MESSAGE_BYTES),
            )
        })
        .await
    }

    /// Calls a method of the COSI state service.
    pub(super) async fn state<T, F>(
        &self,
        call: &'static str,
        method: impl Fn(StateClient<Http>) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Status>>,
    {
        self.call(call, Retry::Yes, |http, origin| {
            method(
                StateClient::with_origin(http, origin).max_decoding_message_size(MAX_MESSAGE_BYTES),
            )
        })
        .await
    }

    /// Creates a request with the timeout, so that the node also stops working on it.
    pub(super) fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        request.set_timeout(self.timeout);
        request
    }

    pub(super) async fn call<T, F>(
        &self,
        call: &'static str,
        retry: Retry,
        method: impl Fn(Http, Uri) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let deadline = Instant::now() + self.timeout;
        loop {
            let (connection, reused) = self
                .connection(deadline)
                .await
                .map_err(|kind| self.error(call, kind))?;
            let result = timeout_at(
                deadline,
                method(
                    connection.http(self.node.target.clone()),
                    Uri::from_static("https://apid"),
                ),
            )
            .await;
            let kind = match result {
                Ok(Ok(response)) => {
                    connection.touch();
                    return Ok(response);
                }
                Ok(Err(status)) if is_local(&status) => connection
                    .rejection()
                    .unwrap_or_else(|| ErrorKind::Unreachable(root_cause(&status))),
                Ok(Err(status)) => {
                    connection.touch();
                    let kind = if self.node.target.is_some() && is_forwarding_error(&status) {
                        ErrorKind::Unreachable(status.message().to_owned())
                    } else {
                        ErrorKind::from_code(
                            status.code(),
                            status.message().to_owned(),
                            self.timeout,
                        )
                    };
                    return Err(self.error(call, kind));
                }
                // The node is slow or the connection is half-open. The next call uses a new
                // connection.
                Err(_) => ErrorKind::DeadlineExceeded(self.timeout),
            };
            self.discard(&connection).await;
            if !(reused && retry == Retry::Yes && matches!(kind, ErrorKind::Unreachable(_))) {
                return Err(self.error(call, kind));
            }
        }
    }

    /// Returns the current connection or a new one, and whether it was used before.
    async fn connection(&self, deadline: Instant) -> Result<(Arc<Connection>, bool), ErrorKind> {
        let late = |_| {
            ErrorKind::Unreachable(format!(
                "no connection within {} s",
                CONNECT_TIMEOUT.min(self.timeout).as_secs_f32()
            ))
        };
        // Keep the lock while connecting, so that parallel calls share the new connection.
        let mut current = timeout_at(deadline, self.node.connection.lock())
            .await
            .map_err(late)?;
        if let Some(connection) = current.as_ref().filter(|connection| connection.is_fresh()) {
            return Ok((Arc::clone(connection), true));
        }
        let node = &self.node;
        let open = Connection::open(
            &node.host,
            node.port,
            node.name.clone(),
            &node.tls,
            node.pings,
        );
        let opened = time::timeout(CONNECT_TIMEOUT.min(self.timeout), open)
            .await
            .map_err(late)??;
        let opened = Arc::new(opened);
        *current = Some(Arc::clone(&opened));
        Ok((opened, false))
    }

    /// Removes a failed connection, unless another call has already replaced it.
    async fn discard(&self, failed: &Arc<Connection>) {
        let mut current = self.node.connection.lock().await;
        if current
            .as_ref()
            .is_some_and(|connection| Arc::ptr_eq(connection, failed))
        {
            *current = None;
        }
    }
}

/// Returns whether the node that forwards a call could not connect to the other one.
fn is_forwarding_error(status: &Status) -> bool {
    let causes = ["connection error: ", "name resolver error: "];
    status.code() == tonic::Code::Unavailable
        && causes
            .iter()
            .any(|cause| status.message().starts_with(cause))
}
