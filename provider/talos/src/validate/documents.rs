//! Validates documents other than the main document.

use crate::value::{ConfigValue, Map};

use super::names::is_dns_subdomain;
use super::{Validator, endpoint, list, non_empty};

const MAX_HOSTNAME_LENGTH: usize = 253;
const MAX_LABEL_LENGTH: usize = 63;
const MAX_VOLUME_NAME_LENGTH: usize = 34;

/// Required fields by kind.
const REQUIRED: &[(&str, &[&str])] = &[
    ("BondConfig", &["links", "bondMode"]),
    ("ExistingVolumeConfig", &["discovery.volumeSelector.match"]),
    ("HCloudVIPConfig", &["link", "apiToken"]),
    ("HTTPProbeConfig", &["url"]),
    ("KubeAuthorizerConfig", &["type"]),
    ("KubeStaticPodConfig", &["pod"]),
    ("Layer2VIPConfig", &["link"]),
    ("LinkAliasConfig", &["selector.match"]),
    ("NetworkRuleConfig", &["portSelector.ports"]),
    ("RAIDArrayConfig", &["provisioning.volumeSelector.match"]),
    ("RawVolumeConfig", &["provisioning.diskSelector.match"]),
    ("SideroLinkConfig", &["apiUrl"]),
    ("StaticHostConfig", &["hostnames"]),
    ("SwapVolumeConfig", &["provisioning.diskSelector.match"]),
    ("TCPProbeConfig", &["endpoint"]),
    ("VLANConfig", &["parent", "vlanID"]),
    ("VethConfig", &["peer.name"]),
    ("WatchdogTimerConfig", &["device"]),
    ("WireguardConfig", &["privateKey"]),
];

/// Talos' system volumes, with the first minor version that can configure them.
const SYSTEM_VOLUMES: [(&str, u16); 7] = [
    ("EPHEMERAL", 8),
    ("IMAGECACHE", 9),
    ("STATE", 11),
    ("ETCD", 14),
    ("CRI", 14),
    ("KUBELET", 14),
    ("LOG", 14),
];

/// Prefixes of API server arguments that the document `KubeAPIServerConfig` does not accept, with
/// the document to use instead.
const REPLACED_ARGUMENTS: [(&str, &str); 6] = [
    ("anonymous-auth", "KubeAuthenticationConfig"),
    ("authentication-config", "KubeAuthenticationConfig"),
    ("authorization-config", "KubeAuthorizerConfig"),
    ("authorization-mode", "KubeAuthorizerConfig"),
    ("authorization-webhook-", "KubeAuthorizerConfig"),
    ("oidc-", "KubeAuthenticationConfig"),
];

