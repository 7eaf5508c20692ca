//! Detects the inputs from which an existing config was generated.

use std::collections::BTreeMap;

use ipnet::IpNet;

use crate::value::{ConfigValue, Map};
use crate::version::KubernetesVersion;

use super::MachineConfig;
use super::components::{Component, image_version};
use super::documents::Documents;
use super::generate::{TAINTS_ARGUMENT, parse_taint};

/// Inputs that were detected in a config. Patches may have changed them, so compare the config that
/// is generated from them with the original.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DetectedInputs {
    /// The Kubernetes version of most images.
    pub kubernetes_version: Option<KubernetesVersion>,
    /// The CIDR blocks of pods.
    pub pod_cidrs: Vec<IpNet>,
    /// The CIDR blocks of services.
    pub service_cidrs: Vec<IpNet>,
    /// Additional names and addresses in the certificates of the Talos API and, on control-plane
    /// nodes, also the Kubernetes API.
    pub cert_sans: Vec<String>,
    /// The labels of the Kubernetes node.
    pub labels: BTreeMap<String, String>,
    /// The annotations of the Kubernetes node.
    pub annotations: BTreeMap<String, String>,
    /// The taints with which a worker registers, as `KEY=VALUE:EFFECT` or `KEY:EFFECT`.
    pub taints: Vec<String>,
}

impl MachineConfig {
    /// Returns the name of the cluster, and the URL of its Kubernetes API.
    pub fn name_and_endpoint(&self) -> Option<(&str, &str)> {
        let documents = self.documents();
        let separate = |key| documents.get("KubeClusterConfig")?.text_at(&[key]);
        let name = documents.cluster_text(&["clusterName"]);
        let endpoint = documents.cluster_text(&["controlPlane", "endpoint"]);
        name.or_else(|| separate("clusterName"))
            .zip(endpoint.or_else(|| separate("endpoint")))
    }

    /// Detects the inputs from which this config was generated.
    pub fn detect_inputs(&self) -> DetectedInputs {
        let documents = self.documents();
        let settings = Settings(documents);
        let talos_sans = strings(documents.machine(&["certSANs"]));
        let api_server_sans = strings(settings.at(
            &["cluster", "apiServer", "certSANs"],
            "KubeAPIServerConfig",
            &["certExtraSANs"],
        ));
        let in_both = |san: &String| api_server_sans.is_empty() || api_server_sans.contains(san);
        let cidr_blocks = |key: &str| {
            let path = ["cluster", "network", key];
            strings(settings.at(&path, "KubeNetworkConfig", &[key]))
                .iter()
                .filter_map(|text| text.parse().ok())
                .collect()
        };
        DetectedInputs {
            kubernetes_version: settings.kubernetes_version(),
            pod_cidrs: cidr_blocks("podSubnets"),
            service_cidrs: cidr_blocks("serviceSubnets"),
            cert_sans: talos_sans.into_iter().filter(in_both).collect(),
            labels: settings.string_map(&["machine", "nodeLabels"], "labels"),
            annotations: settings.string_map(&["machine", "nodeAnnotations"], "annotations"),
            taints: settings.taints(),
        }
    }
}

/// Finds settings in the main document, or in the document that has them since v1.14.
struct Settings<'d>(&'d Documents);

impl Settings<'_> {
    fn at(&self, path: &[&str], kind: &str, key: &[&str]) -> Option<&ConfigValue> {
        let in_main_document = self.0.main().and_then(|document| document.at(path));
        in_main_document.or_else(|| self.0.get(kind)?.at(key))
    }

    fn string_map(&self, path: &[&str], key: &str) -> BTreeMap<String, String> {
        let map = self
            .at(path, "KubeNodeConfig", &[key])
            .and_then(ConfigValue::as_map);
        map.into_iter()
            .flat_map(Map::iter)
            .filter_map(|(key, value)| Some((key.to_owned(), value.as_text()?.to_owned())))
            .collect()
    }

    /// Returns no taints if one of them has another format: a patch has set the argument.
    fn taints(&self) -> Vec<String> {
        let path = ["machine", "kubelet", "extraArgs", TAINTS_ARGUMENT];
        let argument = self
            .at(&path, "KubeletConfig", &["extraArgs", TAINTS_ARGUMENT])
            .and_then(ConfigValue::as_text);
        let taints: Vec<String> = argument
            .unwrap_or_default()
            .split(',')
            .filter(|taint| !taint.is_empty())
            .map(str::to_owned)
            .collect();
        if taints.iter().all(|taint| parse_taint(taint).is_some()) {
            taints
        } else {
            Vec::new()
        }
    }

    fn kubernetes_version(&self) -> Option<KubernetesVersion> {
        let version = |component: Component| {
            image_version(component.settings(self.0)?.1.text_at(&["image"])?)
        };
        let versions: Vec<KubernetesVersion> = Component::ALL
            .into_iter()
            .rev()
            .filter_map(version)
            .collect();
        // If versions are equally frequent, use the first one: the kubelet's.
        let count =
            |version: &KubernetesVersion| versions.iter().filter(|other| *other == version).count();
        let most = versions.iter().map(count).max()?;
        versions
            .iter()
            .find(|version| count(version) == most)
            .cloned()
    }
}

/// Returns the strings of a list. A missing list has none.
fn strings(list: Option<&ConfigValue>) -> Vec<String> {
    let items = list.and_then(ConfigValue::as_list).unwrap_or_default();
    items
        .iter()
        .filter_map(ConfigValue::as_text)
        .map(str::to_owned)
        .collect()
}
