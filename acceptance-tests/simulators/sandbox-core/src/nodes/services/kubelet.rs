//! The kubelet: registers the node, and makes it ready once the cluster has a CNI plugin.

use std::sync::Arc;

use tokio::time::sleep;

use super::registration::with_kubernetes;
use super::{cloud_controller, cni, crash_loop, ingress, registration};
use crate::nodes::config::MachineConfig;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Health, Node, State};
use crate::nodes::{registry, versions};

/// Runs the kubelet during one boot.
pub(crate) async fn run(runtime: Arc<Runtime>, id: String, boot: u64) {
    let settings = runtime.state.read().nodes.get(&id).and_then(settings);
    start(&runtime, &id, boot).await;
    let is_worker = runtime
        .state
        .read()
        .nodes
        .get(&id)
        .is_some_and(|node| !node.is_control_plane());
    if is_worker {
        ingress::open(&runtime, &id);
    }
    tokio::join!(
        restart_on_changes(&runtime, &id, boot, settings),
        register(&runtime, &id),
        cni::crash(&runtime, &id),
        stop_deleted_pods(&runtime, &id),
        cloud_controller::run(&runtime, &id)
    );
}

async fn start(runtime: &Runtime, id: &str, boot: u64) {
    let state = &runtime.state;
    let timing = runtime.timing;
    pull_image(runtime, id, boot).await;
    let error = |state: &State| state.nodes.get(id)?.config.as_ref()?.kubelet_error();
    let current_error = || error(&state.read());
    while let Some(log) = current_error() {
        crash_loop::run(runtime, id, boot, "kubelet", &log, |state| {
            error(state).as_ref() != Some(&log)
        })
        .await;
    }
    check_talos(runtime, id);
    wait_for_api_servers(runtime, id, boot).await;
    sleep(timing.kubelet).await;
    state.update(|state| {
        if let Some(node) = state.in_boot(id, boot) {
            node.kubelet_version = node
                .config
                .as_ref()
                .map_or_default(MachineConfig::kubelet_version);
            node.set_service("kubelet", "Preparing", "Creating service runner");
            node.set_service(
                "kubelet",
                "Running",
                "Started task kubelet for container kubelet",
            );
        }
    });
    sleep(timing.health).await;
    state.update(|state| {
        if let Some(node) = state.in_boot(id, boot) {
            node.set_health("kubelet", Health::Healthy);
        }
    });
}

/// What the kubelet starts with: the settings in the machine config, the name of the node, and the
/// version of the CAs.
type Settings = (serde_json::Value, String, u64);

fn settings(node: &Node) -> Option<Settings> {
    let config = node.config.as_ref()?;
    Some((
        config.kubelet_settings(),
        node.node_name(),
        config.kubernetes_cas().version(),
    ))
}

/// Restarts the kubelet when its settings change (`KubeletServiceController` in
/// `internal/app/machined/pkg/controllers/k8s` of Talos). `current` are the settings before it
/// started.
async fn restart_on_changes(runtime: &Runtime, id: &str, boot: u64, mut current: Option<Settings>) {
    let state = &runtime.state;
    loop {
        current = state
            .wait_for_node(id, |node| {
                settings(node).filter(|new| Some(new) != current.as_ref())
            })
            .await
            .into();
        state.update(|state| {
            if let Some(node) = state.in_boot(id, boot) {
                node.set_service(
                    "kubelet",
                    "Stopping",
                    "Sending SIGTERM to task kubelet (container kubelet)",
                );
                node.set_service("kubelet", "Finished", "Service finished successfully");
                node.set_health("kubelet", Health::Unknown);
                node.set_service("kubelet", "Preparing", "Running pre state");
            }
        });
        start(runtime, id, boot).await;
        // Reports the new version.
        registration::update(runtime, id);
    }
}

/// Records a violation if the node's Talos does not support the kubelet, or does not have its
/// credential providers, without which it exits.
fn check_talos(runtime: &Runtime, id: &str) {
    runtime.state.update(|state| {
        let Some(node) = state.nodes.get(id) else {
            return;
        };
        let kubelet = node
            .config
            .as_ref()
            .map_or_default(MachineConfig::kubelet_version);
        let providers = node
            .config
            .as_ref()
            .map_or_default(MachineConfig::credential_providers);
        if let Some(missing) = providers
            .iter()
            .find(|name| !node.system.extensions.contains(name))
        {
            state.violations.push(format!(
                "the kubelet of `{id}` needs the credential provider `{missing}`"
            ));
        } else if !versions::supports_kubernetes(&node.system.talos, &kubelet) {
            let text = format!(
                "Talos {} on `{id}` does not support Kubernetes {kubelet}",
                node.system.talos
            );
            state.violations.push(text);
        }
    });
}

