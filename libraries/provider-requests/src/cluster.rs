//! The credentials and the health of a cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::SecretText;
use crate::request::requests;

requests! {
    Message::Cluster(String, ClusterRequest);

    /// Returns an admin's kubeconfig. It is not stored.
    IssueKubeconfig { ttl: Duration } -> SecretText;
    /// Adds a context to a kubeconfig.
    MergeKubeconfig { file: PathBuf, ttl: Duration, login: Login } -> Merged;
    /// Adds a context to a talosconfig. Without roles, it is an admin's.
    MergeTalosconfig { file: PathBuf, ttl: Duration, roles: Vec<String> } -> Merged;
    /// Asks the cloud, Talos and Kubernetes. It also succeeds if the cluster is not healthy.
    CheckHealth {} -> Health;
    /// Reads the cloud's objects, and the state and the last lines of the logs of each node. It
    /// needs no Kubernetes API, and also succeeds if nodes do not answer.
    Inspect { lines: u32 } -> Inspection;
}

/// What the cloud and Talos say about a cluster. The logs are not redacted.
#[derive(Default, Deserialize, Serialize)]
pub struct Inspection {
    /// Texts, by the name of their file.
    pub files: BTreeMap<String, String>,
    /// What could not be read, each with the reason.
    pub missing: Vec<String>,
}

/// How the user of a kubeconfig logs in.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub enum Login {
    /// As an admin, with certificates that kubectl gets from the provider.
    Renewed,
    /// With a certificate in the file.
    Certificate {
        /// Defaults to the caller's name in the cloud.
        user: Option<String>,
        /// Defaults to the group of admins.
        groups: Vec<String>,
    },
    /// At an identity provider.
    Oidc {
        /// Its URL.
        issuer_url: String,
        /// The ID of the client there.
        client_id: String,
    },
}

/// What the provider has written. Both programs also print it for users.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Merged {
    /// The path of the file.
    pub file: String,
    /// The name of the new context.
    pub context: String,
    /// How many other contexts the file has.
    pub other_contexts: usize,
    /// In RFC 3339. `None` if kubectl renews the certificate, or needs none.
    pub expires: Option<String>,
    /// Whether kubectl logs in at the identity provider.
    pub oidc: bool,
}

/// Some conditions of the data source `inferadb_cluster`, and the facts behind them.
#[derive(Deserialize, Serialize)]
pub struct Health {
    /// `NodesReady`.
    pub nodes_ready: Condition,
    /// `EtcdHealthy`.
    pub etcd_healthy: Condition,
    /// `CertificatesValid`.
    pub certificates_valid: Condition,
    /// How many members of etcd are healthy, and how many there should be, if etcd answers.
    pub etcd_members: Option<(usize, usize)>,
    /// The causes of `nodes_ready` that no Node object shows: the name of each machine that is
    /// stopped or not registered, and the name of a pool for each node that it lacks.
    pub missing_nodes: Vec<String>,
}

/// One aspect of a cluster's health.
#[derive(Deserialize, Serialize)]
pub struct Condition {
    /// Also `false` if it is unknown.
    pub is_true: bool,
    /// The reason in words.
    pub message: String,
}

impl Condition {
    /// Returns the message, unless the condition is true.
    pub fn problem(&self) -> Option<&str> {
        (!self.is_true).then_some(&self.message)
    }
}
