//! Gives each Node a block of the pod network (`pkg/controller/nodeipam/ipam/range_allocator.go` of
//! Kubernetes).

use std::collections::BTreeSet;

use ipnet::Ipv4Net;

use super::cluster::KubeCluster;
use super::store::{Key, Resource};

impl KubeCluster {
    /// Sets `spec.podCIDR` of a Node to a block that no other Node has, unless it has one. Returns
    /// false if none is free.
    pub(crate) fn allocate_pod_cidr(&self, name: &str, pods: Ipv4Net, mask: u8) -> bool {
        self.change(|store| {
            let key = Key::node(name);
            let Some(mut node) = store
                .get(&key)
                .filter(|node| node["spec"]["podCIDR"].is_null())
                .cloned()
            else {
                return true;
            };
            let used: BTreeSet<&str> = store
                .list(Resource::Nodes, None)
                .filter_map(|(_, other)| other["spec"]["podCIDR"].as_str())
                .collect();
            let mut blocks = pods
                .subnets(mask)
                .into_iter()
                .flatten()
                .map(|block| block.to_string());
            let Some(block) = blocks.find(|block| !used.contains(block.as_str())) else {
                return false;
            };
            node["spec"]["podCIDR"] = block.into();
            store.put(key, node);
            true
        })
    }
}
