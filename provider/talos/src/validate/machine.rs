//! Validates `machine` in the main document.

use std::collections::HashSet;

use crate::value::ConfigValue;

use super::network_rules::KUBESPAN;
use super::rules::Condition::IsSet;
use super::rules::Rule::{self, In, When};
use super::rules::violations;
use super::service_rules::{API_ROLES, LOG_DESTINATION};
use super::storage_rules::KEYS;
use super::{Validator, entries, label_value, list, non_empty, qualified_name, strings, subnet};

/// Kubelet settings that only Talos can set.
const PROTECTED_KUBELET_SETTINGS: [&str; 13] = [
    "apiVersion",
    "authentication",
    "authorization",
    "cgroupRoot",
    "kind",
    "kubeletCgroups",
    "port",
    "protectKernelDefaults",
    "resolvConf",
    "rotateCertificates",
    "systemCgroups",
    "staticPodPath",
    "seccompDefault",
];

const MAX_ANNOTATION_BYTES: usize = 256 * 1024;

const RULES: &[Rule] = &[In(
    "machine",
    &[
        In("logging.destinations[]", LOG_DESTINATION),
        In("systemDiskEncryption.state", KEYS),
        In("systemDiskEncryption.ephemeral", KEYS),
        In("network.kubespan", &[When(IsSet("enabled"), KUBESPAN)]),
    ],
)];

