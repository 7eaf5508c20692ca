//! Tells the admission policy `node-certificates` which names a join token can get a kubelet
//! certificate for (docs/architecture-decisions/security.md). Without the policy, the labels do
//! nothing.

use std::collections::BTreeMap;

use clouds::Machine;
use tf_provider::{Diagnostic, Diagnostics};

use crate::cluster::execute::run::{Context, ObservedNode, RESPONSE_TIMEOUT};
use crate::cluster::spec::join_token::{MAY_REJOIN_LABEL, RESERVED_NAME_PREFIX};

/// Runs a change after which a running node requests a new certificate with its join token.
/// Otherwise, it would get one only after Kubernetes has marked it as not ready.
pub(super) async fn while_rejoining(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    change: impl Future<Output = Result<(), Diagnostics>>,
) -> Result<(), Diagnostics> {
    let Some(object) = &node.facts.kubernetes else {
        return change.await;
    };
    let set_label = async |value| {
        let labels = BTreeMap::from([(MAY_REJOIN_LABEL.to_owned(), value)]);
        cx.within(RESPONSE_TIMEOUT)
            .set_labels(&object.name, &labels)
            .await
            .map_err(|error| cx.wait_error(error))
    };
    set_label(Some(String::new())).await?;
    change.await?;
    set_label(None).await
}

/// Keeps the name of a new control-plane node from the workers' token. Workers learn it from Talos'
/// discovery before its Node exists, and on AWS it looks like their own names.
///
/// A failure is only a warning, because the node may be needed to repair the control plane.
pub(super) async fn reserve(cx: &Context<'_>, new: &Machine) {
    // Only the cloud controller needs nodes to be named after their machines.
    if cx.run.spec.input.controller().is_none() {
        return;
    }
    let nodes = cx.observed.nodes();
    let control_plane = nodes.iter().filter(|node| node.is_control_plane());
    let is_gone = |id: &str| cx.observed.machines.iter().all(|machine| machine.id != id);
    for object in control_plane.filter_map(|node| node.facts.kubernetes.as_ref()) {
        let labels = object
            .labels
            .keys()
            .filter(|key| key.strip_prefix(RESERVED_NAME_PREFIX).is_some_and(is_gone))
            .map(|key| (key.clone(), None))
            .chain([(
                format!("{RESERVED_NAME_PREFIX}{}", new.id),
                Some(String::new()),
            )])
            .collect();
        let operation = cx.within(RESPONSE_TIMEOUT);
        if let Err(error) = operation.set_labels(&object.name, &labels).await {
            let summary = format!("Cannot reserve the name of node `{}`", new.name());
            cx.run
                .recorder
                .warn(Diagnostic::warning(summary).detail(format!(
                    "{error}\n\nIn `kubectl get csr`, check that only one join token has \
                     requested a certificate for it."
                )));
            return;
        }
    }
}
