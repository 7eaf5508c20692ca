//! Machines that no cloud has created, and the virtual IP that their control plane shares.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use tokio::net::{TcpListener, TcpStream};

use super::NodeHost;
use super::runtime::Runtime;
use super::state::{Hardware, Node, State};
use crate::instance_host::{Instance, Platform, UserData};

const API_PORT: u16 = 6443;

/// A machine that somebody has just switched on.
#[derive(Clone, Debug)]
pub struct Machine {
    /// Its instance ID in [`NodeHost`], and its hostname.
    pub name: String,
    /// Its address.
    pub address: Ipv4Addr,
    /// Its UUID and disks. If none has Talos, it boots from an ISO.
    pub hardware: Hardware,
    /// The version of Talos that it boots.
    pub talos: String,
    /// The schematic of that image. `None` if it is not from an Image Factory.
    pub schematic: Option<String>,
    /// The config in its platform's user data, which it gets again after a reset. Without one, it
    /// waits in maintenance mode.
    pub config: Option<String>,
}

impl NodeHost {
    /// Boots a machine.
    pub fn add_machine(&self, machine: Machine) {
        let instance = Instance {
            platform: Platform::Metal,
            private_dns_name: machine.name.clone(),
            instance_id: machine.name,
            private_ip: machine.address,
            public_ip: None,
            user_data: UserData::new(machine.config.unwrap_or_default().into_bytes()),
            image_id: String::new(),
            image_name: String::new(),
            talos_version: Some(machine.talos),
            schematic: machine.schematic,
            region: String::new(),
            zone: String::new(),
            instance_type: String::new(),
            spot: false,
            metadata_hop_limit: 0,
            instance_profile: None,
            tags: BTreeMap::new(),
        };
        self.start(instance, Some(machine.hardware));
    }

    /// Returns what was erased on machines since the previous call, sorted: `NAME: DISK` for an
    /// installation or a volume, and `NAME: LABELS` for a reset.
    pub fn take_erasures(&self) -> Vec<String> {
        let mut erasures = self.runtime().state.update(|state| {
            let mut erasures = std::mem::take(&mut state.erasures);
            let names: Vec<String> = state.nodes.keys().cloned().collect();
            for name in names {
                let node = state.nodes.get_mut(&name).into_iter();
                let disks = node.flat_map(|it| it.disk.partitions.erased.drain(..));
                erasures.extend(disks.map(|disk| format!("{name}: {disk}")));
            }
            erasures
        });
        erasures.sort();
        erasures
    }

    /// Waits until a machine is in maintenance mode. Returns the fingerprint on its console.
    pub async fn wait_for_maintenance_mode(&self, name: &str) -> String {
        let state = &self.runtime().state;
        let console = state.wait_for_node(name, |node| {
            let waits = node.stage == super::state::Stage::Maintenance && node.api.is_some();
            waits.then(|| (node.fingerprint.clone(), node.instance.private_ip))
        });
        let (fingerprint, address) = console.await;
        while TcpStream::connect((address, 50_000)).await.is_err() {
            tokio::task::yield_now().await;
        }
        fingerprint
    }

    /// Wipes a machine's system volumes and boots it, as its boot menu can.
    pub fn reset_at_console(&self, name: &str) {
        self.while_off(name, |node| {
            node.disk.config = None;
            node.disk.etcd = None;
        });
    }

    /// Wipes only a machine's config, and boots it.
    pub fn wipe_state(&self, name: &str) {
        self.while_off(name, |node| node.disk.config = None);
    }

    /// Boots a machine with a mainboard that has another UUID.
    pub fn replace_mainboard(&self, name: &str, uuid: &str) {
        self.while_off(name, |node| {
            if let Some(hardware) = &mut node.hardware {
                uuid.clone_into(&mut hardware.uuid);
            }
        });
    }

    /// Returns whether a machine has no power, and does not reboot.
    pub fn is_off(&self, name: &str) -> bool {
        let state = self.runtime().state.read();
        state
            .nodes
            .get(name)
            .is_some_and(|node| node.powered_off && !node.rebooting)
    }

    fn while_off(&self, name: &str, change: impl FnOnce(&mut Node)) {
        self.power_off(name);
        self.runtime()
            .state
            .update(|state| state.nodes.get_mut(name).map(change));
        self.power_on(name);
    }

    /// Makes an address lead to the API server of the node that has it as its virtual IP.
    pub async fn route_virtual_ip(&self, address: Ipv4Addr) -> std::io::Result<()> {
        let listener = TcpListener::bind((address, API_PORT)).await?;
        let runtime = self.runtime();
        let id = address.to_string();
        runtime.add(&id);
        runtime.spawn_until_terminated(&id, route(Arc::clone(runtime), listener, id.clone()));
        Ok(())
    }
}

/// The nodes elect the holder in etcd, so nobody has the address before the bootstrap or without a
/// quorum (`operator/vip.go` of Talos).
fn holder(state: &State, address: &str) -> Option<Ipv4Addr> {
    let mut candidates = state.nodes.iter().filter(|(id, node)| {
        node.api_server
            && node
                .effective_config
                .as_ref()
                .is_some_and(|it| it.shares_address(address))
            && state
                .local_etcd(id)
                .is_some_and(|etcd| state.has_quorum(etcd.cluster))
    });
    candidates.next().map(|(_, node)| node.instance.private_ip)
}

async fn route(runtime: Arc<Runtime>, listener: TcpListener, address: String) {
    while let Ok((mut client, _)) = listener.accept().await {
        let Some(holder) = holder(&runtime.state.read(), &address) else {
            continue;
        };
        runtime.spawn_until_terminated(&address, async move {
            if let Ok(mut server) = TcpStream::connect((holder, API_PORT)).await {
                let _ = (client.set_nodelay(true), server.set_nodelay(true));
                let _ = tokio::io::copy_bidirectional(&mut client, &mut server).await;
            }
        });
    }
}
