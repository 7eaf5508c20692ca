//! The roles in Git. The commit is built on the remote branch in a temporary folder, so the state
//! of the user's checkout neither blocks a failover nor gets into it.

use std::path::PathBuf;
use std::time::Duration;

use inferadb_environment::Environment;
use inferadb_terminal::error::{Error, Result};
use tempfile::TempDir;

use super::region::Region;
use super::wait::until;
use crate::deployment::blocking;
use crate::fleet::{Cluster, Fleet};
use crate::kubernetes::kinds;
use crate::process::Program;
use crate::progress::Step;

/// The branch of `origin` that the clusters sync, as it was last fetched.
pub(crate) struct Branch {
    root: PathBuf,
    pub(crate) name: String,
    commit: String,
    /// An index, and the files of `commit` in `tree`.
    folder: TempDir,
}

impl Branch {
    pub(crate) async fn fetch(fleet: &Fleet, region: &Region) -> Result<Self> {
        let folder = blocking(|| {
            TempDir::new().map_err(|error| Error::new(format!("cannot create a folder: {error}")))
        })
        .await?;
        let mut branch = Self {
            root: fleet.root.clone(),
            name: region.synced_branch().await?,
            commit: String::new(),
            folder,
        };
        branch.commit = branch.head().await?;
        output(branch.in_copy("read-tree").arg(&branch.commit)).await?;
        tokio::fs::create_dir(branch.tree())
            .await
            .map_err(|error| Error::file("create", &branch.tree(), error))?;
        output(branch.in_copy("checkout-index").arg("--all")).await?;
        Ok(branch)
    }

    /// Whether the branch makes a cluster the active one.
    pub(crate) async fn is_active(&self, cluster: &Cluster) -> Result<bool> {
        let tree = self.tree();
        let name = cluster.name.clone();
        blocking(move || Ok(!Fleet::read(tree)?.cluster(&name)?.is_standby())).await
    }

    /// Commits and pushes the roles, unless the branch has them. If it is protected, the commit
    /// goes to another branch.
    pub(crate) async fn activate(&mut self, cluster: &Cluster) -> Result<()> {
        let tree = self.tree();
        let Cluster {
            environment,
            region,
            ..
        } = cluster.clone();
        let message = format!("Fail over {environment} to {region}");
        let proposal = format!("failover/{environment}-{region}");
        let paths = blocking(move || {
            let files = Environment::open(&tree, &environment)?
                .with_active_region(&region)?
                .into_iter();
            files
                .filter(|file| file.stale_line.is_some())
                .map(|file| Ok(file.write(&tree).map(|()| file.path)?))
                .collect()
        });
        let paths: Vec<String> = paths.await?;
        if paths.is_empty() {
            return Ok(());
        }
        output(self.in_copy("update-index").arg("--").args(paths)).await?;
        let tree = output(self.in_copy("write-tree")).await?;
        let signs = output(self.git("config").args(["--bool", "commit.gpgSign"]))
            .await
            .is_ok_and(|value| value == "true");
        let commit = self.git("commit-tree").args(signs.then_some("-S")).args([
            "-p",
            &self.commit,
            "-m",
            &message,
            &tree,
        ]);
        let commit = output(commit).await?;
        if let Err(refusal) = output(
            self.git("push")
                .args(["origin", &format!("{commit}:refs/heads/{}", self.name)]),
        )
        .await
        {
            output(
                self.git("push")
                    .args(["origin", &format!("+{commit}:refs/heads/{proposal}")]),
            )
            .await?;
            return Err(refusal.next(format!(
                "Merge the branch `{proposal}`, and run the command again."
            )));
        }
        Step::done(&format!(
            "Pushed \"{message}\" to {}. Run `git pull` to get it",
            self.name
        ));
        self.commit = commit;
        Ok(())
    }

    /// Unpins the role of a cluster once it has this commit or a later one. Before that, Flux would
    /// restore the old role.
    pub(crate) async fn hand_over(&self, region: &Region, timeout: Duration) -> Result<()> {
        if !region.assignment().await?.is_pinned {
            return Ok(());
        }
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

    async fn head(&self) -> Result<String> {
        let tracking = format!("refs/remotes/origin/{}", self.name);
        output(self.git("fetch").args([
            "--quiet",
            "origin",
            &format!("+refs/heads/{}:{tracking}", self.name),
        ]))
        .await?;
        output(self.git("rev-parse").arg(tracking)).await
    }

    fn tree(&self) -> PathBuf {
        self.folder.path().join("tree")
    }

    fn git(&self, command: &str) -> Program {
        Program::git(&self.root, command).timeout(Duration::from_mins(1))
    }

    fn in_copy(&self, command: &str) -> Program {
        self.git(command)
            .env("GIT_INDEX_FILE", self.folder.path().join("index"))
            .env("GIT_WORK_TREE", self.tree())
    }
}

async fn output(git: Program) -> Result<String> {
    Ok(git.output().await?.expose().trim().to_owned())
}
