//! The settings that can cut a node off: its links, routes and firewall.

use super::{Documents, MachineConfig};
use crate::value::{ConfigValue, Map};

/// The node annotation of a config that was applied in the mode `try`. No API shows that mode.
pub(super) const UNCONFIRMED: &str = "inferadb.com/unconfirmed-network";

const KINDS: [&str; 21] = [
    "BGPInstanceConfig",
    "BlackholeRouteConfig",
    "BondConfig",
    "BridgeConfig",
    "DHCPv4Config",
    "DHCPv6Config",
    "DummyLinkConfig",
    "EthernetConfig",
    "HCloudVIPConfig",
    "KubeSpanConfig",
    "KubeSpanEndpointsConfig",
    "Layer2VIPConfig",
    "LinkAliasConfig",
    "LinkConfig",
    "NetworkDefaultActionConfig",
    "NetworkRuleConfig",
    "RoutingRuleConfig",
    "VLANConfig",
    "VRFConfig",
    "VethConfig",
    "WireguardConfig",
];

/// The fields of `machine.network` with the same purpose.
const FIELDS: [&str; 2] = ["interfaces", "kubespan"];

impl MachineConfig {
    /// Returns whether both configs have the same links, routes and firewall.
    pub fn has_network_of(&self, other: &Self) -> bool {
        let documents = |config: &Self| Documents::new(config.network_documents().collect());
        let is_same = |field: &&str| {
            let [one, other] = [self, other].map(|it| it.documents.machine(&["network", field]));
            one.unwrap_or(&ConfigValue::Null)
                .is_equivalent(other.unwrap_or(&ConfigValue::Null))
        };
        FIELDS.iter().all(is_same) && documents(self).is_equivalent(&documents(other))
    }

    /// Returns this config with the network of `next`, marked as unconfirmed.
    ///
    /// Nothing else changes, because a revert would not undo new CAs, versions or volumes. It has
    /// the annotations of both configs, which can say that it contains secrets.
    #[must_use]
    pub fn with_unconfirmed_network_of(&self, next: &Self) -> Self {
        let mut documents = self.documents.clone();
        let all = documents.all_mut();
        all.retain(|document| !is_about_network(document));
        all.extend(next.network_documents());
        if let Some(network) = section(&mut documents, None, &["machine", "network"]) {
            for field in FIELDS {
                match next.documents.machine(&["network", field]) {
                    Some(value) => network.insert(field, value.clone()),
                    None => drop(network.remove(field)),
                }
            }
        }
        let annotations = if documents.get("KubeNodeConfig").is_some() {
            section(&mut documents, Some("KubeNodeConfig"), &["annotations"])
        } else {
            section(&mut documents, None, &["machine", "nodeAnnotations"])
        };
        if let Some(annotations) = annotations {
            for (key, value) in next.detect_inputs().annotations {
                annotations.insert(key, value.into());
            }
            annotations.insert(UNCONFIRMED, "true".into());
        }
        // Since v1.14, an empty section conflicts with the documents that replace it.
        if let Some(machine) = section(&mut documents, None, &["machine"])
            && machine
                .get("network")
                .and_then(ConfigValue::as_map)
                .is_some_and(Map::is_empty)
        {
            machine.remove("network");
        }
        Self::new(documents)
    }

    /// Returns whether this is a result of [`MachineConfig::with_unconfirmed_network_of`].
    pub fn is_unconfirmed(&self) -> bool {
        self.detect_inputs().annotations.contains_key(UNCONFIRMED)
    }

    fn network_documents(&self) -> impl Iterator<Item = ConfigValue> {
        self.documents
            .iter()
            .filter(|it| is_about_network(it))
            .cloned()
    }
}

fn is_about_network(document: &ConfigValue) -> bool {
    document
        .text_at(&["kind"])
        .is_some_and(|kind| KINDS.contains(&kind))
}

/// Returns a mapping in the document of a kind, or in the main one. Adds it if it is missing.
fn section<'d>(
    documents: &'d mut Documents,
    kind: Option<&str>,
    path: &[&str],
) -> Option<&'d mut Map> {
    let mut all = documents.all_mut().iter_mut();
    let document = all.find(|document| document.text_at(&["kind"]) == kind)?;
    path.iter().try_fold(document.as_map_mut()?, |map, key| {
        if map.get(key).and_then(ConfigValue::as_map).is_none() {
            map.insert(*key, Map::new().into());
        }
        map.get_mut(key)?.as_map_mut()
    })
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::patch::apply_all;
    use crate::version::TalosVersion;

    const FIREWALL: &str =
        "{apiVersion: v1alpha1, kind: NetworkDefaultActionConfig, ingress: block}";
    const LINK: &str = "machine: {network: {interfaces: [{interface: eth0, mtu: 1400}]}}";
    const OTHER: &str = "machine: {token: other, network: {hostname: other}}";

    fn config(patches: &[&str]) -> MachineConfig {
        let version = &TalosVersion::parse(TALOS).unwrap();
        let base = MachineConfig::parse("version: v1alpha1\nmachine: {type: worker}", version);
        apply_all(&base.unwrap(), patches, version).unwrap()
    }

    #[test]
    fn a_trial_changes_only_the_network() {
        let plain = config(&[]);
        assert!(plain.has_network_of(&config(&[OTHER])) && !plain.is_unconfirmed());
        for patch in [FIREWALL, LINK] {
            let next = config(&[patch, OTHER]);
            assert!(!plain.has_network_of(&next));
            let trial = plain.with_unconfirmed_network_of(&next);
            assert!(trial.has_network_of(&next) && trial.is_unconfirmed());
            assert!(!trial.to_yaml().contains("other"));
            assert!(
                next.with_unconfirmed_network_of(&plain)
                    .has_network_of(&plain)
            );
        }
    }

    #[test]
    fn a_trial_has_the_annotations_of_both_configs() {
        for patch in [
            "machine: {nodeAnnotations: {KEY: a}}",
            "{apiVersion: v1alpha1, kind: KubeNodeConfig, annotations: {KEY: a}}",
        ] {
            let [old, new] = ["old", "new"].map(|key| config(&[&patch.replace("KEY", key)]));
            let annotations = old
                .with_unconfirmed_network_of(&new)
                .detect_inputs()
                .annotations;
            assert_eq!(
                annotations.keys().collect::<Vec<_>>(),
                [UNCONFIRMED, "new", "old"]
            );
        }
    }
}
