//! Upgrades Kubernetes in place, with the steps of `talosctl upgrade-k8s` (`pkg/cluster/kubernetes` of Talos).
//!
//! 1. Check the versions of all nodes, and pull the images on all of them. Nothing is changed before that.
//! 2. Upgrade the API servers one node at a time, then the controller managers, then the schedulers.
//! 3. Update Talos' own manifests, such as kube-proxy. Inline manifests stay as they are.
//! 4. Upgrade the kubelets one node at a time. Nodes neither drain nor reboot, and their pods keep running.
//!
//! Each step changes only the settings of one component in the machine config that the node runs. What else the plan changes
//! follows in `rolling_update`. Steps that are done are skipped, so an interrupted upgrade resumes. Step 3 comes before step 4,
//! because nodes with an old kubelet show the next apply that the upgrade is not complete.

mod checks;
mod images;
mod node;

use clouds::Machine;
use talos::config::Component;
use talos::lifecycle::{self, NodeReadiness, Operation};
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Diagnostics};

use self::node::UpgradedNode;
use super::cluster_context::{ClusterContext, lifecycle_error, short_wait_error};
use super::create::check_kubernetes;
use super::model::ClusterModel;

/// Since this minor version, Talos keeps an inventory of the Kubernetes objects that it installs.
pub(super) const INVENTORY_SINCE: u16 = 13;

/// Returns whether to upgrade Kubernetes before Talos: the new Talos supports no older Kubernetes than the planned one. The state
/// does not show whether a node still runs an older one, because an interrupted upgrade can leave old kubelets.
pub(super) fn precedes_talos(plan: &ClusterModel) -> bool {
    let talos = plan.talos_version.as_str().and_then(|text| TalosVersion::parse(text).ok());
    let kubernetes = plan.kubernetes_version.as_str().and_then(|text| KubernetesVersion::parse(text).ok());
    matches!((talos, kubernetes), (Some(talos), Some(kubernetes)) if talos.kubernetes_minors().0 == kubernetes.minor())
}

/// Upgrades all nodes to the planned version. Does nothing if they run it. Stops at the first node that is not healthy with it.
pub(super) async fn upgrade_kubernetes(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    existing: &[Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let operation = &cluster_context.operation(deadline)?;
    let Some(nodes) = node::read_outdated(cluster_context, operation, existing).await? else { return Ok(()) };
    let upgrade = Upgrade { cluster_context, operation, version: cluster_context.configs.kubernetes_version().clone() };
    check_kubernetes(cluster_context.cloud(), plan).await?;
    checks::check(operation, &nodes, &upgrade.version).await?;
    images::pull(operation, &nodes, &upgrade.version).await?;
    upgrade.run(nodes).await
}

struct Upgrade<'a> {
    cluster_context: &'a ClusterContext<'a>,
    operation: &'a Operation<'a>,
    version: KubernetesVersion,
}

impl Upgrade<'_> {
    async fn run(&self, mut nodes: Vec<UpgradedNode>) -> Result<(), Diagnostics> {
        for component in [Component::ApiServer, Component::ControllerManager, Component::Scheduler] {
            for node in nodes.iter_mut().filter(|node| node.is_control_plane) {
                self.upgrade_static_pod(node, component).await?;
            }
            if component == Component::ApiServer {
                let version = self.version.to_string();
                self.cluster_context.recorder.update(|model, _| model.kubernetes_version = version.into());
            }
        }
        for node in nodes.iter_mut().filter(|node| node.is_control_plane) {
            self.apply(node, Component::Proxy).await?;
        }
        if let Some(node) = nodes.iter().find(|node| node.is_control_plane) {
            let kube_proxy = node.planned.component_image(Component::Proxy).filter(|_| node.planned.installs_kube_proxy());
            let in_inventory = node.talos_version.minor() >= INVENTORY_SINCE;
            let sync = self.operation.sync_manifests(&node.address, kube_proxy, in_inventory);
            sync.await
                .map_err(|error| short_wait_error(error, "Check the pods of kube-proxy in the namespace `kube-system`."))?;
        }
        for node in &mut nodes {
            self.upgrade_kubelet(node).await?;
        }
        Ok(())
    }

    /// Upgrades a component of the control plane on one node. Also waits if it was already upgraded, because an interrupted apply
    /// may have left it starting.
    async fn upgrade_static_pod(&self, node: &mut UpgradedNode, component: Component) -> Result<(), Diagnostics> {
        self.apply(node, component).await?;
        let image = node.planned.component_image(component).unwrap_or_default();
        let wait = self.operation.wait_for_component(&node.address, component, image);
        wait.await.map_err(|error| self.unhealthy(node, component, &error))
    }

    async fn upgrade_kubelet(&self, node: &mut UpgradedNode) -> Result<(), Diagnostics> {
        let failed = |node: &UpgradedNode, error: &lifecycle::Error| self.unhealthy(node, Component::Kubelet, error);
        let readiness = NodeReadiness::with_cni(node.becomes_ready);
        let version = format!("v{}", self.version);
        if self.apply(node, Component::Kubelet).await? {
            self.operation.wait_for_kubelet(&node.address).await.map_err(|error| failed(node, &error))?;
        }
        let reported = self.operation.wait_for_kubelet_version(&node.kubernetes_name, &version, readiness);
        reported.await.map_err(|error| failed(node, &error))?;
        if node.is_control_plane {
            self.operation.wait_for_static_pods(&node.address).await.map_err(|error| failed(node, &error))?;
        }
        if node.running.is_equivalent(&node.planned, &node.talos_version) {
            self.cluster_context.record_config(&node.name, &node.planned);
        }
        Ok(())
    }

    /// Applies the planned settings of a component, without a reboot. Returns whether they differ from the existing ones.
    async fn apply(&self, node: &mut UpgradedNode, component: Component) -> Result<bool, Diagnostics> {
        let config = node.running.with_component(component, &node.planned);
        if config.is_equivalent(&node.running, &node.talos_version) {
            return Ok(false);
        }
        let before = node.running.component_version(component).map(|version| version.to_string()).unwrap_or_default();
        tracing::info!(node = node.name, component = component.name(), from = before, to = %self.version, "upgrading Kubernetes");
        self.cluster_context.forget_config(&node.name);
        self.operation.replace_config(&node.address, config.to_yaml()).await.map_err(lifecycle_error)?;
        node.running = config;
        Ok(true)
    }

    fn unhealthy(&self, node: &UpgradedNode, component: Component, error: &lifecycle::Error) -> Diagnostics {
        let (name, component) = (&node.name, component.name());
        Diagnostic::error(format!("Node `{name}` is not healthy with {component} {}", self.version))
            .detail(format!(
                "{error}\n\nThe upgrade stopped. {component} was not upgraded on the nodes after `{name}`. Correct the cause, such as a change \
                 in `config_patches`, and apply again. The apply resumes at this node."
            ))
            .into()
    }
}
