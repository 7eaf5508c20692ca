//! Resources about the Kubernetes components that the machine config describes.

use super::Outputs;
use crate::nodes::config::{Authority, MachineConfig, Manifest};
use crate::nodes::state::node::Node;
use crate::nodes::state::resources::Spec;
use crate::nodes::state::static_pods::COMPONENTS;
use crate::nodes::versions;

impl Outputs {
    pub(super) fn kubernetes(&mut self, node: &Node, config: &MachineConfig) {
        let kubelet = config.kubelet_version();
        let name = node.node_name();
        self.add(
            (
                "k8s",
                "KubeletConfigs.kubernetes.talos.dev",
                "k8s.KubeletConfigController",
            ),
            "kubelet",
            format!("image: ghcr.io/siderolabs/kubelet:{kubelet}\nclusterDomain: cluster.local\n"),
            Spec::default(),
        );
        self.add(
            (
                "k8s",
                "KubeletSpecs.kubernetes.talos.dev",
                "k8s.KubeletSpecController",
            ),
            "kubelet",
            format!(
                "image: ghcr.io/siderolabs/kubelet:{kubelet}\nexpectedNodename: {name}\n\
                 config: {}\n",
                config.kubelet_settings()
            ),
            Spec::default(),
        );
        self.add(
            (
                "k8s",
                "KubePrismEndpoints.kubernetes.talos.dev",
                "k8s.KubePrismEndpointsController",
            ),
            "k8s-cluster",
            format!(
                "endpoints:\n    - host: {}\n      port: 6443\n",
                config.endpoint_host()
            ),
            Spec::default(),
        );
        if !config.is_control_plane() {
            return;
        }
        self.add(
            (
                "etcd",
                "EtcdConfigs.etcd.talos.dev",
                "etcd.ConfigController",
            ),
            "etcd",
            "advertiseExcludeSubnets: []\nlistenExcludeSubnets: []\nextraArgs: {}\n",
            Spec::default(),
        );
        self.effective_configs(node, node.effective_config.as_ref().unwrap_or(config));
        self.manifests(node.effective_config.as_ref().unwrap_or(config));
        let encoded =
            |text: &str| base64::Engine::encode(&base64::engine::general_purpose::STANDARD, text);
        let pair = |authority: Option<Authority>| {
            let authority = authority
                .map(|authority| (authority.certificate, authority.key.unwrap_or_default()));
            let (crt, key) = authority.unwrap_or_default();
            format!("    crt: {}\n    key: {}\n", encoded(&crt), encoded(&key))
        };
        self.add(
            (
                "secrets",
                "KubernetesRootSecrets.secrets.talos.dev",
                "secrets.RootKubernetesController",
            ),
            "k8s",
            format!(
                "name: {}\nissuingCA:\n{}",
                config.cluster_name(),
                pair(config.kubernetes_authority())
            ),
            Spec::default(),
        );
        self.add(
            (
                "secrets",
                "OSRootSecrets.secrets.talos.dev",
                "secrets.RootOSController",
            ),
            "os",
            format!(
                "issuingCA:\n{}token: {}\n",
                pair(config.talos_authority()),
                config.token()
            ),
            Spec::default(),
        );
        if node.api_server {
            for (part, _) in COMPONENTS {
                self.add(
                    ("k8s", "StaticPods.kubernetes.talos.dev", "k8s.ControlPlaneStaticPodController"),
                    part,
                    format!("apiVersion: v1\nkind: Pod\nmetadata:\n    name: {part}\n    namespace: kube-system\n"),
                    Spec::default(),
                );
            }
            self.add(
                ("controlplane", "ManifestStatuses.kubernetes.talos.dev", "k8s.ManifestApplyController"),
                "manifests",
                "manifestsApplied:\n    - 00-kubelet-bootstrapping-token\n    - 10-kube-proxy\n    - 11-core-dns\n",
                Spec::default(),
            );
        }
    }

