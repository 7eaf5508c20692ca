//! TCP load balancing and health checks.
//!
//! [`Routes`] selects the target of each connection.

pub mod health;
mod idle;
pub mod ports;

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio_util::sync::CancellationToken;

/// Timeout for connections to targets.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a connection without a route stays open.
const DROP_TIMEOUT: Duration = Duration::from_mins(1);

/// Target of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// Forwards to this target.
    To(SocketAddrV4),
    /// Drops all packets, for example if a security group rejects the client.
    Lost,
    /// Closes the connection, because there is no target.
    Refused,
}

/// Selects the targets of a listener.
pub trait Routes: Send + Sync + 'static {
    /// Selects the target for a new connection to this port.
    fn choose(&self, client: SocketAddr, port: u16) -> Route;

    /// Returns when an idle connection ends. The default is that of AWS (Network Load Balancer user
    /// guide, "Connection idle timeout").
    fn idle_timeout(&self) -> Duration {
        Duration::from_secs(350)
    }
}

/// A listening port. Dropping it closes the port and all connections.
pub struct Listener {
    stop: CancellationToken,
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl Listener {
    /// Opens a port. Logs a warning if that fails, for example because ports below 1024 require
    /// more permissions.
    pub async fn open(address: Ipv4Addr, port: u16, routes: Arc<dyn Routes>) -> Self {
        let stop = CancellationToken::new();
        match TcpListener::bind((address, port)).await {
            Ok(listener) => {
                tokio::spawn(accept(listener, address, port, routes, stop.clone()));
            }
            Err(error) => {
                tracing::warn!("load balancer {address} cannot listen on port {port}: {error}");
            }
        }
        Self { stop }
    }
}

async fn accept(
    listener: TcpListener,
    address: Ipv4Addr,
    port: u16,
    routes: Arc<dyn Routes>,
    stop: CancellationToken,
) {
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, client)) => {
                let route = routes.choose(client, port);
                let idle_timeout = routes.idle_timeout();
                let stop = stop.clone();
                tokio::spawn(async move {
                    tokio::select! {
                        () = stop.cancelled() => {}
                        () = forward(stream, address, route, idle_timeout) => {}
                    }
                });
            }
            Err(error) => {
                tracing::warn!("a load balancer cannot accept a connection: {error}");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

/// Forwards a connection to its target, which sees the load balancer's address.
async fn forward(client: TcpStream, address: Ipv4Addr, route: Route, idle_timeout: Duration) {
    match route {
        Route::To(target) => {
            let connecting = tokio::time::timeout(CONNECT_TIMEOUT, connect(address, target)).await;
            if let Ok(Ok(server)) = connecting {
                let _ = client.set_nodelay(true);
                let _ = server.set_nodelay(true);
                idle::copy(client, server, idle_timeout).await;
            }
        }
        Route::Lost => tokio::time::sleep(DROP_TIMEOUT).await,
        Route::Refused => {}
    }
}

/// Whether the target accepts a connection from this address in time.
pub async fn accepts_connections(from: Ipv4Addr, target: SocketAddrV4, limit: Duration) -> bool {
    let connecting = tokio::time::timeout(limit, connect(from, target));
    matches!(connecting.await, Ok(Ok(_)))
}

async fn connect(from: Ipv4Addr, target: SocketAddrV4) -> std::io::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    // Talos' ports are in the ephemeral range. Without this, a closed connection from such a port
    // keeps the next sandbox with this address from listening there.
    socket.set_reuseaddr(true)?;
    socket.bind(SocketAddr::from((from, 0)))?;
    socket.connect(SocketAddr::V4(target)).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    struct Fixed(Route);

    impl Routes for Fixed {
        fn choose(&self, _client: SocketAddr, _port: u16) -> Route {
            self.0
        }
    }

    async fn echo() -> SocketAddrV4 {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
            .await
            .expect("bind");
        let SocketAddr::V4(address) = listener.local_addr().expect("address") else {
            panic!("IPv4")
        };
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut byte = [0; 1];
                let _ = stream.read_exact(&mut byte).await;
                let _ = stream.write_all(&byte).await;
            }
        });
        address
    }

    async fn free_port(address: Ipv4Addr) -> u16 {
        TcpListener::bind((address, 0))
            .await
            .expect("bind")
            .local_addr()
            .expect("address")
            .port()
    }

    #[tokio::test]
    async fn forwards_connections_to_the_selected_target() {
        let target = echo().await;
        let address = Ipv4Addr::new(127, 199, 0, 1);
        let port = free_port(address).await;
        let _listener = Listener::open(address, port, Arc::new(Fixed(Route::To(target)))).await;
        let mut stream = TcpStream::connect((address, port)).await.expect("connect");
        stream.write_all(b"x").await.expect("write");
        let mut byte = [0; 1];
        stream.read_exact(&mut byte).await.expect("read");
        assert_eq!(&byte, b"x");
    }

    #[tokio::test]
    async fn closes_connections_without_a_target() {
        let address = Ipv4Addr::new(127, 199, 0, 2);
        let port = free_port(address).await;
        let _listener = Listener::open(address, port, Arc::new(Fixed(Route::Refused))).await;
        let mut stream = TcpStream::connect((address, port)).await.expect("connect");
        let mut byte = [0; 1];
        assert_eq!(stream.read(&mut byte).await.unwrap_or(0), 0);
    }

    #[tokio::test]
    async fn health_checks_detect_listening_targets() {
        let limit = Duration::from_secs(1);
        let target = echo().await;
        let closed = SocketAddrV4::new(Ipv4Addr::LOCALHOST, free_port(Ipv4Addr::LOCALHOST).await);
        assert!(accepts_connections(Ipv4Addr::new(127, 199, 0, 3), target, limit).await);
        assert!(!accepts_connections(Ipv4Addr::new(127, 199, 0, 3), closed, limit).await);
    }
}
