//! The blocks of a cluster whose machines the user lists: `metal` and `machine`.

use tf_provider::{Model, Set, Value};

use super::validators;
use crate::machine::{validate_address, validate_fingerprint};

/// Settings for a cluster on machines that already exist.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct MetalCluster {
    /// URL of the Kubernetes API, `https://HOST:PORT`: a virtual IP, your own load balancer or DNS
    /// name, or the only control-plane machine. You cannot change it on an existing cluster.
    #[attr(required, validate = endpoint)]
    pub(crate) endpoint: Value<String>,
    /// Network link, such as `eth0`, on which the control-plane machines share the address of
    /// `endpoint` as a virtual IP. Defaults to no virtual IP.
    #[attr(optional)]
    pub(crate) vip_link: Value<String>,
    /// Whether workloads run on the control-plane nodes too. Load balancers then send them
    /// traffic, unless `talosctl_defaults` is set. Defaults to `false`.
    #[attr(optional)]
    pub(crate) schedule_on_control_plane: Value<bool>,
    /// Whether to leave out what the provider adds to the defaults of `talosctl`: a join token only
    /// for workers, the endpoint in the certificates of the Talos API, and the region's
    /// `cidr_block` as the network of the kubelet, etcd and Flannel. An adopted cluster needs it. You cannot
    /// change it on an existing cluster. Defaults to `false`.
    #[attr(optional)]
    pub(crate) talosctl_defaults: Value<bool>,
    /// Whether a destroy resets all machines to maintenance mode. Apply this setting before you
    /// destroy the cluster. Defaults to `false`, which leaves them running, and keeps their
    /// secrets in the inventory.
    #[attr(optional)]
    pub(crate) wipe_on_destroy: Value<bool>,
    /// Whether a machine switches itself off after a reset. Set it if machines would not return to
    /// maintenance mode at a known address, for example because their platform has a machine config
    /// for them. Defaults to `false`.
    #[attr(optional)]
    pub(crate) shut_down_after_reset: Value<bool>,
    /// Names of the nodes that may be removed without a reset if they do not respond, such as
    /// `control-plane-0`. Their disks keep the cluster's keys, so erase them yourself.
    #[attr(optional)]
    pub(crate) accept_unreachable: Value<Set<String>>,
    /// Adopts the cluster that already runs on the machines, with `secrets_wo`. It has no effect on
    /// an existing resource.
    #[block]
    pub(crate) adopt: Value<Adopt>,
}

/// A running cluster to adopt.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Adopt {
    /// Talos version that its machine configs were generated for, such as `v1.12.0`.
    #[attr(required, validate = validators::talos_version)]
    pub(crate) config_contract: Value<String>,
    /// Ownership ID of a cluster whose secrets the inventory has, but that no state has. The error
    /// about such a cluster shows it, and so does a destroy. The adoption then needs no
    /// `secrets_wo`, and replaces this ID.
    #[attr(optional)]
    pub(crate) ownership_id: Value<String>,
}