/// Waits until no API server is older than the kubelet, by minor version. Kubernetes does not
/// support that (its version skew policy), so it is a violation.
async fn wait_for_api_servers(runtime: &Runtime, id: &str, boot: u64) {
    let state = &runtime.state;
    let older_api_server = |state: &State| {
        let config = state.nodes.get(id)?.config.as_ref()?;
        let oldest = state.oldest_api_server(config.cluster_key())?;
        (oldest < versions::minor(&config.kubelet_version())).then_some(oldest)
    };
    let Some(oldest) = older_api_server(&state.read()) else {
        return;
    };
    state.update(|state| {
        state.violations.push(format!(
            "the kubelet of `{id}` is newer than an API server of version 1.{oldest}"
        ));
        if let Some(node) = state.in_boot(id, boot) {
            node.set_service(
                "kubelet",
                "Running",
                "Started task kubelet for container kubelet",
            );
            node.set_health(
                "kubelet",
                Health::Unhealthy("the API server does not know a resource".to_owned()),
            );
        }
    });
    state
        .wait_for(|state| older_api_server(state).is_none().then_some(()))
        .await;
}

/// Registers the node, and makes it ready once the cluster has a CNI plugin.
async fn register(runtime: &Arc<Runtime>, id: &str) {
    let state = &runtime.state;
    let timing = runtime.timing;
    let cluster_key = state
        .read()
        .nodes
        .get(id)
        .and_then(Node::cluster_key)
        .unwrap_or_default();
    let may_join = |state: &State| {
        let token = state.nodes.get(id)?.config.as_ref()?.join_token();
        state
            .control_plane(&cluster_key)
            .filter_map(|node| node.config.as_ref())
            .any(|config| config.accepts_join_token(&token))
            .then_some(())
    };
    loop {
        state
            .wait_for(|state| may_join(state).and(state.reachable_kubernetes(&cluster_key)))
            .await;
        sleep(timing.register).await;
        if state.update(|state| registration::register(state, id)) {
            break;
        }
    }
    loop {
        let installs_cni = |node: &Node| {
            node.config
                .as_ref()
                .is_some_and(MachineConfig::installs_cni)
        };
        state
            .wait_for(|state| {
                state
                    .cluster_nodes(&cluster_key)
                    .any(installs_cni)
                    .then_some(())
            })
            .await;
        cni::pull_image(runtime, id).await;
        sleep(timing.ready).await;
        let is_ready = state.update(|state| {
            let network = state
                .control_plane(&cluster_key)
                .filter_map(|node| node.config.as_ref())
                .find_map(MachineConfig::pod_network);
            let mut has_block = false;
            with_kubernetes(state, id, |cluster, node| {
                // The CNI plugin does not start until the node has a CIDR block for its pods.
                has_block = network
                    .is_none_or(|(pods, mask)| cluster.allocate_pod_cidr(&node.name, pods, mask));
                if has_block {
                    cluster.set_ready(
                        &node.name,
                        true,
                        "KubeletReady",
                        "kubelet is posting ready status",
                    );
                    cluster.set_cordon_of_talos(&node.name, false);
                }
            });
            has_block
        });
        if is_ready {
            break;
        }
        sleep(timing.retry).await;
    }
    // Talos watches the Node object, and publishes parts of it.
    loop {
        let (kubernetes, name) = state.wait_for(|state| state.kubernetes_of(id)).await;
        let published = kubernetes.published_fields(&name);
        state.update(|_| ());
        kubernetes.published_fields_changed(&name, &published).await;
    }
}

/// Stops the containers of deleted pods, and then confirms that, so that the pods disappear from
/// the API.
async fn stop_deleted_pods(runtime: &Runtime, id: &str) {
    loop {
        let (kubernetes, name) = runtime
            .state
            .wait_for(|state| state.kubernetes_of(id))
            .await;
        kubernetes.pod_terminates(&name).await;
        sleep(runtime.timing.stop_pod).await;
        kubernetes.finish_terminating_pods(&name);
    }
}

/// Pulls the kubelet's image. If the image does not exist, the service fails until a client starts
/// it again or the config changes (`Pull` in `internal/pkg/containers/image` of Talos v1.13.9).
async fn pull_image(runtime: &Runtime, id: &str, boot: u64) {
    let state = &runtime.state;
    let image = |state: &State| {
        state
            .nodes
            .get(id)
            .and_then(|node| Some(node.config.as_ref()?.kubelet_image()))
            .unwrap_or_default()
    };
    let lacks_image = |state: &State| {
        let image = image(state);
        registry::is_lost(runtime, state, registry::KUBELET)
            || !(image.is_empty() || registry::exists(&image))
    };
    let first_image = image(&state.read());
    registry::wait_for_dns(runtime, id, boot, &first_image).await;
    while lacks_image(&state.read()) {
        sleep(runtime.timing.image_pull).await;
        state.update(|state| {
            if let Some(node) = state.in_boot(id, boot) {
                let image = node
                    .config
                    .as_ref()
                    .map_or_default(MachineConfig::kubelet_image);
                let error = format!(
                    "failed to pull image {image:?}: failed to resolve reference {image:?}: \
                     {image}: not found"
                );
                node.set_service(
                    "kubelet",
                    "Failed",
                    format!("Failed to run pre stage: {error}"),
                );
            }
        });
        let is_started = |state: &State| {
            state
                .nodes
                .get(id)?
                .service("kubelet")
                .map(|kubelet| kubelet.state != "Failed")
        };
        state
            .wait_for(|state| (is_started(state)? || !lacks_image(state)).then_some(()))
            .await;
    }
    let image = image(&state.read());
    registry::pull(runtime, id, &image).await;
}
