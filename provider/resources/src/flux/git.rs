//! Finds the revision of a cluster's folder in the user's checkout. It only reads, and never
//! contacts a server. All functions block.

use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use sha2::{Digest as _, Sha256};
use tf_provider::{Diagnostic, path};

use super::folder::Folder;
use super::model::Revision;

/// The revision to deploy.
pub(super) struct Found {
    pub(super) revision: Revision,
    pub(super) folder: Folder,
    /// Whether the commit is new, and the checkout does not show it on the branch yet.
    pub(super) awaits_merge: bool,
}

struct Checkout {
    root: PathBuf,
}

impl Checkout {
    fn open(directory: &str) -> Result<Self, Diagnostic> {
        let inside = Self {
            root: directory.into(),
        };
        let root = inside.read(&["rev-parse", "--show-toplevel"], &[])?;
        Ok(Self { root: root.into() })
    }

    fn failed(&self, cause: &str) -> Diagnostic {
        Diagnostic::error("Cannot read the Git checkout")
            .at(path!("checkout"))
            .detail(format!(
                "In `{}`: {}\n\nRun Terraform in a clone of the repository that Flux syncs, or \
                 set `checkout` to such a clone. With `follow_branch = true`, the plan needs no \
                 Git.",
                self.root.display(),
                cause.trim()
            ))
    }

    fn run(&self, arguments: &[&str], paths: &[&str]) -> Result<Output, Diagnostic> {
        let mut git = Command::new("git");
        git.arg("-C").arg(&self.root);
        git.args(["--no-optional-locks", "--literal-pathspecs"]);
        git.args(arguments).stdin(Stdio::null());
        if !paths.is_empty() {
            // The root of the repository is the empty path.
            let named = paths.iter().map(|path| format!("./{path}"));
            git.arg("--").args(named);
        }
        let output = git.output();
        output.map_err(|error| self.failed(&format!("cannot start `git`: {error}.")))
    }

    fn read(&self, arguments: &[&str], paths: &[&str]) -> Result<String, Diagnostic> {
        let output = self.run(arguments, paths)?;
        if !output.status.success() {
            return Err(self.failed(&String::from_utf8_lossy(&output.stderr)));
        }
        Ok(String::from_utf8_lossy(&output.stdout)
            .trim_end()
            .to_owned())
    }

    /// Returns whether the history of `HEAD` certainly lacks a commit. A shallow clone cannot tell.
    fn lacks(&self, commit: &str) -> Result<bool, Diagnostic> {
        let is_whole = self.read(&["rev-parse", "--is-shallow-repository"], &[])? == "false";
        let is_ancestor = self.run(&["merge-base", "--is-ancestor", commit, "HEAD"], &[])?;
        Ok(is_whole && !is_ancestor.status.success())
    }

    /// Returns the references with the commit that were fetched or pushed. CI systems keep theirs
    /// outside `refs/remotes`.
    fn pushed_references(&self, commit: &str) -> Result<Vec<String>, Diagnostic> {
        let arguments = ["for-each-ref", "--format=%(refname)", "--contains", commit];
        let places = ["refs/remotes", "refs/pipelines", "refs/merge-requests"];
        let references = self.read(&[&arguments[..], &places].concat(), &[])?;
        Ok(references.lines().map(str::to_owned).collect())
    }
}

/// Returns the last commit that changed a folder. That is `deployed` while the files are the same.
pub(super) fn find(
    directory: &str,
    branch: &str,
    path: &str,
    deployed: Option<&Revision>,
) -> Result<Found, Diagnostic> {
    let refusal = |summary: &str, detail: String| {
        let summary = format!("The folder `{path}` {summary}");
        Diagnostic::error(summary).detail(detail).at(path!("path"))
    };
    let checkout = Checkout::open(directory)?;
    if !checkout.root.join(path).is_dir() {
        let root = checkout.root.display();
        let detail = format!("Correct `path`, which starts at the root of the checkout: `{root}`.");
        return Err(refusal("does not exist", detail));
    }
    let folder = Folder::read(&checkout.root, path)
        .map_err(|problem| refusal("is unreadable", format!("{problem}. Correct that file.")))?;
    let inputs: Vec<&str> = folder.inputs.iter().map(String::as_str).collect();
    // A file that was deleted is no input any more.
    let watched = [&inputs[..], &[path]].concat();
    let changes = checkout.read(
        &["status", "--porcelain", "--untracked-files=all"],
        &watched,
    )?;
    if !changes.is_empty() {
        let detail = format!("{changes}\n\nFlux only sees commits. Commit and push the changes.");
        return Err(refusal("has changes that are not committed", detail));
    }
    let files = checkout.read(&["ls-tree", "-r", "HEAD"], &inputs)?;
    if files.is_empty() {
        let detail = "Add its files, and check that `.gitignore` does not hide them.".to_owned();
        return Err(refusal("is in no commit", detail));
    }
    let digest = hex::encode(Sha256::digest(files));

    // After a rebase or a squash, Flux could no longer fetch the deployed commit.
    let is_lost = deployed.map(|deployed| checkout.lacks(&deployed.commit));
    let is_lost = is_lost.transpose()?.unwrap_or_default();
    if let Some(deployed) = deployed {
        if deployed.digest == digest && !is_lost {
            return Ok(Found {
                revision: deployed.clone(),
                folder,
                awaits_merge: false,
            });
        }
        // Otherwise, a colleague who has not pulled would take the cluster back without noticing.
        if deployed.digest != digest && is_lost {
            let detail = format!(
                "The cluster runs the commit {}, which is not in the history of this checkout. \
                 Run `git pull`. To go back, use `git revert`. If the history was rewritten, \
                 apply with `-replace` for this resource, which uninstalls nothing.",
                deployed.commit
            );
            return Err(refusal("is older than the deployed one", detail));
        }
    }
    let commit = checkout.read(&["rev-list", "--max-count=1", "HEAD"], &inputs)?;
    let references = checkout.pushed_references(&commit)?;
    if references.is_empty() {
        let detail = format!("Flux could not fetch the commit {commit}. Push it to `{branch}`.");
        return Err(refusal("has a commit that is not pushed", detail));
    }
    let ending = format!("/{branch}");
    Ok(Found {
        awaits_merge: !references.iter().any(|name| name.ends_with(&ending)),
        revision: Revision {
            commit,
            digest,
            objects: folder.objects.clone(),
        },
        folder,
    })
}
