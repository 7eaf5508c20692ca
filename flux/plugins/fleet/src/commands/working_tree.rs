//! Reads the files of the checkout.

use std::path::Path;

use inferadb_terminal::output::{count, escape_line, print_warning};

use crate::error::Result;
use crate::repository::git::list_files;
use crate::repository::tree::Tree;
use crate::repository::untracked::remove_ignored;

/// The default branch of the remote. Unlike a pull request's, its `.gitignore` files are reviewed.
const UPSTREAM: &str = "refs/remotes/origin/HEAD";

/// Returns the files that Git tracks or would track, without the untracked ones that `base` or the
/// default branch ignores.
pub(super) fn read(repository: &Path, base: Option<&str>) -> Result<Tree> {
    let Some(mut listing) = list_files(repository, &[])? else {
        return Tree::from_listing(repository, None);
    };
    let revisions: Vec<&str> = base.into_iter().chain([UPSTREAM]).collect();
    let ignored = remove_ignored(repository, &mut listing, &revisions)?;
    if let Some(first) = ignored.first() {
        print_warning(&escape_line(&format!(
            "leaving out {} that `.gitignore` excludes on the base branch, such as `{first}`. To \
             include a file, run `git add`.",
            count(ignored.len(), "untracked file")
        )));
    }
    Tree::from_listing(repository, Some(listing))
}
