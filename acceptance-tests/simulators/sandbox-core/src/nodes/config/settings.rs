//! The settings that the simulated services use. Since v1.14, documents of their own replace parts
//! of the main document.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::{Authority, MachineConfig};
use crate::hash;

impl MachineConfig {
    /// CA of the Talos API.
    pub(crate) fn talos_authority(&self) -> Option<Authority> {
        self.authority_at(&["machine", "ca"])
    }

    /// CA of the Kubernetes API.
    pub(crate) fn kubernetes_authority(&self) -> Option<Authority> {
        if let Some(document) = self.document("KubeAPIServerCAConfig") {
            let issuing = document.get("issuingCA");
            let text = |key: &str| issuing?.get(key)?.as_str().map(str::to_owned);
            let accepted = || {
                document
                    .get("acceptedCAs")?
                    .get(0)?
                    .as_str()
                    .map(str::to_owned)
            };
            return Some(Authority {
                certificate: text("cert").or_else(accepted)?,
                key: text("key"),
            });
        }
        self.authority_at(&["cluster", "ca"])
    }

    /// Certificate of the CA with which the members of etcd verify each other.
    pub(crate) fn etcd_ca(&self) -> String {
        self.text_at(&["cluster", "etcd", "ca", "crt"])
    }

    /// Whether the config is for a control-plane node.
    pub(crate) fn is_control_plane(&self) -> bool {
        ["controlplane", "init"].contains(&self.text_at(&["machine", "type"]).as_str())
    }

    /// Identifies the cluster: its ID and the token of trustd, which stay when its CAs are rotated.
    pub(crate) fn cluster_key(&self) -> &str {
        self.cluster_key.get_or_init(|| {
            let separate = self
                .document("DiscoveryIdentityConfig")
                .and_then(|document| document.get("clusterID"));
            let id = separate
                .or_else(|| self.at(&["cluster", "id"]))
                .and_then(Value::as_str)
                .unwrap_or_default();
            hash::hex(format!("{id} {}", self.token()).as_bytes())
        })
    }

    /// Token with which the kubelet requests its first certificate.
    pub(crate) fn join_token(&self) -> String {
        self.text_at(&["cluster", "token"])
    }

    /// Identifies the key and the settings with which Kubernetes encrypts secrets in etcd.
    pub(crate) fn etcd_encryption(&self) -> String {
        let document = self.document("KubeEtcdEncryptionConfig");
        let key = self.text_at(&["cluster", "secretboxEncryptionSecret"]);
        crate::hash::hex(format!("{key} {document:?}").as_bytes())
    }

    /// Token that workers send to trustd to get a certificate.
    pub(crate) fn token(&self) -> String {
        self.text_at(&["machine", "token"])
    }

    /// Name of the cluster.
    pub(crate) fn cluster_name(&self) -> String {
        let name = self
            .document("KubeClusterConfig")
            .and_then(|document| document.get("clusterName")?.as_str());
        name.map_or_else(|| self.text_at(&["cluster", "clusterName"]), str::to_owned)
    }

    /// URL of the Kubernetes API.
    pub(crate) fn endpoint(&self) -> Option<String> {
        let endpoint = self
            .document("KubeClusterConfig")
            .and_then(|document| document.get("endpoint")?.as_str());
        endpoint
            .or_else(|| self.at(&["cluster", "controlPlane", "endpoint"])?.as_str())
            .map(str::to_owned)
    }

    /// Host in the URL of the Kubernetes API.
    pub(crate) fn endpoint_host(&self) -> String {
        self.endpoint()
            .map_or_default(|url| host_of(&url).to_owned())
    }

    /// Whether nodes discover each other before the Kubernetes API is ready.
    pub(crate) fn uses_discovery_service(&self) -> bool {
        self.at(&["cluster", "discovery", "registries", "service", "disabled"])
            != Some(&Value::Bool(true))
    }

    /// Key that signs service-account tokens, in PEM format. Workers have none.
    pub(crate) fn service_account_key(&self) -> Option<String> {
        let document = self.document("KubeServiceAccountConfig");
        if let Some(key) =
            document.and_then(|document| document.get("issuer")?.get("privateKey")?.as_str())
        {
            return Some(key.to_owned());
        }
        let key = self.at(&["cluster", "serviceAccount", "key"])?.as_str()?;
        String::from_utf8(STANDARD.decode(key).ok()?).ok()
    }

