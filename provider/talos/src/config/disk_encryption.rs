//! Encryption of the system volumes: `STATE` has the machine config, and `EPHEMERAL` everything
//! else, such as etcd's data.
//!
//! Talos encrypts a volume only when it creates it. A node does not boot if its config disagrees
//! with the disk (`encrypt.go` and `format.go` in Talos' `controllers/block/internal/volumes`).

use serde_json::json;

use super::MachineConfig;
use super::contract::Contract;
use crate::value::ConfigValue;
use crate::version::TalosVersion;

/// The names of the volumes in `VolumeConfig`, and in `machine.systemDiskEncryption`.
const VOLUMES: [(&str, &str); 2] = [("STATE", "state"), ("EPHEMERAL", "ephemeral")];

/// The fields of a key that say where it comes from.
const KEY_SOURCES: [&str; 4] = ["nodeID", "static", "kms", "tpm"];

/// Returns the patches that encrypt both volumes with a key from the machine's UUID. No other kind
/// of key works without a TPM or a server: a static one for `STATE` is stored on the same disk.
pub fn disk_encryption_patches(contract: &TalosVersion) -> Vec<String> {
    let encryption = json!({ "provider": "luks2", "keys": [{ "slot": 0, "nodeID": {} }] });
    let patch = |(name, field): (&str, &str)| {
        if Contract::new(contract).encrypts_in_volume_documents() {
            json!({
                "apiVersion": "v1alpha1", "kind": "VolumeConfig",
                "name": name, "encryption": encryption,
            })
        } else {
            json!({ "machine": { "systemDiskEncryption": { field: encryption } } })
        }
    };
    VOLUMES.map(|volume| patch(volume).to_string()).into()
}

impl MachineConfig {
    /// Returns whether both volumes have the key of [`disk_encryption_patches`].
    pub fn has_disk_encryption(&self) -> bool {
        VOLUMES.into_iter().all(|volume| {
            let mut keys = self.volume_keys(volume).iter();
            keys.any(|key| is_in_first_slot(key) && key.at(&["nodeID"]).is_some())
        })
    }

    /// Returns the ID of a volume that a node could no longer open if it got the config `next`.
    pub fn volume_lost_with(&self, next: &Self) -> Option<String> {
        let is_lost = |old: &[ConfigValue], new: &[ConfigValue]| {
            // Talos opens the volume with any key that it has, and then adds and removes others.
            let keeps_a_key = old
                .iter()
                .any(|key| new.iter().any(|other| is_same_key(key, other)));
            !(keeps_a_key || old.is_empty() && new.is_empty())
        };
        // These two exist without a document, and can have their keys in the main document.
        let system = VOLUMES
            .into_iter()
            .find(|volume| is_lost(self.volume_keys(*volume), next.volume_keys(*volume)));
        if let Some((name, _)) = system {
            return Some(name.to_owned());
        }
        self.all_volume_documents()
            .filter(|(id, _)| VOLUMES.iter().all(|(name, _)| name != id))
            .find(|(id, old)| {
                let mut volumes = next.all_volume_documents();
                volumes.any(|(other, new)| other == *id && is_lost(keys_in(old), keys_in(new)))
            })
            .map(|(id, _)| id)
    }

    fn volume_keys(&self, (name, field): (&str, &str)) -> &[ConfigValue] {
        let documents = self.documents();
        documents
            .get_all("VolumeConfig")
            .find(|document| document.text_at(&["name"]) == Some(name))
            .and_then(|document| document.at(&["encryption", "keys"]))
            .or_else(|| documents.machine(&["systemDiskEncryption", field, "keys"]))
            .and_then(ConfigValue::as_list)
            .unwrap_or_default()
    }
}

fn keys_in(document: &ConfigValue) -> &[ConfigValue] {
    let keys = document.at(&["encryption", "keys"]);
    keys.and_then(ConfigValue::as_list).unwrap_or_default()
}

fn is_in_first_slot(key: &ConfigValue) -> bool {
    key.at(&["slot"])
        .is_none_or(|slot| slot.is_equivalent(&0_i64.into()))
}

