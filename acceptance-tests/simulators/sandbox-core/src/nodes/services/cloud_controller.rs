//! The cloud controller manager on a control-plane node: initializes Node objects, and deletes
//! those whose instance is gone (`controllers/node` and `controllers/nodelifecycle` of
//! k8s.io/cloud-provider).

use std::sync::Arc;

use tokio::time::sleep;

use crate::instance_host::Platform;
use crate::kube_api::{CloudNode, KubeCluster};
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Node, State, provider_id};

/// Runs while its DaemonSet exists, the Kubernetes API responds, and the instance has credentials
/// for its cloud.
pub(super) async fn run(runtime: &Runtime, id: &str) {
    let state = &runtime.state;
    state
        .wait_for_node(id, |node| node.is_control_plane().then_some(()))
        .await;
    let connect = |state: &State| {
        let node = state.nodes.get(id).filter(|node| {
            node.instance.instance_profile.is_some()
                || node.instance.platform == Platform::DigitalOcean
        })?;
        Some(Arc::clone(
            &state.kubernetes[state.reachable_kubernetes(&node.cluster_key()?)?],
        ))
    };
    loop {
        let kubernetes: Arc<KubeCluster> = state.wait_for(connect).await;
        kubernetes.needs_cloud_controller().await;
        sleep(runtime.timing.register).await;
        let mut is_waiting = false;
        {
            let state = state.read();
            for object in connect(&state).map_or_default(|kubernetes| kubernetes.cloud_nodes()) {
                match state
                    .nodes
                    .values()
                    .find(|node| is_instance_of(node, &object))
                {
                    Some(node) if object.is_uninitialized => {
                        kubernetes.initialize_node(&object.name, &provider_id(node));
                    }
                    None if !object.is_ready => kubernetes.delete_node(&object.name),
                    _ => is_waiting = true,
                }
            }
        }
        // No change of a Node object tells that an instance is gone.
        if is_waiting {
            sleep(runtime.timing.retry).await;
        }
    }
}

/// Without a provider ID, the controller finds an instance only by its ID or its full private DNS
/// name (`getInstanceByNodeName` in `pkg/providers/v1/aws.go` of kubernetes/cloud-provider-aws).
fn is_instance_of(node: &Node, object: &CloudNode) -> bool {
    match &object.provider_id {
        Some(id) => *id == provider_id(node),
        None => {
            [&node.instance.instance_id, &node.instance.private_dns_name].contains(&&object.name)
        }
    }
}