    /// Issuers whose service-account tokens the API server accepts. It issues tokens with the first
    /// one.
    pub(crate) fn service_account_issuers(&self) -> Vec<String> {
        let settings = self.component_settings("kube-apiserver");
        if let Some(argument) = settings.pointer("/extraArgs/service-account-issuer") {
            return argument
                .as_str()
                .map_or_else(|| texts(Some(argument)), |issuer| vec![issuer.to_owned()]);
        }
        let Some(document) = self.document("KubeServiceAccountConfig") else {
            return self.endpoint().into_iter().collect();
        };
        let issuer = document
            .get("issuer")
            .and_then(|issuer| issuer.get("issuerURL")?.as_str())
            .map(str::to_owned);
        issuer
            .into_iter()
            .chain(texts(
                document
                    .get("accepted")
                    .and_then(|accepted| accepted.get("issuers")),
            ))
            .collect()
    }

    /// Audiences of tokens for the API server (`APIAudiences` in
    /// `pkg/machinery/config/types/k8s/service_account.go` of Talos).
    pub(crate) fn api_audiences(&self) -> Vec<String> {
        let settings = self.component_settings("kube-apiserver");
        if let Some(argument) = settings["extraArgs"]["api-audiences"].as_str() {
            return argument.split(',').map(str::to_owned).collect();
        }
        let Some(document) = self.document("KubeServiceAccountConfig") else {
            return self.endpoint().into_iter().collect();
        };
        let audiences = texts(
            document
                .get("accepted")
                .and_then(|accepted| accepted.get("audiences")),
        );
        if audiences.is_empty() {
            self.service_account_issuers().into_iter().take(1).collect()
        } else {
            audiences
        }
    }

    /// Names of the programs that the kubelet asks for credentials of image registries.
    pub(crate) fn credential_providers(&self) -> Vec<String> {
        let config = self
            .document("KubeCredentialProviderConfig")
            .and_then(|document| document.get("configuration"));
        let config =
            config.or_else(|| self.at(&["machine", "kubelet", "credentialProviderConfig"]));
        let providers = config
            .and_then(|config| config.get("providers")?.as_array())
            .into_iter()
            .flatten();
        providers
            .filter_map(|provider| provider.get("name")?.as_str().map(str::to_owned))
            .collect()
    }

    /// Additional names and addresses in the certificate of the Talos API.
    pub(crate) fn cert_sans(&self) -> Vec<String> {
        texts(self.at(&["machine", "certSANs"]))
    }

    /// Additional names and addresses in the certificate of the Kubernetes API.
    pub(crate) fn api_server_sans(&self) -> Vec<String> {
        let mut sans = texts(self.at(&["cluster", "apiServer", "certSANs"]));
        sans.extend(texts(
            self.document("KubeAPIServerConfig")
                .and_then(|document| document.get("certExtraSANs")),
        ));
        sans
    }

    /// First CIDR block of services.
    pub(crate) fn service_subnet(&self) -> String {
        let subnets = self
            .document("KubeNetworkConfig")
            .and_then(|document| document.get("serviceSubnets"));
        let subnets = subnets.or_else(|| self.at(&["cluster", "network", "serviceSubnets"]));
        texts(subnets)
            .into_iter()
            .next()
            .unwrap_or_else(|| "10.96.0.0/12".to_owned())
    }

    /// The IPv4 CIDR block of pods, and the prefix length of the part that the controller manager
    /// gives each node.
    pub(crate) fn pod_network(&self) -> Option<(ipnet::Ipv4Net, u8)> {
        let field = |name: &str| self.document("KubeNetworkConfig")?.get(name);
        let subnets =
            texts(field("podSubnets").or_else(|| self.at(&["cluster", "network", "podSubnets"])));
        let settings = self.component_settings("kube-controller-manager");
        let mask = settings
            .pointer("/extraArgs/node-cidr-mask-size")
            .or_else(|| field("nodeCIDRMaskSizeIPv4"));
        let mask = mask
            .and_then(|mask| mask.to_string().trim_matches('"').parse().ok())
            .unwrap_or(24);
        Some((subnets.iter().find_map(|subnet| subnet.parse().ok())?, mask))
    }

    /// Version of the kubelet, such as `v1.35.4`.
    pub(crate) fn kubelet_version(&self) -> String {
        tag_of(&self.kubelet_image())
    }

    /// Image of the kubelet.
    pub(crate) fn kubelet_image(&self) -> String {
        let image = self
            .document("KubeletConfig")
            .and_then(|document| document.get("image")?.as_str());
        image.map_or_else(
            || self.text_at(&["machine", "kubelet", "image"]),
            str::to_owned,
        )
    }