/// Returns whether both keys open the same slot. The options of a TPM and the address of a KMS may
/// differ, because the slot's token has what opens it.
fn is_same_key(one: &ConfigValue, other: &ConfigValue) -> bool {
    let source = |key: &ConfigValue| KEY_SOURCES.map(|field| key.at(&[field]).is_some());
    let is_salted = |key: &ConfigValue| key.at(&["lockToState"])?.as_bool().filter(|it| *it);
    let has_same_slot = match (one.at(&["slot"]), other.at(&["slot"])) {
        (Some(one), Some(other)) => one.is_equivalent(other),
        _ => is_in_first_slot(one) && is_in_first_slot(other),
    };
    has_same_slot
        && source(one) == source(other)
        && is_salted(one) == is_salted(other)
        && one.text_at(&["static", "passphrase"]) == other.text_at(&["static", "passphrase"])
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::patch::apply_all;

    fn config(patches: &[String]) -> MachineConfig {
        let version = &TalosVersion::parse(TALOS).unwrap();
        let base = MachineConfig::parse("version: v1alpha1\nmachine: {type: worker}", version);
        apply_all(&base.unwrap(), patches, version).unwrap()
    }

    fn with_keys(kind: &str, name: &str, keys: &str) -> MachineConfig {
        config(&[format!(
            "{{apiVersion: v1alpha1, kind: {kind}, name: {name}, \
             encryption: {{provider: luks2, keys: [{keys}]}}}}"
        )])
    }

    #[test]
    fn both_forms_open_the_same_disk() {
        let [old, new] = ["v1.10.0", "v1.11.0"]
            .map(|contract| disk_encryption_patches(&TalosVersion::parse(contract).unwrap()))
            .map(|patches| config(&patches));
        assert!(old.to_yaml().contains("systemDiskEncryption"));
        assert!(!new.to_yaml().contains("systemDiskEncryption"));
        assert!(old.has_disk_encryption() && new.has_disk_encryption());
        assert_eq!(old.volume_lost_with(&new), None);

        let plain = config(&[]);
        assert!(!plain.has_disk_encryption());
        assert_eq!(plain.volume_lost_with(&plain), None);
        assert_eq!(plain.volume_lost_with(&new).as_deref(), Some("STATE"));
        assert_eq!(old.volume_lost_with(&plain).as_deref(), Some("STATE"));
    }

    #[test]
    fn one_key_must_stay() {
        let id = "{slot: 0, nodeID: {}}";
        let first = "{slot: 1, static: {passphrase: first}}";
        let both = format!("{id}, {first}");
        for (old, new, opens) in [
            (id, "{nodeID: {}, lockToState: false}", true),
            (id, both.as_str(), true),
            (both.as_str(), first, true),
            (id, "{slot: 0, tpm: {}}", false),
            (id, "{slot: 1, nodeID: {}}", false),
            (id, "{slot: 0, nodeID: {}, lockToState: true}", false),
            (first, "{slot: 1, static: {passphrase: second}}", false),
        ] {
            for (kind, name, volume) in [
                ("VolumeConfig", "EPHEMERAL", "EPHEMERAL"),
                ("VolumeConfig", "ETCD", "ETCD"),
                ("UserVolumeConfig", "data", "u-data"),
                ("RawVolumeConfig", "data", "r-data"),
                ("SwapVolumeConfig", "data", "s-data"),
            ] {
                let lost = with_keys(kind, name, old).volume_lost_with(&with_keys(kind, name, new));
                assert_eq!(
                    lost.as_deref(),
                    (!opens).then_some(volume),
                    "{old} to {new}"
                );
            }
        }
    }

    #[test]
    fn an_encrypted_user_volume_can_be_added_and_removed() {
        let with_volume = with_keys("UserVolumeConfig", "data", "{slot: 0, nodeID: {}}");
        assert_eq!(config(&[]).volume_lost_with(&with_volume), None);
        assert_eq!(with_volume.volume_lost_with(&config(&[])), None);
    }
}
