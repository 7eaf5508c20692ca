//! Validates documents other than the main document.

use crate::value::{ConfigValue, Map};

use super::rules::violations;
use super::{Validator, list, network_rules, non_empty, service_rules, storage_rules};

const MAX_HOSTNAME_LENGTH: usize = 253;
const MAX_LABEL_LENGTH: usize = 63;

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
                "KubeAPIServerConfig" => self.api_server_arguments(document),
                "KubeNodeConfig" => {
                    self.labels(document.at(&["labels"]), "KubeNodeConfig: labels");
                    self.annotations(document.at(&["annotations"]), "KubeNodeConfig: annotations");
                    self.taints(document.at(&["taints"]), "KubeNodeConfig: taints");
                }
                "KubeletConfig" => self.kubelet(Some(document), "config", "KubeletConfig"),
                "KubeNetworkConfig" => self.kubernetes_network(document),
                "VolumeConfig" => self.system_volume(document),
                _ => {}
            }
            let tables = [
                storage_rules::RULES,
                network_rules::RULES,
                service_rules::RULES,
            ];
            if let Some((_, rules)) = tables.into_iter().flatten().find(|it| it.0 == kind) {
                let found = violations(rules, document, &format!("{kind}: "), self.minor);
                self.violations.extend(found);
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
