//! Submodules, whose files no revision of this repository contains.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;

use crate::builder::{Cluster, source_of};
use crate::commands::diff::changes::{NotCompared, Report};
use crate::commands::diff::side::Revision;
use crate::error::Result;
use crate::repository::git::git;

/// Reports submodules that point to another commit, if a cluster checks them out. No new revision
/// means the working tree.
pub(in crate::commands::diff) fn add_submodules(
    repository: &Path,
    (old, new): (&str, Option<&str>),
    revision: &Revision,
    report: &mut Report,
) -> Result<()> {
    let checks_out = |cluster: &Cluster| {
        let sources = cluster
            .kustomizations
            .iter()
            .map(|applier| source_of(&applier.object));
        let mut specs = sources
            .filter(|source| cluster.sources.has_own_url(source))
            .filter_map(|source| cluster.sources.spec(&source));
        specs.any(|spec| spec["recurseSubmodules"] == true)
    };
    if !revision.clusters.iter().any(checks_out) {
        return Ok(());
    }
    let old = list(repository, Some(old))?;
    let new = list(repository, new)?;
    for path in old
        .symmetric_difference(&new)
        .map(|(path, _)| path)
        .collect::<BTreeSet<_>>()
    {
        report.not_compared.push(NotCompared {
            subject: format!("submodule {path}"),
            problem: "is not built".to_owned(),
            reason: "The files of submodules are not read. Review their commits.".to_owned(),
            failure: None,
            objects: 0,
            inputs: vec![path.clone()],
        });
    }
    Ok(())
}

/// Returns the path and commit of each submodule.
fn list(repository: &Path, revision: Option<&str>) -> Result<BTreeSet<(String, String)>> {
    let listed = match revision {
        Some(revision) => git(
            repository,
            &["ls-tree", "-r", "-z", "--end-of-options", revision],
            Stdio::null(),
        )?,
        None => git(repository, &["ls-files", "--stage", "-z"], Stdio::null())?,
    };
    // MODE SP TYPE SP HASH TAB PATH, or MODE SP HASH SP STAGE TAB PATH.
    let parse = |line: &str| {
        let (details, path) = line.strip_prefix("160000 ")?.split_once('\t')?;
        Some((
            path.to_owned(),
            details.split(' ').max_by_key(|word| word.len())?.to_owned(),
        ))
    };
    Ok(String::from_utf8_lossy(&listed)
        .split('\0')
        .filter_map(parse)
        .collect())
}
