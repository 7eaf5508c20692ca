//! The container of a machine. It has the same settings as in Talos' own provisioner for Docker
//! (`pkg/provision/providers/docker`): privileged, a read-only root, tmpfs and volumes where Talos
//! writes, and the machine config in an environment variable.

use std::collections::HashMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bollard::models::{
    ContainerCreateBody, HostConfig, HostConfigCgroupnsModeEnum, Mount, MountType,
    MountVolumeOptions, RestartPolicyNameEnum,
};
use clouds::docker::parse_machine_type;
use clouds::tags::{self, Tags};
use clouds::{ClusterRef, Error, MachineSpec, Result, UserDataTooLarge};

use crate::client::Docker;
use crate::containers::ContainerSpec;
use crate::inventory::Volume;
use crate::labels::{self, MACHINE, MACHINE_TYPE};
use crate::naming;
use crate::network_bindings::Port;
use crate::region::network;

/// Port of the Talos API.
pub(crate) const TALOS_API_PORT: u16 = 50000;
/// Environment variable with the machine config.
pub(crate) const USER_DATA: &str = "USERDATA";
/// Linux limits an environment variable to 32 pages (`MAX_ARG_STRLEN`) including the final zero
/// byte.
const MAX_VARIABLE_LENGTH: usize = 32 * 4096 - 1;
/// Paths in memory.
const TMPFS_PATHS: [&str; 3] = ["/run", "/system", "/tmp"];
/// Path of the partition STATE, with the machine config.
const STATE_PATH: &str = "/system/state";
/// Paths on disks (EPHEMERAL and STATE). Their volumes outlive the container.
const DISK_PATHS: [&str; 2] = ["/var", STATE_PATH];
/// Paths of the image that Talos writes to. Their anonymous volumes are filled from the image and
/// deleted with the container.
const OVERLAY_PATHS: [&str; 4] = [
    "/etc/cni",
    "/etc/kubernetes",
    "/usr/libexec/kubernetes",
    "/opt",
];

/// Checks that the machine config fits in an environment variable.
pub(crate) fn check_user_data(user_data: &[u8]) -> std::result::Result<(), UserDataTooLarge> {
    let size = USER_DATA.len() + 1 + user_data.len().div_ceil(3) * 4;
    if size <= MAX_VARIABLE_LENGTH {
        Ok(())
    } else {
        Err(UserDataTooLarge {
            size,
            limit: MAX_VARIABLE_LENGTH,
        })
    }
}

/// Returns the container for a machine.
pub(crate) async fn container_spec(
    docker: &Docker,
    cluster: &ClusterRef,
    spec: &MachineSpec,
    machine_name: &str,
    name: String,
    object: String,
) -> Result<ContainerSpec> {
    let too_large = |error: UserDataTooLarge| Error::Failed {
        operation: "docker:ContainerCreate",
        object: object.clone(),
        message: error.to_string(),
    };
    check_user_data(&spec.user_data).map_err(too_large)?;
    let (cpus, gib) = parse_machine_type(&spec.machine_type).ok_or_else(|| Error::NotFound {
        object: format!("machine type `{}`", spec.machine_type),
        message: "expected a form such as `2cpu-4gib`".to_owned(),
    })?;
    let facts = docker.engine().facts().await?;
    let mut labels = labels::of_cluster(&cluster.scope, &cluster.name, &spec.tags);
    for (key, value) in [
        (tags::ROLE, spec.role.as_str().to_owned()),
        (tags::POOL, spec.pool.clone()),
        (tags::INDEX, spec.index.to_string()),
        (tags::BUNDLE, spec.bundle_fingerprint.clone()),
        (MACHINE_TYPE, spec.machine_type.clone()),
    ] {
        labels.insert(key.to_owned(), value);
    }
    if let Some(replaces) = &spec.replaces {
        labels.insert(tags::REPLACES.to_owned(), replaces.clone());
    }
    let memory = i64::from(gib) << 30;
    // Docker rejects more CPUs than the host has.
    let cpus = i64::from(cpus.min(facts.cpus));
    Ok(ContainerSpec {
        object,
        scope: cluster.scope.clone(),
        network: network::require(docker, &cluster.scope).await?,
        ports: vec![Port {
            container_port: TALOS_API_PORT,
            host_port: None,
        }],
        binding: None,
        body: ContainerCreateBody {
            hostname: Some(naming::host(&cluster.name, machine_name)),
            image: Some(spec.image_id.clone()),
            env: Some(vec![
                "PLATFORM=container".to_owned(),
                format!("TALOSSKU={cpus}CPU-{}RAM", memory >> 20),
                format!("{USER_DATA}={}", STANDARD.encode(&*spec.user_data)),
            ]),
            ..ContainerCreateBody::default()
        },
        host: HostConfig {
            privileged: Some(true),
            // With user namespace remapping, privileged containers need the host's user namespace.
            userns_mode: Some("host".to_owned()),
            // In the host's namespace, Cilium would attach its programs to all of the host's sockets.
            cgroupns_mode: Some(HostConfigCgroupnsModeEnum::PRIVATE),
            readonly_rootfs: Some(true),
            security_opt: Some(vec!["seccomp=unconfined".to_owned()]),
            nano_cpus: Some(cpus * 1_000_000_000),
            memory: Some(memory),
            // No swap, because the kubelet does not start with swap.
            memory_swap: Some(memory),
            mounts: Some(mounts(&name, &labels)),
            sysctls: Some(HashMap::from([(
                "net.ipv6.conf.all.disable_ipv6".to_owned(),
                "0".to_owned(),
            )])),
            ..HostConfig::default()
        },
        labels,
        name,
        restart: RestartPolicyNameEnum::UNLESS_STOPPED,
        files: None,
    })
}