impl Validator<'_> {
    pub(super) fn machine(&mut self) {
        let documents = self.documents;
        match documents.machine_text(&["type"]).unwrap_or_default() {
            "controlplane" | "init" | "worker" | "join" | "" => {}
            other => self.add(
                "machine.type",
                format!("`{other}` is not one of `controlplane`, `worker`"),
            ),
        }
        if documents
            .main()
            .and_then(|document| document.at(&["persist"]))
            .and_then(ConfigValue::as_bool)
            == Some(false)
        {
            self.add("persist", "`persist` must be `true`");
        }
        self.talos_ca();
        self.features();
        self.kubelet(
            documents.machine(&["kubelet"]),
            "extraConfig",
            "machine.kubelet",
        );
        self.labels(documents.machine(&["nodeLabels"]), "machine.nodeLabels");
        self.annotations(
            documents.machine(&["nodeAnnotations"]),
            "machine.nodeAnnotations",
        );
        self.taints(documents.machine(&["nodeTaints"]), "machine.nodeTaints");
        self.interfaces();
        self.installed_extensions();
        if let Some(main) = documents.main() {
            self.violations
                .extend(violations(RULES, main, "", self.minor));
        }
    }

    fn talos_ca(&mut self) {
        let ca = self.documents.machine(&["ca"]);
        let has_accepted_cas = !list(self.documents.machine(&["acceptedCAs"])).is_empty();
        let has = |key| ca.and_then(|ca| non_empty(ca.at(&[key]))).is_some();
        if self.is_control_plane() {
            if !has("key") {
                self.add(
                    "machine.ca",
                    "a control-plane node requires the CA of the Talos API with its key",
                );
            }
        } else if has("key") {
            self.add(
                "machine.ca.key",
                "a worker must not have the key of the Talos API's CA",
            );
        } else if !has("crt") && !has_accepted_cas {
            self.add(
                "machine.ca",
                "the certificate of the Talos API's CA is not set",
            );
        }
    }

    fn features(&mut self) {
        let documents = self.documents;
        let is_enabled =
            |path: &[&str]| documents.machine(path).and_then(ConfigValue::as_bool) == Some(true);
        if self.minor >= 13
            && is_enabled(&["features", "hostDNS", "forwardKubeDNSToHost"])
            && !is_enabled(&["features", "hostDNS", "enabled"])
        {
            self.add(
                "machine.features.hostDNS",
                "`forwardKubeDNSToHost` requires `enabled: true`",
            );
        }
        let access = "machine.features.kubernetesTalosAPIAccess";
        if is_enabled(&["features", "kubernetesTalosAPIAccess", "enabled"]) {
            if !self.is_control_plane() {
                self.add(
                    access,
                    "only control-plane nodes can give Kubernetes access to the Talos API",
                );
            }
            for role in strings(documents.machine(&[
                "features",
                "kubernetesTalosAPIAccess",
                "allowedRoles",
            ])) {
                if !API_ROLES.contains(&role) {
                    self.add(
                        format!("{access}.allowedRoles"),
                        format!("`{role}` is not one of `{}`", API_ROLES.join("`, `")),
                    );
                }
            }
        }
        if let Some(algorithm) =
            non_empty(documents.machine(&["features", "nodeAddressSortAlgorithm"]))
            && !["v1", "v2"].contains(&algorithm.to_ascii_lowercase().as_str())
        {
            let message = format!("`{algorithm}` is not one of `v1`, `v2`");
            self.add("machine.features.nodeAddressSortAlgorithm", message);
        }
    }

    /// Validates the settings of the kubelet at `path`. `settings` is the name of the field with
    /// the kubelet's own config file.
    pub(super) fn kubelet(&mut self, kubelet: Option<&ConfigValue>, settings: &str, path: &str) {
        let Some(kubelet) = kubelet else { return };
        for text in strings(kubelet.at(&["nodeIP", "validSubnets"])) {
            self.check(format!("{path}.nodeIP.validSubnets"), subnet(text));
        }
        if let Some(map) = kubelet.at(&[settings]).and_then(ConfigValue::as_map) {
            for field in PROTECTED_KUBELET_SETTINGS {
                if map.get(field).is_some() {
                    self.add(
                        format!("{path}.{settings}.{field}"),
                        "only Talos can set this field",
                    );
                }
            }
        }
    }

    pub(super) fn labels(&mut self, labels: Option<&ConfigValue>, path: &str) {
        for (key, value) in entries(labels) {
            self.check(path, qualified_name(key));
            self.check(path, label_value(value));
        }
    }

    pub(super) fn annotations(&mut self, annotations: Option<&ConfigValue>, path: &str) {
        let mut bytes = 0;
        for (key, value) in entries(annotations) {
            self.check(path, qualified_name(key));
            if [
                "talos.dev/owned-annotations",
                "talos.dev/owned-labels",
                "talos.dev/owned-taints",
            ]
            .contains(&key)
            {
                self.add(path, format!("only Talos can set the annotation `{key}`"));
            }
            bytes += key.len() + value.len();
        }
        if bytes > MAX_ANNOTATION_BYTES {
            self.add(path, format!("the annotations have {bytes} bytes, but only {MAX_ANNOTATION_BYTES} are allowed"));
        }
    }

    pub(super) fn taints(&mut self, taints: Option<&ConfigValue>, path: &str) {
        for (key, value) in entries(taints) {
            self.check(path, qualified_name(key));
            let (value, effect) = value.rsplit_once(':').unwrap_or(("", value));
            self.check(path, label_value(value));
            if !["", "NoSchedule", "PreferNoSchedule", "NoExecute"].contains(&effect) {
                self.add(
                    path,
                    format!(
                        "effect `{effect}` is not one of `NoSchedule`, `PreferNoSchedule`, \
                         `NoExecute`"
                    ),
                );
            }
        }
    }

    fn interfaces(&mut self) {
        for (index, interface) in list(self.documents.machine(&["network", "interfaces"]))
            .iter()
            .enumerate()
        {
            let path = format!("machine.network.interfaces[{index}]");
            let has_vip = |interface: &ConfigValue| interface.at(&["vip"]).is_some();
            if !self.is_control_plane()
                && (has_vip(interface) || list(interface.at(&["vlans"])).iter().any(has_vip))
            {
                self.add(
                    format!("{path}.vip"),
                    "only control-plane nodes can have a virtual IP",
                );
            }
            if interface.at(&["bond"]).is_some() && interface.at(&["bridge"]).is_some() {
                self.add(&path, "`bond` and `bridge` cannot be combined");
            }
            if interface.at(&["ignore"]).and_then(ConfigValue::as_bool) == Some(true) {
                continue;
            }
            let has_name = non_empty(interface.at(&["interface"])).is_some();
            match (
                has_name,
                interface
                    .at(&["deviceSelector"])
                    .and_then(ConfigValue::as_map),
            ) {
                (false, None) => self.add(&path, "set `interface` or `deviceSelector`"),
                (true, Some(_)) => {
                    self.add(&path, "`interface` and `deviceSelector` cannot be combined");
                }
                (false, Some(selector)) if selector.is_empty() => {
                    self.add(format!("{path}.deviceSelector"), "the selector is empty");
                }
                _ => {}
            }
            self.addresses(interface, &path);
        }
    }

    fn addresses(&mut self, interface: &ConfigValue, path: &str) {
        let cidr = non_empty(interface.at(&["cidr"]));
        if cidr.is_some() && !list(interface.at(&["addresses"])).is_empty() {
            self.add(path, "`cidr` and `addresses` cannot be combined");
        }
        for address in strings(interface.at(&["addresses"])) {
            self.check(format!("{path}.addresses"), subnet(address));
        }
        if let Some(cidr) = cidr {
            self.check(format!("{path}.cidr"), subnet(cidr));
        }
        for (index, route) in list(interface.at(&["routes"])).iter().enumerate() {
            let path = format!("{path}.routes[{index}]");
            let network = non_empty(route.at(&["network"]));
            let gateway = non_empty(route.at(&["gateway"]));
            if network.is_none() && gateway.is_none() {
                self.add(&path, "set `network` or `gateway`");
            }
            if let Some(network) = network.filter(|text| text.parse::<ipnet::IpNet>().is_err()) {
                self.add(
                    format!("{path}.network"),
                    format!("`{network}` is not a CIDR block"),
                );
            }
            for key in ["gateway", "source"] {
                if let Some(address) = non_empty(route.at(&[key]))
                    && address.parse::<std::net::IpAddr>().is_err()
                {
                    self.add(
                        format!("{path}.{key}"),
                        format!("`{address}` is not an IP address"),
                    );
                }
            }
        }
    }

    fn installed_extensions(&mut self) {
        let mut seen = HashSet::new();
        for extension in list(self.documents.machine(&["install", "extensions"])) {
            let image = extension.text_at(&["image"]).unwrap_or_default();
            if !seen.insert(image) {
                self.add(
                    "machine.install.extensions",
                    format!("the extension `{image}` is listed twice"),
                );
            }
        }
    }
}
