//! Runs cloud instances as Talos nodes.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use test_support::versions::PREVIOUS_TALOS;

use super::runtime::Runtime;
use super::services::node_controller::mark_unreachable;
use super::state::Hardware;
use super::state::{Availability, BootFailure, Health, Node, Stage, System};
use super::timing::Timing;
use super::{api, boot, installer, registry, service_accounts};
use crate::image_factory::schematics::Schematics;
use crate::instance_host::{Instance, InstanceHost, UserData};
use crate::kube_api::KubeCluster;
use crate::ledger::Ledger;

/// Runs every instance as a Talos node. Clones share the nodes, which stop when the last clone is
/// dropped.
#[derive(Clone)]
pub struct NodeHost {
    owner: Arc<Owner>,
}

/// Stops the runtime when dropped. The runtime cannot do that itself, because its tasks keep it
/// alive.
struct Owner {
    runtime: Arc<Runtime>,
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.runtime.stop();
    }
}

impl NodeHost {
    /// Creates a host whose nodes record their calls in the ledger.
    ///
    /// Talos' own library in `.build/machinery` validates the machine configs of recent versions.
    /// Nodes also run without it, but [`NodeHost::violations`] then says so.
    pub fn new(ledger: Ledger, timing: Timing) -> Self {
        Self {
            owner: Arc::new(Owner {
                runtime: Arc::new(Runtime::new(ledger, &timing)),
            }),
        }
    }

    pub(super) fn runtime(&self) -> &Arc<Runtime> {
        &self.owner.runtime
    }

    fn read<T>(&self, instance_id: &str, read: impl FnOnce(&Node) -> T) -> Option<T> {
        self.runtime().state.read().nodes.get(instance_id).map(read)
    }

    /// Returns events that must not happen, such as the bootstrap of a second etcd cluster.
    pub fn violations(&self) -> Vec<String> {
        let mut violations = self.runtime().state.read().violations.clone();
        violations.extend(self.runtime().libraries.failures());
        violations
    }

    /// Returns each time when an etcd cluster with several voting members lost its quorum, such as
    /// `only 1 of 3 voting members run`. Destroying a cluster is one.
    pub fn quorum_losses(&self) -> Vec<String> {
        self.runtime().state.read().quorum_losses.clone()
    }

    /// Returns each time when an API server refused the service-account tokens that an API server
    /// of its cluster had issued.
    pub fn refused_tokens(&self) -> Vec<String> {
        self.runtime()
            .state
            .read()
            .tokens
            .refusals
            .iter()
            .cloned()
            .collect()
    }

    /// Makes etcd's database at least this large.
    pub fn set_etcd_size(&self, bytes: usize) {
        self.runtime().state.update(|state| state.etcd_size = bytes);
    }

    /// Returns the nodes whose API does not start.
    pub fn boot_failures(&self) -> Vec<BootFailure> {
        self.runtime().state.read().boot_failures.clone()
    }

    /// Returns every machine config that a node received, in order.
    pub fn configs(&self) -> Vec<String> {
        self.runtime().state.read().configs.clone()
    }

    /// Returns how available etcd and the nodes were since the previous call.
    pub fn take_availability(&self) -> Vec<Availability> {
        self.runtime()
            .state
            .update(|state| state.availability.take())
    }

    /// Returns the pods that a reboot has stopped because nobody had evicted them, as
    /// `NAMESPACE/NAME`.
    pub fn interrupted_pods(&self) -> Vec<String> {
        self.runtime().state.read().interrupted_pods.clone()
    }

    /// Calls the function with the Kubernetes API objects of a node's cluster, and the name of its
    /// Node object.
    pub fn with_kubernetes<T>(
        &self,
        instance_id: &str,
        call: impl FnOnce(&KubeCluster, &str) -> T,
    ) -> Option<T> {
        let state = self.runtime().state.read();
        let (cluster, node) = state.kubernetes_of(instance_id)?;
        Some(call(&cluster, &node))
    }

