//! The boot of a node: loads its config, issues the certificate of its API, and starts its
//! services.

use std::io::Read;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use flate2::read::GzDecoder;
use serde_json::json;
use tokio::time::sleep;

use super::api;
use super::config::{Cas, MachineConfig};
use super::pki::{self, PkiError};
use super::runtime::Runtime;
use super::services::{etcd, kubelet};
use super::state::{Api, BootFailure, Node, Service, Stage};
use crate::ledger::Plane;

/// Maximum size of a config after decompression.
const CONFIG_LIMIT: u64 = 8 << 20;

/// Boots a node in the background.
pub(crate) fn power_on(runtime: &Arc<Runtime>, id: &str) {
    if let Some(boot) = runtime
        .state
        .update(|state| state.nodes.get_mut(id).map(Node::power_on))
    {
        runtime.spawn(id, run(Arc::clone(runtime), id.to_owned(), boot));
    }
}

async fn run(runtime: Arc<Runtime>, id: String, boot: u64) {
    sleep(runtime.timing.boot).await;
    if boot > 1 && !comes_back(&runtime, &id).await {
        return;
    }
    match load_config(&runtime, &id).await {
        Ok(Some(config)) => start(runtime, id, boot, config).await,
        Ok(None) => start_maintenance(&runtime, &id, boot),
        Err(message) => fail(&runtime, id, message),
    }
}

/// Records a reboot. A fault keeps the node from coming back.
async fn comes_back(runtime: &Runtime, id: &str) -> bool {
    let detail = runtime.state.update(|state| {
        let node = state.nodes.get_mut(id)?;
        Some(json!({ "talos": node.system.talos, "kexec": std::mem::take(&mut node.uses_kexec) }))
    });
    let ticket = runtime
        .ledger
        .begin(Plane::Node, id, "boot", detail.unwrap_or_default());
    let fault = ticket.fault().await;
    match &fault {
        None => ticket.ok(),
        Some(fault) => ticket.failed(fault.code()),
    }
    ticket.answer().await;
    fault.is_none()
}

/// Loads the config from the disk, or on the first boot from the user data. Returns `None` if there
/// is no config.
async fn load_config(runtime: &Runtime, id: &str) -> Result<Option<MachineConfig>, String> {
    let (user_data, talos) = {
        let state = runtime.state.read();
        let Some(node) = state.nodes.get(id) else {
            return Ok(None);
        };
        if node.disk.config.is_some() {
            return Ok(node.disk.config.clone());
        }
        (node.instance.user_data.clone(), node.system.talos.clone())
    };
    if user_data.as_bytes().is_empty() {
        return Ok(None);
    }
    let config = decompress(user_data.as_bytes())
        .map_err(|error| format!("cannot decompress the user data: {error}"))?;
    runtime.state.update(|state| {
        state
            .configs
            .push(String::from_utf8_lossy(&config).into_owned());
    });
    runtime
        .libraries
        .load(&talos, &config)
        .await
        .map(Some)
        .map_err(|error| error.to_string())
}

/// Decompresses user data if it is gzipped.
fn decompress(bytes: &[u8]) -> std::io::Result<Vec<u8>> {
    if !bytes.starts_with(&[0x1f, 0x8b]) {
        return Ok(bytes.to_vec());
    }
    let mut decompressed = Vec::new();
    GzDecoder::new(bytes)
        .take(CONFIG_LIMIT)
        .read_to_end(&mut decompressed)?;
    Ok(decompressed)
}

fn fail(runtime: &Runtime, instance_id: String, message: String) {
    tracing::warn!(instance = instance_id, "the node starts no API: {message}");
    runtime.state.update(|state| {
        state.record_boot_failure(BootFailure {
            instance_id,
            message,
        });
    });
}