impl Validator<'_> {
    pub(super) fn other_documents(&mut self) {
        let documents = self.documents;
        for document in documents.iter() {
            let Some(kind) = document.text_at(&["kind"]) else {
                continue;
            };
            match kind {
                "HostnameConfig" => self.hostname(document),
                "RegistryMirrorConfig" => self.registry_mirror(document),
                "UserVolumeConfig" => self.user_volume(document),
                "KmsgLogConfig" => self.kernel_log(document),
                "KubeAPIServerConfig" => self.api_server_arguments(document),
                "KubeClusterConfig" => self.kubernetes_cluster(document),
                "KubeNodeConfig" => {
                    self.labels(document.at(&["labels"]), "KubeNodeConfig: labels");
                    self.annotations(document.at(&["annotations"]), "KubeNodeConfig: annotations");
                    self.taints(document.at(&["taints"]), "KubeNodeConfig: taints");
                }
                "KubeletConfig" => self.kubelet(Some(document), "config", "KubeletConfig"),
                "KubeInlineManifestConfig" | "KubeExternalManifestConfig" => {
                    self.manifest(document, kind);
                }
                "KubeNetworkConfig" => self.kubernetes_network(document),
                "VolumeConfig" => self.system_volume(document),
                "EventSinkConfig" => {
                    let endpoint = document.text_at(&["endpoint"]).unwrap_or_default();
                    if !endpoint.contains(':') {
                        self.add(
                            "EventSinkConfig: endpoint",
                            "the endpoint must have the format `HOST:PORT`",
                        );
                    }
                }
                _ => {}
            }
            let required = REQUIRED
                .iter()
                .find(|(name, _)| *name == kind)
                .map_or(&[][..], |(_, paths)| paths);
            for path in required {
                let keys: Vec<_> = path.split('.').collect();
                if !document.at(&keys).is_some_and(has_value) {
                    self.add(format!("{kind}: {path}"), format!("`{path}` is required"));
                }
            }
        }
    }

    fn system_volume(&mut self, document: &ConfigValue) {
        let name = document.text_at(&["name"]).unwrap_or_default();
        let volumes: Vec<_> = SYSTEM_VOLUMES
            .iter()
            .filter(|(_, first_minor)| self.minor >= *first_minor)
            .map(|(name, _)| *name)
            .collect();
        if !volumes.contains(&name) {
            let message = format!("`{name}` is not one of `{}`", volumes.join("`, `"));
            self.add("VolumeConfig: name", message);
        }
    }

    fn hostname(&mut self, document: &ConfigValue) {
        let auto = non_empty(document.at(&["auto"]));
        let hostname = non_empty(document.at(&["hostname"]));
        match (auto, hostname) {
            (None, None) => self.add("HostnameConfig", "set `auto` or `hostname`"),
            (Some(auto), Some(_)) if !auto.eq_ignore_ascii_case("off") => {
                self.add(
                    "HostnameConfig",
                    "`auto` and `hostname` cannot be combined. Delete `auto`, or set it to `off`.",
                );
            }
            (Some(auto), None) if auto.eq_ignore_ascii_case("talos-addr") => {
                self.add(
                    "HostnameConfig: auto",
                    "the value is not one of `stable`, `off`",
                );
            }
            _ => {}
        }
        if let Some(name) = hostname {
            let first = name.split('.').next().unwrap_or_default();
            if name.len() > MAX_HOSTNAME_LENGTH
                || first.is_empty()
                || first.len() > MAX_LABEL_LENGTH
            {
                self.add(
                    "HostnameConfig: hostname",
                    format!("`{name}` is not a valid hostname"),
                );
            }
        }
    }

    fn registry_mirror(&mut self, document: &ConfigValue) {
        for (index, mirror) in list(document.at(&["endpoints"])).iter().enumerate() {
            let path = format!("RegistryMirrorConfig: endpoints[{index}].url");
            match non_empty(mirror.at(&["url"])) {
                None => self.add(path, "the URL is required"),
                Some(url) if !url.starts_with("http://") && !url.starts_with("https://") => {
                    self.add(path, "the URL must start with `http://` or `https://`");
                }
                Some(_) => {}
            }
        }
    }

    fn user_volume(&mut self, document: &ConfigValue) {
        let name = document.text_at(&["name"]).unwrap_or_default();
        let is_valid = name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-');
        if name.is_empty() || name.len() > MAX_VOLUME_NAME_LENGTH || !is_valid {
            let message = format!(
                "the name must consist of 1 to {MAX_VOLUME_NAME_LENGTH} letters, digits and \
                 hyphens"
            );
            self.add("UserVolumeConfig: name", message);
        }
    }

    fn kernel_log(&mut self, document: &ConfigValue) {
        if non_empty(document.at(&["name"])).is_none() {
            self.add("KmsgLogConfig: name", "the name is required");
            return;
        }
        let url = document.text_at(&["url"]).unwrap_or_default();
        let rest = url
            .strip_prefix("tcp://")
            .or_else(|| url.strip_prefix("udp://"));
        let (authority, path) =
            rest.map_or(("", ""), |rest| rest.split_once('/').unwrap_or((rest, "")));
        let has_port = authority
            .rsplit_once(':')
            .is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        if !has_port || !path.is_empty() {
            self.add(
                "KmsgLogConfig: url",
                "the URL must have the format `tcp://HOST:PORT` or `udp://HOST:PORT`",
            );
        }
    }

    fn api_server_arguments(&mut self, document: &ConfigValue) {
        let arguments = document.at(&["extraArgs"]).and_then(ConfigValue::as_map);
        for (name, _) in arguments.into_iter().flat_map(Map::iter) {
            if let Some((_, replacement)) = REPLACED_ARGUMENTS
                .iter()
                .find(|(prefix, _)| name.starts_with(prefix))
            {
                let message = format!(
                    "Talos does not accept this argument. Use a document of kind `{replacement}` \
                     instead."
                );
                self.add(format!("KubeAPIServerConfig: extraArgs.{name}"), message);
            }
        }
    }

    fn kubernetes_cluster(&mut self, document: &ConfigValue) {
        if non_empty(document.at(&["clusterName"])).is_none() {
            self.add(
                "KubeClusterConfig: clusterName",
                "the name of the cluster is required",
            );
        }
        match non_empty(document.at(&["endpoint"])) {
            Some(url) => self.check("KubeClusterConfig: endpoint", endpoint(url)),
            None => self.add(
                "KubeClusterConfig: endpoint",
                "the endpoint of the Kubernetes API is required",
            ),
        }
    }

    fn manifest(&mut self, document: &ConfigValue, kind: &str) {
        let name = document.text_at(&["name"]).unwrap_or_default();
        if !is_dns_subdomain(name) {
            let message = "the name must consist of lowercase letters, digits, `-` and `.`, and \
                           start and end with a letter or digit";
            self.add(format!("{kind}: name"), message);
        }
        if kind == "KubeExternalManifestConfig" {
            let url = document.text_at(&["url"]).unwrap_or_default();
            if !url.starts_with("http://") && !url.starts_with("https://") {
                self.add(
                    format!("{kind}: url"),
                    "the URL must start with `http://` or `https://`",
                );
            }
        }
    }

    fn kubernetes_network(&mut self, document: &ConfigValue) {
        let count = |key| list(document.at(&[key])).len();
        if count("podSubnets") != count("serviceSubnets") {
            self.add(
                "KubeNetworkConfig",
                "`podSubnets` and `serviceSubnets` must have the same number of CIDR blocks, one \
                 for each IP family",
            );
        }
    }
}

/// Returns whether a required field has a value. `false` is one, but 0 and empty strings, lists and
/// mappings are not.
fn has_value(value: &ConfigValue) -> bool {
    match value {
        ConfigValue::Null => false,
        ConfigValue::Bool(_) => true,
        ConfigValue::Number(number) => number != "0",
        ConfigValue::Text(text) => !text.is_empty(),
        ConfigValue::List(list) => !list.is_empty(),
        ConfigValue::Map(map) => !map.is_empty(),
    }
}
