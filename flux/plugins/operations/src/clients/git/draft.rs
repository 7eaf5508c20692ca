//! A commit that is built in a temporary folder. The user's files, index and branches stay as they
//! are.

use std::path::{Path, PathBuf};

use inferadb_terminal::error::{Error, Result};
use tempfile::TempDir;

use super::command::{committing, git, output};
use crate::clients::process::{Program, blocking};

pub(crate) struct Draft {
    root: PathBuf,
    /// An index, and its files in `tree`.
    folder: TempDir,
}

impl Draft {
    /// Starts with the files of a commit.
    pub(crate) async fn of_commit(root: &Path, commit: &str) -> Result<Self> {
        let draft = Self::with_index(root, commit).await?;
        draft.write_files().await
    }

    /// Starts with the files of the working tree that Git does not ignore.
    pub(crate) async fn of_working_tree(root: &Path) -> Result<Self> {
        let draft = Self::with_index(root, &Self::head(root).await?).await?;
        output(draft.on_index("add").arg("--all")).await?;
        draft.write_files().await
    }

    /// Returns `HEAD`, or a commit without files if the repository has no commit yet.
    pub(crate) async fn head(root: &Path) -> Result<String> {
        let head = git(root, "rev-list").args(["--ignore-missing", "--max-count=1", "HEAD", "--"]);
        if !output(head).await?.is_empty() {
            return Ok("HEAD".to_owned());
        }
        let draft = Self::with_index(root, "--empty").await?;
        draft.commit("Empty", &[]).await
    }

    async fn with_index(root: &Path, commit: &str) -> Result<Self> {
        let folder = blocking(|| {
            TempDir::new().map_err(|error| Error::new(format!("cannot create a folder: {error}")))
        });
        let draft = Self {
            root: root.to_owned(),
            folder: folder.await?,
        };
        output(draft.on_index("read-tree").arg(commit)).await?;
        Ok(draft)
    }

    async fn write_files(self) -> Result<Self> {
        tokio::fs::create_dir(self.tree())
            .await
            .map_err(|error| Error::file("create", &self.tree(), error))?;
        output(self.in_tree("checkout-index").arg("--all")).await?;
        Ok(self)
    }

    /// Runs a function that reads the files.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Path) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let tree = self.tree();
        blocking(move || read(&tree)).await
    }

    /// Runs a function that changes files and returns their paths. Returns whether there were any.
    pub(crate) async fn edit(
        &self,
        edit: impl FnOnce(&Path) -> Result<Vec<String>> + Send + 'static,
    ) -> Result<bool> {
        let paths = self.read(edit).await?;
        let update = self.in_tree("update-index");
        output(update.args(["--add", "--remove", "--"]).args(&paths)).await?;
        Ok(!paths.is_empty())
    }

    /// Lists the files that match Git's pathspecs, with the hashes of their content.
    pub(crate) async fn list(&self, paths: &[String]) -> Result<String> {
        output(
            self.on_index("ls-files")
                .args(["-z", "--stage", "--"])
                .args(paths),
        )
        .await
    }

    /// Returns a commit that is on no branch. `options` are those of `git commit-tree`.
    pub(crate) async fn commit(&self, message: &str, options: &[&str]) -> Result<String> {
        let tree = output(self.on_index("write-tree")).await?;
        let command = committing(&self.root, "commit-tree").await;
        output(command.args(options).args(["-m", message, &tree])).await
    }

    fn tree(&self) -> PathBuf {
        self.folder.path().join("tree")
    }

    fn on_index(&self, command: &str) -> Program {
        git(&self.root, command).env("GIT_INDEX_FILE", self.folder.path().join("index"))
    }

    fn in_tree(&self, command: &str) -> Program {
        self.on_index(command).env("GIT_WORK_TREE", self.tree())
    }
}
