//! The Kubernetes objects of a new etcd cluster: none, or those of an uploaded snapshot.

use std::sync::Arc;

use serde_json::json;

use super::node_controller::mark_unreachable;
use crate::kube_api::KubeCluster;
use crate::ledger::{Ledger, Plane};
use crate::nodes::config::MachineConfig;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Snapshot, State};

/// Records that etcd reads the snapshot, which takes minutes if it is large. Tests can delay it.
pub(super) async fn read_snapshot(ledger: &Ledger, id: &str) {
    let ticket = ledger.begin(Plane::Node, id, "restore", json!({}));
    ticket.fault().await;
    ticket.ok();
}

/// Returns the objects with which a node bootstraps etcd. If it cannot read the snapshot, etcd
/// fails and the result is `None`.
pub(super) fn objects(
    state: &mut State,
    id: &str,
    boot: u64,
    config: &MachineConfig,
    ledger: &Ledger,
) -> Option<Arc<KubeCluster>> {
    let node = state.in_boot(id, boot)?;
    let Some(recovery) = node.recovery.take() else {
        return Some(KubeCluster::new(ledger.clone()));
    };
    // etcd deletes the file when it has read it.
    let uploaded = node.disk.snapshot.take().unwrap_or_default();
    let snapshot = match Snapshot::decode(&uploaded, recovery.skip_hash_check) {
        Ok(snapshot) => snapshot,
        Err(error) => {
            let message =
                format!("Failed to run pre stage: error recovering from the snapshot: {error}");
            node.set_service("etcd", "Failed", message.as_str());
            // Clients cannot check a snapshot without a hash.
            if !recovery.skip_hash_check {
                state.violations.push(format!("{id}: {message}"));
            }
            return None;
        }
    };
    if snapshot.cluster_key != config.cluster_key() {
        state.violations.push(format!(
            "instance `{id}` restored the etcd of a cluster with other secrets"
        ));
    } else if snapshot.encryption != config.etcd_encryption() {
        state.violations.push(format!(
            "instance `{id}` cannot decrypt the Kubernetes secrets in the restored etcd"
        ));
    }
    Some(KubeCluster::restore(ledger.clone(), &snapshot.objects))
}

/// Marks the Node objects without a node as not ready after a while. Those of a restored etcd can
/// be of nodes that no longer exist.
pub(super) fn mark_lost_nodes(runtime: &Arc<Runtime>, id: &str) {
    let (cluster_key, names) = {
        let state = runtime.state.read();
        let Some(node) = state.nodes.get(id) else {
            return;
        };
        let Some(data) = node.disk.etcd else { return };
        (
            node.cluster_key().unwrap_or_default(),
            state.kubernetes[data.cluster].node_names(),
        )
    };
    for name in names {
        tokio::spawn(mark_unreachable(
            Arc::clone(runtime),
            cluster_key.clone(),
            name,
        ));
    }
}
