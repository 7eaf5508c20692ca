//! Keeps the Node objects up to date. A list before each reboot would take quadratic time.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::BoxStream;
use k8s_openapi::api::core::v1 as corev1;
use kube::api::{WatchEvent, WatchParams};
use tokio::time::timeout;

use super::{Error, KubernetesClient, Node};

/// After this time without an event, the watch counts as having read all that the server has sent.
const QUIET_TIME: Duration = Duration::from_millis(10);

/// All Node objects, and the stream of their changes.
pub struct NodeWatch {
    nodes: BTreeMap<String, Node>,
    events: BoxStream<'static, kube::Result<WatchEvent<corev1::Node>>>,
}

impl KubernetesClient {
    /// Lists the Node objects, and watches them from then on.
    pub async fn watch_nodes(&self) -> Result<NodeWatch, Error> {
        let (nodes, version) = self.versioned_nodes().await?;
        let api = self.api_of_all_namespaces::<corev1::Node>();
        let parameters = WatchParams::default();
        let events = self
            .request(
                || "watch nodes".to_owned(),
                api.watch(&parameters, &version),
            )
            .await?;
        Ok(NodeWatch {
            nodes,
            events: events.boxed(),
        })
    }
}

impl NodeWatch {
    /// Applies the changes so far. Returns `false` if the watch has ended, so that it needs a
    /// successor. It is safe to cancel.
    pub async fn catch_up(&mut self) -> bool {
        while let Ok(event) = timeout(QUIET_TIME, self.events.next()).await {
            match event {
                Some(Ok(WatchEvent::Added(node) | WatchEvent::Modified(node))) => {
                    let node = Node::from(node);
                    self.nodes.insert(node.name.clone(), node);
                }
                Some(Ok(WatchEvent::Deleted(node))) => {
                    self.nodes.remove(&Node::from(node).name);
                }
                Some(Ok(WatchEvent::Bookmark(_))) => {}
                Some(Ok(WatchEvent::Error(_)) | Err(_)) | None => return false,
            }
        }
        true
    }

    /// Returns the Node objects by name.
    pub fn nodes(&self) -> &BTreeMap<String, Node> {
        &self.nodes
    }
}
