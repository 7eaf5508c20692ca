//! The roles in Git.

use std::path::Path;
use std::time::Duration;

use inferadb_environment::Environment;
use inferadb_terminal::error::{Error, Result};

use super::region::Region;
use super::wait::until;
use crate::clients::git::{Branch, Draft};
use crate::clients::inventory::{Cluster, Fleet};
use crate::clients::kubernetes::kinds;
use crate::deployment::write_changed;
use crate::output::progress::Step;

impl Region {
    /// Ends the pin of the role. `branch` has the roles, unless they are only in the clusters.
    pub(crate) async fn release_role(
        &self,
        branch: Option<&Branch>,
        timeout: Duration,
    ) -> Result<()> {
        if !self.assignment().await?.is_pinned {
            return Ok(());
        }
        match branch {
            Some(branch) => branch.hand_over(self, timeout).await,
            None => self.unpin().await,
        }
    }
}

impl Branch {
    /// Fetches the branch that a running cluster syncs. Fails if its active region is not in the
    /// checkout: no command has read that database, so none may take its role.
    pub(crate) async fn synced_by(fleet: &Fleet, region: &Region) -> Result<Self> {
        let branch = Self::fetch(&fleet.root, &region.synced_branch().await?).await?;
        let latest = branch.fleet().await?;
        match latest.active(&region.cluster.environment) {
            Ok(active) if fleet.cluster(&active.name).is_err() => Err(Error::new(format!(
                "{} is active in `{}`, but this checkout does not have it",
                active.name, branch.name
            ))
            .next("Run `git pull`, and then the command again.")),
            _ => Ok(branch),
        }
    }

    /// Reads the clusters of the branch.
    pub(crate) async fn fleet(&self) -> Result<Fleet> {
        self.files.read(|tree| Fleet::read(tree.to_owned())).await
    }

    /// Whether the branch makes a cluster the active one.
    pub(crate) async fn is_active(&self, cluster: &Cluster) -> Result<bool> {
        Ok(!self.fleet().await?.cluster(&cluster.name)?.is_standby())
    }

    /// Whether Flux gets the role `active` for a cluster from the branch. A person can have changed
    /// the roles without generating the files that Flux reads.
    pub(crate) async fn deploys_as_active(&self, cluster: &Cluster) -> Result<bool> {
        let (environment, region) = (cluster.environment.clone(), cluster.region.clone());
        let read = move |tree: &Path| {
            let files = Environment::with_active_region(tree, &environment, &region)?;
            Ok(files.iter().all(|file| file.stale_line.is_none()))
        };
        self.files.read(read).await
    }

    /// Commits and pushes the roles, unless the branch has them.
    pub(crate) async fn activate(&mut self, cluster: &Cluster) -> Result<()> {
        let (environment, region) = (&cluster.environment, &cluster.region);
        let message = format!("Fail over {environment} to {region}");
        let proposal = format!("failover/{environment}-{region}");
        let edit = async |files: &Draft| {
            let environment = environment.clone();
            let region = region.clone();
            files
                .edit(move |tree| {
                    write_changed(
                        tree,
                        Environment::with_active_region(tree, &environment, &region)?,
                    )
                })
                .await
        };
        if self.change(&message, Some(&proposal), edit).await? {
            Step::done(&format!(
                "Pushed \"{message}\" to {}. Run `git pull` to get it",
                self.name
            ));
        }
        Ok(())
    }

    /// Unpins the role of a cluster once Flux has applied this commit or a later one. Any earlier,
    /// Flux would restore the old role.
    async fn hand_over(&self, region: &Region, timeout: Duration) -> Result<()> {
        let step = Step::start(format!("Waiting for Flux in {}", region.name()));
        region.reconcile(kinds::GIT_REPOSITORY).await?;
        let missing = format!("it has not applied {} of `origin`", self.name);
        until(&step, timeout, &missing, async || {
            let applied = region.applied_commit().await?;
            Ok(applied == self.commit || applied == self.head().await?)
        })
        .await?;
        region.unpin().await?;
        step.finish(format!("{} has its role from Git", region.name()));
        Ok(())
    }
}
