//! kube-apiserver on a control-plane node: runs while etcd has a quorum, and restarts when its
//! static pod changes.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::kube_api::{self, ServingIdentity};
use crate::nodes::config::MachineConfig;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Node, Service, State};

/// Interval between attempts to bind the port, which the previous server may still use.
const BIND_INTERVAL: Duration = Duration::from_millis(10);

/// Runs kube-apiserver on top of an etcd cluster.
pub(super) async fn run(runtime: &Arc<Runtime>, id: &str, boot: u64, cluster: usize) {
    let state = &runtime.state;
    let set_running = |running| {
        state.update(|state| {
            if let Some(node) = state.in_boot(id, boot) {
                node.api_server = running;
            }
        });
    };
    let current_identity = |state: &State| {
        state
            .nodes
            .get(id)
            .and_then(|node| identity(node, node.config.as_ref()?))
    };
    sleep(runtime.timing.api_server).await;
    loop {
        let version = state
            .wait_for(|state| {
                let node = state.nodes.get(id)?;
                let kubelet_is_up = node.service("kubelet").is_some_and(Service::is_up);
                node.api_server_pod()
                    .filter(|_| kubelet_is_up && state.has_quorum(cluster))
            })
            .await;
        let (identity, addresses, kubernetes, manifests) = {
            let state = state.read();
            let Some(identity) = current_identity(&state) else {
                return tracing::warn!(
                    instance = id,
                    "kube-apiserver does not start: the config contains no Kubernetes CA key"
                );
            };
            let addresses: Vec<_> = state
                .nodes
                .get(id)
                .into_iter()
                .flat_map(Node::addresses)
                .collect();
            let config = state.nodes.get(id).and_then(|node| node.config.as_ref());
            let manifests = config.map_or_default(MachineConfig::manifests).to_vec();
            (
                identity,
                addresses,
                Arc::clone(&state.kubernetes[cluster]),
                manifests,
            )
        };
        let addresses: Vec<_> = addresses
            .into_iter()
            .map(|address| runtime.listen_address(address))
            .collect();
        let stop = CancellationToken::new();
        let _stop_guard = stop.clone().drop_guard();
        while let Err(error) = kube_api::serve(
            Arc::clone(&kubernetes),
            &addresses,
            identity.clone(),
            stop.clone(),
        )
        .await
        {
            if error.kind() != std::io::ErrorKind::AddrInUse {
                return tracing::warn!(instance = id, "kube-apiserver does not start: {error}");
            }
            sleep(BIND_INTERVAL).await;
        }
        set_running(true);
        for manifest in &manifests {
            kubernetes.create_missing(&manifest.objects);
        }
        // Also restarts when the names in its certificate change.
        state
            .wait_for(|state| {
                let renamed =
                    current_identity(state).is_some_and(|current| current.names != identity.names);
                let replaced = state.nodes.get(id)?.api_server_pod() != Some(version);
                (renamed || replaced || !state.has_quorum(cluster)).then_some(())
            })
            .await;
        set_running(false);
    }
}

/// Returns the CA and the names for the certificate, or `None` if the config contains no CA key.
fn identity(node: &Node, config: &MachineConfig) -> Option<ServingIdentity> {
    let pod_config = node.api_server_config.as_ref()?;
    let authority = pod_config.kubernetes_authority()?;
    let accepted_cas = pod_config.kubernetes_cas().accepted.clone();
    let mut names = config.api_server_sans();
    names.push(config.endpoint_host());
    names.push(node.hostname());
    names.extend(node.addresses().map(|address| address.to_string()));
    names.extend(service_address(&config.service_subnet()));
    names.extend(
        [
            "127.0.0.1",
            "localhost",
            "kubernetes",
            "kubernetes.default",
            "kubernetes.default.svc",
            "kubernetes.default.svc.cluster.local",
        ]
        .map(str::to_owned),
    );
    names.retain(|name| !name.is_empty());
    names.sort();
    names.dedup();
    let version = node
        .static_pods
        .get("kube-apiserver")
        .map_or_default(|pod| pod.version.clone());
    Some(ServingIdentity {
        ca_certificate_pem: authority.certificate,
        ca_key_pem: authority.key?,
        accepted_cas,
        names,
        version,
    })
}

/// Returns the address of the service `kubernetes`: the first one of the subnet.
fn service_address(subnet: &str) -> Option<String> {
    let network: ipnet::IpNet = subnet.parse().ok()?;
    network.hosts().next().map(|address| address.to_string())
}
