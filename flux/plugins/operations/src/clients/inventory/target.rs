//! How a command line names a cluster.

use clap::Args;
use inferadb_terminal::error::{Error, Result};

use super::{Cluster, Fleet};

/// The arguments `ENV [REGION]` of a command for one cluster.
#[derive(Args, Debug)]
pub(crate) struct ClusterArgs {
    /// Environment, such as `production`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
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

    /// Like [`Self::find`], for a command that replaces data. After a failover, the checkout can
    /// still name the old active region, so only a single region is a default.
    pub(crate) fn find_named<'a>(&self, fleet: &'a Fleet) -> Result<&'a Cluster> {
        let clusters = fleet.environment(&self.environment)?;
        if self.region.is_some() || clusters.len() == 1 {
            return self.find(fleet);
        }
        let environment = &self.environment;
        let choices: Vec<String> = clusters.iter().map(|it| it.arguments()).collect();
        Err(
            Error::new(format!("{environment} has several regions")).next(format!(
                "Name the region: `{}`. `flux inferadb status {environment}` shows the active one.",
                choices.join("` or `")
            )),
        )
    }
}

impl Cluster {
    /// Returns the arguments that name this cluster, such as `production nyc1`.
    pub(crate) fn arguments(&self) -> String {
        format!("{} {}", self.environment, self.region)
    }
}
