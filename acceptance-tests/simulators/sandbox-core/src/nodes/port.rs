//! TCP ports of nodes.

use std::future::Future;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;

use super::runtime::Runtime;
use super::state::Node;

/// How long to retry while another process uses the port.
const BIND_TIMEOUT: Duration = Duration::from_secs(10);
/// How long connections to a node without power hang, unless the instance is terminated.
const HANG: Duration = Duration::from_mins(10);

/// Serves a port on all addresses of a node until `is_open` returns false or the node loses power.
pub(crate) fn open<F>(
    runtime: &Arc<Runtime>,
    id: &str,
    port: u16,
    is_open: impl Fn(&Node) -> bool + Clone + Send + Sync + 'static,
    serve: impl Fn(TcpStream) -> F + Clone + Send + Sync + 'static,
) where
    F: Future<Output = ()> + Send + 'static,
{
    let (addresses, boot) = {
        let state = runtime.state.read();
        let Some(node) = state.nodes.get(id) else {
            return;
        };
        (node.addresses().collect::<Vec<_>>(), node.boot)
    };
    for address in addresses {
        let address = (runtime.listen_address(address), port);
        let is_open = is_open.clone();
        let serve = serve.clone();
        let id = id.to_owned();
        let runtime = Arc::clone(runtime);
        Arc::clone(&runtime).spawn(&id.clone(), async move {
            // A powered-off node is not closed: its connections hang.
            let closed = runtime.state.wait_for_node(&id, |node| {
                (node.boot == boot && !node.powered_off && !is_open(node)).then_some(())
            });
            let close = CancellationToken::new();
            let _close_guard = close.clone().drop_guard();
            tokio::select! {
                () = closed => {}
                () = listen(&runtime, &id, address, &close, serve) => {}
            }
        });
    }
}

async fn bind(address: (Ipv4Addr, u16)) -> std::io::Result<TcpListener> {
    let started = tokio::time::Instant::now();
    loop {
        match TcpListener::bind(address).await {
            Err(error)
                if error.kind() == std::io::ErrorKind::AddrInUse
                    && started.elapsed() < BIND_TIMEOUT =>
            {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            result => return result,
        }
    }
}

async fn listen<F>(
    runtime: &Runtime,
    id: &str,
    address: (Ipv4Addr, u16),
    close: &CancellationToken,
    serve: impl Fn(TcpStream) -> F + Clone + Send + Sync + 'static,
) where
    F: Future<Output = ()> + Send + 'static,
{
    let listener = match bind(address).await {
        Ok(listener) => listener,
        Err(error) => {
            return tracing::error!(
                instance = id,
                "cannot listen on {}:{}: {error}",
                address.0,
                address.1
            );
        }
    };
    loop {
        match listener.accept().await {
            Ok((stream, client)) if is_dropped(runtime, id, client.ip(), address.1) => {
                runtime.spawn_until_terminated(id, async move {
                    tokio::time::sleep(HANG).await;
                    drop(stream);
                });
            }
            Ok((stream, _)) => {
                let _ = stream.set_nodelay(true);
                let powered_off = runtime.powered_off(id);
                let connection = serve_until_power_off(serve(stream), powered_off.clone());
                let close = close.clone();
                runtime.spawn_until_terminated(id, async move {
                    let port_closed = async {
                        close.cancelled().await;
                        if powered_off.is_cancelled() {
                            std::future::pending::<()>().await;
                        }
                    };
                    tokio::select! {
                        () = port_closed => {}
                        () = connection => {}
                    }
                });
            }
            Err(error) => {
                tracing::warn!(instance = id, "cannot accept a connection: {error}");
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        }
    }
}

/// Whether a new connection gets no answer: the client has no route, or the firewall drops it.
///
/// Calls that another node forwards are not affected, because apid keeps its connections.
fn is_dropped(runtime: &Runtime, id: &str, client: IpAddr, port: u16) -> bool {
    let state = runtime.state.read();
    let config = state
        .nodes
        .get(id)
        .and_then(|node| node.effective_config.as_ref());
    (client == Ipv4Addr::LOCALHOST && state.isolated)
        || config.is_some_and(|config| !config.admits(client, port))
}

/// Serves a connection. When the node loses power, the connection is neither served nor closed.
async fn serve_until_power_off(
    connection: impl Future<Output = ()>,
    powered_off: CancellationToken,
) {
    tokio::pin!(connection);
    tokio::select! {
        biased;
        () = powered_off.cancelled() => tokio::time::sleep(HANG).await,
        () = &mut connection => {}
    }
}