    /// The Kubernetes objects that the node creates if they do not exist.
    fn manifests(&mut self, config: &MachineConfig) {
        for Manifest {
            id,
            controller,
            yaml,
            ..
        } in config.manifests()
        {
            self.add(
                ("controlplane", "Manifests.kubernetes.talos.dev", controller),
                id.clone(),
                yaml.clone(),
                Spec::default(),
            );
        }
    }

    /// Describes the static pods. A change gives the resource another version, which the pod has as
    /// an annotation.
    fn effective_configs(&mut self, node: &Node, config: &MachineConfig) {
        for (kind, owner, version) in [
            (
                "ConfigStatuses.kubernetes.talos.dev",
                "k8s.RenderConfigsStaticPodController",
                config.config_files_version(),
            ),
            (
                "SecretStatuses.kubernetes.talos.dev",
                "k8s.RenderSecretsStaticPodController",
                config.kubernetes_cas().version(),
            ),
        ] {
            let spec = Spec::default().flag(1, true).text(2, &version.to_string());
            self.add(
                ("controlplane", kind, owner),
                "static-pods",
                format!("ready: true\nversion: \"{version}\"\n"),
                spec,
            );
        }
        let endpoint = config.endpoint().unwrap_or_default();
        for (component, kind) in COMPONENTS {
            let (owner, rest) = match component {
                "kube-apiserver" => {
                    let services = config.service_subnet();
                    let rest = format!(
                        "controlPlaneEndpoint: {endpoint}\nlocalPort: 6443\nserviceCIDRs:\n    - {services}\n"
                    );
                    ("k8s.ControlPlaneAPIServerController", rest)
                }
                "kube-controller-manager" => (
                    "k8s.ControlPlaneControllerManagerController",
                    "enabled: true\n".to_owned(),
                ),
                _ => (
                    "k8s.ControlPlaneSchedulerController",
                    "enabled: true\n".to_owned(),
                ),
            };
            let settings = config.component_settings(component);
            let image = config.component_image(component);
            let field = |name: &str| {
                settings
                    .get(name)
                    .map_or_else(|| "{}".to_owned(), ToString::to_string)
            };
            let yaml = format!(
                "image: {image}\n{rest}extraArgs: {}\nenvironmentVariables: {}\nresources: {}\n",
                field("extraArgs"),
                field("env"),
                field("resources"),
            );
            self.add(
                ("controlplane", kind, owner),
                component,
                yaml,
                Spec::default(),
            );
            if versions::merges_component_settings(&node.system.talos) {
                self.merged_effective_config(node, config, (component, kind), &rest);
            }
        }
    }
    /// Describes a static pod with the arguments that result from Talos' defaults and the settings.
    /// If Talos rejects an argument, its controller fails, and the previous description stays
    /// (`internal/app/machined/pkg/controllers/k8s/control_plane_final.go` of Talos v1.14).
    fn merged_effective_config(
        &mut self,
        node: &Node,
        config: &MachineConfig,
        (component, kind): (&'static str, &'static str),
        rest: &str,
    ) {
        let id = format!("final-{component}");
        let settings = config.component_settings(component);
        let field = |name: &str| {
            settings
                .get(name)
                .map_or_else(|| "{}".to_owned(), ToString::to_string)
        };
        let previous = || {
            node.resources
                .get("controlplane", kind, &id)?
                .spec
                .map(|spec| spec.yaml_spec)
        };
        let merged = config.merged_arguments(component).map(|arguments| {
            let image = config.component_image(component);
            let arguments = serde_json::Value::from_iter(arguments);
            format!(
                "image: {image}\n{rest}args: {arguments}\nenvironmentVariables: {}\n\
                 resources: {}\n",
                field("env"),
                field("resources")
            )
        });
        if let Some(yaml) = merged.or_else(previous) {
            let owner = match component {
                "kube-apiserver" => "k8s.ControlPlaneAPIServerFinalController",
                "kube-controller-manager" => "k8s.ControlPlaneControllerManagerFinalController",
                _ => "k8s.ControlPlaneSchedulerFinalController",
            };
            self.add(("controlplane", kind, owner), id, yaml, Spec::default());
        }
    }
}
