//! The paths at which two configs differ. They never include the value of a setting, which can be
//! secret.

use std::collections::BTreeSet;

use super::generate::TAINTS_ARGUMENT;
use super::network::UNCONFIRMED;
use super::{DocumentId, MachineConfig};
use crate::value::{ConfigValue, Map};
use crate::version::TalosVersion;

/// What happens to a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Edit {
    /// It is new.
    Add,
    /// It gets another value.
    Change,
    /// It goes.
    Remove,
}

/// An edit of a setting, such as `machine.sysctls.vm.swappiness` or `UserVolumeConfig[data].mount`.
/// Documents and items of lists have their name in brackets, and items without a name `[]`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Change {
    /// What happens.
    pub edit: Edit,
    /// Where it happens.
    pub path: String,
}

impl Change {
    /// Returns whether the setting is this one, or is in this section, list or kind of document.
    pub fn is_within(&self, section: &str) -> bool {
        let rest = self.path.strip_prefix(section);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    }
}

/// A list whose items have a path instead of a name.
const FILES: &str = "machine.files";

/// Settings that are part of neither the API server's pod, its certificates nor the kubelet.
const APART_FROM_API_SERVER: [&str; 18] = [
    "KmsgLogConfig",
    "KubeInlineManifestConfig",
    "KubeNodeConfig.annotations",
    "KubeNodeConfig.labels",
    "RegistryAuthConfig",
    "RegistryMirrorConfig",
    "RegistryTLSConfig",
    "SysctlConfig",
    "TimeSyncConfig",
    "cluster.extraManifests",
    "cluster.inlineManifests",
    "machine.logging",
    "machine.nodeAnnotations",
    "machine.nodeLabels",
    "machine.registries",
    "machine.sysctls",
    "machine.sysfs",
    "machine.time",
];

impl MachineConfig {
    /// Returns whether the API server is known to keep running while its node gets `next`.
    pub fn keeps_api_server_with(&self, next: &Self, version: &TalosVersion) -> bool {
        let is_apart =
            |change: &Change| APART_FROM_API_SERVER.iter().any(|it| change.is_within(it));
        self.changes_to(next, version).iter().all(is_apart)
    }

    /// Returns what `next` adds, changes and removes.
    pub fn changes_to(&self, next: &Self, version: &TalosVersion) -> BTreeSet<Change> {
        let by_path = |config: &Self| -> Map {
            let entry = |it: &ConfigValue| (DocumentId::new(it, version).path(), it.clone());
            config.meaning(version).iter().map(entry).collect()
        };
        let mut changes = Changes::default();
        changes.compare_items(&by_path(self), &by_path(next));
        changes
            .0
            .retain(|change| !change.path.ends_with(UNCONFIRMED));
        changes.0
    }

    /// Returns the names of the inline manifests that `next` changes or removes.
    pub fn manifests_edited_by(&self, next: &Self) -> BTreeSet<String> {
        self.named_manifests()
            .filter_map(|manifest| manifest.text_at(&["name"]))
            .filter(|name| self.inline_manifest(name) != next.inline_manifest(name))
            .map(str::to_owned)
            .collect()
    }
}

#[derive(Default)]
struct Changes(BTreeSet<Change>);

impl Changes {
    fn add(&mut self, edit: Edit, path: &str) {
        let path = path.trim_start_matches('.').to_owned();
        self.0.insert(Change { edit, path });
    }

    /// Compares documents or named items by their paths. One that comes or goes is one change.
    fn compare_items(&mut self, old: &Map, new: &Map) {
        for path in keys(old, new) {
            match (old.get(path), new.get(path)) {
                (None, _) => self.add(Edit::Add, path),
                (_, None) => self.add(Edit::Remove, path),
                (old, new) => self.compare(path, old, new),
            }
        }
    }

