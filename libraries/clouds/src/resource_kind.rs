//! The kinds of the provider's resources.

use serde::{Deserialize, Serialize};

/// Kind of resource that an anchor belongs to. On Google Cloud, every anchor is a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum ResourceKind {
    /// A region. Its anchor is the network (on AWS the VPC), or the security group of the ingress
    /// load balancer in an existing network.
    Region,
    /// A cluster. Its anchor is the nodes' security group on AWS, a file in Spaces on
    /// DigitalOcean, and a volume on Docker.
    Cluster,
    /// A backup store. Its anchor is the bucket on AWS, a file in Spaces on DigitalOcean, and a
    /// volume on Docker.
    Backup,
}