/// Returns the name of the container that a volume belongs to, if the volume is the partition STATE
/// of a machine.
pub(crate) fn container_of_state_volume(volume: &Volume) -> Option<&str> {
    volume
        .labels
        .get(MACHINE)
        .map(String::as_str)
        .filter(|container| volume.name == naming::volume(container, STATE_PATH))
}

fn mounts(container: &str, labels: &Tags) -> Vec<Mount> {
    let keys = [
        tags::ENVIRONMENT,
        tags::REGION,
        tags::CLUSTER,
        tags::ROLE,
        tags::POOL,
        tags::INDEX,
        tags::BUNDLE,
        MACHINE_TYPE,
    ];
    let mut labels: HashMap<String, String> = keys
        .iter()
        .filter_map(|key| Some(((*key).to_owned(), labels.get(*key)?.clone())))
        .collect();
    labels.insert(MACHINE.to_owned(), container.to_owned());
    let memory = TMPFS_PATHS.iter().map(|path| Mount {
        typ: Some(MountType::TMPFS),
        target: Some((*path).to_owned()),
        ..Mount::default()
    });
    let volume = |path: &str, name: Option<String>| Mount {
        typ: Some(MountType::VOLUME),
        source: name,
        target: Some(path.to_owned()),
        volume_options: Some(MountVolumeOptions {
            labels: Some(labels.clone()),
            ..MountVolumeOptions::default()
        }),
        ..Mount::default()
    };
    let disks = DISK_PATHS
        .iter()
        .map(|path| volume(path, Some(naming::volume(container, path))));
    let overlays = OVERLAY_PATHS.iter().map(|path| volume(path, None));
    memory.chain(disks).chain(overlays).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use clouds::Scope;

    #[test]
    fn user_data_is_limited_by_the_variable() {
        // Base64 turns 3 bytes into 4, and `USERDATA=` comes first.
        let max = (MAX_VARIABLE_LENGTH - 9) / 4 * 3;
        assert_eq!(check_user_data(&vec![b'x'; max]), Ok(()));
        let error = check_user_data(&vec![b'x'; max + 1]).unwrap_err();
        assert!(error.size > error.limit);
        assert_eq!(
            USER_DATA.len() + 1 + STANDARD.encode(vec![b'x'; max + 1]).len(),
            error.size
        );
    }

    #[test]
    fn volumes_have_only_the_labels_that_identify_them() {
        let scope = Scope {
            environment: "dev".to_owned(),
            region: "local".to_owned(),
        };
        let labels = labels::of_cluster(
            &scope,
            "prod",
            &Tags::from([("team".to_owned(), "x".to_owned())]),
        );
        let mounts = mounts("inferadb.dev.local.prod.general-0", &labels);
        assert_eq!(
            mounts.len(),
            TMPFS_PATHS.len() + DISK_PATHS.len() + OVERLAY_PATHS.len()
        );
        let volume = mounts
            .iter()
            .find(|mount| mount.target.as_deref() == Some("/system/state"))
            .unwrap();
        assert_eq!(
            volume.source.as_deref(),
            Some("inferadb.dev.local.prod.general-0_system-state")
        );
        let labels = volume
            .volume_options
            .as_ref()
            .unwrap()
            .labels
            .as_ref()
            .unwrap();
        assert_eq!(labels.len(), 4);
        // The next image must provide its own files.
        let overlay = mounts
            .iter()
            .find(|mount| mount.target.as_deref() == Some("/opt"))
            .unwrap();
        assert_eq!(overlay.source, None);
    }
}
