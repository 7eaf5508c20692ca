//! Services on a node. `boot.rs` starts them.

pub(crate) mod cloud_controller;
mod cni;
mod crash_loop;
pub(crate) mod etcd;
mod ingress;
mod kube_apiserver;
pub(crate) mod kubelet;
pub(crate) mod node_controller;
mod recovery;
pub(crate) mod registration;
mod static_pods;
