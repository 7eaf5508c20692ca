//! The blocks `control_plane` and `worker_pool`.

use std::collections::BTreeMap;

use tf_provider::{Model, Set, Value};

use super::groups::{Autoscaling, Spot};
use super::listed::MachineBlock;
use super::validators;

/// Control-plane nodes.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct ControlPlane {
    /// Number of nodes: 1, 3, 5 or 7. If you change it, nodes join or leave etcd one at a time.
    /// Required, except on `metal`.
    #[attr(optional, validate = validators::control_plane_count)]
    pub(crate) count: Value<i64>,
    /// Machine type: `small`, `medium`, `large`, or one of the cloud's own, such as `m6i.xlarge`.
    /// If you change it, new nodes replace the existing ones, one at a time. You cannot change it
    /// on an existing cluster on Docker. Required, except on `metal`.
    #[attr(optional)]
    pub(crate) machine_type: Value<String>,
    /// Size of the root disk in GiB, from 11 to 16384. The disk is encrypted. You can increase it,
    /// which reboots the nodes one at a time. Only supported on AWS and Google Cloud.
    #[attr(optional, default = 50, validate = validators::disk_size)]
    pub(crate) disk_size: Value<i64>,
    /// The cloud's type of the root disk. Defaults to `gp3` on AWS, and to `pd-balanced` on Google
    /// Cloud. Not supported on other clouds.
    #[attr(optional, computed, stable)]
    pub(crate) disk_type: Value<String>,
    /// Availability zones of the nodes. Defaults to `zones` of the region. If you remove a zone,
    /// its nodes are replaced by new ones in the others, one at a time.
    #[attr(optional, computed, stable)]
    pub(crate) zones: Value<Vec<Value<String>>>,
    /// Talos machine config patches for the control-plane nodes, applied after those of the
    /// cluster.
    #[attr(optional, computed, stable)]
    pub(crate) config_patches: Value<Vec<Value<String>>>,
    /// Patches with secrets, which Terraform does not store. They are applied after this block's
    /// `config_patches`.
    #[attr(optional, sensitive, write_only)]
    pub(crate) config_patches_wo: Value<Vec<Value<String>>>,
    /// Machine that already exists. Only supported on `metal`. If you remove the block, the node is
    /// drained and the machine is reset. The order of the blocks does not matter.
    #[block]
    pub(crate) machine: Value<Vec<MachineBlock>>,
}

