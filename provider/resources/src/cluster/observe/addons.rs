//! Compares kube-proxy, CoreDNS and the network plugin with a spec.

use planner::{Addon, Addons, ConfigChange, Version};
use talos::config::MachineConfig;
use talos::kubernetes::{Error, KubernetesClient};
use tf_provider::Diagnostics;

use super::compare::Comparison;
use super::configs::{comparable, specified_config};
use super::facts::AddonFacts;
use crate::cilium;
use crate::cluster::spec::planning::semver;

/// Returns the name under which a cluster stores the mark of an add-on.
pub(crate) fn mark_of(addon: Addon) -> &'static str {
    match addon {
        Addon::KubeProxy => "kube-proxy",
        Addon::Flannel => "flannel",
        Addon::Cilium => "cilium",
        Addon::CoreDns => "coredns",
    }
}

/// Returns whether the config of a control-plane node installs an add-on.
pub(crate) fn installs(config: &MachineConfig, addon: Addon) -> bool {
    match addon {
        Addon::KubeProxy => config.installs_kube_proxy(),
        Addon::Flannel => config.installs_flannel(),
        Addon::Cilium => config.inline_manifest(cilium::MANIFEST).is_some(),
        Addon::CoreDns => config.installs_core_dns(),
    }
}

/// Returns the settings from which the objects of an add-on follow, in all config contracts
/// (`control_plane.go` in `internal/app/machined/pkg/controllers/k8s` of Talos).
fn settings_of(addon: Addon) -> &'static [&'static str] {
    match addon {
        Addon::KubeProxy => &[
            "KubeProxyConfig",
            "cluster.proxy",
            "KubePrismConfig",
            "machine.features.kubePrism",
        ],
        Addon::Flannel => &[
            "KubeFlannelCNIConfig",
            "cluster.network.cni.flannel",
            "KubePrismConfig",
            "machine.features.kubePrism",
        ],
        Addon::Cilium => &["cluster.inlineManifests[cilium].contents"],
        Addon::CoreDns => &[
            "KubeCoreDNSConfig",
            "cluster.coreDNS",
            "KubeNetworkConfig.dnsDomain",
            "cluster.network.dnsDomain",
        ],
    }
}

pub(crate) async fn read_addons(client: &KubernetesClient) -> Result<AddonFacts, Error> {
    let (marks, cilium) = tokio::try_join!(client.marked_addons(), client.installed_cilium())?;
    let is_marked = |addon: &Addon| marks.contains(mark_of(*addon));
    let marked = Addon::ALL.into_iter().filter(is_marked).collect();
    Ok(AddonFacts { marked, cilium })
}

impl AddonFacts {
    /// Returns the running and the supplied version of Cilium.
    pub(crate) fn cilium_versions(&self) -> Option<[Version; 2]> {
        let running = self.cilium.as_ref()?.version.as_ref()?;
        Some([semver(running).ok()?, semver(&cilium::version()).ok()?])
    }

    /// Returns the manifest of Cilium in a config, if the provider may apply it.
    ///
    /// Flux and Helm install Cilium with their own settings, which the manifest would reset. A
    /// newer Cilium stays too, because it may have migrated its data.
    pub(crate) fn cilium_to_apply<'c>(&self, config: &'c MachineConfig) -> Option<&'c str> {
        let is_own = self
            .cilium
            .as_ref()
            .is_some_and(|agents| !agents.has_other_manager);
        let is_newer = self
            .cilium_versions()
            .is_some_and(|[running, supplied]| running > supplied);
        cilium::supplied_in(config).filter(|_| is_own && !is_newer)
    }
}

impl Comparison<'_> {
    /// Returns the add-ons that need an update once a control-plane node has the specified config.
    ///
    /// An add-on that is new to the config needs none, because Talos creates missing objects. A new
    /// machine can also have booted without its inline manifests.
    pub(super) fn changed_addons(
        &self,
        change: ConfigChange,
        running: Option<&MachineConfig>,
        specified: &MachineConfig,
    ) -> Addons {
        let facts = &self.facts.addons;
        let mut changed = Addons::new();
        if let Some(running) = running.filter(|_| change != ConfigChange::None) {
            let [running, next] = &comparable(self.spec, self.keyring, running, specified);
            let changes = running.changes_to(next, self.spec.talos_version());
            let is_changed = |setting: &&str| changes.iter().any(|edit| edit.is_within(setting));
            changed.extend(Addon::ALL.into_iter().filter(|addon| {
                installs(running, *addon)
                    && installs(next, *addon)
                    && settings_of(*addon).iter().any(is_changed)
            }));
        }
        let lags = facts
            .cilium_versions()
            .is_some_and(|[running, supplied]| running < supplied);
        if (changed.remove(&Addon::Cilium) || lags) && facts.cilium_to_apply(specified).is_some() {
            changed.insert(Addon::Cilium);
        }
        changed
    }

    /// Returns the add-ons that the control plane has, and the spec no longer installs.
    pub(crate) fn removed_addons(&self) -> Result<Addons, Diagnostics> {
        let mut removed = Addons::new();
        for machine in self
            .facts
            .machines
            .iter()
            .filter(|machine| machine.pool.is_none())
        {
            let specified = specified_config(self.spec, &self.keyring.bundle, machine)?;
            let running = self.running_config(machine, specified.as_ref());
            if let Some((running, specified)) = running.zip(specified) {
                let goes =
                    |addon: &Addon| installs(&running, *addon) && !installs(&specified, *addon);
                removed.extend(Addon::ALL.into_iter().filter(goes));
            }
        }
        Ok(removed)
    }
}
