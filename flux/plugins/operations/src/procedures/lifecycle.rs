//! Asks the rules before Terraform creates or deletes a region of an environment with several.

use std::time::Duration;

use inferadb_recovery::{Limit, Request, Stake};
use inferadb_terminal::error::Result;
use inferadb_terminal::output::{print_message, print_warning};

use super::options::LeaseArgs;
use super::proposal::{Proposal, is_worth_a_line};
use super::regions::Regions;
use super::session::{Leases, Session};
use crate::clients::inventory::Cluster;
use crate::deployment::Deployment;
use crate::output::progress::Step;

/// How long the backup of a region's last data can make no progress.
const PATIENCE: Duration = Duration::from_mins(45);

/// Fails if the new database of a cluster could replace the data of another region.
pub(crate) async fn check_creation(deployment: &Deployment, cluster: &Cluster) -> Result<()> {
    if !cluster.has_database() || deployment.fleet.environment(deployment.name())?.len() == 1 {
        return Ok(());
    }
    let _step = Step::start(format!("Reading the databases of {}", deployment.name()));
    let is_active = !cluster.is_standby();
    if is_active {
        // With credentials for another account, the other regions would seem not to exist.
        deployment
            .check_credentials(&deployment.clusters()?)
            .await?;
    }
    let regions = Regions::of_deployment(deployment).await?;
    let request = Request::Create {
        region: Regions::name_of(cluster)?,
        is_active,
    };
    let session = Session::new(&regions, request, LeaseArgs::default(), PATIENCE).await;
    Box::pin(session.check()).await
}

/// The steps after which an environment no longer needs a region.
pub(crate) struct Retirement<'a> {
    session: Session<'a>,
    proposal: Proposal,
}

impl<'a> Retirement<'a> {
    /// Fails if the region may have the newest data. This changes nothing.
    pub(crate) async fn propose(
        regions: &'a Regions,
        cluster: &Cluster,
        is_lost: bool,
        lease: LeaseArgs,
    ) -> Result<Self> {
        let request = Request::Retire {
            region: Regions::name_of(cluster)?,
            is_lost,
        };
        let session = Session::new(regions, request, lease, PATIENCE).await;
        let proposal = Box::pin(session.propose()).await?;
        Ok(Self { session, proposal })
    }

    /// Whether it changes a database.
    pub(crate) fn has_changes(&self) -> bool {
        self.proposal.has(is_worth_a_line)
    }

    /// Whether it also ends the replication to a region that stays.
    pub(crate) fn cuts_off_standby(&self) -> bool {
        let stakes = &self.proposal.plan.stakes;
        stakes.iter().any(|it| matches!(it, Stake::CutsOff(_)))
    }

    pub(crate) fn show(&self) {
        let text = &self.proposal.text;
        for (number, step) in (1..).zip(&text.steps) {
            print_message(&format!("  {number}. {step}"));
        }
        text.warnings.iter().for_each(|it| print_warning(it));
    }

    /// Takes the steps that were shown, and runs `deletion` if the rules still allow it.
    pub(crate) async fn execute(
        mut self,
        deletion: impl AsyncFnOnce(Leases<'_>) -> Result<()>,
    ) -> Result<()> {
        self.session.approve(&self.proposal, Limit::ZERO)?;
        Box::pin(self.session.execute_and(deletion)).await
    }
}
