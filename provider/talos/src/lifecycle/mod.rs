//! Procedures on a running cluster: bootstrap, health checks, config changes, drains, upgrades of
//! Talos (`upgrade`) and Kubernetes (`components`, `manifests`). Each is a method of [`Operation`].
//!
//! Every procedure checks the current state before it changes anything. If one fails or is
//! interrupted, run it again: it continues where it stopped. The exception is
//! [`Operation::reboot_node`], which cannot know why it is called.

mod announcements;
mod baseline;
mod blockers;
mod bootstrap;
mod cloud_controller;
mod components;
mod config;
mod crashes;
mod drain;
mod error;
mod etcd;
mod etcd_health;
mod etcd_members;
mod health;
mod images;
mod kubernetes;
mod learners;
mod machines;
mod manifests;
mod network;
mod root_ca;
mod services;
mod snapshots;
mod static_pods;
mod upgrade;
mod volumes;
mod wait;

use std::time::Duration;

use tokio::time::Instant;

pub use self::{
    baseline::Baseline, blockers::Blocker, bootstrap::Bootstrap, drain::Drained, error::Error,
    etcd_health::EtcdHealth, images::Images, kubernetes::NodeReadiness,
    learners::is_stranded_learner, network::Trial, upgrade::Installation, upgrade::InstallerRuns,
};
use crate::{client::Clients, kubernetes::KubernetesClient};

/// Receives a line for the user whenever the status of a procedure changes.
pub type Progress<'a> = dyn Fn(&str) + Send + Sync + 'a;

/// An operation on a running cluster, such as an upgrade: its connections, its deadline, and where
/// its progress goes.
///
/// The procedures are its methods. A parameter `node` or `address` is the address of a node's Talos
/// API, and `name` is the name of the node in Kubernetes.
#[derive(Clone)]
pub struct Operation<'a> {
    /// The Talos API of every node.
    pub talos: Clients,
    /// The Kubernetes API.
    pub kubernetes: KubernetesClient,
    /// When procedures give up with [`Error::Timeout`].
    pub deadline: Instant,
    /// How long a node may take to drain.
    pub drain_timeout: Duration,
    /// Receives progress lines.
    pub progress: &'a Progress<'a>,
    /// Receives each failure that blocks a wait, every few seconds while the failure lasts.
    pub blocked: &'a (dyn Fn(&Blocker) + Send + Sync + 'a),
}

impl Operation<'_> {
    /// Returns the same operation with another deadline.
    #[must_use]
    pub fn with_deadline(&self, deadline: Instant) -> Self {
        Self {
            deadline,
            ..self.clone()
        }
    }

    /// Returns the same operation with a deadline at most `time` from now.
    fn within(&self, time: Duration) -> Self {
        self.with_deadline(self.deadline.min(Instant::now() + time))
    }
}
