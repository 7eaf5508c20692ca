//! The pod of the CNI plugin. It only exists on nodes on which a test lets it fail.

use serde_json::{Value as Json, json};

use crate::nodes::registry;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::State;

const IMAGE: &str = "ghcr.io/siderolabs/flannel:0.28.9";

/// Waits until registries have the image of the CNI plugin. Meanwhile, only the status of its pod
/// says why the node is not ready.
pub(super) async fn pull_image(runtime: &Runtime, id: &str) {
    let message = format!("failed to pull image {IMAGE:?}: not found");
    let status =
        json!({ "state": { "waiting": { "reason": "ErrImagePull", "message": message } } });
    let is_missing = |state: &State| registry::is_lost(runtime, state, IMAGE);
    fail_while(runtime, id, status, is_missing).await;
}

/// Lets the plugin crash after it has written its config file, so that the node still becomes
/// ready. Cilium does so on a kernel without WireGuard.
pub(super) async fn crash(runtime: &Runtime, id: &str) {
    let Some((log, fault)) = runtime.state.read().cni_crash else {
        return;
    };
    runtime.ledger.record_fault(fault);
    let status = json!({
        "restartCount": 2,
        "state": { "waiting": { "reason": "CrashLoopBackOff" } },
        "lastState": { "terminated": { "exitCode": 255, "reason": "Error", "message": log } },
    });
    fail_while(runtime, id, status, |state| state.cni_crash.is_some()).await;
}

async fn fail_while(runtime: &Runtime, id: &str, mut status: Json, fails: impl Fn(&State) -> bool) {
    let state = &runtime.state;
    if !fails(&state.read()) {
        return;
    }
    status["name"] = json!("kube-flannel");
    status["image"] = json!(IMAGE);
    let (kubernetes, name) = state.wait_for(|state| state.kubernetes_of(id)).await;
    kubernetes.report_cni_pod(&name, Some(status));
    state.wait_for(|state| (!fails(state)).then_some(())).await;
    kubernetes.report_cni_pod(&name, None);
}