    /// Returns the version of Talos that an instance runs.
    pub fn talos_version(&self, instance_id: &str) -> Option<String> {
        self.read(instance_id, |node| node.system.talos.clone())
    }

    /// Returns the version of Talos that `talosctl rollback` would start.
    pub fn fallback_version(&self, instance_id: &str) -> Option<String> {
        self.read(instance_id, |node| node.disk.fallback.clone())?
            .map(|system| system.talos)
    }

    /// Returns the images that occupy an instance's memory until it reboots.
    pub fn images_in_memory(&self, instance_id: &str) -> BTreeSet<String> {
        self.read(instance_id, |node| node.images_in_memory.clone())
            .unwrap_or_default()
    }

    /// Returns the Image Factory's schematic that an instance runs.
    pub fn schematic(&self, instance_id: &str) -> Option<String> {
        self.read(instance_id, |node| node.system.schematic.clone())
            .flatten()
    }

    /// Returns the schematics whose installers nodes can pull.
    pub fn schematics(&self) -> Schematics {
        self.runtime().schematics.clone()
    }

    /// Returns the machine config that a node uses.
    pub fn config(&self, instance_id: &str) -> Option<String> {
        let text = |node: &Node| {
            node.config
                .as_ref()
                .map(|config| String::from_utf8_lossy(config.bytes()).into_owned())
        };
        self.read(instance_id, text).flatten()
    }

    /// Returns the address that each program on a control-plane node offers to other nodes. The API
    /// server takes the kubelet's.
    pub fn chosen_addresses(&self, instance_id: &str) -> Vec<(&'static str, Option<Ipv4Addr>)> {
        let choose = |node: &Node| {
            let (config, instance) = (node.config.as_ref()?, &node.instance);
            let mut chosen = vec![
                (
                    "kubelet",
                    Some(instance.address_in(&config.kubelet_subnets())),
                ),
                ("etcd", Some(instance.address_in(&config.etcd_subnets()))),
            ];
            let flannel = config.flannel_arguments();
            chosen.extend(flannel.map(|it| ("flannel", instance.flannel_address(&it))));
            if let Some(devices) = config.cilium_setting("devices") {
                // Its tunnels and WireGuard use the Node's `InternalIP` (`pkg/node/types/node.go`).
                let tunnel = match config.cilium_setting("ipv4-node") {
                    Some("" | "auto") | None => chosen[0].1,
                    Some(address) => address.parse().ok(),
                };
                let node_ports = instance.cilium_node_port_address(devices);
                chosen.extend([("cilium", tunnel), ("node ports", node_ports)]);
            }
            Some(chosen)
        };
        self.read(instance_id, choose).flatten().unwrap_or_default()
    }

    /// Returns a token of a service account, as a control-plane node issues it for a pod.
    pub fn service_account_token(
        &self,
        instance_id: &str,
        namespace: &str,
        name: &str,
        audience: &str,
    ) -> Option<String> {
        self.read(instance_id, |node| {
            service_accounts::token(node.config.as_ref()?, namespace, name, audience)
        })
        .flatten()
    }

    /// Gives a node another machine config without a reboot, as somebody with `talosctl` can. Fails
    /// with Talos' error message.
    pub async fn apply_config(&self, instance_id: &str, config: &str) -> Result<(), String> {
        api::apply_text(self.runtime(), instance_id, config).await
    }

    /// Returns the kernel's boot ID of a running instance.
    pub fn boot_id(&self, instance_id: &str) -> Option<String> {
        self.read(instance_id, |node| {
            (!node.powered_off).then(|| node.boot_id.clone())
        })
        .flatten()
    }

    /// Returns how often an instance has booted.
    pub fn boots(&self, instance_id: &str) -> u64 {
        self.read(instance_id, |node| node.boot).unwrap_or_default()
    }

    /// Makes nodes ignore connections from this computer's own address, as if Terraform had no
    /// route to a private network. Load balancers still reach them.
    pub fn set_isolated(&self, is_isolated: bool) {
        self.runtime()
            .state
            .update(|state| state.isolated = is_isolated);
    }

