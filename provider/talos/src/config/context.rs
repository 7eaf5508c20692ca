//! What the generators of all documents share: their inputs, and the values that follow from them.

use std::collections::BTreeMap;

use ipnet::IpNet;

use super::contract::Contract;
use super::input::{ClusterInput, NodeInput};
use super::load_balancers::EXCLUDE_FROM_LOAD_BALANCERS;
use crate::secrets::SecretsBundle;
use crate::value::{ConfigValue, Map};

const KUBELET_IMAGE: &str = "ghcr.io/siderolabs/kubelet";
const KUBERNETES_IMAGES: &str = "registry.k8s.io";

/// The inputs of all documents.
pub(super) struct Context<'a> {
    pub(super) bundle: &'a SecretsBundle,
    pub(super) cluster: &'a ClusterInput,
    pub(super) node: &'a NodeInput<'a>,
    pub(super) contract: Contract,
    pub(super) is_control_plane: bool,
    pub(super) kubelet_arguments: Map,
    /// Keys with `VALUE:EFFECT`, or with `EFFECT` if there is no value.
    pub(super) taints: Vec<(String, String)>,
}

impl Context<'_> {
    pub(super) fn labels(&self) -> Map {
        let mut labels = Map::new();
        if self.is_control_plane {
            labels.insert(EXCLUDE_FROM_LOAD_BALANCERS, "".into());
        }
        for (key, value) in &self.node.labels {
            labels.insert(key.as_str(), value.as_str().into());
        }
        labels
    }

    pub(super) fn taints(&self) -> Map {
        self.taints
            .iter()
            .map(|(key, value_and_effect)| (key.clone(), value_and_effect.as_str().into()))
            .collect()
    }

    pub(super) fn api_server_sans(&self) -> ConfigValue {
        let host = self
            .contract
            .lists_endpoint_san()
            .then(|| host(&self.cluster.endpoint));
        let sans = host
            .into_iter()
            .chain(self.cluster.cert_sans.iter().map(String::as_str));
        ConfigValue::List(sans.map(ConfigValue::from).collect())
    }

    pub(super) fn image(&self, name: &str) -> String {
        format!(
            "{KUBERNETES_IMAGES}/{name}:v{}",
            self.cluster.kubernetes_version
        )
    }

    pub(super) fn kubelet_image(&self) -> String {
        format!("{KUBELET_IMAGE}:v{}", self.cluster.kubernetes_version)
    }
}

/// Returns the host of `https://HOST:PORT`. An IPv6 address has no brackets.
fn host(endpoint: &str) -> &str {
    let authority = endpoint
        .split_once("://")
        .map_or(endpoint, |(_, rest)| rest)
        .split(['/', '?', '#'])
        .next()
        .unwrap_or_default();
    if let Some((address, _)) = authority
        .strip_prefix('[')
        .and_then(|rest| rest.split_once(']'))
    {
        return address;
    }
    authority
        .rsplit_once(':')
        .map_or(authority, |(host, _)| host)
}

pub(super) fn string_map(map: &BTreeMap<String, String>) -> ConfigValue {
    map.iter()
        .map(|(key, value)| (key.clone(), value.as_str().into()))
        .collect::<Map>()
        .into()
}

pub(super) fn cidr_blocks(networks: &[IpNet]) -> ConfigValue {
    ConfigValue::List(
        networks
            .iter()
            .map(|network| network.to_string().into())
            .collect(),
    )
}
