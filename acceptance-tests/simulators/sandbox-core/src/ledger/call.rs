//! Recorded calls.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// API that a call belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Plane {
    /// The cloud. Service and action are those of the cloud, such as `ec2` and `RunInstances`.
    Cloud,
    /// The Talos API. The service is the instance ID of the node that answers, and the action the
    /// method.
    Talos,
    /// The Kubernetes API. The service is `kube-apiserver`, and the action for example
    /// `GET /readyz`.
    Kubernetes,
    /// What a node does by itself. The service is its instance ID, and the action `boot` (after a
    /// reboot) or `install`. A fault makes it fail.
    Node,
}

/// Result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    /// In progress, or the client disconnected before the response.
    Open,
    /// Succeeded.
    Ok,
    /// Failed with this error code.
    Failed(String),
    /// Executed, but the client did not get the response.
    Lost,
}

/// A recorded call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Call {
    /// Sequence number, starting with 1.
    pub number: u64,
    /// API.
    pub plane: Plane,
    /// Service, or the node that was called.
    pub service: String,
    /// Action or method.
    pub action: String,
    /// Parameters without secrets.
    pub detail: Json,
    /// Result.
    pub outcome: Outcome,
    /// Time since the ledger was created.
    pub at: Duration,
}