/// Starts the API that accepts a config without a client certificate.
fn start_maintenance(runtime: &Arc<Runtime>, id: &str, boot: u64) {
    let (hostname, address) = {
        let state = runtime.state.read();
        let Some(node) = state.nodes.get(id) else {
            return;
        };
        (node.hostname(), node.address())
    };
    let addresses = [
        address,
        IpAddr::from(Ipv4Addr::LOCALHOST),
        IpAddr::from(Ipv6Addr::LOCALHOST),
    ];
    let (tls, fingerprint) = match pki::maintenance_tls(&hostname, &addresses) {
        Ok(tls) => tls,
        Err(error) => {
            return tracing::error!(instance = id, "the maintenance API does not start: {error}");
        }
    };
    runtime.state.update(|state| {
        if let Some(node) = state.in_boot(id, boot) {
            node.stage = Stage::Maintenance;
            node.fingerprint = fingerprint;
            start_base_services(node);
            node.api = Some(Api {
                tls,
                cas: Cas::default(),
                maintenance: true,
            });
        }
    });
    api::open(runtime, id, true);
}

fn start_base_services(node: &mut Node) {
    node.start_service("machined", "Service started as goroutine");
    node.start_service("containerd", "Process containerd started");
}

/// Starts everything that a config describes.
async fn start(runtime: Arc<Runtime>, id: String, boot: u64, config: MachineConfig) {
    let is_control_plane = config.is_control_plane();
    runtime.state.update(|state| {
        if let Some(node) = state.in_boot(&id, boot) {
            // Talos only writes a config that does not come from the disk.
            node.has_written_config |= node.disk.config.is_none();
            node.disk.config = Some(config.clone());
            node.config = Some(config.clone());
            node.put_into_effect(config.clone());
            node.config_version = 1;
            start_base_services(node);
            node.start_service("cri", "Process containerd started");
            node.start_service("udevd", "Process systemd-udevd started");
            node.set_service("apid", "Starting", "Starting service");
            node.set_service(
                "apid",
                "Waiting",
                "Waiting for service \"containerd\" to be \"up\", api certificates",
            );
            if is_control_plane {
                node.set_service("etcd", "Starting", "Starting service");
                node.set_service(
                    "etcd",
                    "Waiting",
                    "Waiting for service \"cri\" to be \"up\", time sync, network, etcd spec",
                );
                node.set_service("etcd", "Preparing", "Running pre state");
            }
            node.set_service("kubelet", "Starting", "Starting service");
            node.set_service(
                "kubelet",
                "Waiting",
                "Waiting for service \"cri\" to be \"up\", time sync, network",
            );
            node.set_service("kubelet", "Preparing", "Running pre state");
        }
    });
    let signer = runtime
        .state
        .wait_for(|state| api::signer(state, &config))
        .await;
    if !is_control_plane {
        sleep(runtime.timing.retry).await;
    }
    let api = match api::issue_certificate(&runtime, &id, &config, &signer) {
        Ok(api) => api,
        Err(error) => return fail(&runtime, id, certificate_error(&error)),
    };
    runtime.state.update(|state| {
        if let Some(node) = state.in_boot(&id, boot) {
            node.api = Some(api);
            node.start_service("apid", "Started task apid for container apid");
            if is_control_plane {
                node.start_service("trustd", "Started task trustd for container trustd");
            }
        }
    });
    api::open(&runtime, &id, false);
    runtime.spawn(&id, kubelet::run(Arc::clone(&runtime), id.clone(), boot));
    if is_control_plane {
        runtime.spawn(&id, etcd::run(Arc::clone(&runtime), id.clone(), boot));
    }
    runtime.spawn(&id, finish(Arc::clone(&runtime), id.clone(), boot));
}

fn certificate_error(error: &PkiError) -> String {
    format!("cannot issue the certificate of the Talos API: {error}")
}

/// Sets the stage `running` when all services are up. A control-plane node without a bootstrap
/// reaches it after a timeout.
async fn finish(runtime: Arc<Runtime>, id: String, boot: u64) {
    let all_up = runtime.state.wait_for_node(&id, |node| {
        node.services.iter().all(Service::is_up).then_some(())
    });
    let _ = tokio::time::timeout(runtime.timing.settle, all_up).await;
    runtime.state.update(|state| {
        if let Some(node) = state
            .in_boot(&id, boot)
            .filter(|node| node.stage == Stage::Booting)
        {
            node.stage = Stage::Running;
        }
    });
}
