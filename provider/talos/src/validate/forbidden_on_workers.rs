//! Labels and taints that Talos accepts, but Kubernetes forbids on workers.

use crate::config::MachineConfig;

use super::{Violation, entries, worker_label};

/// Returns the labels and taints in the config of a worker that Kubernetes forbids. Control-plane
/// nodes can have them.
///
/// Talos sets all of them in one request with the permissions of the kubelet. If the
/// NodeRestriction admission plugin refuses one of them, the node gets none.
pub fn forbidden_on_workers(config: &MachineConfig) -> Vec<Violation> {
    let documents = config.documents();
    let separate = documents.get("KubeNodeConfig");
    let mut violations = Vec::new();
    let places = [
        ("machine.nodeLabels", documents.machine(&["nodeLabels"])),
        (
            "KubeNodeConfig: labels",
            separate.and_then(|document| document.at(&["labels"])),
        ),
    ];
    for (path, labels) in places {
        let refused = entries(labels).filter_map(|(key, _)| worker_label(key).err());
        violations.extend(refused.map(|message| Violation {
            path: path.to_owned(),
            message,
        }));
    }
    let places = [
        ("machine.nodeTaints", documents.machine(&["nodeTaints"])),
        (
            "KubeNodeConfig: taints",
            separate.and_then(|document| document.at(&["taints"])),
        ),
    ];
    for (path, taints) in places {
        if entries(taints).next().is_some() {
            let message = "a patch cannot set taints on workers. Set them in `taints` of the \
                           `worker_pool` block."
                .to_owned();
            violations.push(Violation {
                path: path.to_owned(),
                message,
            });
        }
    }
    violations
}
