//! Finds the settings of a config that can be secret. Nothing in a config says which values its
//! author has treated as secret, so the rules go by names, and rather match too much.

use super::{DocumentId, Documents, MachineConfig};
use crate::value::{ConfigValue, Map};
use crate::version::TalosVersion;

/// Ends of the names of fields, in lower case: credentials, and free text such as files.
const SECRET_FIELDS: [&str; 15] = [
    "auth",
    "content",
    "contents",
    "credentials",
    "env",
    "environment",
    "files",
    "headers",
    "key",
    "manifest",
    "passphrase",
    "password",
    "secret",
    "token",
    "variables",
];

impl MachineConfig {
    /// Returns the config without the changes to `base` that can contain secrets. Leaves out a new
    /// section or document as a whole, because its rest may be invalid.
    #[must_use]
    pub fn without_secret_changes(&self, base: &Self, version: &TalosVersion) -> Self {
        let id = |document: &ConfigValue| DocumentId::new(document, version);
        let documents = self.documents.iter().filter_map(|document| {
            let original = base
                .documents
                .iter()
                .find(|other| id(other) == id(document));
            public_part("", document, original)
        });
        Self::new(Documents::new(documents.collect()))
    }
}

fn public_part(name: &str, value: &ConfigValue, base: Option<&ConfigValue>) -> Option<ConfigValue> {
    match (value, base) {
        _ if !has_secret(name, value) => Some(value.clone()),
        (ConfigValue::Map(map), Some(ConfigValue::Map(base))) if !is_secret_field(name) => {
            let entries = map.iter().filter_map(|(key, value)| {
                Some((key.to_owned(), public_part(key, value, base.get(key))?))
            });
            Some(entries.collect::<Map>().into())
        }
        _ => base.cloned(),
    }
}

fn has_secret(name: &str, value: &ConfigValue) -> bool {
    is_secret_field(name)
        || match value {
            ConfigValue::Map(map) => map.iter().any(|(key, value)| has_secret(key, value)),
            ConfigValue::List(items) => items.iter().any(|item| has_secret("", item)),
            ConfigValue::Text(text) => is_secret_text(text),
            ConfigValue::Null | ConfigValue::Bool(_) | ConfigValue::Number(_) => false,
        }
}

fn is_secret_field(name: &str) -> bool {
    let name = name.to_lowercase();
    SECRET_FIELDS.iter().any(|end| name.ends_with(end))
}

/// Recognizes URLs with a user or a query, and arguments such as `--token=…`.
fn is_secret_text(text: &str) -> bool {
    let is_secret_url = text
        .split_once("://")
        .is_some_and(|(_, rest)| rest.contains(['@', '?']));
    is_secret_url || text.rsplit('=').skip(1).any(is_secret_field)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::patch::apply_all;

    const BASE: &str =
        "version: v1alpha1\nmachine: {type: worker, token: own, kubelet: {image: k}}";
    const PUBLIC: &str = "machine: {sysctls: {vm.swappiness: '1'}, kubelet: {extraArgs: {v: '2'}}}";

    #[test]
    fn keeps_only_the_public_changes() {
        let version = &TalosVersion::parse("v1.13.0").unwrap();
        let base = MachineConfig::parse(BASE, version).unwrap();
        let public = apply_all(&base, &[PUBLIC], version).unwrap();
        for secret in [
            "machine: {token: planted}",
            "machine: {env: {ANYTHING: planted}}",
            "machine: {files: [{path: /var/a, op: create, content: planted}]}",
            "machine: {registries: {config: {example.com: {auth: {password: planted}}}}}",
            "machine: {install: {extraKernelArgs: [api.token=planted]}}",
            "machine: {logging: {destinations: [{endpoint: 'tcp://me:planted@example.com:1'}]}}",
            "cluster: {inlineManifests: [{name: a, contents: planted}]}",
            "cluster: {extraManifestHeaders: {Anything: planted}}",
            "{apiVersion: v1alpha1, kind: RegistryAuthConfig, name: example.com, password: planted}",
            "{apiVersion: v1alpha1, kind: SideroLinkConfig, apiUrl: 'https://example.com?a=planted'}",
            "{apiVersion: v1alpha1, kind: ExtensionServiceConfig, name: a, environment: [A=planted]}",
        ] {
            let config = apply_all(&public, &[secret], version).expect(secret);
            assert!(config.to_yaml().contains("planted"), "{secret}");
            let rest = config.without_secret_changes(&base, version);
            assert!(rest.is_equivalent(&public, version), "{secret}");
        }
    }
}
