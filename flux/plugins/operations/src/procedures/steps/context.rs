//! What a step works with.

use std::time::Duration;

use inferadb_recovery::{Name, Plan, Step};
use inferadb_terminal::error::{Error, Result};

use crate::database::{Changes, Details, Guard, Holder, RestorePoint, State};
use crate::output::progress;
use crate::procedures::region::Region;
use crate::procedures::regions::Regions;
use crate::procedures::snapshot::Snapshot;

pub(in crate::procedures) struct Context<'a> {
    pub(in crate::procedures) regions: &'a Regions,
    /// The observation from which the step was decided.
    pub(in crate::procedures) snapshot: &'a Snapshot,
    pub(in crate::procedures) plan: &'a Plan,
    pub(in crate::procedures) step: Step,
    pub(in crate::procedures) progress: &'a progress::Step,
    pub(in crate::procedures) holder: &'a Holder,
    pub(in crate::procedures) restore_point: Option<&'a RestorePoint>,
    /// How long a wait may go without progress before it fails.
    pub(in crate::procedures) patience: Duration,
}

impl<'a> Context<'a> {
    pub(super) async fn region(&self) -> Result<&'a Region> {
        self.regions.get(self.step.region).await
    }

    pub(super) fn state(&self) -> Result<&'a State> {
        self.snapshot.state(self.step.region)
    }

    pub(super) fn details(&self) -> Result<&'a Details> {
        self.state()?.details.as_ref().ok_or_else(missing_details)
    }

    /// Expects the state from which the step was decided. Reading the state again here would accept
    /// changes that the rules have never seen.
    pub(super) async fn guard(&self) -> Result<Guard<'a>> {
        self.guard_of(self.step.region).await
    }

    pub(super) async fn guard_of(&self, name: Name) -> Result<Guard<'a>> {
        let database = self.regions.database(self.snapshot, name).await?;
        let state = self.snapshot.state(name)?;
        Ok(Guard::new(database, &self.step.action.name(), state))
    }

    pub(super) async fn commit(&self, changes: Changes) -> Result<()> {
        self.guard().await?.commit(changes).await
    }
}

pub(super) fn missing_details() -> Error {
    Error::new("the details of the command are missing")
        .next("Run it with `--abort`, and then again.")
}
