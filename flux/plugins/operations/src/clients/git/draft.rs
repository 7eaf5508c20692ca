//! A commit that is built in a temporary folder. The user's files, index and branches stay as they
//! are.

use std::path::{Path, PathBuf};

use inferadb_terminal::error::{Error, Result};
use tempfile::TempDir;

use super::command::{committing, git, including, output};
use crate::clients::process::{Program, blocking};

/// The files that commands read or write in a draft. The others stay in its commit, but are not
/// checked out. The first pattern matches the files in the root.
const CHECKED_OUT: [&str; 10] = [
    ":(glob)*",
    ".github",
    ".gitlab",
    "apps",
    "environments",
    "flux",
    "patches",
    "secrets",
    "terraform",
    ":!flux/plugins",
];

pub(crate) struct Draft {
    pub(crate) root: PathBuf,
    /// An index, and its files in `tree`.
    folder: TempDir,
}

impl Draft {
    /// Starts with the files of a commit.
    pub(crate) async fn of_commit(root: &Path, commit: &str) -> Result<Self> {
        let draft = Self::empty(root).await?;
        output(draft.on_index("read-tree").arg(commit)).await?;
        tokio::fs::create_dir(draft.tree())
            .await
            .map_err(|error| Error::file("create", &draft.tree(), error))?;
        let files = draft.on_index("ls-files").args(["-z", "--"]);
        let files = files.args(CHECKED_OUT).output().await?;
        let check_out = draft.in_tree("checkout-index").args(["-z", "--stdin"]);
        output(check_out.unconcealed_input(files)).await?;
        Ok(draft)
    }

    /// Returns what [`Draft::list`] would for a commit of the working tree, but stores no object.
    pub(crate) async fn list_working_tree(root: &Path, paths: &[String]) -> Result<String> {
        let draft = Self::empty(root).await?;
        let staged = ["--stage"].as_slice();
        let changed = ["--modified", "--others", "--exclude-standard"].as_slice();
        let hash = ["--add", "--remove", "--replace", "--info-only", "--stdin"].as_slice();
        for (selection, action) in [(staged, ["--index-info"].as_slice()), (changed, hash)] {
            let files = git(root, "ls-files").arg("-z").args(selection).arg("--");
            let files = files.args(including(paths)).output().await?;
            let update = draft
                .on_index("update-index")
                .args(["-z", "--no-split-index"]);
            output(update.args(action).unconcealed_input(files)).await?;
        }
        draft.list(paths).await
    }

    async fn empty(root: &Path) -> Result<Self> {
        let folder = blocking(|| {
            TempDir::new().map_err(|error| Error::new(format!("cannot create a folder: {error}")))
        });
        Ok(Self {
            root: root.to_owned(),
            folder: folder.await?,
        })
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
