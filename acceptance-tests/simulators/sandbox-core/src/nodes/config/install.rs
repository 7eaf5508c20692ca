//! The settings that only machines without a cloud need: the installer's, and their addresses.

use std::net::Ipv4Addr;

use serde_json::Value;

use super::MachineConfig;

impl MachineConfig {
    pub(crate) fn installer_image(&self) -> String {
        self.text_at(&["machine", "install", "image"])
    }

    /// Whether `machine.install` selects a disk. A selector has priority over the path (`Install` in
    /// `v1alpha1_sequencer_tasks.go` of Talos).
    pub(crate) fn selects_disk(
        &self,
        path: &str,
        serial: Option<&str>,
        wwid: Option<&str>,
    ) -> bool {
        let Some(selector) = self.at(&["machine", "install", "diskSelector"]) else {
            return self.text_at(&["machine", "install", "disk"]) == path;
        };
        let fits = |key, actual| {
            selector
                .get(key)
                .is_none_or(|wanted| wanted.as_str() == actual)
        };
        fits("serial", serial) && fits("wwid", wwid)
    }

    /// Returns the static address of the node's only link.
    pub(crate) fn static_address(&self) -> Option<Ipv4Addr> {
        let mut links = self.documents_of("LinkConfig");
        let link = links.find(|it| it.get("name").and_then(Value::as_str) == Some("eth0"))?;
        let prefix = link.get("addresses")?.pointer("/0/address")?.as_str()?;
        prefix.split('/').next()?.parse().ok()
    }

    /// Whether the node competes for this virtual IP on its only link.
    pub(crate) fn shares_address(&self, address: &str) -> bool {
        let interfaces = self
            .at(&["machine", "network", "interfaces"])
            .and_then(Value::as_array);
        let is_text =
            |value: Option<&Value>, text: &str| value.and_then(Value::as_str) == Some(text);
        interfaces
            .into_iter()
            .flatten()
            .any(|it| it["interface"] == "eth0" && it["vip"]["ip"] == address)
            || self
                .documents_of("Layer2VIPConfig")
                .any(|it| is_text(it.get("link"), "eth0") && is_text(it.get("name"), address))
    }
}
