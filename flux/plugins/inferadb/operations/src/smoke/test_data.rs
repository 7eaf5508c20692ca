//! Data that a client writes in one region, and reads in another.

use inferadb_terminal::error::Result;

use super::requests::Session;
use super::target::Target;
use crate::progress::Step;

/// A user with a vault and a relationship.
pub(crate) struct TestData<'a>(Session<'a>);

impl<'a> TestData<'a> {
    pub(crate) async fn write(target: &'a Target) -> Result<Self> {
        let mut session = Session::new(target)?;
        session.token().await?;
        session.write().await?;
        Ok(Self(session))
    }

    /// Checks that the target answers, and has the user, its key and the relationship.
    pub(crate) async fn check(&mut self, target: &'a Target) -> Result<()> {
        self.0.move_to(target)?;
        self.0.region().await?;
        self.0.renew_token().await?;
        self.0.allow().await?;
        Step::done(&format!(
            "{} serves what a client wrote before the failover",
            target.cluster.name
        ));
        Ok(())
    }

    pub(crate) async fn delete(self) -> Result<()> {
        self.0.clean_up().await
    }
}
