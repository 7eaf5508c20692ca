//! The static pods that the kubelet of a control-plane node runs.

use super::node::{Node, TokenSettings};
use super::status::Service;

use crate::kube_api::{PodVersions, StaticPod};
use crate::nodes::config::MachineConfig;
use crate::nodes::versions;

/// The components of the control plane, with the COSI resources that describe their pods.
pub(crate) const COMPONENTS: [(&str, &str); 3] = [
    ("kube-apiserver", "APIServerConfigs.kubernetes.talos.dev"),
    (
        "kube-controller-manager",
        "ControllerManagerConfigs.kubernetes.talos.dev",
    ),
    ("kube-scheduler", "SchedulerConfigs.kubernetes.talos.dev"),
];

/// What the controller manager and the scheduler log before they exit without a Kubernetes API.
const NO_API: &str = "\"command failed\" err=\"unable to load configmap based request-header-client-ca-file: Get \
                      \\\"https://localhost:7445/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication\\\": EOF\"\n";

impl Node {
    /// Returns the versions that the static pods must have.
    fn static_pod_versions(&self) -> impl Iterator<Item = (&'static str, PodVersions)> {
        let prefix = if versions::merges_component_settings(&self.system.talos) {
            "final-"
        } else {
            ""
        };
        let version = move |component, kind| {
            self.resources
                .version("controlplane", kind, &format!("{prefix}{component}"))
        };
        COMPONENTS.into_iter().filter_map(move |(component, kind)| {
            let config = self
                .effective_config
                .as_ref()
                .filter(|_| component == "kube-apiserver");
            let config_files = config.map(MachineConfig::config_files_version);
            let secrets = self.effective_config.as_ref()?.kubernetes_cas().version();
            Some((
                component,
                PodVersions {
                    config: version(component, kind)?,
                    config_files,
                    secrets,
                },
            ))
        })
    }

    /// Returns the static pods whose config has changed or whose image is missing, with the
    /// versions of their configs.
    ///
    /// A kubelet removes none of its pods until an API server has answered it (`deletePod` in
    /// `pkg/kubelet/kubelet.go`), so it cannot replace them either.
    fn outdated_static_pods(&self) -> impl Iterator<Item = (&'static str, PodVersions)> {
        self.static_pod_versions().filter(|(component, versions)| {
            self.static_pods.get(component).is_none_or(|pod| {
                if pod.versions == *versions {
                    pod.missing_image.is_some()
                } else {
                    self.kubelet_has_synced || pod.inherited
                }
            })
        })
    }

    /// Starts a new process of the kubelet. It adopts the pods that match the current config, and
    /// knows nothing of the others.
    pub(super) fn forget_static_pods(&mut self) {
        self.kubelet_has_synced = false;
        let current: Vec<_> = self.static_pod_versions().collect();
        let is_processed = self.config.as_ref().map(MachineConfig::bytes)
            == self.effective_config.as_ref().map(MachineConfig::bytes);
        for (component, pod) in &mut self.static_pods {
            pod.inherited = !is_processed || !current.contains(&(*component, pod.versions));
        }
    }

    /// Whether the kubelet must replace static pods.
    pub(crate) fn has_outdated_static_pods(&self) -> bool {
        self.service("kubelet").is_some_and(Service::is_up)
            && self.outdated_static_pods().next().is_some()
    }

    /// Returns the images of the outdated static pods.
    pub(crate) fn new_static_pod_images(&self) -> Vec<String> {
        let image = |component| {
            self.effective_config
                .as_ref()
                .map(|config| config.component_image(component))
        };
        self.outdated_static_pods()
            .filter_map(|(component, _)| image(component))
            .collect()
    }

    /// Replaces the outdated static pods. The kubelet also stops the old pod if it could not pull
    /// the image of the new one.
    pub(crate) fn replace_static_pods(&mut self, missing_images: &[String]) {
        let outdated: Vec<_> = self.outdated_static_pods().collect();
        let config = self.effective_config.as_ref();
        for (component, versions) in outdated {
            let image = config.map(|config| config.component_image(component));
            let missing_image = image.filter(|image| missing_images.contains(image));
            let crash = config.and_then(|config| {
                config
                    .argument_error(component)
                    .or_else(|| config.config_file_error(component))
            });
            let crash = crash.filter(|_| missing_image.is_none());
            let version = config.map_or_default(|config| config.component_version(component));
            if let (Some(config), "kube-apiserver") = (config, component) {
                self.api_server_config = Some(config.clone());
                self.token_settings = TokenSettings {
                    issuers: config.service_account_issuers(),
                    audiences: config.api_audiences(),
                };
            }
            let pod = StaticPod {
                missing_image,
                ..StaticPod::new(versions, version, crash)
            };
            if let Some(previous) = self
                .static_pods
                .insert(component, pod)
                .filter(|pod| pod.missing_image.is_none())
            {
                self.deleted_container = Some(previous.container_id(component, &self.node_name()));
            }
        }
    }

    /// Starts the containers again that have exited. If the API server crashes and there is no
    /// other one, the controller manager and the scheduler crash too. They keep their number of
    /// restarts when the API is back.
    pub(crate) fn restart_crashed_pods(&mut self, has_api: bool) {
        let lacks_api = !has_api
            && self
                .static_pods
                .get("kube-apiserver")
                .is_some_and(|pod| pod.exited);
        for (component, pod) in &mut self.static_pods {
            let crash = match pod.crash.take() {
                Some(crash) if crash == NO_API && has_api => None,
                None if lacks_api && *component != "kube-apiserver" => Some(NO_API.to_owned()),
                crash => crash,
            };
            pod.restart(crash);
        }
    }

    pub(crate) fn has_crashing_pods(&self) -> bool {
        self.static_pods.values().any(|pod| pod.crash.is_some())
    }

    /// Whether a container exits for the first time, or no longer exits.
    pub(crate) fn has_changing_pods(&self, has_api: bool) -> bool {
        self.static_pods.values().any(|pod| match &pod.crash {
            Some(crash) => !pod.exited || (has_api && crash == NO_API),
            None => false,
        })
    }

    /// Returns the versions of the API server, if it runs.
    pub(crate) fn api_server_pod(&self) -> Option<PodVersions> {
        self.static_pods
            .get("kube-apiserver")
            .filter(|pod| pod.runs())
            .map(|pod| pod.versions)
    }
}
