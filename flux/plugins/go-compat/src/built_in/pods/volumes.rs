//! Volumes and their mounts. Of the volume types that CSI drivers replace, only the structure is
//! checked.

use super::{environment, refers_to};
use crate::built_in::field::{Field, unique};
use crate::built_in::formats::Format;
use crate::built_in::{metadata, storage};

/// The fields of a pod that files can contain.
const POD_FIELDS: [&str; 5] = [
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
    "metadata.labels",
    "metadata.annotations",
];

pub(super) fn volume(volume: &Field<'_>) {
    volume.get("name").format(Format::DnsLabel);
    let mut sources = volume.entries();
    sources.retain(|(key, source)| *key != "name" && source.value.is_object());
    volume.at_most_one_of(&sources.iter().map(|(key, _)| *key).collect::<Vec<_>>());
    for (key, source) in &sources {
        mode(&source.get("defaultMode"));
        match *key {
            "emptyDir" => {
                let limit = source.get("sizeLimit");
                limit.refuse_if(
                    limit.quantity().is_some_and(|limit| limit < 0.0),
                    "must be at least 0",
                );
            }
            "hostPath" => source.get("path").format(Format::PathWithoutParent),
            "nfs" => source.get("path").format(Format::AbsolutePath),
            "secret" => files(source, "secretName"),
            "configMap" => files(source, "name"),
            "downwardAPI" => source.each("items").iter().for_each(downward_file),
            "projected" => projections(&source.each("sources")),
            "csi" => {
                let driver = source.get("driver");
                let name = driver.text().to_lowercase();
                driver.refuse_if(
                    name.len() > 63 || !Format::DnsSubdomain.matches(&name),
                    "must be a DNS name of at most 63 characters",
                );
                if let Some(secret) = source.find("nodePublishSecretRef") {
                    secret.get("name").require().format(Format::DnsSubdomain);
                }
            }
            "ephemeral" => {
                let template = source.get("volumeClaimTemplate");
                metadata::labels_and_annotations(&template.require().get("metadata"));
                template.find("spec").iter().for_each(storage::claim_spec);
            }
            _ => {}
        }
    }
}

/// Checks the mounts of a container. `volumes` are the names of the pod's volumes.
pub(super) fn mounts(container: &Field<'_>, volumes: &[Field<'_>]) {
    let mounts = container.each("volumeMounts");
    let devices = container.each("volumeDevices");
    for user in mounts.iter().chain(&devices) {
        refers_to(&user.get("name"), volumes, "a volume of the pod");
    }
    for mount in &mounts {
        mount.at_most_one_of(&["subPath", "subPathExpr"]);
        mount.get("subPath").format(Format::RelativePath);
        mount.get("subPathExpr").format(Format::RelativePath);
        let propagation = mount.get("mountPropagation");
        let is_privileged = container.get("securityContext.privileged");
        if propagation.is("Bidirectional") && !is_privileged.is_true() {
            propagation.refuse_with(
                &is_privileged,
                "must not be `Bidirectional` unless the container is privileged",
            );
        }
        let recursion = mount.get("recursiveReadOnly");
        recursion.one_of(&["Disabled", "IfPossible", "Enabled"]);
        if !recursion.is("Disabled")
            && (!mount.get("readOnly").is_true() || propagation.text_or("None") != "None")
        {
            recursion.forbid_with(mount, "without `readOnly`, or with `mountPropagation`");
        }
    }
}

fn mode(mode: &Field<'_>) {
    mode.refuse_if(
        mode.integer()
            .is_some_and(|mode| !(0..=0o777).contains(&mode)),
        "must be between 0 and 0777. Octal numbers start with 0",
    );
}

/// Checks the files from a ConfigMap or Secret, whose name is at `name_key`.
fn files(source: &Field<'_>, name_key: &str) {
    source.get(name_key).require();
    source.each("items").iter().for_each(file);
}

fn file(file: &Field<'_>) {
    file.get("path").format(Format::FileInVolume);
    mode(&file.get("mode"));
}

fn downward_file(item: &Field<'_>) {
    file(item);
    item.exactly_one_of(&["fieldRef", "resourceFieldRef"]);
    environment::pod_field(&item.get("fieldRef"), &POD_FIELDS);
    if let Some(reference) = item.find("resourceFieldRef") {
        reference.get("containerName").require();
        environment::resource_field(&reference);
    }
}

fn projections(sources: &[Field<'_>]) {
    let mut paths = Vec::new();
    for source in sources {
        source.at_most_one_of(&["secret", "configMap", "downwardAPI", "serviceAccountToken"]);
        for object in ["secret", "configMap"]
            .iter()
            .filter_map(|key| source.find(key))
        {
            files(&object, "name");
        }
        source
            .each("downwardAPI.items")
            .iter()
            .for_each(downward_file);
        let token = source.get("serviceAccountToken");
        token.get("path").format(Format::FileInVolume);
        token.get("expirationSeconds").within(600..=1 << 32);
        for list in ["secret.items", "configMap.items", "downwardAPI.items"] {
            paths.extend(source.each(list).iter().map(|item| item.get("path")));
        }
    }
    unique(paths);
}
