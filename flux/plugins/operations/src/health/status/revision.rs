//! Compares what Flux has applied with Git.

use std::path::Path;

use inferadb_terminal::error::{Error, Result};
use tokio::time::Instant;

use super::model::{ClusterStatus, Revision};
use super::snapshot::Snapshot;
use crate::clients::kubernetes::{Object, kinds};
use crate::clients::process::Program;
use crate::output::count;
use crate::output::duration::before;

/// The name of the source that the FluxInstance creates.
const SOURCE: &str = "flux-system";
/// The name of the source with the GitOps tree.
const RELEASE: &str = "release";

/// Without a checkout at `root`, the latest commit is the one that Flux has fetched.
pub(super) async fn diagnose(
    root: Option<&Path>,
    snapshot: &Snapshot,
    deadline: Instant,
    status: &mut ClusterStatus,
) {
    diagnose_release(snapshot, status);
    let source = |kind| {
        snapshot
            .objects(kind)
            .iter()
            .find(|source| source.name() == SOURCE)
    };
    let kustomizations = snapshot.objects(kinds::KUSTOMIZATION).iter();
    let ours = kustomizations
        .filter(|kustomization| kustomization.text("/spec/sourceRef/name") == Some(SOURCE));
    let applied: Vec<&str> = ours
        .filter_map(|kustomization| hash(kustomization.text("/status/lastAppliedRevision")?))
        .collect();
    let Some(first) = applied.first() else { return };
    let latest = if let Some((root, source)) = root.zip(source(kinds::GIT_REPOSITORY)) {
        before(deadline, head(root, source)).await
    } else {
        let fetched = (source(kinds::GIT_REPOSITORY).or(source(kinds::OCI_REPOSITORY)))
            .and_then(|source| hash(source.text("/status/artifact/revision")?));
        fetched
            .map(str::to_owned)
            .ok_or_else(|| Error::new("Flux has no source"))
    };
    let mut revision = Revision {
        applied: (*first).to_owned(),
        latest: latest.clone().ok(),
        commits_behind: None,
    };
    match latest.map(|latest| (applied.iter().find(|applied| **applied != latest), latest)) {
        Err(error) => status.warning(
            "Revision",
            format!("not compared with Git: {}", error.problem()),
        ),
        Ok((None, _)) => revision.commits_behind = Some(0),
        Ok((Some(old), latest)) => {
            if let Some(root) = root {
                // It fails if the checkout has not fetched both commits.
                let range = format!("{old}..{latest}");
                let commits = git(root, "rev-list").args(["--count", &range]);
                revision.commits_behind = (before(deadline, commits.output()).await.ok())
                    .and_then(|commits| commits.expose().trim().parse().ok())
                    .filter(|commits| *commits > 0);
            }
            (*old).clone_into(&mut revision.applied);
            let commits = revision
                .commits_behind
                .and_then(|commits| usize::try_from(commits).ok());
            let distance = commits.map_or_else(
                || "instead of".to_owned(),
                |commits| format!("which is {} behind", count(commits, "commit")),
            );
            status.warning(
                "Revision",
                format!("Flux has applied {old:.7}, {distance} {latest:.7}"),
            );
        }
    }
    status.revision = Some(revision);
}

/// The repository's commit can be current while layers still run the previous release.
fn diagnose_release(snapshot: &Snapshot, status: &mut ClusterStatus) {
    let fetched = [kinds::GIT_REPOSITORY, kinds::OCI_REPOSITORY]
        .into_iter()
        .flat_map(|kind| snapshot.objects(kind))
        .find(|source| source.name() == RELEASE)
        .and_then(|source| source.text("/status/artifact/revision"));
    let Some(fetched) = fetched else { return };
    let behind: Vec<&str> = snapshot
        .objects(kinds::KUSTOMIZATION)
        .iter()
        .filter(|layer| layer.text("/spec/sourceRef/name") == Some(RELEASE))
        .filter(|layer| {
            layer
                .text("/status/lastAppliedRevision")
                .is_some_and(|it| it != fetched)
        })
        .map(Object::name)
        .collect();
    if !behind.is_empty() {
        status.warning(
            "Release",
            format!("not applied yet by {}", behind.join(", ")),
        );
    }
}

/// Returns the hash in a revision such as `refs/heads/main@sha1:HASH`.
fn hash(revision: &str) -> Option<&str> {
    revision
        .rsplit(':')
        .next()
        .filter(|hash| !hash.is_empty() && hash.chars().all(|c| c.is_ascii_hexdigit()))
}

/// Asks the checkout's own remote, for which the user has credentials. A URL from the cluster could
/// make Git do anything.
async fn head(root: &Path, source: &Object) -> Result<String> {
    let branch = source
        .text("/spec/ref/branch")
        .map(|branch| format!("refs/heads/{branch}"));
    let reference = source
        .text("/spec/ref/name")
        .map(str::to_owned)
        .or(branch)
        .filter(|name| name.starts_with("refs/"));
    let reference = reference.ok_or_else(|| Error::new("Flux follows no branch"))?;
    // The second name is the commit of an annotated tag.
    let listed = git(root, "ls-remote")
        .args(["origin", &reference, &format!("{reference}^{{}}")])
        .output()
        .await?;
    let commit = listed
        .expose()
        .lines()
        .last()
        .and_then(|line| hash(line.split_whitespace().next()?));
    commit
        .map(str::to_owned)
        .ok_or_else(|| Error::new(format!("`origin` has no `{reference}`")))
}

/// SSH must not ask for a passphrase either.
fn git(root: &Path, command: &str) -> Program {
    Program::git(root, command)
        .env("SSH_ASKPASS", "false")
        .env("SSH_ASKPASS_REQUIRE", "force")
}
