//! Simulated nodes in containers that run `talos-node`.
//!
//! The container provides the node's address, ports, volumes and environment. Over a Unix socket,
//! it reports its boot and forwards connections to the node, which listens on a loopback address.

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sandbox_core::instance_host::{Instance, InstanceHost, Platform, UserData};
use sandbox_core::nodes::NodeHost;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader, copy_bidirectional};
use tokio::net::{TcpStream, UnixListener, UnixStream};
use tokio_util::sync::{CancellationToken, DropGuard};

/// Maximum length of a line, which can contain a machine config.
const LINE_LIMIT: u64 = 1 << 20;
/// Default address of the first node.
pub const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 250, 0, 1);

/// Addresses of a node.
#[derive(Clone, Copy)]
struct Addresses {
    /// Address of the container.
    address: Ipv4Addr,
    /// Loopback address of the simulated node.
    loopback: Ipv4Addr,
}

/// Runs nodes for containers until it is dropped.
pub struct ContainerNodes {
    server: Arc<Server>,
    _stop: DropGuard,
}

impl ContainerNodes {
    /// Listens on `socket`, which must be in the folder that containers mount as `/talos-world`.
    /// `nodes.sock` serves all containers, and `A.B.sock` those with addresses in `A.B.0.0/16`. The
    /// nodes listen on loopback addresses from `first` on.
    ///
    /// # Errors
    ///
    /// If the socket cannot be created.
    pub fn start(socket: &Path, first: Ipv4Addr, nodes: NodeHost) -> io::Result<Self> {
        if socket.exists() {
            std::fs::remove_file(socket)?;
        }
        let listener = UnixListener::bind(socket)?;
        let server = Arc::new(Server {
            nodes,
            first,
            addresses: Mutex::default(),
        });
        let stop = CancellationToken::new();
        tokio::spawn(serve(listener, Arc::clone(&server), stop.clone()));
        Ok(Self {
            server,
            _stop: stop.drop_guard(),
        })
    }

    /// Returns the instance ID of the container with this address.
    pub fn node_at(&self, address: Ipv4Addr) -> Option<String> {
        let addresses = self
            .server
            .addresses
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        addresses
            .iter()
            .find(|(_, node)| node.address == address)
            .map(|(id, _)| id.clone())
    }
}

async fn serve(listener: UnixListener, server: Arc<Server>, stop: CancellationToken) {
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        let stream = match accepted {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!("cannot accept a connection from a container: {error}");
                continue;
            }
        };
        let server = Arc::clone(&server);
        let stop = stop.clone();
        tokio::spawn(async move {
            tokio::select! {
                () = stop.cancelled() => {}
                result = server.handle(stream) => {
                    if let Err(error) = result {
                        tracing::debug!("the connection of a container ended: {error}");
                    }
                }
            }
        });
    }
}

struct Server {
    nodes: NodeHost,
    first: Ipv4Addr,
    addresses: Mutex<BTreeMap<String, Addresses>>,
}

impl Server {
    async fn handle(&self, stream: UnixStream) -> io::Result<()> {
        let mut stream = BufReader::new(stream);
        let mut line = String::new();
        (&mut stream).take(LINE_LIMIT).read_line(&mut line).await?;
        let fields: Vec<&str> = line.trim_end_matches('\n').split(' ').collect();
        match fields.as_slice() {
            ["boot", id, address, host, version, user_data] => {
                let address = address.parse().map_err(io::Error::other)?;
                let user_data = STANDARD.decode(user_data).map_err(io::Error::other)?;
                self.boot(id, address, host, version, user_data).await;
                // The connection stays open until the container ends.
                let ended = stream.read_u8().await;
                self.nodes.stopped(id);
                tracing::info!(node = id, host, "container ended");
                ended.map(drop)
            }
            ["connect", id, port] => {
                let port: u16 = port.parse().map_err(io::Error::other)?;
                let node = self
                    .addresses
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .get(*id)
                    .copied();
                let node = node.ok_or_else(|| io::Error::other("the node has not booted"))?;
                let mut node = TcpStream::connect((node.loopback, port)).await?;
                node.set_nodelay(true)?;
                copy_bidirectional(&mut stream, &mut node).await.map(drop)
            }
            _ => Err(io::Error::other("invalid request")),
        }
    }

    async fn boot(
        &self,
        id: &str,
        address: Ipv4Addr,
        host: &str,
        version: &str,
        user_data: Vec<u8>,
    ) {
        let (known, old, loopback) = {
            let mut addresses = self
                .addresses
                .lock()
                .unwrap_or_else(PoisonError::into_inner);
            let known = addresses.contains_key(id);
            // The address was reused, so the old container was removed.
            let old = addresses
                .iter()
                .find(|(other, node)| node.address == address && other.as_str() != id);
            let old = old.map(|(other, _)| other.clone());
            if let Some(old) = &old {
                addresses.remove(old);
            }
            let next = addresses
                .values()
                .map(|node| u32::from(node.loopback) + 1)
                .max()
                .unwrap_or(u32::from(self.first));
            let loopback = addresses
                .get(id)
                .map_or(Ipv4Addr::from(next), |node| node.loopback);
            addresses.insert(id.to_owned(), Addresses { address, loopback });
            (known, old, loopback)
        };
        if let Some(old) = old {
            self.nodes.terminated(&old).await;
        }
        self.nodes.listen_at(address, loopback);
        tracing::info!(node = id, host, %address, %loopback, known, "container started");
        if known {
            // A new image on the same volumes upgrades Talos.
            self.nodes.install(id, version);
            // A container that somebody removed gets a new one with its volumes, but another
            // address.
            self.nodes.set_private_ip(id, address);
            return self.nodes.restarted(id, None);
        }
        self.nodes.started(Instance {
            platform: Platform::Aws,
            instance_id: id.to_owned(),
            private_ip: address,
            public_ip: None,
            private_dns_name: host.to_owned(),
            user_data: UserData::new(user_data),
            image_id: "talos".to_owned(),
            image_name: format!("talos:{version}"),
            talos_version: Some(version.to_owned()).filter(|version| !version.is_empty()),
            schematic: None,
            region: "local".to_owned(),
            zone: "local".to_owned(),
            instance_type: String::new(),
            spot: false,
            metadata_hop_limit: 1,
            instance_profile: None,
            tags: BTreeMap::new(),
        });
    }
}
