//! Data that a client writes in one region, and reads in another.

use inferadb_terminal::error::Result;

use super::requests::Session;
use super::target::Target;
use crate::output::progress::Step;

/// A user with a vault and a relationship. The data of other apps than InferaDB is unknown.
pub(crate) struct TestData<'a>(Option<Session<'a>>);

impl<'a> TestData<'a> {
    pub(crate) async fn write(target: &'a Target) -> Result<Self> {
        if target.inferadb.is_none() {
            return Ok(Self(None));
        }
        let mut session = Session::new(target)?;
        session.token().await?;
        session.write().await?;
        Ok(Self(Some(session)))
    }

    /// Checks that the target answers, and has the user, its key and the relationship.
    pub(crate) async fn check(&mut self, target: &'a Target) -> Result<()> {
        let Some(session) = &mut self.0 else {
            return Ok(());
        };
        session.move_to(target)?;
        session.region().await?;
        session.renew_token().await?;
        session.allow().await?;
        Step::done(&format!(
            "{} serves what a client wrote before the failover",
            target.cluster.name
        ));
        Ok(())
    }

    pub(crate) async fn delete(self) -> Result<()> {
        match self.0 {
            Some(session) => session.clean_up().await,
            None => Ok(()),
        }
    }
}
