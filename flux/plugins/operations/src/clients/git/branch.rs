//! The branch that the clusters sync. Commits are built on the remote branch, so the state of the
//! user's checkout neither blocks them nor gets into them.

use std::path::{Path, PathBuf};

use inferadb_terminal::error::{ErrorKind, Result};

use super::command::{git, output};
use super::draft::Draft;

/// The branch that generated clusters sync.
pub(crate) const BRANCH: &str = "main";
/// How often to build a commit again when others push first.
const ATTEMPTS: usize = 3;
/// Without it, GitHub and GitLab would start the jobs of all environments again, with their roles.
const SKIP_CI: &str = "[skip ci]";

/// A branch of `origin`, as it was last fetched.
pub(crate) struct Branch {
    root: PathBuf,
    pub(crate) name: String,
    pub(crate) commit: String,
    pub(crate) files: Draft,
}

impl Branch {
    pub(crate) async fn fetch(root: &Path, name: &str) -> Result<Self> {
        let commit = Self::fetch_head(root, name).await?;
        Ok(Self {
            root: root.to_owned(),
            name: name.to_owned(),
            files: Draft::of_commit(root, &commit).await?,
            commit,
        })
    }

    pub(crate) async fn exists(root: &Path, name: &str) -> Result<bool> {
        let list = git(root, "ls-remote").args(["origin", &format!("refs/heads/{name}")]);
        Ok(!output(list).await?.is_empty())
    }

    /// Returns the commit that a branch of `origin` has now.
    pub(crate) async fn fetch_head(root: &Path, name: &str) -> Result<String> {
        let tracking = format!("refs/remotes/origin/{name}");
        let mapping = format!("+refs/heads/{name}:{tracking}");
        output(git(root, "fetch").args(["--quiet", "origin", &mapping])).await?;
        output(git(root, "rev-parse").arg(tracking)).await
    }

    pub(crate) async fn head(&self) -> Result<String> {
        Self::fetch_head(&self.root, &self.name).await
    }

    /// Fails if the user's credentials can only read. The server checks its rules for the branch
    /// only during a real push.
    pub(crate) async fn check_push(&self) -> Result<()> {
        let mapping = format!("{}:refs/heads/{}", self.head().await?, self.name);
        let push = git(&self.root, "push").args(["--dry-run", "origin", &mapping]);
        output(push).await.map(drop)
    }

    /// Commits and pushes what `edit` changes, and returns whether it changed anything. If the
    /// branch is protected, the commit goes to the branch `proposal`, if there is one.
    pub(crate) async fn change(
        &mut self,
        message: &str,
        proposal: Option<&str>,
        edit: impl AsyncFn(&Draft) -> Result<bool>,
    ) -> Result<bool> {
        let mut attempt = 1;
        while edit(&self.files).await? {
            match self.push(message, proposal).await {
                Err(error) if error.kind() == ErrorKind::Conflict && attempt < ATTEMPTS => {
                    attempt += 1;
                }
                result => return result.map(|()| true),
            }
            *self = Self::fetch(&self.root, &self.name).await?;
        }
        Ok(false)
    }

    async fn push(&mut self, message: &str, proposal: Option<&str>) -> Result<()> {
        let signs = output(git(&self.root, "config").args(["--bool", "commit.gpgSign"]))
            .await
            .is_ok_and(|value| value == "true");
        let mut options = vec!["-p", &self.commit];
        options.extend(signs.then_some("-S"));
        let unchecked = format!("{message}\n\n{SKIP_CI}");
        let commit = self.files.commit(&unchecked, &options).await?;
        let push = |mapping: String| output(git(&self.root, "push").args(["origin", &mapping]));
        if let Err(refusal) = push(format!("{commit}:refs/heads/{}", self.name)).await {
            if self.head().await? != self.commit {
                return Err(refusal
                    .with_kind(ErrorKind::Conflict)
                    .next("Run the command again."));
            }
            let Some(proposal) = proposal else {
                let next = format!("Use credentials that may push to `{}`.", self.name);
                return Err(refusal.next(next));
            };
            // A pull request needs its checks.
            let commit = self.files.commit(message, &options).await?;
            push(format!("+{commit}:refs/heads/{proposal}")).await?;
            return Err(refusal.next(format!(
                "Merge the branch `{proposal}`, and run the command again."
            )));
        }
        self.commit = commit;
        Ok(())
    }
}