    /// The part of the config with which the kubelet restarts.
    pub(crate) fn kubelet_settings(&self) -> Value {
        let document = self.document("KubeletConfig").cloned().map(Value::Object);
        let mut settings = document
            .or_else(|| self.at(&["machine", "kubelet"]).cloned())
            .unwrap_or_default();
        if let (true, Some(settings)) = (self.external_cloud_provider(), settings.as_object_mut()) {
            settings.insert("cloudProvider".to_owned(), "external".into());
            settings.insert(
                "credentialProviders".to_owned(),
                self.credential_providers().into(),
            );
        }
        settings
    }

    /// Image of a component of the control plane, or of kube-proxy.
    pub(crate) fn component_image(&self, component: &str) -> String {
        let image = self
            .component_settings(component)
            .get("image")
            .and_then(Value::as_str)
            .map(str::to_owned);
        image
            .filter(|image| !image.is_empty())
            .unwrap_or_else(|| format!("registry.k8s.io/{component}:{}", self.kubelet_version()))
    }

    /// Version of a component of the control plane.
    pub(crate) fn component_version(&self, component: &str) -> String {
        tag_of(&self.component_image(component))
    }

    /// Configured hostname.
    pub(crate) fn hostname(&self) -> Option<String> {
        let hostname = self
            .document("HostnameConfig")
            .and_then(|document| document.get("hostname")?.as_str());
        hostname
            .or_else(|| self.at(&["machine", "network", "hostname"])?.as_str())
            .filter(|name| !name.is_empty())
            .map(str::to_owned)
    }

    /// The arguments of Flannel, if the config of a control-plane node installs it.
    pub(crate) fn flannel_arguments(&self) -> Option<Vec<String>> {
        if self.document("KubeClusterConfig").is_some() {
            return Some(texts(
                self.document("KubeFlannelCNIConfig")?.get("extraArgs"),
            ));
        }
        let name = self.text_at(&["cluster", "network", "cni", "name"]);
        let arguments = self.at(&["cluster", "network", "cni", "flannel", "extraArgs"]);
        ["", "flannel"]
            .contains(&name.as_str())
            .then(|| texts(arguments))
    }

    /// Whether the config installs a CNI plugin.
    pub(crate) fn installs_cni(&self) -> bool {
        let built_in = self.flannel_arguments().is_some()
            || self.text_at(&["cluster", "network", "cni", "name"]) == "custom";
        // A CNI plugin is a DaemonSet that writes its configuration into the runtime's folder.
        built_in
            || self.inline_manifests().any(|manifest| {
                manifest.contains("DaemonSet") && manifest.contains("/etc/cni/net.d")
            })
    }

    /// A key of Cilium's ConfigMap, if the config installs Cilium. A missing key is empty.
    pub(crate) fn cilium_setting(&self, key: &str) -> Option<&str> {
        let manifest = self
            .inline_manifests()
            .find(|it| it.contains("cilium-config"))?;
        let mut lines = manifest.lines();
        let value = lines.find_map(|line| line.trim().strip_prefix(key)?.strip_prefix(':'));
        Some(value.unwrap_or_default().trim_matches([' ', '"']))
    }

    pub(crate) fn inline_manifests(&self) -> impl Iterator<Item = &str> {
        let inline = self
            .at(&["cluster", "inlineManifests"])
            .and_then(Value::as_array);
        let inline = inline
            .into_iter()
            .flatten()
            .filter_map(|manifest| manifest.get("contents")?.as_str());
        let documents = self
            .documents_of("KubeInlineManifestConfig")
            .filter_map(|document| document.get("manifest")?.as_str());
        inline.chain(documents)
    }

    /// Whether an external cloud controller manager sets the provider ID.
    pub(crate) fn external_cloud_provider(&self) -> bool {
        self.at(&["cluster", "externalCloudProvider", "enabled"]) == Some(&Value::Bool(true))
            || self
                .kubelet_arguments()
                .get("cloud-provider")
                .is_some_and(|value| value == "external")
    }

    /// Labels of the Node object.
    pub(crate) fn node_labels(&self) -> BTreeMap<String, String> {
        self.map_at(&["machine", "nodeLabels"], "KubeNodeConfig", "labels")
    }

    /// Subnets from which the kubelet takes its address.
    pub(crate) fn kubelet_subnets(&self) -> Vec<ipnet::Ipv4Net> {
        let node_ip = self
            .at(&["machine", "kubelet", "nodeIP"])
            .or_else(|| self.document("KubeNodeConfig")?.get("nodeIP"));
        subnets(node_ip.and_then(|node_ip| node_ip.get("validSubnets")))
    }