    /// Cuts the power of an instance without the cloud's knowledge. Open connections hang.
    pub fn power_off(&self, instance_id: &str) {
        self.runtime().cut_power(instance_id);
    }

    /// Boots an instance after [`NodeHost::power_off`].
    pub fn power_on(&self, instance_id: &str) {
        boot::power_on(self.runtime(), instance_id);
    }

    /// Cuts the power of an instance and boots it again.
    pub fn power_cycle(&self, instance_id: &str) {
        self.power_off(instance_id);
        self.power_on(instance_id);
    }

    /// Gives an instance that does not run another private address.
    pub fn set_private_ip(&self, instance_id: &str, address: Ipv4Addr) {
        self.runtime().state.update(|state| {
            if let Some(node) = state.nodes.get_mut(instance_id) {
                node.instance.private_ip = address;
            }
        });
    }

    /// Makes a node a learner of etcd that has rebooted eleven minutes ago, before it could vote.
    pub async fn strand_learner(&self, instance_id: &str) {
        const SINCE: Duration = Duration::from_mins(11);
        let state = &self.runtime().state;
        state.update(|state| {
            let Some(data) = state.nodes.get(instance_id).and_then(|node| node.disk.etcd) else {
                return;
            };
            for member in state.etcd[data.cluster]
                .members
                .iter_mut()
                .filter(|member| member.id == data.member)
            {
                member.learner = true;
            }
        });
        self.power_cycle(instance_id);
        let is_unhealthy = |node: &Node| {
            matches!(
                node.service("etcd").map(|etcd| &etcd.health),
                Some(Health::Unhealthy(_))
            )
        };
        state
            .wait_for_node(instance_id, |node| is_unhealthy(node).then_some(()))
            .await;
        state.update(|state| {
            let services = state
                .nodes
                .get_mut(instance_id)
                .into_iter()
                .flat_map(|node| &mut node.services);
            for (_, _, at) in services.flat_map(|service| &mut service.events) {
                *at -= SINCE;
            }
        });
    }

    /// Sets whether registries have the kubelet's image.
    #[track_caller]
    pub fn set_kubelet_image(&self, exists: bool) {
        self.set_images(registry::KUBELET, exists);
    }

    /// Sets whether registries have the images of static pods and of Flannel whose names start with
    /// `prefix`. The test fails if no node asks for a missing one.
    #[track_caller]
    pub fn set_images(&self, prefix: &'static str, exist: bool) {
        let Runtime { ledger, state, .. } = &**self.runtime();
        if exist {
            state.update(|state| state.missing_images.remove(prefix));
        } else {
            let id = ledger.expect_fault(format!("missing images `{prefix}`"));
            state.update(|state| state.missing_images.insert(prefix, id));
        }
    }

    /// Sets whether nodes can resolve the names of registries. The test fails if no node tries.
    #[track_caller]
    pub fn set_dns(&self, works: bool) {
        let Runtime { ledger, state, .. } = &**self.runtime();
        let fault = (!works).then(|| ledger.expect_fault("no DNS server".to_owned()));
        state.update(|state| state.dns_outage = fault);
    }

    /// Cuts off pods from those of other nodes, while the nodes stay ready.
    pub fn drop_pod_traffic(&self) {
        let state = &self.runtime().state;
        state.update(|state| state.drops_pod_traffic = true);
    }

    /// Lets the CNI plugin crash with this termination message on the nodes that boot from now on.
    /// `None` repairs the plugin on all nodes.
    #[track_caller]
    pub fn set_cni_crash(&self, log: Option<&'static str>) {
        let Runtime { ledger, state, .. } = &**self.runtime();
        let crash = log.map(|log| (log, ledger.expect_fault("a crashing CNI".to_owned())));
        state.update(|state| state.cni_crash = crash);
    }

