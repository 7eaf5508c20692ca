//! The blocks of resources with what only one cloud has. Other code reads them by [`Setting`], not
//! by the cloud's names.

mod aws;
mod block;
mod digitalocean;
mod gcp;

pub(crate) use self::aws::{AwsCluster, AwsReplica, AwsRestore, AwsSnapshots};
pub(crate) use self::block::{Setting, Settings};
pub(crate) use self::digitalocean::DigitalOceanCluster;
pub(crate) use self::gcp::GcpCluster;
