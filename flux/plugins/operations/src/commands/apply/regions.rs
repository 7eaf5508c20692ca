//! Asks the recovery rules about the regions that an apply adds or removes.

use inferadb_environment::Step;
use inferadb_terminal::error::{Error, Result};

use super::args::ApplyArgs;
use crate::deployment::Deployment;
use crate::procedures::{LeaseArgs, Regions, Retirement, check_creation};

pub(super) async fn check_added(deployment: &Deployment, steps: &[Step]) -> Result<()> {
    for step in steps {
        if let Step::Create(region) = step {
            check_creation(deployment, deployment.cluster(region)?).await?;
        }
    }
    Ok(())
}

/// Opens the regions, if the steps remove one with a database.
pub(super) async fn open(deployment: &Deployment, steps: &[Step]) -> Result<Option<Regions>> {
    let removes = steps.iter().any(|step| matches!(step, Step::Forget(_)));
    if !removes || !deployment.settings().has_database() {
        return Ok(None);
    }
    Regions::of_deployment(deployment).await.map(Some)
}

/// Returns what the databases need before the files of a region can go. `destroy` has done that,
/// unless the region was lost or deleted by hand.
pub(super) async fn retire_removed<'a>(
    args: &ApplyArgs,
    deployment: &Deployment,
    regions: Option<&'a Regions>,
    steps: &[Step],
) -> Result<Vec<Retirement<'a>>> {
    let mut retirements = Vec::new();
    for step in steps {
        let (Step::Forget(region), Some(regions)) = (step, regions) else {
            continue;
        };
        let cluster = deployment.cluster(region)?;
        let context = |error: Error| error.context(format!("cannot remove {}", cluster.name));
        let retirement = Retirement::propose(regions, cluster, false, LeaseArgs::default());
        let retirement = retirement.await.map_err(context)?;
        if retirement.cuts_off_standby() && (args.yes || args.plan.is_some()) {
            let error = Error::new("that ends the replication to another standby");
            let next = "Nothing was changed. Run the command without `--yes` and `--plan`.";
            return Err(context(error.next(next)));
        }
        retirements.push(retirement);
    }
    Ok(retirements)
}