/// A pool of worker nodes.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct WorkerPool {
    /// Name of the pool, and prefix of its nodes' names: lower-case letters, digits and hyphens, at
    /// most 32 characters. If you change it, new nodes replace those of the pool. On `metal`,
    /// the machines stay and keep their data.
    #[attr(required, validate = validators::pool_name)]
    pub(crate) name: Value<String>,
    /// Number of nodes, from 0 to 1000. If you decrease it, the nodes with the highest numbers are
    /// drained and deleted. Required without `autoscaling`. With `autoscaling`, it is the initial
    /// size and defaults to `min`. Later changes then have no effect. Not supported on `metal`.
    #[attr(optional, computed, stable, validate = validators::worker_count)]
    pub(crate) count: Value<i64>,
    /// Machine type: `small`, `medium`, `large`, or one of the cloud's own, such as `m6i.xlarge`.
    /// If you change it, new nodes replace the existing ones, `max_surge` at a time. On Docker,
    /// create another pool instead. Required, except on `metal`.
    #[attr(optional)]
    pub(crate) machine_type: Value<String>,
    /// Size of the root disk in GiB, from 11 to 16384. The disk is encrypted. You can increase it,
    /// which reboots the nodes one at a time. Only supported on AWS and Google Cloud.
    #[attr(optional, default = 50, validate = validators::disk_size)]
    pub(crate) disk_size: Value<i64>,
    /// The cloud's type of the root disk. Defaults to `gp3` on AWS, and to `pd-balanced` on Google
    /// Cloud. Not supported on other clouds.
    #[attr(optional, computed, stable)]
    pub(crate) disk_type: Value<String>,
    /// Availability zones of the nodes. Defaults to `zones` of the region. If you remove a zone,
    /// its nodes are replaced by new ones in the others.
    #[attr(optional, computed, stable)]
    pub(crate) zones: Value<Vec<Value<String>>>,
    /// Talos version of the pool, at most one minor version from that of the cluster. Defaults to
    /// the cluster's `talos_version`.
    #[attr(optional, validate = validators::talos_version)]
    pub(crate) talos_version: Value<String>,
    /// Names of the pool's system extensions, instead of the cluster's `extensions` or
    /// `schematic_id`. An empty set selects the official images. Not supported on Docker.
    #[attr(optional, validate = validators::extensions)]
    pub(crate) extensions: Value<Set<String>>,
    /// ID of the Image Factory's schematic for the pool's nodes. Set it instead of `extensions` for
    /// a schematic of your own. Defaults to the schematic with the pool's `extensions`, and is null
    /// without them. Not supported on Docker.
    #[attr(optional, computed, stable, validate = validators::schematic_id)]
    pub(crate) schematic_id: Value<String>,
    /// Installer image for the pool's machines that no Image Factory builds, such as
    /// `registry.example.com/installer:{version}`. `{version}` stands for the Talos version. Only
    /// supported on `metal`.
    #[attr(optional, validate = validators::installer)]
    pub(crate) installer: Value<String>,
    /// Number of nodes that can exist in addition to `count` while nodes are replaced, from 1
    /// to 100. Defaults to 1.
    #[attr(optional, validate = validators::max_surge)]
    pub(crate) max_surge: Value<i64>,
    /// Maximum number of the pool's nodes that can be unavailable at the same time, from 1 to 1000.
    /// Defaults to 1. Nodes that are already down count towards the limit. Except on Docker,
    /// changes of `talos_version` or `extensions` reboot up to this many nodes in parallel. If a
    /// pool has more unhealthy nodes than the limit, the provider suspects a wider outage and stops
    /// replacing unhealthy nodes in the whole cluster.
    #[attr(optional, validate = validators::max_unavailable)]
    pub(crate) max_unavailable: Value<i64>,
    /// Kubernetes labels of the nodes, including reserved keys such as
    /// `node-role.kubernetes.io/worker`. Labels change without a reboot. In spot and autoscaling
    /// pools, reserved keys are not allowed, and a change replaces the nodes.
    #[attr(optional, computed, stable, validate = validators::labels)]
    pub(crate) labels: Value<BTreeMap<String, Value<String>>>,
    /// Kubernetes annotations of the nodes.
    #[attr(optional, computed, stable, validate = validators::annotations)]
    pub(crate) annotations: Value<BTreeMap<String, Value<String>>>,
    /// Kubernetes taints of the nodes, as `KEY=VALUE:EFFECT` or `KEY:EFFECT`. The effect is
    /// `NoSchedule`, `PreferNoSchedule` or `NoExecute`. They change without a reboot.
    #[attr(optional, computed, stable, validate = validators::taints)]
    pub(crate) taints: Value<Vec<Value<String>>>,
    /// Talos machine config patches for the pool's nodes, applied after those of the cluster.
    #[attr(optional, computed, stable)]
    pub(crate) config_patches: Value<Vec<Value<String>>>,
    /// Patches with secrets, which Terraform does not store. They are applied after this block's
    /// `config_patches`.
    #[attr(optional, sensitive, write_only)]
    pub(crate) config_patches_wo: Value<Vec<Value<String>>>,

    /// Spot Instances for the pool, in a group of instances per zone. All nodes get the label
    /// `node.kubernetes.io/lifecycle=spot` and the taint `spot-instance=true:NoSchedule`. Changes
    /// of versions, patches, labels, taints and disks replace the nodes. Only supported on AWS and
    /// Google Cloud.
    #[block]
    pub(crate) spot: Value<Spot>,
    /// Size limits for the cluster autoscaler. The pool gets a group of instances per zone.
    /// Requires `cloud_integration`. Changes of versions, patches, labels, taints and disks replace
    /// the nodes. Only supported on AWS and Google Cloud.
    #[block]
    pub(crate) autoscaling: Value<Autoscaling>,
    /// Machine that already exists. Only supported on `metal`. If you remove the block, the node is
    /// drained and the machine is reset. The order of the blocks does not matter.
    #[block]
    pub(crate) machine: Value<Vec<MachineBlock>>,
}

impl WorkerPool {
    /// Returns whether the cloud launches the pool's nodes, or `None` if that is unknown.
    pub(crate) fn has_groups(&self) -> Option<bool> {
        if self.spot.is_known() || self.autoscaling.is_known() {
            return Some(true);
        }
        (self.spot.is_null() && self.autoscaling.is_null()).then_some(false)
    }
}