/// A machine that already exists.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct MachineBlock {
    /// Number in the name of its node, from 0 to 999. It must be known in the plan. Give another
    /// machine another number. If you change only the number or the pool, the machine keeps its data.
    #[attr(required, validate = index)]
    pub(crate) index: Value<i64>,
    /// IPv4 address of the machine. If you change it, the same machine must respond at the new one.
    #[attr(required, validate = validate_address)]
    pub(crate) address: Value<String>,
    /// IPv4 address of the machine in maintenance mode, if a patch gives it a static `address`.
    /// Defaults to `address`.
    #[attr(optional, validate = validate_address)]
    pub(crate) maintenance_address: Value<String>,
    /// ID of the VM, from the resource that creates it. A plan that changes the ID fails, because
    /// it would replace the VM without draining its node.
    #[attr(optional)]
    pub(crate) vm_id: Value<String>,
    /// UUID that the machine must have, as `inferadb_machine` shows it. Defaults to the one that it
    /// has when it is installed. Change it to confirm the new UUID of a running node.
    #[attr(optional)]
    pub(crate) uuid: Value<String>,
    /// Fingerprint of its certificate in maintenance mode, as its console shows it. Required to
    /// install a machine with a public address.
    #[attr(optional, validate = validate_fingerprint)]
    pub(crate) certificate_fingerprint: Value<String>,
    /// Names of the machine's system extensions, instead of the image of its pool or cluster. An
    /// empty set selects the official images.
    #[attr(optional, validate = validators::extensions)]
    pub(crate) extensions: Value<Set<String>>,
    /// ID of the Image Factory's schematic for the machine, for example with the overlay of a
    /// board. Defaults to the schematic with the machine's `extensions`, and is null without them.
    #[attr(optional, computed, stable, validate = validators::schematic_id)]
    pub(crate) schematic_id: Value<String>,
    /// Installer image for the machine that no Image Factory builds, such as
    /// `registry.example.com/installer:{version}`. `{version}` stands for the Talos version.
    #[attr(optional, validate = validators::installer)]
    pub(crate) installer: Value<String>,
    /// Parts of the running image that the machine's next image may be without, as the plan lists
    /// them, such as `extension:iscsi-tools`. For all other parts, such a plan fails. An entry
    /// counts only in the apply that adds it.
    #[attr(optional)]
    pub(crate) accept_image_loss: Value<Set<String>>,
    /// Disks with data that the volumes in the machine's patches may overwrite, by serial number or
    /// WWID. Use the device only for a disk that has neither. It must be known in the plan. An entry
    /// counts only in the apply that adds it.
    #[attr(optional)]
    pub(crate) accept_disk_loss: Value<Set<String>>,
    /// Talos machine config patches for this machine, applied after those of its pool.
    #[attr(optional)]
    pub(crate) config_patches: Value<Vec<Value<String>>>,
    /// Patches with secrets, which Terraform does not store. They are applied after all others.
    #[attr(optional, sensitive, write_only)]
    pub(crate) config_patches_wo: Value<Vec<Value<String>>>,
    /// Disk to install Talos to, which erases it. Set `serial`, `wwid`, or both `path` and `size`.
    /// Omit the block for an adopted machine, and for one that has booted a cloud's disk image.
    #[block]
    pub(crate) install_disk: Value<InstallDisk>,
}

/// The disk to install Talos to.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct InstallDisk {
    /// Serial number of the disk.
    #[attr(optional, validate = identifier)]
    pub(crate) serial: Value<String>,
    /// World Wide Identifier of the disk.
    #[attr(optional, validate = identifier)]
    pub(crate) wwid: Value<String>,
    /// Device of a virtual disk that has neither, such as `/dev/vda`.
    #[attr(optional)]
    pub(crate) path: Value<String>,
    /// Size of the disk at `path`, in bytes.
    #[attr(optional, validate = size)]
    pub(crate) size: Value<i64>,
    /// Whether to install although this disk has partitions or a file system. Defaults to `false`.
    #[attr(optional)]
    pub(crate) erase_data: Value<bool>,
}

fn endpoint(url: &str) -> Result<(), String> {
    let is_host = |host: &str| {
        !host.is_empty()
            && host
                .bytes()
                .all(|it| it.is_ascii_alphanumeric() || b".-".contains(&it))
    };
    match url
        .strip_prefix("https://")
        .and_then(|address| address.split_once(':'))
    {
        Some((host, port)) if is_host(host) && port.parse::<u16>().is_ok() => Ok(()),
        _ => Err(format!(
            "`{url}` is not an endpoint. Use a form such as `https://10.8.0.10:6443`."
        )),
    }
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "a validator takes a reference"
)]
fn index(number: &i64) -> Result<(), String> {
    if (0..1000).contains(number) {
        return Ok(());
    }
    Err(format!("{number} is not an index. Use 0 to 999."))
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "a validator takes a reference"
)]
fn size(bytes: &i64) -> Result<(), String> {
    if *bytes > 0 {
        return Ok(());
    }
    Err(format!("{bytes} is not a size. Use the number of bytes."))
}

/// Talos would take `*` for a pattern, and an empty text for any disk.
fn identifier(text: &str) -> Result<(), String> {
    if text.is_empty() || text.contains('*') {
        return Err(format!(
            "`{text}` does not identify one disk. Use its whole identifier."
        ));
    }
    Ok(())
}
