//! Compares the user's checkout with the branch that the clusters sync.

use std::path::Path;

use inferadb_environment::terraform::{EXTENSIONS, REPAIR_OVERRIDE};
use inferadb_terminal::error::{Error, Result};

use super::command::{committing, git, including, output};
use crate::clients::process::Program;
use crate::output::count;

/// The files that decide what is deployed. Lock files gain checksums on each platform.
const DEPLOYED: [&str; 9] = [
    "apps",
    "environments",
    "flux",
    "patches",
    "secrets",
    "terraform",
    ":!flux/plugins",
    ":!*.md",
    ":!*.lock.hcl",
];

#[derive(Clone, Copy)]
pub(crate) struct Checkout<'a> {
    pub(crate) root: &'a Path,
    /// The branch that the clusters sync.
    pub(crate) branch: &'a str,
}

impl Checkout<'_> {
    /// Fails if a file that decides what is deployed differs from the branch's commit, unless it
    /// matches a pathspec of `except`. `modules` are the folders that Terraform reads.
    pub(crate) async fn check_pushed(
        self,
        commit: &str,
        modules: &[String],
        except: &[String],
    ) -> Result<()> {
        let branch = self.branch;
        if !self.succeeds("cat-file", &["-e", commit]).await {
            return Err(self.behind());
        }
        let list = |command: Program| {
            let modules = modules.iter().map(|path| format!(":(literal){path}/"));
            let excluded = except.iter().map(|path| format!(":!{path}"));
            output(
                command
                    .arg("--")
                    .args(DEPLOYED)
                    .args(modules)
                    .args(excluded),
            )
        };
        let changed = list(
            self.git("diff")
                .args(["--name-only", "--no-ext-diff", commit]),
        )
        .await?;
        let untracked = list(
            self.git("ls-files")
                .args(["--others", "--exclude-standard"]),
        )
        .await?;
        let mut files = changed.lines().chain(untracked.lines());
        let Some(first) = files.next() else {
            return Ok(());
        };
        let others = match files.count() {
            0 => "differs".to_owned(),
            others => format!("and {} differ", count(others, "other file")),
        };
        Err(Error::new(format!(
            "`{first}` {others} from `{branch}`, which Flux reads"
        ))
        .next(format!(
            "Commit and push your changes to `{branch}`, or run `git pull`."
        )))
    }

    /// Fails if Git ignores a file that Terraform reads. Other clones would lack it, and their plans
    /// would delete what it has added. Files of variables can have secrets, and stay out of Git.
    pub(crate) async fn check_tracked(self, environment: &str, modules: &[String]) -> Result<()> {
        let in_modules = (modules.iter())
            .flat_map(|folder| EXTENSIONS.map(|end| format!(":(glob){folder}/*{end}")));
        let patches = ["yaml", "yml"].map(|end| format!(":(glob)patches/{environment}/**/*.{end}"));
        let options = ["--others", "--ignored", "--exclude-standard", "--"];
        let ignored = self.git("ls-files").args(options);
        let ignored = output(ignored.args(in_modules).args(patches)).await?;
        // Terraform skips hidden files, and the plugin deletes that of a killed repair.
        let is_read = |path: &&str| {
            let name = path.rsplit('/').next().unwrap_or_default();
            name != REPAIR_OVERRIDE.0 && (!name.starts_with('.') || path.starts_with("patches/"))
        };
        // Git lists each nested repository whatever the pattern, such as a module in `.terraform`.
        let mut files = ignored.lines().filter(|path| !path.ends_with('/'));
        let Some(file) = files.find(is_read) else {
            return Ok(());
        };
        Err(
            Error::new(format!("Terraform reads `{file}`, but Git ignores it")).next(
                "Other clones would undo what it changes. Delete it, or add it with `git add \
                 --force`, commit and push.",
            ),
        )
    }

    /// Whether the working tree is known to have exactly the files of a revision.
    pub(crate) async fn has_files_of(self, revision: &str) -> Result<bool> {
        let staged = ["--cached", "--quiet", "--end-of-options", revision, "--"];
        let status = self.git("status").args(["-z", "--untracked-files=normal"]);
        // A change is usually among the deployed files, which spares Git a look at all others.
        Ok(self.succeeds("diff-index", &staged).await
            && self.uncommitted(&including(&DEPLOYED)).await?.is_empty()
            && output(status).await.is_ok_and(|changes| changes.is_empty()))
    }

    /// In a partial clone, gets the contents in which a revision differs from the checkout. `diff`
    /// does not fetch.
    pub(crate) async fn download_files(self, revision: &str) -> Result<()> {
        let promisors = ["--get-regexp", r"^remote\..*\.promisor$"];
        if self.succeeds("config", &promisors).await {
            let options = [
                "--cached",
                "--shortstat",
                "--end-of-options",
                revision,
                "--",
            ];
            output(self.git("diff-index").args(options)).await?;
        }
        Ok(())
    }

    /// Returns `HEAD`, or the tree without files if the repository has no commit yet.
    pub(crate) async fn head_or_empty(root: &Path) -> Result<String> {
        let head = git(root, "rev-list").args(["--ignore-missing", "--max-count=1", "HEAD", "--"]);
        if output(head).await?.is_empty() {
            return output(git(root, "hash-object").args(["-t", "tree", "--stdin"])).await;
        }
        Ok("HEAD".to_owned())
    }

    /// Whether a commit is part of the checkout's history.
    pub(crate) async fn includes(self, commit: &str) -> bool {
        self.succeeds("merge-base", &["--is-ancestor", commit, "HEAD"])
            .await
    }

    /// Fails unless a push would only add to the branch, which has this commit if it exists.
    pub(crate) async fn check_can_push(self, commit: Option<&str>) -> Result<()> {
        let branch = self.branch;
        if !self.is_on_branch().await {
            let option = if commit.is_some() { "" } else { "--create " };
            return Err(Error::new(format!(
                "Flux reads `{branch}`, but another branch is checked out"
            ))
            .next(format!("Run `git switch {option}{branch}`.")));
        }
        match commit {
            Some(commit) if !self.includes(commit).await => Err(self.behind()),
            _ => Ok(()),
        }
    }

    /// Returns the files that match pathspecs, and are not committed as they are.
    pub(crate) async fn uncommitted(self, paths: &[String]) -> Result<Vec<String>> {
        let options = ["-z", "--untracked-files=all", "--no-renames", "--"];
        let status = self
            .git("status")
            .args(options)
            .args(paths)
            .output()
            .await?;
        let entries = status.expose().split_terminator('\0');
        Ok(entries
            .filter_map(|entry| Some(entry.get("XY ".len()..)?.to_owned()))
            .collect())
    }

    /// Gets a commit of `origin` that the checkout lacks. It moves no reference, so that several
    /// can run at once.
    pub(crate) async fn download(self, commit: &str) -> Result<()> {
        if self.succeeds("cat-file", &["-e", commit]).await {
            return Ok(());
        }
        let options = [
            "--quiet",
            "--no-tags",
            "--no-write-fetch-head",
            "origin",
            commit,
        ];
        output(self.git("fetch").args(options)).await.map(drop)
    }

    /// Whether a file is known to be in no commit of any branch.
    pub(crate) async fn has_never_committed(self, file: &str) -> bool {
        let options = ["--all", "--max-count=1", "--format=%H", "--", file];
        let commit = output(self.git("log").args(options)).await;
        commit.is_ok_and(|commit| commit.is_empty())
    }

    pub(crate) async fn head(self) -> Result<String> {
        output(self.git("rev-parse").args(["--verify", "HEAD"])).await
    }

    /// Commits only these files, pushes the branch, and returns its commit.
    pub(crate) async fn push(self, files: &[String], message: &str) -> Result<String> {
        if !files.is_empty() {
            let stage = self.git("update-index").args(["--add", "--remove", "--"]);
            output(stage.args(files)).await?;
            let commit = committing(self.root, "commit").await;
            output(commit.args(["--message", message, "--"]).args(files)).await?;
        }
        output(
            self.git("push")
                .args(["--set-upstream", "origin", self.branch]),
        )
        .await?;
        self.head().await
    }

    /// Does what `git pull --ff-only` would do for a pushed commit, and returns a line about both.
    pub(crate) async fn follow(self, commit: &str, message: &str) -> String {
        let is_detached = !self.succeeds("symbolic-ref", &["--quiet", "HEAD"]).await;
        let is_pulled = (is_detached || self.is_on_branch().await)
            && self.succeeds("merge", &["--ff-only", commit]).await;
        let advice = if is_pulled {
            ""
        } else {
            ". Run `git pull` to get it"
        };
        format!("Pushed \"{message}\" to {}{advice}", self.branch)
    }

    async fn is_on_branch(self) -> bool {
        let current = output(self.git("branch").arg("--show-current")).await;
        current.is_ok_and(|name| name == self.branch)
    }

    fn behind(self) -> Error {
        Error::new(format!(
            "`{}` has commits that this checkout lacks",
            self.branch
        ))
        .next("Run `git pull`.")
    }

    async fn succeeds(self, command: &str, arguments: &[&str]) -> bool {
        self.git(command).args(arguments).output().await.is_ok()
    }

    fn git(self, command: &str) -> Program {
        git(self.root, command)
    }
}
