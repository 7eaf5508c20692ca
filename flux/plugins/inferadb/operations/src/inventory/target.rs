//! How a command line names a cluster.

use clap::Args;
use inferadb_terminal::error::Result;

use super::{Cluster, Fleet};

/// The arguments `ENV [REGION]` of a command for one cluster.
#[derive(Args, Debug)]
pub(crate) struct ClusterArgs {
    /// Environment, such as `production`
    #[arg(value_name = "ENV")]
    environment: String,
    /// Region of the cluster, such as `nyc1` [default: the active one]
    #[arg(value_name = "REGION")]
    region: Option<String>,
}

impl ClusterArgs {
    pub(crate) fn find<'a>(&self, fleet: &'a Fleet) -> Result<&'a Cluster> {
        match &self.region {
            Some(region) => fleet.region(&self.environment, region),
            None => fleet.active(&self.environment),
        }
    }
}

impl Cluster {
    /// Returns the arguments that name this cluster, such as `production nyc1`.
    pub(crate) fn arguments(&self) -> String {
        format!("{} {}", self.environment, self.region)
    }
}
