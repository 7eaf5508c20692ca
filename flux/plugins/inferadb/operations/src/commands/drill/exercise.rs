//! Moves the database to the drill's region and back, with the procedures of an outage.

use std::time::{Duration, Instant};

use inferadb_environment::Environment;
use inferadb_terminal::error::{Error, Result};

use crate::database::{Operation, Replication};
use crate::fleet::Cluster;
use crate::progress::{Poll, Step, wait_until};
use crate::recovery::{Failback, Failover, Method, Region, Role};
use crate::smoke::{self, Target, TargetArgs, TestData};

pub(super) struct Exercise<'a> {
    pub(super) environment: &'a Environment,
    pub(super) home: &'a Region,
    pub(super) away: &'a Cluster,
    pub(super) endpoint: &'a TargetArgs,
    pub(super) timeout: Duration,
}

impl Exercise<'_> {
    /// Returns the standby's lag at the promotion, and the time until it served.
    pub(super) async fn run(&self) -> Result<(Duration, Duration)> {
        // An interrupted drill has measured nothing, so it starts again from the beginning.
        self.return_home().await?;
        let home = self.home;
        let away = Region::connect(self.away).await?;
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
        let here = Target::of(&home.cluster, self.endpoint).await?;
        drop(step);
        self.await_service(&here).await?;
        self.replicate(home, &away).await?;
        let mut data = TestData::write(&here).await?;
        let step = Step::start("Comparing the databases");
        step.finish(away.link().compare(self.timeout).await?);

        let started = Instant::now();
        let promotion = Failover::prepare(self.environment, &away, vec![home], Method::Drill)
            .await?
            .run(self.timeout)
            .await?;
        let lag = promotion
            .ok_or_else(|| Error::new(format!("{} was already active", away.name())))?
            .lag;
        self.await_service(&there).await?;
        let duration = started.elapsed();
        data.check(&there).await?;

        self.return_home().await?;
        self.await_service(&here).await?;
        data.check(&here).await?;
        data.delete().await?;
        Ok((lag, duration))
    }

    /// Makes staging independent of the drill's region.
    pub(super) async fn end(&self) -> Result<()> {
        self.return_home().await?;
        let database = self.home.database();
        // Otherwise, it keeps every mutation for a standby that no longer exists.
        database.set_operation(&Operation::EndOfDrill).await?;
        database.stop_copies().await?;
        database.finish_operation().await?;
        self.home.unpin().await
    }

    /// Makes staging's own region the active one, from any point of a drill and without loss.
    async fn return_home(&self) -> Result<()> {
        let home = self.home;
        let state = self.home.state().await?;
        let is_active = home.assignment().await?.role == Role::Active;
        match &state.operation {
            None if is_active && !state.is_locked => return Ok(()),
            Some(Operation::EndOfDrill) => return home.database().finish_operation().await,
            Some(operation @ (Operation::Restore(_) | Operation::Restored)) => {
                return Err(home.busy(operation));
            }
            None | Some(Operation::Failover { .. } | Operation::Failback { .. }) => {}
        }
        let away = Region::connect(self.away).await?;
        if !matches!(state.operation, Some(Operation::Failover { .. })) {
            // The promotion has only locked it.
            if is_active && away.database().replication().await? == Replication::Complete {
                return home.database().unlock().await;
            }
            Failover::prepare(self.environment, &away, vec![home], Method::Drill)
                .await?
                .run(self.timeout)
                .await?;
            self.replicate(&away, home).await?;
        }
        let switch = Failover::prepare(self.environment, home, vec![&away], Method::Best).await?;
        if switch.possible_loss().is_some() {
            return Err(Error::new(format!(
                "cannot switch back to {} without loss",
                home.name()
            ))
            .next("Follow docs/runbooks/replication.md."));
        }
        switch.run(self.timeout).await.map(drop)
    }

    async fn replicate(&self, active: &Region, standby: &Region) -> Result<()> {
        standby
            .pin(
                Role::Standby,
                &self.environment.dns_address(&active.cluster.region)?,
            )
            .await?;
        let was_interrupted = matches!(
            standby.state().await?.operation,
            Some(Operation::Failover { .. })
        );
        Failback::prepare(active, standby, was_interrupted, self.timeout)
            .await?
            .run(self.timeout)
            .await
    }

    async fn await_service(&self, target: &Target) -> Result<()> {
        smoke::run_until_it_passes(target, self.timeout)
            .await?
            .failure()
            .map_or(Ok(()), Err)
    }
}
