//! Container images: which exist in registries, and how a node pulls them.

use std::fmt::Write as _;

use tokio::time::sleep;

use super::runtime::Runtime;
use super::state::State;

/// The only image of the kubelet that exists.
pub(super) const KUBELET: &str = "ghcr.io/siderolabs/kubelet:";

/// The image of etcd.
pub(super) const ETCD: &str = "registry.k8s.io/etcd:3.7.1";

/// Kubernetes has no more patch releases of a minor version than this.
const MAX_PATCH: u32 = 20;

/// Whether a registry has an image.
pub(crate) fn exists(image: &str) -> bool {
    if image.contains("nonsense") || image.contains("missing") {
        return false;
    }
    if image.contains("/kubelet:") && !image.starts_with(KUBELET) {
        return false;
    }
    let is_kubernetes = image.starts_with(KUBELET) || image.starts_with("registry.k8s.io/kube-");
    let patch = || {
        image
            .split('@')
            .next()?
            .rsplit_once('.')?
            .1
            .parse::<u32>()
            .ok()
    };
    !is_kubernetes || patch().is_none_or(|patch| patch <= MAX_PATCH)
}

/// Whether a test has removed an image that a node needs. If so, that fault has happened.
pub(super) fn is_lost(runtime: &Runtime, state: &State, image: &str) -> bool {
    state
        .missing_images
        .iter()
        .find(|(prefix, _)| image.starts_with(**prefix))
        .inspect(|(_, fault)| runtime.ledger.record_fault(**fault))
        .is_some()
}

/// Waits until a node can resolve the registry of a service's image, unless it has the image.
/// Meanwhile, the service stays in the state `Preparing`, and only the log of `machined` says why
/// (`PullWithRetriesAndTimeout` in `internal/pkg/containers/image` of Talos v1.14). Unlike Talos,
/// it does not give up after 20 minutes.
pub(super) async fn wait_for_dns(runtime: &Runtime, id: &str, boot: u64, image: &str) {
    let state = &runtime.state;
    let Some(fault) = state.read().dns_outage else {
        return;
    };
    let (host, path) = image.split_once('/').unwrap_or_default();
    let path = path.replace(':', "/manifests/");
    let has_failed = state.update(|state| {
        let node = state.in_boot(id, boot);
        let node = node.filter(|node| !node.disk.images.contains(image))?;
        let machined = node.services.iter_mut().find(|it| it.id == "machined")?;
        writeln!(
            machined.log,
            "[talos] retrying error: failed to pull image {image:?}: failed to resolve reference \
             {image:?}: failed to do request: Head \"https://{host}/v2/{path}\": dial tcp: lookup \
             {host} on [::1]:53: read udp [::1]:39036->[::1]:53: read: connection refused"
        )
        .ok()
    });
    if has_failed.is_some() {
        runtime.ledger.record_fault(fault);
        let has_dns = |state: &State| state.dns_outage.is_none().then_some(());
        state.wait_for(has_dns).await;
    }
}

/// Pulls an image unless the node has it. Returns whether the image exists. Talos and Kubernetes
/// look for a missing one for a while.
pub(crate) async fn pull(runtime: &Runtime, id: &str, image: &str) -> bool {
    let has_image = runtime
        .state
        .read()
        .nodes
        .get(id)
        .is_some_and(|node| node.disk.images.contains(image));
    if has_image {
        return true;
    }
    if is_lost(runtime, &runtime.state.read(), image) || !exists(image) {
        sleep(runtime.timing.image_pull).await;
        return false;
    }
    sleep(runtime.timing.pull).await;
    runtime.state.update(|state| {
        if let Some(node) = state.nodes.get_mut(id) {
            node.disk.images.insert(image.to_owned());
        }
    });
    true
}

#[cfg(test)]
mod tests {
    use super::exists;

    #[test]
    fn only_released_versions_exist() {
        assert!(exists("ghcr.io/siderolabs/kubelet:v1.35.4"));
        assert!(exists("registry.k8s.io/kube-apiserver:v1.36.0"));
        assert!(!exists("registry.k8s.io/kube-apiserver:v1.36.99"));
        assert!(!exists("example.org/kubelet:v1.35.4"));
        assert!(exists("example.org/other"));
    }
}
