//! The statuses of volumes.

use super::{Kind, Outputs};
use crate::nodes::state::node::Node;
use crate::nodes::state::resources::Spec;

const STATUS: Kind = (
    "runtime",
    "VolumeStatuses.block.talos.dev",
    "block.VolumeManagerController",
);

impl Outputs {
    pub(super) fn volumes(&mut self, node: &Node) {
        for (id, kind) in [
            ("EPHEMERAL", "partition"),
            ("ETCD", "directory"),
            ("META", "partition"),
            ("STATE", "partition"),
        ] {
            self.add(
                STATUS,
                id,
                format!("phase: ready\ntype: {kind}\n"),
                Spec::default(),
            );
        }
        for (id, status) in &node.volumes {
            let yaml = match status {
                Ok(()) => "phase: ready\n".to_owned(),
                Err(message) => format!("phase: failed\nerrorMessage: {message}\n"),
            };
            self.add(STATUS, id, yaml, Spec::default());
        }
    }
}
