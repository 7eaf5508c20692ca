//! Recognizes configs that install a CNI, and how it gets the addresses of pods.

use std::net::Ipv4Addr;

use crate::value::{ConfigValue, Map};

use super::{Component, MachineConfig};

const FLANNEL: &str = "KubeFlannelCNIConfig";

/// Default of `--node-cidr-mask-size` for IPv4.
const NODE_MASK: u8 = 24;

/// Strings that occur only in manifests that install a CNI, because it puts its plugin and config
/// on the host.
const CNI_MARKERS: [&str; 4] = [
    "/opt/cni/bin",
    "/etc/cni/net.d",
    "cni-conf",
    "cni-exclusive",
];

/// Parts of the names of CNIs. A manifest from a URL is recognized by its name or URL, because only
/// Talos downloads it.
const CNI_NAMES: [&str; 9] = [
    "cni",
    "flannel",
    "calico",
    "canal",
    "cilium",
    "antrea",
    "kube-ovn",
    "kube-router",
    "weave",
];

fn flannel_towards(address: Ipv4Addr) -> ConfigValue {
    ConfigValue::text(format!("--iface-can-reach={address}"))
}

/// Sets or removes a value. Creates the sections above it, and removes those that become empty.
fn set(section: &mut ConfigValue, path: &[&str], value: Option<ConfigValue>) {
    let (Some(fields), Some((key, rest))) = (section.as_map_mut(), path.split_first()) else {
        return;
    };
    let value = if rest.is_empty() {
        value
    } else {
        let mut inner = fields
            .get(key)
            .cloned()
            .unwrap_or(ConfigValue::Map(Map::new()));
        set(&mut inner, rest, value);
        Some(inner).filter(|it| !it.as_map().is_some_and(Map::is_empty))
    };
    match value {
        Some(value) => fields.insert(*key, value),
        None => drop(fields.remove(key)),
    }
}

impl MachineConfig {
    /// Returns whether the config installs a CNI, so that nodes can become ready: flannel, Talos'
    /// default, or another one by its manifests. Since contract v1.14, only the configs of
    /// control-plane nodes say so.
    pub fn installs_cni(&self) -> bool {
        let documents = self.documents();
        let name = documents
            .cluster_text(&["network", "cni", "name"])
            .unwrap_or_default();
        let urls = documents
            .cluster(&["network", "cni", "urls"])
            .and_then(ConfigValue::as_list)
            .unwrap_or_default();
        let custom = name == "custom" && !urls.is_empty();
        let installs_cni =
            |manifest: &str| CNI_MARKERS.iter().any(|marker| manifest.contains(marker));
        let names_cni = |text: &str| {
            CNI_NAMES
                .iter()
                .any(|name| text.to_lowercase().contains(name))
        };
        self.installs_flannel()
            || custom
            || documents.inline_manifests().any(installs_cni)
            || documents.external_manifests().any(names_cni)
    }

    /// Returns the config of a control-plane node in which Flannel uses the link that reaches an
    /// address. By default, Flannel takes the link of the default route.
    ///
    /// A config without Flannel stays as it is, and so does one that selects a link.
    #[must_use]
    pub fn with_flannel_towards(self, address: Ipv4Addr) -> Self {
        self.with_flannel_arguments(|arguments| {
            let selects_link =
                |it: &ConfigValue| it.as_text().is_some_and(|it| it.contains("-iface"));
            if !arguments.iter().any(selects_link) {
                arguments.push(flannel_towards(address));
            }
        })
    }

    /// Undoes [`MachineConfig::with_flannel_towards`].
    #[must_use]
    pub fn without_flannel_towards(self, address: Ipv4Addr) -> Self {
        self.with_flannel_arguments(|all| all.retain(|it| *it != flannel_towards(address)))
    }

    fn with_flannel_arguments(self, change: impl FnOnce(&mut Vec<ConfigValue>)) -> Self {
        let kind = self.documents.get(FLANNEL).map(|_| FLANNEL);
        let section: &[&str] = match kind {
            Some(_) => &[],
            None => &["cluster", "network", "cni", "flannel"],
        };
        let mut documents = self.documents.clone();
        let mut all = documents.all_mut().iter_mut();
        let document = all.find(|it| it.text_at(&["kind"]) == kind);
        let Some(document) = document.filter(|_| self.installs_flannel()) else {
            return self;
        };
        let path = [section, &["extraArgs"]].concat();
        let before = document.at(&path).and_then(ConfigValue::as_list);
        let before = before.unwrap_or_default().to_vec();
        let mut arguments = before.clone();
        change(&mut arguments);
        if arguments == before {
            return self;
        }
        let has_arguments = !arguments.is_empty();
        set(
            document,
            &path,
            has_arguments.then_some(ConfigValue::List(arguments)),
        );
        if kind.is_none() {
            // Talos needs the name once the section exists.
            let name = ConfigValue::text("flannel");
            set(document, &["cluster", "network", "cni", "name"], Some(name));
        }
        Self::new(documents)
    }

    /// Returns whether Talos installs Flannel.
    pub fn installs_flannel(&self) -> bool {
        let documents = self.documents();
        // Since v1.14, flannel is installed only if it has a document.
        if documents.get("KubeClusterConfig").is_some() {
            return documents.get(FLANNEL).is_some();
        }
        matches!(
            documents.cluster_text(&["network", "cni", "name"]),
            None | Some("" | "flannel")
        )
    }

    /// Returns the prefix length of the IPv4 block that each node needs for its pods, by the config
    /// of a control-plane node. `None` unless the CNI is known to use these blocks: flannel, or
    /// Cilium with the IPAM mode `kubernetes`.
    pub fn node_mask(&self) -> Option<u8> {
        let documents = self.documents();
        let is_ipam_mode = |line: &str| {
            line.trim()
                .strip_prefix("ipam:")
                .is_some_and(|mode| mode.contains("kubernetes"))
        };
        if !self.installs_flannel()
            && !documents
                .inline_manifests()
                .flat_map(str::lines)
                .any(is_ipam_mode)
        {
            return None;
        }
        let argument = |name: &str| {
            Component::ControllerManager
                .settings(documents)?
                .1
                .at(&["extraArgs", name])
        };
        if argument("allocate-node-cidrs")
            .is_some_and(|value| value.as_text() == Some("false") || value.as_bool() == Some(false))
        {
            return None;
        }
        let mask = argument("node-cidr-mask-size-ipv4").or_else(|| argument("node-cidr-mask-size"));
        match mask.or_else(|| {
            documents
                .get("KubeNetworkConfig")?
                .at(&["nodeCIDRMaskSizeIPv4"])
        }) {
            None => Some(NODE_MASK),
            Some(ConfigValue::Number(digits)) => digits.parse().ok(),
            Some(value) => value.as_text()?.parse().ok(),
        }
    }
}