    /// Installs another version of Talos for the next boot.
    pub fn install(&self, instance_id: &str, talos: &str) {
        let schematics = self.schematics();
        self.runtime().state.update(|state| {
            if let Some(node) = state
                .nodes
                .get_mut(instance_id)
                .filter(|_| !talos.is_empty())
            {
                node.disk.system = System::new(talos, None, &schematics);
            }
        });
    }

    /// Boots an instance with another version of Talos, as if somebody had installed it. It keeps
    /// its extensions.
    pub fn reinstall(&self, instance_id: &str, talos: &str) {
        self.runtime().state.update(|state| {
            if let Some(node) = state.nodes.get_mut(instance_id) {
                talos.clone_into(&mut node.disk.system.talos);
            }
        });
        self.power_cycle(instance_id);
    }

    /// Whether an instance runs and its Node object is ready.
    pub fn is_ready(&self, instance_id: &str) -> bool {
        self.read(instance_id, |node| {
            node.stage == Stage::Running && node.ready == Some(true)
        })
        .unwrap_or_default()
    }

    /// Listens on a loopback address for a node whose own address is in another network, such as a
    /// container's.
    pub fn listen_at(&self, address: Ipv4Addr, loopback: Ipv4Addr) {
        self.runtime().listen_at(address, loopback);
    }

    pub(super) fn start(&self, instance: Instance, hardware: Option<Hardware>) {
        let runtime = self.runtime();
        let id = instance.instance_id.clone();
        let talos = instance
            .talos_version
            .clone()
            .unwrap_or_else(|| PREVIOUS_TALOS.to_owned());
        let official = || installer::schematic_of_image(&instance.image_name, &talos);
        let system = System::new(
            &talos,
            instance.schematic.clone().or_else(official),
            &runtime.schematics,
        );
        runtime.add(&id);
        let mut node = Node::new(instance, system);
        node.hardware = hardware;
        runtime
            .state
            .update(|state| state.nodes.insert(id.clone(), node));
        boot::power_on(runtime, &id);
        runtime.spawn_until_terminated(&id, boot_after_reboots(Arc::clone(runtime), id.clone()));
    }
}

impl InstanceHost for NodeHost {
    fn started(&self, instance: Instance) {
        self.start(instance, None);
    }

    fn stopped(&self, instance_id: &str) {
        self.power_off(instance_id);
    }

    fn restarted(&self, instance_id: &str, public_ip: Option<Ipv4Addr>) {
        self.runtime().state.update(|state| {
            if let Some(node) = state.nodes.get_mut(instance_id) {
                node.instance.public_ip = public_ip;
            }
        });
        self.power_on(instance_id);
    }

    fn profile_changed(&self, instance_id: &str, instance_profile: Option<String>) {
        self.runtime().state.update(|state| {
            if let Some(node) = state.nodes.get_mut(instance_id) {
                node.instance.instance_profile = instance_profile;
            }
        });
    }

    fn user_data_changed(&self, instance_id: &str, user_data: UserData) {
        self.runtime().state.update(|state| {
            if let Some(node) = state.nodes.get_mut(instance_id) {
                node.instance.user_data = user_data;
            }
        });
    }

    fn terminated(&self, instance_id: &str) -> BoxFuture<'static, ()> {
        let runtime = Arc::clone(self.runtime());
        let tasks_ended = runtime.remove(instance_id);
        if let Some(node) = runtime
            .state
            .update(|state| state.nodes.remove(instance_id))
        {
            tokio::spawn(mark_unreachable(
                runtime,
                node.cluster_key().unwrap_or_default(),
                node.node_name(),
            ));
        }
        Box::pin(tasks_ended)
    }
}

/// Boots a node each time it has shut down for a reboot.
async fn boot_after_reboots(runtime: Arc<Runtime>, id: String) {
    loop {
        runtime
            .state
            .wait_for_node(&id, |node| node.rebooting.then_some(()))
            .await;
        boot::power_on(&runtime, &id);
    }
}
