//! What single instances and the templates of groups have in common.

use clouds::tags::{self, Tags};
use clouds::{MachineRole, MachineSpec, RootDisk};
use google_cloud_compute_v1::model::{
    self, AccessConfig, AttachedDisk, AttachedDiskInitializeParams, CustomerEncryptionKey,
    InstanceProperties, Metadata, NetworkInterface, ServiceAccount, metadata,
};
use serde_json::json;

use crate::compute::{last_segment, unsigned};

/// Metadata key from which Talos reads its first config.
pub(crate) const USER_DATA: &str = "user-data";
/// Metadata key with the provider's tags in JSON. They do not fit into labels.
pub(crate) const TAGS: &str = "inferadb-tags";

/// Start of the ID of a single instance's secret. The name of the instance follows.
pub(super) const SECRET_PREFIX: &str = "inferadb-node-";
/// Annotation of that secret with the ID of the cluster.
pub(super) const SECRET_CLUSTER: &str = "inferadb-cluster";

/// Returns the network tag of a cluster's nodes with a role. All nodes also have the ID of the
/// cluster as a tag.
pub(crate) fn role_tag(cluster_id: &str, role: MachineRole) -> String {
    format!("{cluster_id}--{}", role.as_str())
}

pub(crate) fn item(key: &str, value: &str) -> metadata::Items {
    metadata::Items::new().set_key(key).set_value(value)
}

pub(crate) fn value<'m>(metadata: Option<&'m Metadata>, key: &str) -> Option<&'m str> {
    metadata?
        .items
        .iter()
        .find(|item| item.key.as_deref() == Some(key))?
        .value
        .as_deref()
}

pub(crate) fn tags_in(metadata: Option<&Metadata>) -> Option<Tags> {
    serde_json::from_str(value(metadata, TAGS)?).ok()
}

pub(crate) fn labels(spec: &MachineSpec) -> Tags {
    spec.tags
        .clone()
        .into_iter()
        .filter(|(key, _)| !key.starts_with(tags::PREFIX))
        .collect()
}

pub(crate) fn root_disk(
    size: Option<i64>,
    disk_type: Option<&String>,
    key: Option<&CustomerEncryptionKey>,
) -> RootDisk {
    // Google appends the version of the key.
    let key = key.and_then(|key| {
        key.kms_key_name
            .as_ref()?
            .split("/cryptoKeyVersions/")
            .next()
    });
    RootDisk {
        size_gib: unsigned(size),
        volume_type: last_segment(disk_type).to_owned(),
        encryption_key: key.map(str::to_owned),
    }
}

/// `disk_type` is a path for an instance, and a name for a template.
pub(crate) fn properties(
    cluster_id: &str,
    spec: &MachineSpec,
    disk_type: &str,
    more_tags: &[(&str, &str)],
) -> InstanceProperties {
    let identity = [
        (tags::CLUSTER, cluster_id),
        (tags::ROLE, spec.role.as_str()),
        (tags::POOL, &spec.pool),
        (tags::BUNDLE, &spec.bundle_fingerprint),
        (tags::IMAGE, &spec.image_id),
    ];
    let mut own = spec.tags.clone();
    own.retain(|key, _| key.starts_with(tags::PREFIX));
    own.extend(
        identity
            .iter()
            .chain(more_tags)
            .filter(|tag| !tag.1.is_empty())
            .map(|&(key, value)| (key.into(), value.into())),
    );
    let content = AttachedDiskInitializeParams::new()
        .set_source_image(&spec.image_id)
        .set_disk_size_gb(spec.root_disk.size_gib)
        .set_disk_type(disk_type)
        .set_labels(labels(spec));
    let key = spec
        .root_disk
        .encryption_key
        .as_ref()
        .map(|name| CustomerEncryptionKey::new().set_kms_key_name(name));
    let disk = AttachedDisk::new()
        .set_boot(true)
        .set_auto_delete(true)
        .set_initialize_params(content);
    let public = spec.public_address.then(|| {
        AccessConfig::new()
            .set_type("ONE_TO_ONE_NAT")
            .set_network_tier("PREMIUM")
    });
    let account = spec.identity.iter().filter(|email| !email.is_empty());
    let account = account.map(|email| {
        ServiceAccount::new()
            .set_email(email)
            .set_scopes(["https://www.googleapis.com/auth/cloud-platform"])
    });
    let items = [
        item(USER_DATA, &String::from_utf8_lossy(spec.boot_data())),
        item(TAGS, &json!(own).to_string()),
    ];
    InstanceProperties::new()
        .set_machine_type(&spec.machine_type)
        .set_disks([disk.set_or_clear_disk_encryption_key(key)])
        .set_network_interfaces([NetworkInterface::new()
            .set_subnetwork(&spec.subnet_id)
            .set_access_configs(public)])
        .set_service_accounts(account)
        .set_tags(model::Tags::new().set_items([cluster_id, &role_tag(cluster_id, spec.role)]))
        .set_labels(labels(spec))
        .set_metadata(Metadata::new().set_items(items))
}
