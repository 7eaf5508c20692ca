//! The kubelet replaces static pods when their config changes, and restarts their containers when
//! they exit.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use crate::nodes::registry;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Node, State};

/// How long a container runs before its first exit, and how long a crashed one waits after the
/// reason is gone. Longer than clients wait between two checks, so that they see it.
const NOTICEABLE: Duration = Duration::from_secs(3);

/// How long a crashed container exists at least. A client needs two calls to read its log, also on
/// a busy machine.
const MIN_LIFETIME: Duration = Duration::from_millis(700);

/// Runs the static pods of a control-plane node.
pub(super) async fn run(runtime: &Arc<Runtime>, id: &str, boot: u64) {
    let state = &runtime.state;
    let timing = runtime.timing;
    let change = |change: &dyn Fn(&mut Node)| {
        state.update(|state| {
            if let Some(node) = state.in_boot(id, boot) {
                change(node);
            }
        });
    };
    let has_api = |state: &State| {
        let key = state.nodes.get(id).and_then(Node::cluster_key);
        key.is_some_and(|key| state.reachable_kubernetes(&key).is_some())
    };
    loop {
        let (crashes, changes) = {
            let state = state.read();
            let has_api = has_api(&state);
            let node = state.nodes.get(id);
            (
                node.is_some_and(Node::has_crashing_pods),
                node.is_some_and(|node| node.has_changing_pods(has_api)),
            )
        };
        tokio::select! {
            () = state.wait_for_node(id, |node| node.has_outdated_static_pods().then_some(())) => {
                sleep(timing.static_pod).await;
                let images = state.read().nodes.get(id).map_or_default(Node::new_static_pod_images);
                let mut missing = Vec::new();
                for image in images {
                    if !registry::pull(runtime, id, &image).await {
                        missing.push(image);
                    }
                }
                change(&|node| node.replace_static_pods(&missing));
            }
            () = sleep(if changes { NOTICEABLE } else { timing.crash.max(MIN_LIFETIME) }), if crashes => {
                let has_api = has_api(&state.read());
                change(&|node| node.restart_crashed_pods(has_api));
            }
        }
    }
}
