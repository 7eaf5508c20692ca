//! Moves the database to the drill's region and back, with the procedures of an outage.

use std::time::{Duration, Instant};

use inferadb_recovery::{Limit, Method, Request};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::{Cluster, Fleet};
use crate::deployment::Deployment;
use crate::health::smoke::{self, Target, TargetArgs, TestData};
use crate::output::progress::{Poll, Step, wait_until};
use crate::procedures::{LeaseArgs, Regions, Session, way_home};

/// More commands than `return_home` ever needs.
const MAX_COMMANDS: usize = 8;

pub(super) struct Exercise<'a> {
    pub(super) fleet: &'a Fleet,
    pub(super) lease: LeaseArgs,
    pub(super) home: &'a Cluster,
    pub(super) away: &'a Cluster,
    pub(super) endpoint: &'a TargetArgs,
    pub(super) timeout: Duration,
}

impl Exercise<'_> {
    /// Returns the standby's lag at the promotion, and the time until it served.
    pub(super) async fn run(&self) -> Result<(Duration, Duration)> {
        let regions = Regions::open(self.fleet, &self.away.environment).await?;
        let standby = Regions::name_of(self.away)?;
        // An interrupted drill has measured nothing, so it starts again from the beginning.
        self.return_home(&regions).await?;
        let home = &self.home.name;
        let away = regions.get(standby).await?;
        let step = Step::start(format!(
            "Waiting for the database and the gateway of {}",
            away.name()
        ));
        let there = wait_until(&step, self.timeout, async || {
            away.state().await?;
            Ok(Target::of(self.away, self.endpoint).await.map_or_else(
                |error| Poll::Pending(error.problem().to_owned()),
                Poll::Done,
            ))
        });
        let there = there.await?;
        let here = Target::of(self.home, self.endpoint).await?;
        drop(step);
        self.await_service(&here).await?;
        self.perform(&regions, Request::replicate(standby)).await?;
        let mut data = TestData::write(&here).await?;
        let step = Step::start("Comparing the databases");
        step.finish(away.link().compare(self.timeout).await?);

        let started = Instant::now();
        let promotion = Request::failover(standby, Method::WithoutLoss);
        let lag = self.perform(&regions, promotion).await?;
        let lag = lag.ok_or_else(|| Error::new(format!("{home} was already locked")))?;
        self.await_service(&there).await?;
        let duration = started.elapsed();
        data.check(&there).await?;

        self.return_home(&regions).await?;
        self.await_service(&here).await?;
        data.check(&here).await?;
        data.delete().await?;
        Ok((lag, duration))
    }

    /// Makes the environment independent of the drill's region.
    pub(super) async fn end(&self, deployment: &Deployment) -> Result<()> {
        // A cluster in which no database has started counts as absent, and not as silent.
        let regions = Regions::of_deployment(deployment).await?;
        self.return_home(&regions).await?;
        // Otherwise, the permanent region keeps every mutation for a standby that no longer exists.
        let home = Regions::name_of(self.home)?;
        self.perform(&regions, Request::EndDrill(home)).await?;
        regions.get(home).await?.unpin().await
    }

    /// Makes the permanent region the active one, from any point of a drill and without loss.
    async fn return_home(&self, regions: &Regions) -> Result<()> {
        let home = Regions::name_of(self.home)?;
        for _ in 0..MAX_COMMANDS {
            let Some(request) = way_home(regions, home, Regions::name_of(self.away)?).await? else {
                return Ok(());
            };
            self.perform(regions, request).await?;
        }
        Err(Error::new(format!("cannot move the data back to {home}"))
            .next(format!("Follow {PAGES}/docs/runbooks/replication.md.")))
    }

    /// Runs a command that may lose nothing. Returns the standby's lag, if it has locked a source.
    async fn perform(&self, regions: &Regions, request: Request) -> Result<Option<Duration>> {
        let mut session = Session::new(regions, request, self.lease, self.timeout).await;
        let proposal = session.propose().await?;
        session
            .approve(&proposal, Limit::ZERO)
            .map_err(|error| error.next(format!("Follow {PAGES}/docs/runbooks/replication.md.")))?;
        session.execute().await?;
        Ok(session.lag)
    }

    async fn await_service(&self, target: &Target) -> Result<()> {
        smoke::run_until_it_passes(target, self.timeout)
            .await?
            .failure()
            .map_or(Ok(()), Err)
    }
}