    /// Subnets from which etcd takes its address.
    pub(crate) fn etcd_subnets(&self) -> Vec<ipnet::Ipv4Net> {
        subnets(self.at(&["cluster", "etcd", "advertisedSubnets"]))
    }

    /// Annotations of the Node object.
    pub(crate) fn node_annotations(&self) -> BTreeMap<String, String> {
        self.map_at(
            &["machine", "nodeAnnotations"],
            "KubeNodeConfig",
            "annotations",
        )
    }

    /// Taints of the Node object: `value:effect` or `effect` by key.
    pub(crate) fn node_taints(&self) -> BTreeMap<String, String> {
        self.map_at(&["machine", "nodeTaints"], "KubeNodeConfig", "taints")
    }

    /// Whether Talos adds no taint of its own to control-plane nodes. `KubeNodeConfig` lists all.
    pub(crate) fn schedules_on_control_planes(&self) -> bool {
        self.document("KubeNodeConfig").is_some()
            || ["allowSchedulingOnControlPlanes", "allowSchedulingOnMasters"]
                .iter()
                .any(|key| self.at(&["cluster", key]) == Some(&Value::Bool(true)))
    }

    /// Taints with which the kubelet registers the node: key, value and effect.
    pub(crate) fn registration_taints(&self) -> Vec<(String, String, String)> {
        let extra = self
            .document("KubeletConfig")
            .and_then(|document| document.get("extraConfig"));
        let extra = extra.or_else(|| self.at(&["machine", "kubelet", "extraConfig"]));
        let configured = extra
            .and_then(|extra| extra.get("registerWithTaints")?.as_array())
            .into_iter()
            .flatten()
            .map(|taint| {
                let text = |key: &str| {
                    taint
                        .get(key)
                        .and_then(Value::as_str)
                        .unwrap_or_default()
                        .to_owned()
                };
                (text("key"), text("value"), text("effect"))
            });
        let argument = self
            .kubelet_arguments()
            .remove("register-with-taints")
            .unwrap_or_default();
        let arguments = argument
            .split(',')
            .filter(|taint| !taint.is_empty())
            .map(|taint| {
                let (key, effect) = taint.rsplit_once(':').unwrap_or((taint, ""));
                let (key, value) = key.split_once('=').unwrap_or((key, ""));
                (key.to_owned(), value.to_owned(), effect.to_owned())
            });
        configured.chain(arguments).collect()
    }

    /// Labels with which the kubelet registers the node.
    pub(crate) fn registration_labels(&self) -> BTreeMap<String, String> {
        let argument = self
            .kubelet_arguments()
            .remove("node-labels")
            .unwrap_or_default();
        let labels = argument
            .split(',')
            .filter_map(|label| label.split_once('='));
        labels
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .collect()
    }

    pub(super) fn kubelet_arguments(&self) -> BTreeMap<String, String> {
        self.map_at(
            &["machine", "kubelet", "extraArgs"],
            "KubeletConfig",
            "extraArgs",
        )
    }

    /// Returns a map of strings from the main document, or from the document that replaces it.
    fn map_at(&self, path: &[&str], kind: &str, field: &str) -> BTreeMap<String, String> {
        let map = self.document(kind).and_then(|document| document.get(field));
        let Some(Value::Object(map)) = map.or_else(|| self.at(path)) else {
            return BTreeMap::new();
        };
        let text = |value: &Value| {
            value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned)
        };
        map.iter()
            .map(|(key, value)| (key.clone(), text(value)))
            .collect()
    }
}

fn texts(value: Option<&Value>) -> Vec<String> {
    value
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(|item| item.as_str().map(str::to_owned))
        .collect()
}

pub(super) fn host_of(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let host = rest.split('/').next().unwrap_or_default();
    let host = host.rsplit_once(':').map_or(host, |(host, _)| host);
    host.trim_matches(['[', ']'])
}

fn tag_of(image: &str) -> String {
    let image = image.split('@').next().unwrap_or_default();
    image
        .rsplit_once(':')
        .map(|(_, tag)| tag.to_owned())
        .filter(|tag| !tag.contains('/'))
        .unwrap_or_default()
}

fn subnets(list: Option<&Value>) -> Vec<ipnet::Ipv4Net> {
    list.and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(|subnet| subnet.as_str()?.parse().ok())
        .collect()
}