    fn compare(&mut self, path: &str, old: Option<&ConfigValue>, new: Option<&ConfigValue>) {
        use ConfigValue::{List, Text};
        let is_section = |value: Option<&ConfigValue>| value.is_none_or(|it| it.as_map().is_some());
        let empty = Map::new();
        let [old_map, new_map] =
            [old, new].map(|it| it.and_then(ConfigValue::as_map).unwrap_or(&empty));
        match (old, new) {
            (Some(old), Some(new)) if old.is_equivalent(new) => {}
            _ if is_section(old) && is_section(new) => {
                for key in keys(old_map, new_map) {
                    self.compare(&format!("{path}.{key}"), old_map.get(key), new_map.get(key));
                }
            }
            (Some(List(old)), Some(List(new))) => self.compare_lists(path, old, new),
            (Some(Text(old)), Some(Text(new))) if path.ends_with(TAINTS_ARGUMENT) => {
                let items = |text: &str| text.split(',').map(ConfigValue::text).collect::<Vec<_>>();
                self.compare_lists(path, &items(old), &items(new));
            }
            (None, _) => self.add(Edit::Add, path),
            (_, None) => self.add(Edit::Remove, path),
            _ => self.add(Edit::Change, path),
        }
    }

    fn compare_lists(&mut self, path: &str, old: &[ConfigValue], new: &[ConfigValue]) {
        let by_name = |list: &[ConfigValue]| {
            let entry = |it: &ConfigValue| {
                let key = if path.ends_with(FILES) {
                    "path"
                } else {
                    "name"
                };
                Some((format!("{path}[{}]", it.text_at(&[key])?), it.clone()))
            };
            let map: Map = list.iter().map(entry).collect::<Option<_>>()?;
            (map.len() == list.len()).then_some(map)
        };
        let lacks_an_item_of = |one: &[ConfigValue], other: &[ConfigValue]| {
            other
                .iter()
                .any(|item| !one.iter().any(|it| it.is_equivalent(item)))
        };
        let (adds, removes) = (lacks_an_item_of(old, new), lacks_an_item_of(new, old));
        if !adds && !removes {
            // Only the order differs.
            self.add(Edit::Change, path);
        } else if let (Some(old), Some(new)) = (by_name(old), by_name(new)) {
            self.compare_items(&old, &new);
        } else {
            for (edit, happens) in [(Edit::Add, adds), (Edit::Remove, removes)] {
                if happens {
                    self.add(edit, &format!("{path}[]"));
                }
            }
        }
    }
}

fn keys<'m>(one: &'m Map, other: &'m Map) -> BTreeSet<&'m str> {
    one.iter().chain(other.iter()).map(|(key, _)| key).collect()
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;

    fn changes(old: &str, new: &str) -> Vec<String> {
        let version = &TalosVersion::parse(TALOS).unwrap();
        let [old, new] = [old, new].map(|text| MachineConfig::parse(text, version).unwrap());
        let changes = old.changes_to(&new, version).into_iter();
        changes
            .map(|it| format!("{:?} {}", it.edit, it.path))
            .collect()
    }

    #[test]
    fn names_each_setting_but_no_value() {
        let old = "machine: {type: worker, sysctls: {a.b: secret}, certSANs: [secret, kept]}\n\
                   cluster: {inlineManifests: [{name: a, contents: secret}, {name: b, contents: secret}]}\n\
                   ---\n{apiVersion: v1alpha1, kind: RegistryAuthConfig, name: r, password: secret}\n\
                   ---\n{apiVersion: v1alpha1, kind: NetworkDefaultActionConfig, ingress: block}";
        let new = "machine: {type: worker, env: {A: secret}, certSANs: [kept]}\n\
                   cluster: {inlineManifests: [{name: b, contents: other}]}\n\
                   ---\n{apiVersion: v1alpha1, kind: RegistryAuthConfig, name: r, password: other}";
        assert_eq!(
            changes(old, new),
            [
                "Add machine.env.A",
                "Change RegistryAuthConfig[r].password",
                "Change cluster.inlineManifests[b].contents",
                "Remove NetworkDefaultActionConfig",
                "Remove cluster.inlineManifests[a]",
                "Remove machine.certSANs[]",
                "Remove machine.sysctls.a.b",
            ]
        );
        assert_eq!(changes(old, old), [] as [String; 0]);
    }

    #[test]
    fn one_of_several_taints_is_a_removal() {
        let tainted = |taints| {
            format!("machine: {{kubelet: {{extraArgs: {{register-with-taints: '{taints}'}}}}}}")
        };
        let both = tainted("a:NoSchedule,b:NoSchedule");
        let path = "machine.kubelet.extraArgs.register-with-taints";
        assert_eq!(
            changes(&both, &tainted("a:NoSchedule")),
            [format!("Remove {path}[]")]
        );
        assert_eq!(
            changes(&both, &tainted("b:NoSchedule,a:NoSchedule")),
            [format!("Change {path}")]
        );
    }
}
