//! Keeps `bootstrap` from deleting a database, and from starting an empty one beside the data.

use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::Cluster;
use crate::clients::terraform::Plan;
use crate::deployment::{Deployment, RegionPlan};
use crate::procedures::check_creation;

/// Fails if a plan replaces a cluster with a database, or creates one that the rules refuse.
pub(super) async fn check_plans(
    deployment: &Deployment,
    plans: &[(&Cluster, RegionPlan)],
) -> Result<()> {
    for (cluster, plan) in plans.iter().filter(|(it, _)| it.has_database()) {
        let plan = plan.plan();
        if plan.is_some_and(Plan::deletes_cluster) {
            return Err(replacement(deployment, cluster)?);
        }
        if plan.is_none_or(|plan| !plan.keeps_cluster()) {
            check_creation(deployment, cluster).await?;
        }
    }
    Ok(())
}

/// Only `destroy` deletes a database, so that no second path goes around its checks.
fn replacement(deployment: &Deployment, cluster: &Cluster) -> Result<Error> {
    let target = match deployment.clusters()?[..] {
        [_] => cluster.environment.clone(),
        _ => format!("{} {}", cluster.environment, cluster.region),
    };
    let problem = format!("the plan replaces {}, with its database", cluster.name);
    Ok(Error::new(problem).next(format!(
        "Nothing was changed. If you want that, first run `flux inferadb destroy {target}`."
    )))
}
